package io.cairn.fsm.kv;

import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.MachineFixture;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateDigest;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.SplittableRandom;
import java.util.function.Consumer;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ExpirySweepTest {
    private static final long DAY_MS = 86_400_000;
    private static final UnsafeBuffer NONE = new UnsafeBuffer(new byte[0]);

    private final MachineFixture fixture = new MachineFixture(4096, 1 << 12);
    private final KeyValueCommands commands = new KeyValueCommands();
    private final UnsafeBuffer command = MachineFixture.buffer(1 << 10);
    private final Reply reply = new Reply().wrap(MachineFixture.buffer(1 << 10), 0, 1 << 10);

    @AfterEach
    void tearDown() {
        fixture.close();
    }

    @Test
    void shouldRemoveTheRowsOfARangeAndKeepThoseOfKeysThatWereWrittenAgain() {
        level(fixture, 2);
        put(fixture, 0, 0, 5_000, DAY_MS);
        assertEquals(0, settle(), "nothing was removed");
        deleteRange(fixture, 0, 4_000);
        put(fixture, 0, 1_000, 1_100, DAY_MS);
        put(fixture, 0, 2_000, 2_100, 0);
        settle();
        assertEquals(1_100 + 1, indexRows());

        fixture.advance(DAY_MS);
        settle();
        assertEquals(100, fixture.tables().table(KeyValueStateMachine.DEFAULT_TABLE_NAME).size());
        assertFalse(fixture.machine().hasTimers());
    }

    @Test
    void shouldRemoveTheRowsOfADroppedTable() {
        level(fixture, 2);
        fixture.apply(command, 0, commands.encodeCreateTable(command, 0, key(1), 0, key(1).capacity()), reply);
        put(fixture, new KeyValueReplies().wrap(reply).tableId(), 0, 3_000, DAY_MS);
        fixture.apply(command, 0, commands.encodeDropTable(command, 0, key(1), 0, key(1).capacity()), reply);
        assertTrue(fixture.machine().nextTimerMs() <= fixture.timestampMs(), "a write to a full state waits for the sweep");
        settle();
        assertFalse(fixture.machine().hasTimers());
        assertEquals(0, fixture.machine().timerPagesBound());
    }

    @Test
    void shouldStartAPassOnlyWhenAQuarterOfTheRowsMayBeStale() {
        level(fixture, 2);
        put(fixture, 0, 0, 4_000, DAY_MS);
        deleteRange(fixture, 0, 600);
        assertEquals(0, settle());
        fixture.restart();
        deleteRange(fixture, 600, 1_300);
        settle();
        assertEquals(2_700 + 1, indexRows());
    }

    @Test
    void shouldLeaveStaleRowsBelowLevelTwoAndRemoveThemAfterTheUpgrade() {
        put(fixture, 0, 0, 1_000, DAY_MS);
        deleteRange(fixture, 0, 990);
        fixture.tick();
        assertEquals(0, settle());
        assertEquals(1_000 - 128, indexRows());

        fixture.restart();
        level(fixture, 2);
        fixture.tick();
        settle();
        assertEquals(10 + 1, indexRows());
    }

    /** Replicas of every release must agree on this number. */
    @Test
    void shouldSearchExactlyTheFirst4096KeysOfARangeForTheirRows() {
        level(fixture, 2);
        put(fixture, 0, 0, 4_090, 0);
        put(fixture, 0, 4_090, 4_110, DAY_MS);
        put(fixture, 0, 5_000, 6_000, DAY_MS);
        deleteRange(fixture, 0, 5_000);
        assertEquals(1_000 + 14 + 1, indexRows());
    }

    @Test
    @Tag("full")
    void shouldReachTheSameBytesWhenOneReplicaRestartsAtAnyEntry() {
        final SplittableRandom random = new SplittableRandom(7);
        try (MachineFixture replica = new MachineFixture(4096, 1 << 12)) {
            for (int step = 0; step < 150; step++) {
                final int from = random.nextInt(1_000);
                final int to = from + random.nextInt(500);
                final long ttlMs = random.nextInt(3) * 2_000L;
                final Consumer<MachineFixture> action = step == 20 ? machine -> level(machine, 2) : switch (random.nextInt(5)) {
                    case 0 -> machine -> put(machine, 0, from, to, ttlMs);
                    case 1 -> machine -> deleteRange(machine, from, to);
                    case 2 -> machine -> machine.advance(from / 10);
                    default -> MachineFixture::tick;
                };
                action.accept(fixture);
                action.accept(replica);
                replica.restart();
                assertEquals(rawDigest(fixture), rawDigest(replica), "step " + step);
            }
        }
    }

    private static long rawDigest(final MachineFixture machine) {
        machine.freeze();
        try (ReadView view = machine.views().open()) {
            return StateDigest.ofBytes(view);
        }
    }

    private static void level(final MachineFixture machine, final int featureLevel) {
        machine.nextEntry(null, 0, 0).rules(featureLevel, 0);
    }

    /** Logs ticks as a leader does. @return their number. */
    private int settle() {
        int ticks = 0;
        for (; fixture.machine().ticksDue(fixture.timestampMs(), 16) > 0; ticks++) {
            assertTrue(ticks < 1_000, "the ticks do not end");
            fixture.tick();
        }
        return ticks;
    }

    /** Includes the row of the sweep's progress. */
    private long indexRows() {
        return fixture.tables().table(KeyValueStateMachine.EXPIRIES_TABLE_NAME).size();
    }

    private void put(final MachineFixture machine, final int tableId, final int from, final int to, final long ttlMs) {
        for (int i = from; i < to; i++) {
            machine.apply(command, 0, commands.encodePut(command, 0, tableId, key(i), 0, key(i).capacity(), NONE, 0, 0,
                ttlMs == 0 ? NO_EXPIRY : ttlMs), reply);
        }
    }

    private void deleteRange(final MachineFixture machine, final int from, final int to) {
        final int length = key(from).capacity();
        machine.apply(command, 0, commands.encodeDeleteRange(command, 0, 0, key(from), 0, length, key(to), 0, length, Integer.MAX_VALUE), reply);
    }

    private static UnsafeBuffer key(final int number) {
        return new UnsafeBuffer(("k" + (10_000 + number)).getBytes(US_ASCII));
    }
}

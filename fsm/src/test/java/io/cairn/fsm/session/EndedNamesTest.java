package io.cairn.fsm.session;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.MachineFixture;
import io.cairn.fsm.Reply;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.rules.FeatureLevel;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A name is kept for its retention, and forgotten soon afterwards. */
final class EndedNamesTest {
    private static final long TIMEOUT_MS = 1_000_000;
    private static final long RETENTION_MS = 8_000;

    private final MachineFixture fixture = new MachineFixture(512, 1 << 16);
    private final UnsafeBuffer command = MachineFixture.buffer(256);
    private final int commandLength = new KeyValueCommands().encodeIncrement(command, 0, 0, new UnsafeBuffer(new byte[1]), 0, 1, 1);
    private final Reply reply = new Reply().wrap(MachineFixture.buffer(256), 0, 256);

    @AfterEach
    void close() {
        fixture.close();
    }

    private void raise(final int level) {
        fixture.sessions().raiseRules(level, 0, fixture.timestampMs());
    }

    private long open(final String name) {
        fixture.tick();
        final Bytes bytes = new Bytes().wrap(new UnsafeBuffer(name.getBytes(US_ASCII)), 0, name.length());
        return fixture.sessions().open(fixture.index(), fixture.timestampMs(), bytes, TIMEOUT_MS, 1, reply.reset());
    }

    private long begin(final String name) {
        final long id = open(name);
        final long last = fixture.sessions().lastSerial(id);
        assertEquals(SessionTable.NEW, fixture.applyInSession(id, last + 1, last, command, commandLength, reply));
        return id;
    }

    private void run(final String name) {
        fixture.sessions().close(begin(name), fixture.timestampMs());
    }

    private boolean isDue() {
        return fixture.sessions().namesEndedSinceMs() <= fixture.timestampMs() - RETENTION_MS;
    }

    private void forget() {
        fixture.sessions().forgetNames(fixture.timestampMs(), RETENTION_MS);
    }

    /** Returns the number of entries. */
    private int forgetAfter(final long durationMs) {
        fixture.advance(durationMs);
        int entries = 0;
        for (; isDue(); entries++) {
            assertTrue(entries < 1_000, "the pass does not end");
            forget();
        }
        return entries;
    }

    /** Also checks that a salvage would recognise every row. */
    private Set<String> names() {
        final Set<String> names = new TreeSet<>();
        final BTreeCursor cursor = fixture.tables().table(SessionTable.TABLE_NAME).cursor();
        for (boolean isOn = cursor.seekFirst(); isOn; isOn = cursor.next()) {
            final byte[] key = new Bytes().wrap(cursor.key(), 0, cursor.keyLength()).toArray();
            assertTrue(SessionRows.mayHold(key, new byte[cursor.valueLength()]));
            if (key[0] == SessionRows.NAME) {
                names.add(new String(key, 1, key.length - 1, US_ASCII));
            }
        }
        return names;
    }

    @Test
    void shouldRefuseALaterSerialAndStartAtOneWhenTheRetentionHasPassed() {
        raise(FeatureLevel.GUARDED_STATE);
        run("job");
        run("job");
        assertEquals(0, forgetAfter(RETENTION_MS - 1));
        forget();
        assertEquals(Set.of("job"), names());
        assertEquals(1, forgetAfter(1));
        assertEquals(Long.MAX_VALUE, fixture.sessions().namesEndedSinceMs());

        final long id = open("job");
        assertEquals(ApplyStatus.OK, reply.status());
        assertEquals(SessionTable.REFUSED, fixture.applyInSession(id, 2, 0, command, commandLength, reply));
        assertEquals(ApplyStatus.SESSION_GAP, reply.status());
        assertEquals(SessionTable.NEW, fixture.applyInSession(id, 1, 0, command, commandLength, reply));
    }

    @Test
    void shouldCountFromTheExpiryWhenTheClockJumpsOverAnOpenSession() {
        raise(FeatureLevel.GUARDED_STATE);
        run("job");
        begin("job");
        fixture.sessions().postpone(500);
        forgetAfter(RETENTION_MS);
        fixture.advance(100 * TIMEOUT_MS);
        fixture.tick();
        assertEquals(0, fixture.sessions().count());
        forgetAfter(RETENTION_MS - 1);
        assertEquals(Set.of("job"), names());
        forgetAfter(1);
        assertEquals(Set.of(), names());
    }

    @Test
    void shouldForgetTheNamesOfAnEarlierLevelOneRetentionAfterTheUpgradeAndFewPerEntry() {
        raise(FeatureLevel.CHECKED_WRITES);
        IntStream.range(0, 200).forEach(job -> run("job" + job));
        assertEquals(0, forgetAfter(10 * RETENTION_MS));
        raise(FeatureLevel.GUARDED_STATE);
        assertEquals(0, forgetAfter(RETENTION_MS - 1));
        run("job7");
        fixture.advance(1);
        forget();
        assertEquals(200 - SessionTable.NAMES_FORGOTTEN_PER_ENTRY_MAX, names().size());
        fixture.restart();
        assertEquals(3, forgetAfter(0));
        assertEquals(Set.of("job7"), names());
    }

    @Test
    void shouldForgetANameThatEndsBehindAPass() {
        raise(FeatureLevel.GUARDED_STATE);
        IntStream.range(0, 100).forEach(job -> run("job" + job));
        fixture.advance(RETENTION_MS);
        forget();
        run("early");
        fixture.restart();
        forgetAfter(0);
        assertEquals(Set.of("early"), names());
        forgetAfter(RETENTION_MS);
        assertEquals(Set.of(), names());
    }

    @Test
    void shouldMakeFewPassesWhenNamesEndSteadily() {
        raise(FeatureLevel.GUARDED_STATE);
        int entries = 0;
        for (int job = 0; job < 600; job++) {
            run("job" + job);
            entries += forgetAfter(RETENTION_MS / 200);
        }
        assertTrue(entries <= 2 * 8 + 1, entries + " entries in two retentions");
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void shouldForgetNoNameEarlyAndNoneLateWhenPassesAreInterrupted(final long seed) {
        raise(FeatureLevel.GUARDED_STATE);
        final SplittableRandom random = new SplittableRandom(seed);
        final Map<String, Long> endedMs = new HashMap<>();
        for (int step = 1; step <= 3_000; step++) {
            final String name = "job" + random.nextInt(1_500);
            run(name);
            endedMs.put(name, fixture.timestampMs());
            fixture.advance(random.nextInt(400) == 0 ? RETENTION_MS / 2 : random.nextInt(20));
            if (random.nextInt(4) == 0) {
                forget();
            }
            if (step % 250 == 0) {
                fixture.restart();
                forgetAfter(0);
                final Set<String> kept = names();
                endedMs.forEach((each, timeMs) -> {
                    final long ageMs = fixture.timestampMs() - timeMs;
                    assertTrue(kept.contains(each) ? ageMs < RETENTION_MS * 5 / 4 : ageMs >= RETENTION_MS, () -> each + " after " + ageMs + " ms");
                });
            }
        }
    }
}

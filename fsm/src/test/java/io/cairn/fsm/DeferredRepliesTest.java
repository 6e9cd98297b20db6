package io.cairn.fsm;

import io.cairn.fsm.page.OptimisticTree;
import io.cairn.fsm.page.Pin;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

class DeferredRepliesTest {
    private static final int PAGE_SIZE = 4096;
    private static final int PAGES_MAX = 1 << 16;

    private final Reply reply = new Reply().wrap(MachineFixture.buffer(1024), 0, 1024);

    private static MachineFixture deferring() {
        final MachineFixture state = new MachineFixture(PAGE_SIZE, PAGES_MAX);
        state.views().share(0, state.timestampMs(), state.machine(), StateAdmission.headroomFor(PAGES_MAX));
        state.views().deferReplies(state.sessions());
        return state;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 8, 100})
    void shouldAnswerAndFreezeLikeATableThatWritesEveryReply(final int window) {
        try (MachineFixture deferring = deferring(); MachineFixture plain = new MachineFixture(PAGE_SIZE, PAGES_MAX)) {
            assertEquals(run(plain, window), run(deferring, window));
        }
    }

    @Test
    void shouldNotMakeReadersWaitAfterAFreezeHasWrittenReplies() {
        try (MachineFixture state = deferring()) {
            final long id = open(state, 2);
            for (int serial = 1; serial <= 5; serial++) {
                record(state, id, serial, 0, 0);
            }
            final LiveState live = state.views().live();
            final OptimisticTree rows = OptimisticTree.of(state.tables().table(SessionTable.TABLE_NAME));
            final long before = live.version();

            state.views().freeze(state.index(), state.timestampMs());

            assertEquals(OptimisticTree.CONFLICT, rows.find(before, new byte[1]));
            assertNotEquals(OptimisticTree.CONFLICT, rows.find(live.version(), new byte[1]));
            assertEquals(state.index(), live.index());
        }
    }

    /** @return everything that a client or a snapshot could see. */
    private List<Long> run(final MachineFixture state, final int window) {
        final SplittableRandom random = new SplittableRandom(window);
        final SessionTable sessions = state.sessions();
        final List<Long> seen = new ArrayList<>();
        final long[] ids = {open(state, window), open(state, window)};
        for (int step = 0; step < 30_000; step++) {
            final int which = random.nextInt(200) == 0 ? 1 : 0;
            final long last = sessions.lastSerial(ids[which]);
            final int choice = random.nextInt(2_000);
            state.advance(1);
            if (choice < 1) {
                sessions.close(ids[which]);
                ids[which] = open(state, window);
            } else if (choice < 10) {
                state.views().freeze(state.index(), state.timestampMs());
                try (Pin pin = state.tables().pinNewest()) {
                    seen.add(StateDigest.of(state.tables().view(pin), 0, true));
                }
            } else if (choice < 30) {
                seen.add((long)sessions.check(ids[which], last - random.nextInt(2 * window), 0, reply.reset()));
                seen.addAll(List.of(sessions.duplicateIndex(), (long)reply.status(), (long)reply.length()));
            } else {
                record(state, ids[which], last + 1, random.nextInt(3), choice < 40 ? random.nextInt(600) : 0);
            }
        }
        assertTrue(seen.size() > 1_000);
        return seen;
    }

    private long open(final MachineFixture state, final int window) {
        state.nextEntry(null, 0, 0);
        final Bytes name = new Bytes().wrap(new UnsafeBuffer(new byte[0]), 0, 0);
        return state.sessions().open(state.index(), state.timestampMs(), name, 1_000_000, window, reply.reset());
    }

    private void record(final MachineFixture state, final long id, final long serial, final int status, final int length) {
        state.nextEntry(null, 0, 0);
        assertEquals(SessionTable.NEW, state.sessions().check(id, serial, serial - 1, reply.reset()));
        reply.buffer().setMemory(0, length, (byte)serial);
        reply.length(length);
        reply.status(status);
        state.sessions().record(id, serial, serial - 1, state.index(), state.timestampMs(), reply);
        state.views().publish(state.index(), state.timestampMs());
    }
}

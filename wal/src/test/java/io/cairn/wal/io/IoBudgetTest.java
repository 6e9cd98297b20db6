package io.cairn.wal.io;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.PriorityQueue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class IoBudgetTest {
    private static final long MS = 1_000_000;

    private final IoBudget budget = new IoBudget();

    @Test
    void shouldCountTheLogAsLoadedOnlyWhileFsyncsTakeOverAnEighthOfTheTime() {
        assertFalse(budget.isLogLoaded(0));
        budget.onLogSynced(-MS, MS);
        assertTrue(budget.isLogLoaded(0));

        long nowNs = syncEvery(7 * MS, 0);
        assertTrue(budget.isLogLoaded(nowNs));
        nowNs = syncEvery(9 * MS, nowNs);
        assertFalse(budget.isLogLoaded(nowNs));
        nowNs = syncEvery(MS, nowNs);
        assertTrue(budget.isLogLoaded(nowNs));

        nowNs += 1000 * MS;
        assertFalse(budget.isLogLoaded(nowNs));
        budget.onLogSynced(nowNs, MS);
        assertTrue(budget.isLogLoaded(nowNs), "after one gap");
    }

    /** Reports fifty fsyncs of a millisecond each, and returns when the last one ended. */
    private long syncEvery(final long intervalNs, final long startNs) {
        for (int i = 1; i <= 50; i++) {
            budget.onLogSynced(startNs + i * intervalNs, MS);
        }
        return startNs + 50 * intervalNs;
    }

    @Test
    void shouldAskForNoPauseWhileTheLogIsIdle() {
        assertEquals(0, budget.charge(0, MS));
        budget.onLogSynced(MS, 0);
        assertEquals(3 * MS, budget.charge(MS, 2 * MS));
        assertEquals(0, budget.charge(100 * MS, 101 * MS));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 4})
    void shouldShareAQuarterOfTheTimeEvenly(final int users) {
        final long[] dueNs = new long[users];
        final int[] slices = new int[users];
        final PriorityQueue<Integer> queue = new PriorityQueue<>((a, b) -> Long.compare(dueNs[a], dueNs[b]));
        for (int user = 0; user < users; user++) {
            queue.add(user);
        }
        while (dueNs[queue.peek()] < 4_000 * MS) {
            final int user = queue.poll();
            budget.onLogSynced(dueNs[user], 0);
            dueNs[user] += MS + budget.charge(dueNs[user], dueNs[user] + MS);
            slices[user]++;
            queue.add(user);
        }
        for (final int count : slices) {
            assertEquals(1_000.0 / users, count, 2);
        }
    }

    @Test
    void shouldBoundThePauseAfterAStall() {
        budget.onLogSynced(0, 0);
        assertEquals(20 * MS, budget.charge(0, 5_000 * MS));
    }

    @Test
    void shouldLengthenSlicesWhereAnFsyncIsSlow() {
        budget.onLogSynced(0, MS / 10);
        assertEquals(IoBudget.SLICE_BYTES_MIN, budget.sliceBytes());
        budget.onLogSynced(0, 8 * MS);
        assertEquals(2_000_000, budget.sliceBytes());
    }
}

package io.cairn.snapshot.pace;

import io.cairn.wal.io.IoBudget;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class PacerTest {
    private static final long MS = 1_000_000L;

    private final IoBudget budget = new IoBudget();
    private long nowNs;

    @Test
    void shouldCallBackAfterEachParkUntilTheBytesArePaidFor() {
        new Pacer(1_000, null, () -> nowNs).await(25, 1, timeNs -> {
            assertEquals(nowNs, timeNs);
            nowNs += MS;
            return true;
        });

        assertEquals(26 * MS, nowNs);
    }

    @Test
    void shouldStopWaitingWhenTheCallbackDeclines() {
        final Pacer pacer = new Pacer(1_000, null, () -> nowNs);

        pacer.await(1, MS, timeNs -> false);

        assertEquals(MS, pacer.delayNs(nowNs));
    }

    @Test
    void shouldWaitForTheLaterOfRateAndBudget() {
        final Pacer pacer = new Pacer(1_000, budget, () -> nowNs);
        budget.onLogSynced(0, MS);
        nowNs = MS;

        pacer.recordBytes(2, nowNs);
        assertEquals(7, pacer.chargeBudget(0, 7));
        assertEquals(3 * MS, pacer.delayNs(nowNs));
        pacer.recordBytes(2, nowNs);
        assertEquals(4 * MS, pacer.delayNs(nowNs));
        pacer.reset();
        assertTrue(pacer.allows(nowNs));
    }

    @Test
    void shouldGiveNoCreditForIdleTime() {
        final Pacer pacer = new Pacer(1_000, null, () -> nowNs);
        pacer.recordBytes(1, 0);
        pacer.recordBytes(1, 2 * MS);
        assertEquals(2 * MS, pacer.nextNs(), "a millisecond late");

        pacer.recordBytes(1, 5 * MS);
        assertEquals(6 * MS, pacer.nextNs());
    }

    @Test
    void shouldNotPauseWhenASliceDidNoWork() {
        final Pacer pacer = new Pacer(0, budget, () -> nowNs);
        budget.onLogSynced(0, MS);
        nowNs = MS;

        pacer.chargeBudget(0, 0);

        assertTrue(pacer.allows(nowNs));
    }
}

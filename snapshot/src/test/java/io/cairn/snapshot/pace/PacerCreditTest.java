package io.cairn.snapshot.pace;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class PacerCreditTest {
    @Test
    void shouldSpaceBytesOutOnTheClockItIsGiven() {
        final Pacer rate = new Pacer(1_000, null, () -> 0);
        assertTrue(rate.allows(-5));
        rate.recordBytesWithCredit(500, 0);
        assertFalse(rate.allows(499_999_999));
        assertTrue(rate.allows(500_000_000));
        rate.recordBytesWithCredit(101, 10_000_000_000L);
        assertAllowsFrom(10_001_000_000L, rate, "only 100 ms of idle time are saved up");
    }

    @Test
    void shouldCatchUpWhoWakesALittleLate() {
        final Pacer rate = new Pacer(1_000, null, () -> 0);
        rate.recordBytesWithCredit(1, 0);
        assertTrue(rate.allows(1_500_000));
        rate.recordBytesWithCredit(1, 1_500_000);
        assertAllowsFrom(2_000_000, rate, "half a millisecond late");
    }

    @Test
    void shouldReachItsRateWhenEveryWakeUpIsLate() {
        final Pacer rate = new Pacer(64 << 20, null, () -> 0);
        long bytes = 0;
        for (long nowNs = 0; nowNs <= 1_000_000_000L; nowNs += 10_000_000) {
            for (; rate.allows(nowNs); bytes += 16 << 10) {
                rate.recordBytesWithCredit(16 << 10, nowNs);
            }
        }
        assertEquals(64 << 20, bytes, 32 << 10);
    }

    @Test
    void shouldAllowEverythingWhenThereIsNoLimit() {
        final Pacer rate = new Pacer(0, null, () -> 0);
        rate.recordBytesWithCredit(Long.MAX_VALUE, 0);
        assertTrue(rate.allows(0));
    }

    private static void assertAllowsFrom(final long timeNs, final Pacer rate, final String message) {
        assertFalse(rate.allows(timeNs - 1), message);
        assertTrue(rate.allows(timeNs), message);
    }
}

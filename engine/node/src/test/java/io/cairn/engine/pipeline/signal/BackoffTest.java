package io.cairn.engine.pipeline.signal;

import org.junit.jupiter.api.Test;

import static io.cairn.engine.pipeline.signal.Backoff.SUSPENSION_MAX_NS;
import static io.cairn.engine.pipeline.signal.Backoff.SUSPENSION_MIN_NS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class BackoffTest {
    private static final long QUICK_NS = 2_000;
    private static final long LOST_NS = 3_000_000;

    private final Backoff backoff = new Backoff();
    private long nowNs = -7_000_000;

    private void yieldFor(final long durationNs, final int times) {
        for (int i = 0; i < times; i++) {
            assertTrue(backoff.mayYield(nowNs));
            backoff.onYielded(nowNs, nowNs + durationNs);
            nowNs += durationNs;
        }
    }

    private void awaitSuspension(final long durationNs) {
        assertFalse(backoff.mayYield(nowNs + durationNs - 1));
        nowNs += durationNs;
        assertTrue(backoff.mayYield(nowNs));
    }

    @Test
    void shouldKeepYieldingThroughOccasionalLosses() {
        for (int i = 0; i < 100; i++) {
            yieldFor(LOST_NS, 2);
            yieldFor(QUICK_NS, 16);
        }
    }

    @Test
    void shouldBackOffUpToItsLimitAndStartOverOnceTheCoreIsFree() {
        yieldFor(LOST_NS, 2);
        for (int i = 0; i < 10; i++) {
            yieldFor(LOST_NS, 1);
            awaitSuspension(Math.min(SUSPENSION_MAX_NS, SUSPENSION_MIN_NS << i));
        }

        yieldFor(QUICK_NS, 24);
        yieldFor(LOST_NS, 3);
        awaitSuspension(SUSPENSION_MIN_NS);
    }

    @Test
    void shouldYieldAgainUnderABulkLoad() {
        yieldFor(LOST_NS, 3);
        backoff.onWork(3_000);
        assertFalse(backoff.mayYield(nowNs));
        backoff.onWork(64_000);
        assertTrue(backoff.mayYield(nowNs));
    }
}

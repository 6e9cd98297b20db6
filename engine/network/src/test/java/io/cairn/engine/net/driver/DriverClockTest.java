package io.cairn.engine.net.driver;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class DriverClockTest {
    private long nowNs = -5;

    @Test
    void shouldSkipOnlyWhatExceedsTheLongestStep() {
        final DriverClock clock = new DriverClock(() -> nowNs);
        for (final long stepNs : new long[] {1, 3_000_000, 50_000_000, DriverClock.STEP_MAX_NS}) {
            nowNs += stepNs;
            assertEquals(nowNs, clock.nanoTime());
        }
        final long beforeNs = nowNs;
        nowNs += 20 * DriverClock.STEP_MAX_NS;
        assertEquals(beforeNs + DriverClock.STEP_MAX_NS, clock.nanoTime());
        nowNs += 7;
        assertEquals(beforeNs + DriverClock.STEP_MAX_NS + 7, clock.nanoTime());
    }
}

package io.cairn.engine.net.driver;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What makes a window grow and shrink, on a path with a round trip of 50 ms. */
final class AdaptiveWindowTest {
    private static final int MAX = 2 << 20;
    private static final int MTU = 1_024;
    private static final long MS = 1_000_000;

    private final RoundTrip roundTrip = new RoundTrip();
    private final AdaptiveWindow window = new AdaptiveWindow(roundTrip, MTU, MAX, 0);
    private long nowNs;

    private void measure(final int roundTripMs) {
        roundTrip.onMeasured(roundTripMs * MS, nowNs);
        window.onRoundTrip(nowNs);
    }

    private int run(final int rounds, final int roundTripMs, final int bytesMax, final int lossOneOf) {
        for (int round = 0; round < rounds; round++) {
            nowNs += roundTripMs * MS;
            measure(roundTripMs);
            for (int i = 1, count = Math.min(bytesMax, window.length()) / MTU; i <= count; i++) {
                window.onDatagram(MTU, lossOneOf > 0 && i % lossOneOf == 0 ? MTU : 0, nowNs);
            }
        }
        return window.length();
    }

    @Test
    void shouldGrowOnlyWhileInUse() {
        assertEquals(AdaptiveWindow.INITIAL_LENGTH, run(100, 50, 4 * MTU, 0));
        assertEquals(MAX, run(6, 50, MAX, 0));
    }

    @Test
    void shouldShrinkForHeavyLossOnly() {
        assertEquals(MAX, run(10, 50, MAX, 100));
        assertTrue(run(30, 50, MAX, 3) < 2 * AdaptiveWindow.LENGTH_MIN);
    }

    @Test
    void shouldKeepEightLongDatagramsInFlight() {
        final AdaptiveWindow jumbo = new AdaptiveWindow(roundTrip, 8_192, MAX, 0);
        measure(20);
        for (int round = 0; round < 20; round++) {
            nowNs += 40 * MS;
            measure(40);
            jumbo.onRoundTrip(nowNs);
        }
        assertEquals(8 * 8_192, jumbo.length());
    }

    @Test
    void shouldNotTakeOnePauseForAQueue() {
        run(6, 50, MAX, 0);
        nowNs += 300 * MS;
        for (int roundTripMs = 300; roundTripMs >= 50; roundTripMs -= 10) {
            measure(roundTripMs);
        }
        assertEquals(MAX, window.length());
    }

    @Test
    void shouldShrinkForALastingDelayAndRecoverIfTheRouteIsLonger() {
        run(6, 50, MAX, 0);
        assertEquals(AdaptiveWindow.LENGTH_MIN, run(18, 100, MAX, 0));
        assertEquals(MAX, run(80, 100, MAX, 0));
    }
}

package io.cairn.engine.net.driver;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Random;
import java.util.function.DoubleUnaryOperator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What makes a window grow and shrink. */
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
        for (int round = 0; round < 40; round++) {
            nowNs += 40 * MS;
            measure(40);
            jumbo.onRoundTrip(nowNs);
            jumbo.onDatagram(jumbo.length(), 0, nowNs);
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
    void shouldNotShrinkAStreamThatCarriesTooLittleToCauseADelay() {
        measure(50);
        assertEquals(AdaptiveWindow.INITIAL_LENGTH, run(30, 100, MTU, 0));
    }

    /** The last two are hosts whose cores are busy. */
    @Tag("full")
    @ParameterizedTest
    @CsvSource({"30, 70, 1", "30, 70, 100", "30, 70, 1500", "130, 170, 100", "0, 40, 10", "0, 100, 50"})
    void shouldStayOpenWhileTheDelayVaries(final int leastMs, final int mostMs, final int holdMs) {
        final ModelPath.Result result = new ModelPath().addStream().run(20_000, 100_000, jitter(leastMs, mostMs, holdMs));
        assertTrue(result.meanLength() > 0.7, result::toString);
    }

    @ParameterizedTest
    @CsvSource({"20, 20, 1", "50, 50, 8", "200, 200, 2", "30, 70, 1", "20, 35, 3"})
    void shouldFillANarrowPathWithoutItsQueueCreepingUp(final int leastMs, final int mostMs, final int streamCount) {
        final ModelPath path = new ModelPath();
        final DoubleUnaryOperator delay = jitter(leastMs, mostMs, 100);
        for (int i = 0; i < streamCount; i++) {
            path.addStream().run(1_000, 2_500, delay);
        }
        path.run(30_000, 2_500, delay);
        final ModelPath.Result result = path.run(20_000, 2_500, delay);
        assertTrue(result.bytesPerMs() > 2_000 && result.meanQueueMs() < 30 + 2 * (mostMs - leastMs), result::toString);
    }

    /** Waits for a core add to the jitter, so hardly any measurement comes near the base. */
    @Test
    void shouldOpenAgainAfterCongestionOnAJitteryPathBetweenBusyHosts() {
        final ModelPath path = new ModelPath().addStream();
        path.run(5_000, 500, timeMs -> 30);
        final DoubleUnaryOperator network = jitter(30, 70, 100);
        final DoubleUnaryOperator hosts = jitter(0, 50, 7);
        final DoubleUnaryOperator both = timeMs -> network.applyAsDouble(timeMs) + hosts.applyAsDouble(timeMs);
        assertTrue(path.run(2_000, 100_000, both).meanLength() > 0.1);
        final ModelPath.Result result = path.run(10_000, 100_000, both);
        assertTrue(result.meanLength() > 0.5, result::toString);
    }

    private static DoubleUnaryOperator jitter(final int leastMs, final int mostMs, final int holdMs) {
        final double[] shares = new Random(1).doubles(1_000).toArray();
        return timeMs -> leastMs + (mostMs - leastMs) * shares[(int)(timeMs / holdMs) % shares.length];
    }

    @Test
    void shouldShrinkForALastingDelayAndRecoverIfTheRouteIsLonger() {
        run(6, 50, MAX, 0);
        assertEquals(MAX / 2, run(5, 100, MAX, 0));
        assertEquals(MAX, run(2, 100, MAX, 0));
        assertEquals(MAX, run(80, 100, MAX, 0));
    }
}

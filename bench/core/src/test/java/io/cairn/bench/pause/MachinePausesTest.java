package io.cairn.bench.pause;

import io.cairn.bench.report.Latency;
import io.cairn.bench.report.PauseEffect;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Twenty seconds of virtual time, in which a call is due every 100 µs and takes 200 µs unless something holds it up. */
final class MachinePausesTest {
    private static final long MS = 1_000_000;
    private static final long PERIOD_NS = 100 * MS;
    private static final int PERIODS = 200;
    private static final long START_NS = -7_000 * MS;
    private static final long CALL_NS = 200_000;
    private static final long PAUSE_NS = 8 * MS;

    private final List<LateWakeUp> wakeUps = new ArrayList<>();

    /** Adds a wake-up for each period, given the period's end. */
    private void inEachPeriod(final LongFunction<LateWakeUp> wakeUp) {
        LongStream.rangeClosed(1, PERIODS).forEach(period -> wakeUps.add(wakeUp.apply(START_NS + period * PERIOD_NS)));
    }

    private static LateWakeUp paused(final long endNs) {
        return new LateWakeUp(endNs - PAUSE_NS, endNs, 0, 0, false);
    }

    /** Returns how long a call waits for a stall of this length that ends at this offset from the end of each period. */
    private static long waitNs(final long dueNs, final long lengthNs, final long offsetNs) {
        final long leftNs = Math.floorMod(START_NS + offsetNs - dueNs, PERIOD_NS);
        return leftNs <= lengthNs ? leftNs : 0;
    }

    private MachinePauses pauses(final CpuLimit limit) {
        wakeUps.sort(Comparator.comparingLong(LateWakeUp::dueNs));
        return new MachinePauses(START_NS, START_NS + PERIODS * PERIOD_NS, 0.5, wakeUp -> limit, wakeUps);
    }

    private PauseEffect effect(final CpuLimit limit, final LongUnaryOperator waitNs) {
        final CallSample sample = new CallSample(1);
        final Histogram all = new Histogram(Latency.DIGITS);
        for (long dueNs = START_NS; dueNs < START_NS + PERIODS * PERIOD_NS; dueNs += 100_000) {
            sample.record(1, dueNs, CALL_NS + waitNs.applyAsLong(dueNs));
            sample.record(2, dueNs, 50 * MS);
            all.recordValue(CALL_NS + waitNs.applyAsLong(dueNs));
        }
        return pauses(limit).effectOn(Latency.fromHistogram(all), List.of(sample), series -> series == 1);
    }

    @Test
    void shouldFindPausesThatEndWithEachPeriod() {
        inEachPeriod(MachinePausesTest::paused);

        final PauseEffect effect = effect(null, dueNs -> waitNs(dueNs, PAUSE_NS, 0));

        assertEquals(0.085, effect.share(), 0.001);
        assertEquals(0, effect.limitCores());
        assertEquals(CALL_NS, effect.betweenNs().get("p99.9"), CALL_NS / 100.0);
        assertEquals(List.of("p99", "p99.9"), effect.decided());
    }

    @Test
    void shouldFindAPauseThatBeganWhileTheThreadWaitedForAProcessor() {
        inEachPeriod(endNs -> endNs / PERIOD_NS % 3 == 0 ? new LateWakeUp(endNs - PAUSE_NS, endNs + MS, PAUSE_NS + MS, 0, false) : paused(endNs));

        assertEquals(PERIODS, pauses(null).pauses().size());
    }

    @Test
    void shouldFollowAHostWhoseClockDrifts() {
        inEachPeriod(endNs -> paused(endNs + (endNs - START_NS) / 2_000));

        assertEquals(PERIODS, pauses(null).pauses().size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"collection", "busy cores", "unknown wait"})
    void shouldNotTakeARegularStoreForTheMachine(final String cause) {
        final long queuedNs = "busy cores".equals(cause) ? PAUSE_NS : "unknown wait".equals(cause) ? -1 : 0;
        inEachPeriod(endNs -> new LateWakeUp(endNs - PAUSE_NS, endNs, queuedNs, 0, "collection".equals(cause)));

        final PauseEffect effect = effect(null, dueNs -> waitNs(dueNs, PAUSE_NS, 0));

        assertEquals(0, effect.share());
        assertEquals(List.of(), effect.decided());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5})
    void shouldNotTakeIrregularDelaysForAQuota(final int seed) {
        new SplittableRandom(seed).longs(100L * seed * seed, START_NS, START_NS + PERIODS * PERIOD_NS)
            .forEach(endNs -> wakeUps.add(new LateWakeUp(endNs - 2 * MS, endNs, 0, 0, false)));

        assertEquals(List.of(), pauses(null).pauses());
    }

    @Test
    void shouldKeepTheStallsOfAStoreBetweenThePauses() {
        inEachPeriod(MachinePausesTest::paused);
        inEachPeriod(endNs -> new LateWakeUp(endNs - 50 * MS, endNs - 40 * MS, 0, 0, true));

        final PauseEffect effect = effect(null, dueNs -> waitNs(dueNs, PAUSE_NS, 0) + waitNs(dueNs, 10 * MS, -40 * MS));

        assertTrue(effect.betweenNs().get("p99") > 9 * MS, effect::toString);
        assertFalse(effect.decides("p99"));
    }

    @Test
    void shouldNotExcuseAStallThatIsFarLongerThanThePauseBesideIt() {
        inEachPeriod(endNs -> new LateWakeUp(endNs - MS, endNs, 0, 0, false));

        final PauseEffect effect = effect(null, dueNs -> waitNs(dueNs, 10 * MS, 0));

        assertTrue(effect.share() > 0);
        assertEquals(List.of(), effect.decided());
    }

    @Test
    void shouldChooseCallsOnlyByWhenTheyWereDue() {
        inEachPeriod(MachinePausesTest::paused);
        final MachinePauses pauses = pauses(null);
        final long endNs = START_NS + PERIOD_NS;

        assertTrue(pauses.isBetweenPauses(endNs - 19 * MS));
        assertFalse(pauses.isBetweenPauses(endNs - 18 * MS));
        assertFalse(pauses.isBetweenPauses(endNs + 25 * MS));
        assertTrue(pauses.isBetweenPauses(endNs + 26 * MS));
        assertFalse(pauses.isBetweenPauses(START_NS - 1), "nobody watched then");
    }

    /** The kernel counts both processors, and no call is due between pauses of half the time. */
    @Test
    void shouldGiveNoFigureBetweenPausesThatLeaveNoCalls() {
        inEachPeriod(endNs -> new LateWakeUp(endNs - 50 * MS, endNs, 50 * MS, 100 * MS, false));
        wakeUps.add(new LateWakeUp(START_NS - 50 * MS, START_NS, 0, 100 * MS, false));

        final PauseEffect effect = effect(new CpuLimit(Path.of(""), true, 50 * MS, PERIOD_NS, 2), dueNs -> waitNs(dueNs, 50 * MS, 0));

        assertEquals(0.5, effect.share(), 0.01);
        assertEquals(0.5, effect.limitCores());
        assertNull(effect.betweenNs().get("p99"));
        assertTrue(effect.decides("p99"));
    }

    @Test
    void shouldCountThePausesOfEveryGroupAndNameTheLimitThatCausedMost() {
        final CpuLimit own = new CpuLimit(Path.of("own"), true, 60 * MS, PERIOD_NS, 1);
        final CpuLimit parent = new CpuLimit(Path.of("parent"), true, 70 * MS, PERIOD_NS, 1);
        inEachPeriod(endNs -> new LateWakeUp(endNs - 55 * MS, endNs - 50 * MS, 0, 5 * MS, false));
        inEachPeriod(endNs -> new LateWakeUp(endNs - 20 * MS, endNs, 0, 20 * MS, false));

        final PauseEffect effect =
            new MachinePauses(START_NS, START_NS + PERIODS * PERIOD_NS, 0.5, wakeUp -> wakeUp.throttledNs() == 5 * MS ? own : parent, wakeUps)
                .effectOn(Latency.of(new long[6], List.of()), List.of(), series -> true);

        assertEquals(0.25, effect.share(), 0.001);
        assertEquals(0.7, effect.limitCores());
    }

    /** One thread calls back to back. Its p99 happens to be higher just after the pauses, but they have met only 200 calls. */
    @Test
    void shouldDecideNoPercentileOfAClosedLoopWhosePausesMeetFewCalls() {
        inEachPeriod(MachinePausesTest::paused);
        final CallSample sample = new CallSample(1);
        final Histogram all = new Histogram(Latency.DIGITS);
        for (long nowNs = START_NS; nowNs < START_NS + PERIODS * PERIOD_NS; ) {
            final long serviceNs = Math.floorMod(nowNs - START_NS, PERIOD_NS) < 10 * MS ? 2 * CALL_NS : CALL_NS;
            final long latencyNs = serviceNs + waitNs(nowNs + 1, PAUSE_NS, 0);
            sample.record(0, nowNs, latencyNs);
            all.recordValue(latencyNs);
            nowNs += latencyNs;
        }

        final PauseEffect effect = pauses(null).effectOn(Latency.fromHistogram(all), List.of(sample), series -> true);

        assertEquals(CALL_NS, effect.betweenNs().get("p90"), CALL_NS / 100.0);
        assertEquals(2 * CALL_NS, all.getValueAtPercentile(99), CALL_NS / 100.0);
        assertFalse(effect.decides("p99"));
        assertTrue(effect.decides("p99.9"));
    }

    /** Only the first periods have no pause. Afterwards the backlog never drains. */
    @ParameterizedTest
    @CsvSource({"5, false", "40, true"})
    void shouldChargeAnEndlessBacklogToItsPausesAndIgnoreARemnantOfCalls(final int freePeriods, final boolean hasFigure) {
        final long firstNs = START_NS + freePeriods * PERIOD_NS;
        inEachPeriod(endNs -> new LateWakeUp(endNs - 50 * MS, endNs, 50 * MS, endNs > firstNs ? 50 * MS : 0, false));

        final PauseEffect effect = effect(new CpuLimit(Path.of(""), true, 50 * MS, PERIOD_NS, 1), dueNs -> dueNs > firstNs + 40 * MS ? 900 * MS : 0);

        assertEquals(hasFigure, effect.betweenNs().containsKey("p50"));
        assertTrue(effect.decides("p50"));
    }

    @Test
    void shouldGiveNoPercentileBetweenPausesThatLacksCalls() {
        inEachPeriod(MachinePausesTest::paused);
        final CallSample sample = new CallSample(1);
        LongStream.range(0, 1_200).forEach(call -> sample.record(0, START_NS + call * 7 * MS, CALL_NS));

        final PauseEffect effect = pauses(null).effectOn(Latency.of(new long[6], List.of()), List.of(sample), series -> true);

        assertEquals(List.of("p50", "p90"), List.copyOf(effect.betweenNs().keySet()));
    }

    @Test
    void shouldSampleLongRunsEvenly() {
        final CallSample sample = new CallSample(64);
        LongStream.range(0, 1_000_000).forEach(call -> sample.record(0, START_NS + call * 1_000, call % 10 == 0 ? MS : 1));
        final long[] counts = new long[3];

        sample.forEach(0, (series, dueNs, latencyNs) -> {
            counts[0]++;
            counts[1] += dueNs < START_NS + 250 * MS ? 1 : 0;
            counts[2] += latencyNs == MS ? 1 : 0;
        });

        assertEquals(1_000_000, counts[0] * sample.weight(), 1);
        assertEquals(0.25, (double) counts[1] / counts[0], 0.02);
        assertEquals(0.1, (double) counts[2] / counts[0], 0.02);
    }
}

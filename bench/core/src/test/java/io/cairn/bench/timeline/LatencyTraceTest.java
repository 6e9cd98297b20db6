package io.cairn.bench.timeline;

import com.sun.management.ThreadMXBean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class LatencyTraceTest {
    private static final TracedOperation PUT = new TracedOperation("put", true);
    private static final int OPERATIONS = 3_000;

    @ParameterizedTest
    @ValueSource(longs = {0, 987_654_321_987L, -5_000_000_123L})
    void shouldKeepEveryIntervalExactWhenWidenedAndMerged(final long firstNs) {
        final SplittableRandom random = new SplittableRandom(firstNs);
        final List<LatencyTrace> traces = List.of(new LatencyTrace(), new LatencyTrace(), new LatencyTrace());
        final long[] endsNs = new long[OPERATIONS];
        final long[] latenciesNs = new long[OPERATIONS];
        for (int i = 0; i < OPERATIONS; i++) {
            endsNs[i] = (i == 0 ? firstNs : endsNs[i - 1]) + random.nextLong(40_000_000);
            latenciesNs[i] = 1 + random.nextLong(5_000_000);
            // The second thread stops early, so its intervals stay shorter. The third records nothing.
            traces.get(i < 500 ? i % 2 : 0).record(PUT, endsNs[i] - latenciesNs[i], endsNs[i]);
        }

        final LatencyTrace merged = LatencyTrace.merge(traces);

        assertTrue(merged.length() >= LatencyTrace.INTERVALS_MAX / 2);
        final long[][] expected = new long[merged.length()][3];
        for (int i = 0; i < OPERATIONS; i++) {
            final long[] interval = expected[(int) ((endsNs[i] - merged.originNs()) / merged.intervalNs())];
            interval[0]++;
            interval[1] += latenciesNs[i];
            interval[2] = Math.max(interval[2], latenciesNs[i]);
        }
        for (int i = 0; i < expected.length; i++) {
            assertEquals(List.of(expected[i][0], expected[i][1] / Math.max(1, expected[i][0]), expected[i][2]),
                List.of(merged.count(i), merged.meanNs(i), merged.worstNs(i)), "interval " + i);
        }
    }

    @Test
    void shouldForgetTheWarmUpWhenReset() {
        final LatencyTrace trace = new LatencyTrace();
        trace.record(PUT, 0, 60_000_000_000L);
        trace.reset();
        trace.record(PUT, 1L << 40, (1L << 40) + 7);

        assertEquals(List.of(1L, 1L, 7L, 1L << 20), List.of((long) trace.length(), trace.count(0), trace.worstNs(0), trace.intervalNs()));
    }

    @Test
    void shouldNotAllocateWhenRecording() {
        final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        final LatencyTrace trace = new LatencyTrace();
        final long before = threads.getCurrentThreadAllocatedBytes();
        for (long i = 0; i < 20_000; i++) {
            trace.record(PUT, i << 22, (i << 22) + 1_000);
        }
        assertTrue(threads.getCurrentThreadAllocatedBytes() - before < 4_096);
    }
}

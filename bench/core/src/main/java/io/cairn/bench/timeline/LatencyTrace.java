package io.cairn.bench.timeline;

import java.util.Arrays;
import java.util.List;

/**
 * Latency over time in fixed memory: for each interval, the count, total latency and slowest of the operations that ended in it. Intervals start at
 * about a millisecond and double whenever the run outgrows them. They are aligned to multiples of their length, so traces merge exactly.
 *
 * <p>Owned by one thread, which records in the order of completion. Allocates nothing after construction.
 */
public final class LatencyTrace {
    static final int INTERVALS_MAX = 1024;
    private static final int SHIFT_MIN = 20;

    private final long[] counts = new long[INTERVALS_MAX];
    private final long[] totalNs = new long[INTERVALS_MAX];
    private final long[] worstNs = new long[INTERVALS_MAX];
    private final long[] worstEndNs = new long[INTERVALS_MAX];
    private int shift = SHIFT_MIN;
    private int length;
    private long firstNs;
    private long threadId;

    /**
     * Records one operation. Both times are those of {@link System#nanoTime}.
     *
     * @param startNs when it was due, or sent in a closed loop.
     * @param endNs   when it was answered.
     */
    public void record(final long startNs, final long endNs) {
        if (length == 0) {
            firstNs = startNs;
            threadId = Thread.currentThread().getId();
        }
        final long latencyNs = Math.max(0, endNs - startNs);
        add(fit(endNs), 1, latencyNs, latencyNs, endNs);
    }

    /** Forgets all operations, such as those of a warm-up. */
    public void reset() {
        Arrays.fill(counts, 0);
        Arrays.fill(totalNs, 0);
        length = 0;
        shift = SHIFT_MIN;
    }

    /** A new trace with the operations of all. */
    static LatencyTrace merge(final List<LatencyTrace> traces) {
        final List<LatencyTrace> used = traces.stream().filter(trace -> trace.length > 0).toList();
        final LatencyTrace merged = new LatencyTrace();
        merged.firstNs = used.stream().mapToLong(trace -> trace.firstNs).min().orElse(0);
        merged.shift = used.stream().mapToInt(trace -> trace.shift).max().orElse(SHIFT_MIN);
        for (final LatencyTrace trace : used) {
            for (int i = 0; i < trace.length; i++) {
                if (trace.counts[i] > 0) {
                    merged.add(merged.fit(trace.worstEndNs[i]), trace.counts[i], trace.totalNs[i], trace.worstNs[i], trace.worstEndNs[i]);
                }
            }
        }
        return merged;
    }

    /** Widens the intervals until the time falls into one, and returns its index. */
    private int fit(final long timeNs) {
        while ((timeNs >> shift) - (firstNs >> shift) >= INTERVALS_MAX) {
            widen();
        }
        return (int) Math.max(0, (timeNs >> shift) - (firstNs >> shift));
    }

    private void widen() {
        final int odd = (int) (firstNs >> shift) & 1;
        final int oldLength = length;
        length = 0;
        for (int i = 0; i < oldLength; i++) {
            final long count = counts[i];
            final long total = totalNs[i];
            counts[i] = 0;
            totalNs[i] = 0;
            if (count > 0) {
                add((i + odd) >> 1, count, total, worstNs[i], worstEndNs[i]);
            }
        }
        shift++;
    }

    private void add(final int index, final long count, final long total, final long worst, final long worstEnd) {
        if (counts[index] == 0 || worst > worstNs[index]) {
            worstNs[index] = worst;
            worstEndNs[index] = worstEnd;
        }
        counts[index] += count;
        totalNs[index] += total;
        length = Math.max(length, index + 1);
    }

    /** The number of intervals up to the last one with an operation. */
    int length() {
        return length;
    }

    long intervalNs() {
        return 1L << shift;
    }

    /** The start of the first interval. */
    long originNs() {
        return firstNs >> shift << shift;
    }

    /** The thread that recorded. */
    long threadId() {
        return threadId;
    }

    long count(final int index) {
        return counts[index];
    }

    long meanNs(final int index) {
        return counts[index] == 0 ? 0 : totalNs[index] / counts[index];
    }

    long worstNs(final int index) {
        return counts[index] == 0 ? 0 : worstNs[index];
    }

    long worstEndNs(final int index) {
        return worstEndNs[index];
    }
}

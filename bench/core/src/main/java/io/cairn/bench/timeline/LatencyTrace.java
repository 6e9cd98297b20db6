package io.cairn.bench.timeline;

import java.util.Arrays;
import java.util.List;

/**
 * Records latency over time in fixed memory. Each interval holds the count, total latency and highest latency of the operations that completed in it.
 * The interval length starts at about 1 ms and doubles whenever the run outgrows the arrays. Intervals are aligned to multiples of their length, so
 * traces merge exactly.
 *
 * <p>Owned by one thread, which records operations in completion order. Does not allocate after construction.
 */
public final class LatencyTrace {
    static final int INTERVALS_MAX = 1024;
    private static final int SHIFT_MIN = 20;

    private final long[] counts = new long[INTERVALS_MAX];
    private final long[] totalNs = new long[INTERVALS_MAX];
    private final long[] worstNs = new long[INTERVALS_MAX];
    private final long[] worstEndNs = new long[INTERVALS_MAX];
    private final TracedOperation[] worstOperations = new TracedOperation[INTERVALS_MAX];
    private final long[] worstThreadIds = new long[INTERVALS_MAX];
    private int shift = SHIFT_MIN;
    private int length;
    private long firstNs;
    private long threadId;

    /**
     * Records one operation. Both times are {@link System#nanoTime} values.
     *
     * @param startNs the scheduled time in an open loop, or the send time in a closed loop.
     * @param endNs the time at which the reply arrived.
     */
    public void record(final TracedOperation operation, final long startNs, final long endNs) {
        if (length == 0) {
            firstNs = startNs;
            threadId = Thread.currentThread().getId();
        }
        final long latencyNs = Math.max(0, endNs - startNs);
        final int index = intervalFor(endNs);
        if (add(index, 1, latencyNs, latencyNs)) {
            setWorst(index, endNs, operation, threadId);
        }
    }

    /** Discards all recorded operations, for example after a warm-up. */
    public void reset() {
        Arrays.fill(counts, 0);
        Arrays.fill(totalNs, 0);
        length = 0;
        shift = SHIFT_MIN;
    }

    /** Returns a new trace that combines the operations of all given traces. */
    static LatencyTrace merge(final List<LatencyTrace> traces) {
        final List<LatencyTrace> used = traces.stream().filter(trace -> trace.length > 0).toList();
        final LatencyTrace merged = new LatencyTrace();
        merged.firstNs = used.stream().mapToLong(trace -> trace.firstNs).min().orElse(0);
        merged.shift = used.stream().mapToInt(trace -> trace.shift).max().orElse(SHIFT_MIN);
        for (final LatencyTrace trace : used) {
            for (int i = 0; i < trace.length; i++) {
                if (trace.counts[i] > 0) {
                    merged.addInterval(merged.intervalFor(trace.worstEndNs[i]), trace.counts[i], trace.totalNs[i], trace, i);
                }
            }
        }
        return merged;
    }

    /** Returns the index of the interval that contains the time, first doubling the interval length as often as needed. */
    private int intervalFor(final long timeNs) {
        while ((timeNs >> shift) - (firstNs >> shift) >= INTERVALS_MAX) {
            doubleInterval();
        }
        return (int) Math.max(0, (timeNs >> shift) - (firstNs >> shift));
    }

    private void doubleInterval() {
        final int odd = (int) (firstNs >> shift) & 1;
        final int oldLength = length;
        length = 0;
        for (int i = 0; i < oldLength; i++) {
            final long count = counts[i];
            final long total = totalNs[i];
            counts[i] = 0;
            totalNs[i] = 0;
            if (count > 0) {
                addInterval((i + odd) >> 1, count, total, this, i);
            }
        }
        shift++;
    }

    private void addInterval(final int index, final long count, final long total, final LatencyTrace source, final int from) {
        if (add(index, count, total, source.worstNs[from])) {
            setWorst(index, source.worstEndNs[from], source.worstOperations[from], source.worstThreadIds[from]);
        }
    }

    private void setWorst(final int index, final long endNs, final TracedOperation operation, final long callerId) {
        worstEndNs[index] = endNs;
        worstOperations[index] = operation;
        worstThreadIds[index] = callerId;
    }

    /** Returns true if the interval has a new slowest operation. */
    private boolean add(final int index, final long count, final long total, final long worst) {
        final boolean isWorst = counts[index] == 0 || worst > worstNs[index];
        if (isWorst) {
            worstNs[index] = worst;
        }
        counts[index] += count;
        totalNs[index] += total;
        length = Math.max(length, index + 1);
        return isWorst;
    }

    /** Returns the number of intervals up to and including the last non-empty one. */
    int length() {
        return length;
    }

    long intervalNs() {
        return 1L << shift;
    }

    /** Returns the start time of the first interval. */
    long originNs() {
        return firstNs >> shift << shift;
    }

    /** Returns the id of the thread that made the interval's slowest operation. */
    long worstThreadId(final int index) {
        return worstThreadIds[index];
    }

    TracedOperation worstOperation(final int index) {
        return worstOperations[index];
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

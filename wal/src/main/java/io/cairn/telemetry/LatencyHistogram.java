package io.cairn.telemetry;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Counts durations in fixed buckets: ten to a decade from a microsecond to 10 s, each at most a third above the one before, and one for longer ones.
 * The bounds are round numbers because Prometheus shows them, and they are part of the layout of the counters file.
 * <p>
 * Any thread records or reads, without locks or allocation. Counts only grow. A reader may see a count before its share of the sum.
 */
public final class LatencyHistogram {
    public static final int BUCKETS = 72;

    private static final int[] TENTHS = {10, 12, 15, 20, 25, 30, 40, 50, 60, 80};
    private static final long[] BOUNDS_NS = bounds();

    private final AtomicLongArray counts = new AtomicLongArray(BUCKETS);
    /** The bits of a double: with a thousand entries in flight, their commit times would overflow a long in 107 days. */
    private final AtomicLong sumNs = new AtomicLong();

    private static long[] bounds() {
        final long[] bounds = new long[BUCKETS];
        long tenthNs = 100;
        for (int bucket = 0; bucket < BUCKETS - 1; bucket++) {
            bounds[bucket] = TENTHS[bucket % TENTHS.length] * tenthNs;
            tenthNs *= bucket % TENTHS.length == TENTHS.length - 1 ? 10 : 1;
        }
        bounds[BUCKETS - 1] = Long.MAX_VALUE;
        return bounds;
    }

    /** @return the longest duration in the bucket; {@link Long#MAX_VALUE} for the last. */
    public static long upperBoundNs(final int bucket) {
        return BOUNDS_NS[bucket];
    }

    /**
     * @param durationNs counts as 0 if negative.
     * @param weight     the operations that this measurement stands for.
     */
    public void record(final long durationNs, final long weight) {
        final int found = Arrays.binarySearch(BOUNDS_NS, durationNs);
        counts.getAndAdd(found >= 0 ? found : -found - 1, weight);
        final double addedNs = (double)Math.max(0, durationNs) * weight;
        long bits = sumNs.get();
        while (!sumNs.compareAndSet(bits, Double.doubleToRawLongBits(Double.longBitsToDouble(bits) + addedNs))) {
            bits = sumNs.get();
        }
    }

    public long count(final int bucket) {
        return counts.get(bucket);
    }

    public double sumNs() {
        return Double.longBitsToDouble(sumNs.get());
    }
}

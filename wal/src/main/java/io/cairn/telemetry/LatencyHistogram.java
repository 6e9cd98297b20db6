package io.cairn.telemetry;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A histogram of durations with fixed buckets: ten per decade from 1 microsecond to 10 s, and one for anything longer. Each bound is at most a third
 * above the previous one. The bounds are round numbers because Prometheus displays them, and they are part of the layout of the counters file.
 *
 * <p>Any thread may record or read, without locks or allocation. Counts only grow. A reader may see a measurement in the counts before it is in the
 * sum.
 */
public final class LatencyHistogram {
    public static final int BUCKETS = 72;

    private static final int[] TENTHS = {10, 12, 15, 20, 25, 30, 40, 50, 60, 80};
    private static final long[] BOUNDS_NS = bounds();

    private final AtomicLongArray counts = new AtomicLongArray(BUCKETS);
    /** The sum of all durations, as the bits of a double. With a thousand entries in flight, their commit times would overflow a long in 107 days. */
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

    /** Returns the inclusive upper bound of a bucket, which is {@link Long#MAX_VALUE} for the last one. */
    public static long upperBoundNs(final int bucket) {
        return BOUNDS_NS[bucket];
    }

    /**
     * Records a duration. A negative duration counts as 0.
     *
     * @param weight the number of operations that this measurement represents.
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

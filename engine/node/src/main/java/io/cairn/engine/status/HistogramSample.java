package io.cairn.engine.status;

import io.cairn.engine.status.layout.HistogramRegion;
import io.cairn.telemetry.LatencyHistogram;
import org.agrona.concurrent.status.CountersReader;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** An immutable copy of a latency histogram, cumulative since the node started. */
public final class HistogramSample {
    private final EngineHistogram histogram;
    private final long[] counts;
    private final double sumNs;

    private HistogramSample(final EngineHistogram histogram, final long[] counts, final double sumNs) {
        this.histogram = histogram;
        this.counts = counts;
        this.sumNs = sumNs;
    }

    static List<HistogramSample> all(final CountersReader reader) {
        final HistogramRegion region = HistogramRegion.of(reader);
        final List<HistogramSample> samples = new ArrayList<>();
        for (final EngineHistogram histogram : EngineHistogram.values()) {
            if (region.has(histogram.ordinal())) {
                final long[] counts = new long[LatencyHistogram.BUCKETS];
                for (int bucket = 0; bucket < counts.length; bucket++) {
                    counts[bucket] = region.count(histogram.ordinal(), bucket);
                }
                samples.add(new HistogramSample(histogram, counts, region.sumNs(histogram.ordinal())));
            }
        }
        return samples;
    }

    /** Returns the histogram that this is a sample of. */
    public EngineHistogram histogram() {
        return histogram;
    }

    /** Returns the number of operations recorded. */
    public long count() {
        return Arrays.stream(counts).sum();
    }

    /** Returns the total duration of the recorded operations, in nanoseconds. */
    public double sumNs() {
        return sumNs;
    }

    /**
     * Returns a percentile, rounded up to its bucket's upper bound. Rounding adds at most a third, and the smallest result is one microsecond.
     *
     * @param percent the percentile, from 0 to 100.
     * @return the latency in nanoseconds; infinity if it exceeds 10 seconds, and NaN if the histogram is empty.
     * @throws IllegalArgumentException if the percentile is out of range.
     */
    public double percentileNs(final double percent) {
        if (!(percent >= 0 && percent <= 100)) {
            throw new IllegalArgumentException("percentile " + percent + " is not from 0 to 100");
        }
        final long count = count();
        if (count <= 0) {
            return Double.NaN;
        }
        // Subtract a few ulps, so that floating-point error cannot push 99.9 % of 1,000 above 999.
        final double rank = Math.max(1, percent * count / 100 * (1 - 1e-15));
        long seen = 0;
        for (int bucket = 0; bucket < counts.length - 1; bucket++) {
            seen += counts[bucket];
            if (seen >= rank) {
                return LatencyHistogram.upperBoundNs(bucket);
            }
        }
        return Double.POSITIVE_INFINITY;
    }

    /**
     * Returns the operations recorded between an earlier sample and this one.
     *
     * @param earlier a sample of the same histogram, from the same run of the node.
     * @throws IllegalArgumentException if the sample is of another histogram.
     */
    public HistogramSample since(final HistogramSample earlier) {
        if (earlier.histogram != histogram) {
            throw new IllegalArgumentException("a sample of " + earlier.histogram.label() + " cannot be subtracted from one of " + histogram.label());
        }
        final long[] added = new long[counts.length];
        Arrays.setAll(added, bucket -> counts[bucket] - earlier.counts[bucket]);
        return new HistogramSample(histogram, added, sumNs - earlier.sumNs);
    }

    long count(final int bucket) {
        return counts[bucket];
    }
}

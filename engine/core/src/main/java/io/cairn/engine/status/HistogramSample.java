package io.cairn.engine.status;

import io.cairn.engine.status.layout.HistogramRegion;
import io.cairn.telemetry.LatencyHistogram;
import org.agrona.concurrent.status.CountersReader;

import java.util.ArrayList;
import java.util.List;

/** One latency histogram at one moment, counted since the node started. Immutable. */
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

    /**
     * What was timed.
     *
     * @return the histogram.
     */
    public EngineHistogram histogram() {
        return histogram;
    }

    /**
     * How many operations it covers.
     *
     * @return the count.
     */
    public long count() {
        long count = 0;
        for (final long inBucket : counts) {
            count += inBucket;
        }
        return count;
    }

    /**
     * The time that they took together.
     *
     * @return nanoseconds.
     */
    public double sumNs() {
        return sumNs;
    }

    /**
     * A percentile, rounded up to the bound of its bucket: by at most a third, and to at least a microsecond.
     *
     * @param percent from 0 to 100.
     * @return nanoseconds; infinite beyond 10 seconds, and NaN if nothing was counted.
     * @throws IllegalArgumentException if the percentage is out of range.
     */
    public double percentileNs(final double percent) {
        if (!(percent >= 0 && percent <= 100)) {
            throw new IllegalArgumentException("percentile " + percent + " is not from 0 to 100");
        }
        final long count = count();
        if (count <= 0) {
            return Double.NaN;
        }
        // Less an ulp or two, because 99.9 % of 1,000 must not come out above 999.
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
     * What was counted between an earlier sample and this one.
     *
     * @param earlier of the same histogram, and of the same run of the node.
     * @return the difference.
     * @throws IllegalArgumentException if it is of another histogram.
     */
    public HistogramSample since(final HistogramSample earlier) {
        if (earlier.histogram != histogram) {
            throw new IllegalArgumentException("a sample of " + earlier.histogram.label() + " cannot be subtracted from one of " + histogram.label());
        }
        final long[] added = new long[counts.length];
        for (int bucket = 0; bucket < added.length; bucket++) {
            added[bucket] = counts[bucket] - earlier.counts[bucket];
        }
        return new HistogramSample(histogram, added, sumNs - earlier.sumNs);
    }

    long count(final int bucket) {
        return counts[bucket];
    }
}

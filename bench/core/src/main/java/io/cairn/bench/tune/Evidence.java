package io.cairn.bench.tune;

import io.cairn.bench.report.Figures;

import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;

/**
 * All measurements of one value of a setting. Immutable.
 *
 * @param samples one sample per turn; never empty.
 */
public record Evidence(String value, List<Sample> samples) {
    /** The median, lowest and highest of one metric over all turns. For an even count, the median is the mean of the middle two. */
    public record Range(long median, long lowest, long highest) {
        static Range of(final List<Sample> samples, final ToLongFunction<Sample> figure) {
            final long[] sorted = samples.stream().mapToLong(figure).sorted().toArray();
            return new Range((sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2, sorted[0], sorted[sorted.length - 1]);
        }

        /** Returns true if this median is lower than the other by more than the width of either range. */
        boolean isClearlyBelow(final Range other) {
            return other.median - median > Math.max(highest - lowest, other.highest - other.lowest);
        }

        @Override
        public String toString() {
            return Figures.nanos(median) + " (" + Figures.nanos(lowest) + " to " + Figures.nanos(highest) + ')';
        }
    }

    /** Returns the range of the median latency over all turns. */
    public Range p50() {
        return Range.of(samples, Sample::p50Ns);
    }

    /** Returns the range of the 99th percentile latency over all turns. */
    public Range p99() {
        return Range.of(samples, Sample::p99Ns);
    }

    /** Returns true if this value is clearly faster at p50 or p99, and clearly slower at neither. */
    boolean isBetterThan(final Evidence other) {
        final boolean isFaster = p50().isClearlyBelow(other.p50()) || p99().isClearlyBelow(other.p99());
        return isFaster && !other.p50().isClearlyBelow(p50()) && !other.p99().isClearlyBelow(p99());
    }

    /** Returns p50, p99 and CPU use on one line. */
    public String figures() {
        final double[] cores = samples.stream().mapToDouble(Sample::cores).sorted().toArray();
        return "p50 " + p50() + ", p99 " + p99() + ", " + String.format(Locale.ROOT, "%.2f", cores[cores.length / 2]) + " cores";
    }
}

package io.cairn.bench.tune;

import io.cairn.bench.report.Figures;

import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;

/**
 * All turns of one value. Immutable.
 *
 * @param samples one for each turn, at least one.
 */
public record Evidence(String value, List<Sample> samples) {
    /**
     * One figure over the turns.
     *
     * @param median the middle one; of an even number, halfway between the two in the middle.
     */
    public record Range(long median, long lowest, long highest) {
        static Range of(final List<Sample> samples, final ToLongFunction<Sample> figure) {
            final long[] sorted = samples.stream().mapToLong(figure).sorted().toArray();
            return new Range((sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2, sorted[0], sorted[sorted.length - 1]);
        }

        /** Whether the median is lower by more than what the turns of either value differ among themselves. */
        boolean isClearlyBelow(final Range other) {
            return other.median - median > Math.max(highest - lowest, other.highest - other.lowest);
        }

        @Override
        public String toString() {
            return Figures.nanos(median) + " (" + Figures.nanos(lowest) + " to " + Figures.nanos(highest) + ')';
        }
    }

    /**
     * Median latency.
     *
     * @return over the turns.
     */
    public Range p50() {
        return Range.of(samples, Sample::p50Ns);
    }

    /**
     * 99th percentile of the latency.
     *
     * @return over the turns.
     */
    public Range p99() {
        return Range.of(samples, Sample::p99Ns);
    }

    /** Whether this is clearly faster in one of the two figures, and not clearly slower in the other. */
    boolean isBetterThan(final Evidence other) {
        final boolean isFaster = p50().isClearlyBelow(other.p50()) || p99().isClearlyBelow(other.p99());
        return isFaster && !other.p50().isClearlyBelow(p50()) && !other.p99().isClearlyBelow(p99());
    }

    /**
     * The figures on one line.
     *
     * @return without the value.
     */
    public String figures() {
        final double[] cores = samples.stream().mapToDouble(Sample::cores).sorted().toArray();
        return "p50 " + p50() + ", p99 " + p99() + ", " + String.format(Locale.ROOT, "%.2f", cores[cores.length / 2]) + " cores";
    }
}

package io.cairn.bench.tune;

import io.cairn.bench.report.Figures;
import io.cairn.bench.report.MetricComparison;
import io.cairn.bench.report.Spread;
import io.cairn.bench.report.Verdict;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * All measurements of one value of a setting. Immutable.
 *
 * @param samples one sample per turn; never empty.
 */
public record Measurements(String value, List<Sample> samples) {
    /** Returns the spread of the median latency over all turns. */
    public Spread p50() {
        return Spread.summarize(samples.stream().mapToDouble(Sample::p50Ns));
    }

    /** Returns the spread of the 99th percentile latency over all turns. */
    public Spread p99() {
        return Spread.summarize(samples.stream().mapToDouble(Sample::p99Ns));
    }

    /** Returns true if this value is better at p50 or p99, and worse at neither. */
    boolean isBetterThan(final Measurements other) {
        final long calls = Stream.concat(samples.stream(), other.samples.stream()).mapToLong(Sample::calls).min().orElseThrow();
        final List<Verdict> verdicts = List.of(MetricComparison.ofAlternatingRuns("p50", p50(), other.p50(), calls).verdict(),
            MetricComparison.ofAlternatingRuns("p99", p99(), other.p99(), calls).verdict());
        return verdicts.contains(Verdict.BETTER) && !verdicts.contains(Verdict.WORSE);
    }

    private static String text(final Spread spread) {
        return Figures.nanos(spread.median()) + " (" + Figures.nanos(spread.min()) + " to " + Figures.nanos(spread.max()) + ')';
    }

    /** Returns p50, p99 and CPU use on one line. */
    public String formatMetrics() {
        final double[] cores = samples.stream().mapToDouble(Sample::cores).sorted().toArray();
        return "p50 " + text(p50()) + ", p99 " + text(p99()) + ", " + String.format(Locale.ROOT, "%.2f", cores[cores.length / 2]) + " cores";
    }
}

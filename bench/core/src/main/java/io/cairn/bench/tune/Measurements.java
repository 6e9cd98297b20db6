package io.cairn.bench.tune;

import io.cairn.bench.report.Figures;
import io.cairn.bench.report.MetricComparison;
import io.cairn.bench.report.Result;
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
    /** Returns the spread of a percentile over all turns. */
    public Spread spread(final String percentile) {
        return Spread.summarize(results(), percentile);
    }

    private List<Result> results() {
        return samples.stream().map(Sample::result).toList();
    }

    /** Returns true if this value is better at p50 or p99, and worse at neither. */
    boolean isBetterThan(final Measurements other) {
        final List<Verdict> verdicts = Stream.of("p50", "p99").map(percentile ->
            MetricComparison.of(percentile, results(), other.results(), List.of(), MetricComparison.TOLERANCE_IN_TURNS_PERCENT).verdict()).toList();
        return verdicts.contains(Verdict.BETTER) && !verdicts.contains(Verdict.WORSE);
    }

    private static String text(final Spread spread) {
        return Figures.nanos(spread.median()) + " (" + Figures.nanos(spread.min()) + " to " + Figures.nanos(spread.max()) + ')';
    }

    /** Returns p50, p99 and CPU use on one line. */
    public String formatMetrics() {
        final double[] cores = samples.stream().mapToDouble(Sample::cores).sorted().toArray();
        return "p50 " + text(spread("p50")) + ", p99 " + text(spread("p99")) + ", "
            + String.format(Locale.ROOT, "%.2f", cores[cores.length / 2]) + " cores";
    }
}

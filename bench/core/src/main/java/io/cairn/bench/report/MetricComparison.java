package io.cairn.bench.report;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Compares one metric of two sets of runs. Every command that says better, worse or tie gets its answer from {@link #verdict}.
 *
 * @param metric the metric's name. More is better for {@link Summary#RATE}, and less for every other.
 * @param baseline the same percentile of the plain group commit if the metric is the tail of fsynced writes, and otherwise null.
 * @param tolerancePercent the distance from the other's median, within which the own median is a tie.
 */
public record MetricComparison(String metric, Spread ownSpread, Spread otherSpread, Spread baseline, double tolerancePercent) {
    /** The tolerance for runs that took turns, and so met the same machine. */
    public static final int TOLERANCE_IN_TURNS_PERCENT = 3;

    /** Compares runs that took turns, without a baseline. */
    public static MetricComparison ofAlternatingRuns(final String metric, final Spread ownSpread, final Spread otherSpread) {
        return new MetricComparison(metric, ownSpread, otherSpread, null, TOLERANCE_IN_TURNS_PERCENT);
    }

    /** Returns a copy that is judged beside the given runs of the plain group commit, if there are any and the metric is a tail. */
    public MetricComparison withBaseline(final List<Latency> groupCommits) {
        return groupCommits.isEmpty() || !isTail(metric) ? this :
            new MetricComparison(
            metric, ownSpread, otherSpread, Spread.summarize(groupCommits.stream().mapToDouble(run -> run.percentile(metric))), tolerancePercent);
    }

    static boolean isTail(final String metric) {
        return Latency.KEYS.indexOf(metric) >= Latency.KEYS.indexOf("p99");
    }

    public Verdict verdict() {
        if (ownSpread.runs() < 2 || otherSpread.runs() < 2) {
            return Verdict.SINGLE_RUN;
        }
        if (isWithinTolerance()) {
            return Verdict.TIE;
        }
        if (ownSpread.overlaps(otherSpread) || isCoveredByBaseline()) {
            return Verdict.UNDECIDED;
        }
        return advantage() > 1 ? Verdict.BETTER : Verdict.WORSE;
    }

    boolean isWithinTolerance() {
        return Math.abs(ownSpread.median() - otherSpread.median()) * 100 <= tolerancePercent * otherSpread.median();
    }

    /** Returns true if the disk alone, in one of its runs, had a tail as long as that of the slower side. */
    private boolean isCoveredByBaseline() {
        return baseline != null && baseline.max() >= Math.max(ownSpread.median(), otherSpread.median());
    }

    /** Returns the factor by which the own median is better; below 1 if it is worse. */
    double advantage() {
        final double ratio = Math.max(ownSpread.median(), Double.MIN_NORMAL) / Math.max(otherSpread.median(), Double.MIN_NORMAL);
        return Summary.RATE.equals(metric) ? ratio : 1 / ratio;
    }

    /** Returns the ratio of the larger median to the smaller. */
    double factor() {
        return Math.max(ownSpread.median(), otherSpread.median()) / Math.max(Math.min(ownSpread.median(), otherSpread.median()), 1e-3);
    }

    private boolean isSize() {
        return metric.endsWith("Bytes");
    }

    String name() {
        return Summary.RATE.equals(metric) ? "ops/s" : isSize() ? "size" : metric;
    }

    String format(final double value) {
        return Summary.RATE.equals(metric) ? Figures.count(value) + "/s" : isSize() ? Figures.bytes(value) : Figures.nanos(value);
    }

    /** Returns the verdict in words, such as {@code 1.80 × slower} or {@code undecided, 2.00 × faster}. */
    String verdictText() {
        final boolean isAhead = advantage() > 1;
        final String difference = isWithinTolerance() ? (isSize() ? "as large" : "as fast") :
            Figures.ratio(factor()) + (isSize() ? (isAhead ? " smaller" : " larger") : (isAhead ? " faster" : " slower"));
        return verdict().isInconclusive() ? verdict() + ", " + difference : difference;
    }

    /** Returns both medians, such as {@code 1.80 µs against 1.00 µs}. */
    String medians() {
        return format(ownSpread.median()) + " against " + format(otherSpread.median());
    }

    /** Returns both ranges, and says if they leave the comparison undecided. */
    public String ranges() {
        return ownSpread.range(this::format) + " against " + otherSpread.range(this::format)
            + (verdict() == Verdict.UNDECIDED && ownSpread.overlaps(otherSpread) ? ": runs overlap" : "");
    }

    /** Returns the range of the plain group commit, or an empty string if the metric has no baseline. */
    String baselineRange() {
        return baseline == null ? "" : "plain group commit " + baseline.range(this::format) + (isCoveredByBaseline() ? ", which covers both" : "");
    }

    /** Returns the metric and the ratio of its medians, such as {@code p99 2.10 ×}. */
    public String describe() {
        return name() + ' ' + ratio();
    }

    String ratio() {
        return otherSpread.median() <= 0 ? "–" : Figures.ratio(ownSpread.median() / otherSpread.median());
    }

    /** Returns the lowest and highest ratio between any two runs, or an empty string if there is no such range. */
    String ratioRange() {
        return verdict() == Verdict.SINGLE_RUN || otherSpread.min() <= 0 ? "" :
            Figures.ratio(ownSpread.min() / otherSpread.max()).replace(" ×", "") + " – " + Figures.ratio(ownSpread.max() / otherSpread.min());
    }

    /** The field {@code verdict} has only three values. An undecided comparison is a tie there, and a single run keeps its direction. */
    Map<String, Object> toJson() {
        final Map<String, Object> json = new LinkedHashMap<>();
        json.put("verdict", isWithinTolerance() || verdict() == Verdict.UNDECIDED ? "tie" : advantage() > 1 ? "win" : "loss");
        json.put("undecided", verdict().isInconclusive());
        json.put("cairn", ownSpread.toJson());
        json.put("peer", otherSpread.toJson());
        if (baseline != null) {
            json.put(Baseline.GROUP_COMMIT, baseline.toJson());
        }
        return json;
    }

    static MetricComparison fromJson(final String metric, final Map<?, ?> json, final int runs) {
        return new MetricComparison(metric, Spread.fromJson(json.get("cairn"), runs), Spread.fromJson(json.get("peer"), runs),
            json.containsKey(Baseline.GROUP_COMMIT) ? Spread.fromJson(json.get(Baseline.GROUP_COMMIT), runs) : null, TOLERANCE_IN_TURNS_PERCENT);
    }
}

package io.cairn.bench.report;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Compares one metric of two sets of runs. Every command that says better, worse or tie gets its answer from {@link #verdict}.
 *
 * @param figure the metric's name. More is better for {@link Summary#RATE}, and less for every other.
 * @param baseline the same percentile of the plain group commit if the metric is the tail of fsynced writes, and otherwise null.
 * @param tolerancePercent the distance from the other's median, within which the own median is a tie.
 */
public record MetricComparison(String figure, Spread own, Spread other, Spread baseline, double tolerancePercent) {
    /** The tolerance for runs that took turns, and so met the same machine. */
    public static final int TOLERANCE_IN_TURNS_PERCENT = 3;

    /** Compares runs that took turns, without a baseline. */
    public static MetricComparison inTurns(final String figure, final Spread own, final Spread other) {
        return new MetricComparison(figure, own, other, null, TOLERANCE_IN_TURNS_PERCENT);
    }

    /** Returns a copy that is judged beside the given runs of the plain group commit, if there are any and the metric is a tail. */
    public MetricComparison beside(final List<Latency> groupCommits) {
        return groupCommits.isEmpty() || !isTail(figure) ? this :
            new MetricComparison(figure, own, other, Spread.of(groupCommits.stream().mapToDouble(run -> run.figure(figure))), tolerancePercent);
    }

    static boolean isTail(final String figure) {
        return Latency.KEYS.indexOf(figure) >= Latency.KEYS.indexOf("p99");
    }

    public Verdict verdict() {
        if (own.runs() < 2 || other.runs() < 2) {
            return Verdict.SINGLE_RUN;
        }
        if (isClose()) {
            return Verdict.TIE;
        }
        if (own.overlaps(other) || isCoveredByBaseline()) {
            return Verdict.UNDECIDED;
        }
        return advantage() > 1 ? Verdict.BETTER : Verdict.WORSE;
    }

    boolean isClose() {
        return Math.abs(own.median() - other.median()) * 100 <= tolerancePercent * other.median();
    }

    /** Returns true if the disk alone, in one of its runs, had a tail as long as that of the slower side. */
    private boolean isCoveredByBaseline() {
        return baseline != null && baseline.max() >= Math.max(own.median(), other.median());
    }

    /** Returns the factor by which the own median is better; below 1 if it is worse. */
    double advantage() {
        final double ratio = Math.max(own.median(), Double.MIN_NORMAL) / Math.max(other.median(), Double.MIN_NORMAL);
        return Summary.RATE.equals(figure) ? ratio : 1 / ratio;
    }

    /** Returns the ratio of the larger median to the smaller. */
    double factor() {
        return Math.max(own.median(), other.median()) / Math.max(Math.min(own.median(), other.median()), 1e-3);
    }

    private boolean isSize() {
        return figure.endsWith("Bytes");
    }

    String name() {
        return Summary.RATE.equals(figure) ? "ops/s" : isSize() ? "size" : figure;
    }

    String format(final double value) {
        return Summary.RATE.equals(figure) ? Figures.count(value) + "/s" : isSize() ? Figures.bytes(value) : Figures.nanos(value);
    }

    /** Returns the verdict in words, such as {@code 1.80 × slower} or {@code undecided, 2.00 × faster}. */
    String words() {
        final boolean isAhead = advantage() > 1;
        final String difference = isClose() ? (isSize() ? "as large" : "as fast") :
            Figures.ratio(factor()) + (isSize() ? (isAhead ? " smaller" : " larger") : (isAhead ? " faster" : " slower"));
        return verdict().isOpen() ? verdict() + ", " + difference : difference;
    }

    /** Returns both medians, such as {@code 1.80 µs against 1.00 µs}. */
    String medians() {
        return format(own.median()) + " against " + format(other.median());
    }

    /** Returns both ranges, and says if they leave the comparison undecided. */
    public String ranges() {
        return own.range(this::format) + " against " + other.range(this::format)
            + (verdict() == Verdict.UNDECIDED && own.overlaps(other) ? ": runs overlap" : "");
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
        return other.median() <= 0 ? "–" : Figures.ratio(own.median() / other.median());
    }

    /** Returns the lowest and highest ratio between any two runs, or an empty string if there is no such range. */
    String ratioRange() {
        return verdict() == Verdict.SINGLE_RUN || other.min() <= 0 ? "" :
            Figures.ratio(own.min() / other.max()).replace(" ×", "") + " – " + Figures.ratio(own.max() / other.min());
    }

    /** The field {@code verdict} has only three values. An undecided comparison is a tie there, and a single run keeps its direction. */
    Map<String, Object> toJson() {
        final Map<String, Object> json = new LinkedHashMap<>();
        json.put("verdict", isClose() || verdict() == Verdict.UNDECIDED ? "tie" : advantage() > 1 ? "win" : "loss");
        json.put("undecided", verdict().isOpen());
        json.put("cairn", own.toJson());
        json.put("peer", other.toJson());
        if (baseline != null) {
            json.put(Floor.GROUP_COMMIT, baseline.toJson());
        }
        return json;
    }

    static MetricComparison fromJson(final String figure, final Map<?, ?> json, final int runs) {
        return new MetricComparison(figure, Spread.fromJson(json.get("cairn"), runs), Spread.fromJson(json.get("peer"), runs),
            json.containsKey(Floor.GROUP_COMMIT) ? Spread.fromJson(json.get(Floor.GROUP_COMMIT), runs) : null, TOLERANCE_IN_TURNS_PERCENT);
    }
}

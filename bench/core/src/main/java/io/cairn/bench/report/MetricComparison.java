package io.cairn.bench.report;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Compares one metric of two sets of runs. Every command that says better, worse or tie gets its answer from {@link #verdict}.
 *
 * @param metric the metric's name. More is better for {@link Summary#RATE}, and less for every other.
 * @param baseline the same percentile of the plain group commit if the metric is the tail of fsynced writes, and otherwise null.
 * @param tolerancePercent the distance from the other's median, within which the own median is a tie.
 * @param calls the fewest calls in any run of either side.
 * @param paused null unless the machine's pauses decide the metric.
 */
public record MetricComparison(
    String metric, Spread ownSpread, Spread otherSpread, Spread baseline, double tolerancePercent, long calls, PausedComparison paused) {
    /** The tolerance for runs that took turns, and so met the same machine. */
    public static final int TOLERANCE_IN_TURNS_PERCENT = 3;
    /** A tail is judged only if each run had this many calls above it: p99 needs 1,000 calls, and p99.9 needs 10,000. */
    static final int CALLS_ABOVE_MIN = 10;

    private static final Map<String, Integer> CALLS_PER_CALL_ABOVE = Map.of("p90", 10, "p99", 100, "p99.9", 1_000, "p99.99", 10_000);

    /** Compares runs whose metric no pauses decide. */
    public MetricComparison(
        final String metric, final Spread ownSpread, final Spread otherSpread, final Spread baseline, final double tolerancePercent,
        final long calls) {
        this(metric, ownSpread, otherSpread, baseline, tolerancePercent, calls, null);
    }

    /** Compares a series with a baseline that took turns with it. */
    public static MetricComparison ofBaseline(final String metric, final List<Result> own, final Spread baselineSpread, final long calls) {
        return new MetricComparison(
            metric, Spread.summarize(own, metric), baselineSpread, null, TOLERANCE_IN_TURNS_PERCENT, calls, PausedComparison.of(metric, own));
    }

    /** Compares runs that took turns, without a baseline. */
    public static MetricComparison ofAlternatingRuns(final String metric, final Spread ownSpread, final Spread otherSpread, final long calls) {
        return new MetricComparison(metric, ownSpread, otherSpread, null, TOLERANCE_IN_TURNS_PERCENT, calls);
    }

    /** Compares the runs of two series. A tail is judged beside the given runs of the plain group commit, if there are any. */
    public static MetricComparison of(
        final String metric, final List<Result> own, final List<Result> other, final List<Latency> groupCommits, final double tolerancePercent) {
        final Spread baseline =
            groupCommits.isEmpty() || !isTail(metric) ? null : Spread.summarize(groupCommits.stream().mapToDouble(run -> run.percentile(metric)));
        return new MetricComparison(metric, Spread.summarize(own, metric), Spread.summarize(other, metric), baseline, tolerancePercent,
            fewestCalls(Stream.concat(own.stream(), other.stream())), PausedComparison.of(metric, own, other));
    }

    public static long fewestCalls(final Stream<Result> runs) {
        return runs.mapToLong(Result::recordedCount).min().orElse(Long.MAX_VALUE);
    }

    static boolean isTail(final String metric) {
        return Latency.KEYS.indexOf(metric) >= Latency.KEYS.indexOf("p99");
    }

    public Verdict verdict() {
        if (calls < callsNeeded(metric)) {
            return Verdict.TOO_FEW_CALLS;
        }
        if (paused != null) {
            return Verdict.UNDECIDED;
        }
        if (!hasRanges()) {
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

    /** Returns how many calls each run needs for a verdict on the metric. */
    public static long callsNeeded(final String metric) {
        return (long) CALLS_ABOVE_MIN * CALLS_PER_CALL_ABOVE.getOrDefault(metric, 0);
    }

    boolean hasRanges() {
        return ownSpread.runs() > 1 && otherSpread.runs() > 1;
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

    /** Returns the verdict in words, such as {@code 1.80 × slower}. An inconclusive one has no factor, because readers would take it as proven. */
    String verdictText() {
        return switch (verdict()) {
            case BETTER -> Figures.ratio(factor()) + (isSize() ? " smaller" : " faster");
            case WORSE -> Figures.ratio(factor()) + (isSize() ? " larger" : " slower");
            case TIE -> isSize() ? "as large" : "as fast";
            default -> verdict().toString();
        };
    }

    /** Says that the percentile lacks calls, or that the machine's pauses decide it. Returns an empty string if neither holds. */
    String obstacle() {
        if (calls < callsNeeded(metric)) {
            return "a run had " + Figures.count(calls) + " calls, and " + metric + " needs " + Figures.count(callsNeeded(metric));
        }
        return paused == null ? "" : paused.describe();
    }

    /** Returns both ranges, and says if they leave the comparison undecided. */
    String ranges() {
        return ownSpread.range(this::format) + " against " + otherSpread.range(this::format)
            + (verdict() == Verdict.UNDECIDED && ownSpread.overlaps(otherSpread) ? ": runs overlap" : "");
    }

    /** Returns the range of the plain group commit, or an empty string if the metric has no baseline. */
    String baselineRange() {
        return baseline == null ? "" : "plain group commit " + baseline.range(this::format) + (isCoveredByBaseline() ? ", which covers both" : "");
    }

    /** Returns the ratio with both medians and ranges, such as {@code 2.00 × that without (2 ms to 1 ms, medians of the runs); ranges ...}. */
    public String describeAgainst(final String other) {
        return ratio() + " that " + other + " (" + format(ownSpread.median()) + " to " + format(otherSpread.median())
            + ", medians of the runs); ranges " + ranges() + (obstacle().isEmpty() ? "" : "; " + obstacle());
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
        return !hasRanges() || otherSpread.min() <= 0 ? "" :
            Figures.ratio(ownSpread.min() / otherSpread.max()).replace(" ×", "") + " – " + Figures.ratio(ownSpread.max() / otherSpread.min());
    }

    /** The field {@code verdict} has only three values. An undecided comparison is a tie there, and a single run keeps its direction. */
    Map<String, Object> toJson() {
        final Map<String, Object> json = new LinkedHashMap<>();
        final boolean isOpen = verdict() == Verdict.UNDECIDED || verdict() == Verdict.TOO_FEW_CALLS;
        json.put("verdict", isWithinTolerance() || isOpen ? "tie" : advantage() > 1 ? "win" : "loss");
        json.put("undecided", verdict().isInconclusive());
        json.put("calls", calls);
        json.put("cairn", ownSpread.toJson());
        json.put("peer", otherSpread.toJson());
        if (baseline != null) {
            json.put(Baseline.GROUP_COMMIT, baseline.toJson());
        }
        if (paused != null) {
            json.put(PausedComparison.FIELD, paused.toJson());
        }
        return json;
    }

    static MetricComparison fromJson(final String metric, final Map<?, ?> json, final int runs, final long callsOtherwise) {
        return new MetricComparison(metric, Spread.fromJson(json.get("cairn"), runs), Spread.fromJson(json.get("peer"), runs),
            json.containsKey(Baseline.GROUP_COMMIT) ? Spread.fromJson(json.get(Baseline.GROUP_COMMIT), runs) : null, TOLERANCE_IN_TURNS_PERCENT,
            json.get("calls") instanceof final Number calls ? calls.longValue() : callsOtherwise,
            PausedComparison.fromJson(json.get(PausedComparison.FIELD)));
    }
}

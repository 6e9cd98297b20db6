package io.cairn.bench.report;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Compares one metric of two sets of runs. Every command that says better, worse or tie gets its answer from {@link #verdict}. */
public final class MetricComparison {
    /** The tolerance for runs that took turns, and so met the same machine. */
    public static final int TOLERANCE_IN_TURNS_PERCENT = 3;
    /** A tail is judged only if each run had this many calls above it: p99 needs 1,000 calls, and p99.9 needs 10,000. */
    static final int CALLS_ABOVE_MIN = 10;

    private static final Map<String, Integer> CALLS_PER_CALL_ABOVE = Map.of("p90", 10, "p99", 100, "p99.9", 1_000, "p99.99", 10_000);

    private final String metric;
    private final Side own;
    private final Side other;
    private final Spread baseline;
    private final double tolerancePercent;
    private final long calls;

    /**
     * Compares two sides.
     *
     * @param metric the metric's name. More is better for {@link Summary#RATE}, and less for every other.
     * @param baseline the same percentile of the plain group commit if the metric is the tail of fsynced writes, and otherwise null.
     * @param tolerancePercent the distance from the other's median, within which the own median is a tie.
     * @param calls the fewest calls in any run of either side.
     */
    MetricComparison(final String metric, final Side own, final Side other, final Spread baseline, final double tolerancePercent, final long calls) {
        this.metric = metric;
        this.own = own;
        this.other = other;
        this.baseline = baseline;
        this.tolerancePercent = tolerancePercent;
        this.calls = calls;
    }

    /** Compares a series with a baseline that took turns with it. */
    public static MetricComparison ofBaseline(final String metric, final List<Result> own, final Spread baselineSpread, final long calls) {
        return new MetricComparison(metric, Side.of(metric, own), Side.of(baselineSpread), null, TOLERANCE_IN_TURNS_PERCENT, calls);
    }

    /** Compares runs that took turns, without a baseline. */
    public static MetricComparison ofAlternatingRuns(final String metric, final Spread ownSpread, final Spread otherSpread, final long calls) {
        return new MetricComparison(metric, Side.of(ownSpread), Side.of(otherSpread), null, TOLERANCE_IN_TURNS_PERCENT, calls);
    }

    /** Compares the runs of two series. A tail is judged beside the given runs of the plain group commit, if there are any. */
    public static MetricComparison of(
        final String metric, final List<Result> own, final List<Result> other, final List<Latency> groupCommits, final double tolerancePercent) {
        final Spread baseline =
            groupCommits.isEmpty() || !isTail(metric) ? null : Spread.summarize(groupCommits.stream().mapToDouble(run -> run.percentile(metric)));
        return new MetricComparison(metric, Side.of(metric, own), Side.of(metric, other), baseline, tolerancePercent,
            fewestCalls(Stream.concat(own.stream(), other.stream())));
    }

    public String metric() {
        return metric;
    }

    public Spread ownSpread() {
        return own.spread();
    }

    public Spread otherSpread() {
        return other.spread();
    }

    Spread baseline() {
        return baseline;
    }

    public static long fewestCalls(final Stream<Result> runs) {
        return runs.mapToLong(Result::recordedCount).min().orElse(Long.MAX_VALUE);
    }

    static boolean isTail(final String metric) {
        return Latency.KEYS.indexOf(metric) >= Latency.KEYS.indexOf("p99");
    }

    public Verdict verdict() {
        if (differentWork().isPresent()) {
            return Verdict.DIFFERENT_WORK;
        }
        if (calls < callsNeeded(metric)) {
            return Verdict.TOO_FEW_CALLS;
        }
        if (isQueue() && (faster().isSaturated() || isWithinTolerance())) {
            return Verdict.SATURATED;
        }
        if (isExplainedByPauses()) {
            return Verdict.UNDECIDED;
        }
        if (!hasRanges()) {
            return Verdict.SINGLE_RUN;
        }
        if (isWithinTolerance()) {
            return Verdict.TIE;
        }
        if (own.spread().overlaps(other.spread()) || isCoveredByBaseline()) {
            return Verdict.UNDECIDED;
        }
        return advantage() > 1 ? Verdict.BETTER : Verdict.WORSE;
    }

    /** Says how the work of the two sides differs, the own side first. Is empty if it is alike. */
    Optional<String> differentWork() {
        return own.work().differenceFrom(other.work());
    }

    /** Returns true if the metric is a latency, and that of a side is the wait in a queue which grows with the length of the run. */
    private boolean isQueue() {
        return Latency.KEYS.contains(metric) && (own.isSaturated() || other.isSaturated());
    }

    /** Returns false if the ratio of the medians says nothing about the stores, even where there is a winner. */
    public boolean hasFactor() {
        return differentWork().isEmpty() && !isQueue();
    }

    private Side faster() {
        return advantage() > 1 ? own : other;
    }

    private Side slower() {
        return advantage() > 1 ? other : own;
    }

    private boolean isPaused() {
        return own.pauses() == Side.Pauses.DECISIVE || other.pauses() == Side.Pauses.DECISIVE;
    }

    /** Pauses only lengthen calls. So they explain no difference that remains if the slower side alone is relieved of them. */
    public boolean isExplainedByPauses() {
        return isPaused() && slower().withoutPauses(slower().spread().min()) * 100 <= faster().spread().max() * (100 + tolerancePercent);
    }

    /** Returns how many calls each run needs for a verdict on the metric. A run without any has no latency, although it reads as 0. */
    public static long callsNeeded(final String metric) {
        return Latency.KEYS.contains(metric) ? Math.max(1, (long) CALLS_ABOVE_MIN * CALLS_PER_CALL_ABOVE.getOrDefault(metric, 0)) : 0;
    }

    boolean hasRanges() {
        return own.spread().runs() > 1 && other.spread().runs() > 1;
    }

    boolean isWithinTolerance() {
        return Math.abs(own.spread().median() - other.spread().median()) * 100 <= tolerancePercent * other.spread().median();
    }

    /** Returns true if the disk alone, in one of its runs, had a tail as long as that of the slower side. */
    private boolean isCoveredByBaseline() {
        return baseline != null && baseline.max() >= Math.max(own.spread().median(), other.spread().median());
    }

    /** Returns the factor by which the own median is better; below 1 if it is worse. */
    double advantage() {
        final double ratio = Math.max(own.spread().median(), Double.MIN_NORMAL) / Math.max(other.spread().median(), Double.MIN_NORMAL);
        return Summary.RATE.equals(metric) ? ratio : 1 / ratio;
    }

    /** Returns the ratio of the larger median to the smaller. What pauses may have added to the slower side is left out of a decided one. */
    double factor() {
        final double larger = Math.max(own.spread().median(), other.spread().median());
        return (isPaused() && !isExplainedByPauses() ? slower().withoutPauses(larger) : larger)
            / Math.max(Math.min(own.spread().median(), other.spread().median()), 1e-3);
    }

    /** Formats the factor. It is a lower bound beside pauses, and for the rate of a store that was offered no more. */
    String factorText() {
        final boolean isCapped = Summary.RATE.equals(metric) && own.isSaturated() != other.isSaturated();
        return (isPaused() || isCapped ? "at least " : "") + Figures.ratio(factor());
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
            case BETTER -> isQueue() ? "ahead of a saturated store" : factorText() + (isSize() ? " smaller" : " faster");
            case WORSE -> isQueue() ? "saturated" : factorText() + (isSize() ? " larger" : " slower");
            case TIE -> isSize() ? "as large" : "as fast";
            default -> verdict().toString();
        };
    }

    /** Says what stands in the way of a verdict or of a factor. Returns an empty string if nothing does. */
    public String obstacle() {
        if (differentWork().isPresent()) {
            return differentWork().orElseThrow();
        }
        if (calls < callsNeeded(metric)) {
            return "a run had " + Figures.count(calls) + " calls, and " + metric + " needs " + Figures.count(callsNeeded(metric));
        }
        if (isQueue()) {
            return own.isSaturated() && other.isSaturated() ? "neither kept the rate" : "the queue of a saturated store gets no factor";
        }
        if (!isExplainedByPauses()) {
            return "";
        }
        return "the machine's pauses decide it: " + (own.betweenNs() == 0 ? "too few calls were due between them" :
            "between them " + Figures.nanos(own.betweenNs()) + (other.betweenNs() == 0 ? "" : " against " + Figures.nanos(other.betweenNs())));
    }

    /** Returns both ranges, and says if they leave the comparison undecided. */
    String ranges() {
        return own.spread().range(this::format) + " against " + other.spread().range(this::format) + (isUndecidedByOverlap() ? ": runs overlap" : "");
    }

    boolean isUndecidedByOverlap() {
        return verdict() == Verdict.UNDECIDED && own.spread().overlaps(other.spread());
    }

    /** Returns the range of the plain group commit, or an empty string if the metric has no baseline. */
    String baselineRange() {
        return baseline == null ? "" : "plain group commit " + baseline.range(this::format) + (isCoveredByBaseline() ? ", which covers both" : "");
    }

    /** Returns the ratio with both medians and ranges, such as {@code 2.00 × that without (2 ms to 1 ms, medians of the runs); ranges ...}. */
    public String describeAgainst(final String name) {
        return (hasFactor() ? ratio() + " that " : "not comparable with that ") + name + " (" + format(own.spread().median())
            + " to " + format(other.spread().median()) + ", medians of the runs); ranges " + ranges()
            + (obstacle().isEmpty() ? "" : "; " + obstacle());
    }

    /** Returns the metric and the ratio of its medians, such as {@code p99 2.10 ×}. */
    public String describe() {
        return name() + ' ' + (hasFactor() ? ratio() : verdictText());
    }

    /** Returns the own median divided by the other, or a dash if that says nothing. */
    public String ratio() {
        return !hasFactor() || other.spread().median() <= 0 ? "–" : Figures.ratio(own.spread().median() / other.spread().median());
    }

    /** Returns the lowest and highest ratio between any two runs, or an empty string if there is no such range. */
    String ratioRange() {
        return !hasRanges() || !hasFactor() || other.spread().min() <= 0 ? "" :
            Figures.ratio(own.spread().min() / other.spread().max()).replace(" ×", "")
                + " – " + Figures.ratio(own.spread().max() / other.spread().min());
    }

    /** The field {@code verdict} has only three values. An undecided comparison is a tie there, and a single run keeps its direction. */
    Map<String, Object> toJson() {
        final Map<String, Object> json = new LinkedHashMap<>();
        final boolean isOpen = verdict().isInconclusive() && verdict() != Verdict.SINGLE_RUN;
        json.put("verdict", isWithinTolerance() || isOpen ? "tie" : advantage() > 1 ? "win" : "loss");
        json.put("undecided", verdict().isInconclusive());
        json.put("calls", calls);
        json.put("cairn", own.spread().toJson());
        json.put("peer", other.spread().toJson());
        if (baseline != null) {
            json.put(Baseline.GROUP_COMMIT, baseline.toJson());
        }
        if (isPaused()) {
            json.put("betweenPauses",
                Json.object("cairn", own.betweenNs() == 0 ? null : own.betweenNs(), "peer", other.betweenNs() == 0 ? null : other.betweenNs()));
        }
        if (own.isSaturated() || other.isSaturated()) {
            json.put("saturated", Json.object("cairn", own.isSaturated(), "peer", other.isSaturated()));
        }
        differentWork().ifPresent(difference -> json.put("differentWork", difference));
        return json;
    }

    /** Reads the figures, and takes all else from the runs of both sides, so that files of every release are judged alike. */
    static MetricComparison fromJson(final String metric, final Map<?, ?> json, final int runs, final List<Result> own, final List<Result> other) {
        return new MetricComparison(metric, Side.of(metric, Spread.fromJson(json.get("cairn"), runs), own),
            Side.of(metric, Spread.fromJson(json.get("peer"), runs), other),
            json.containsKey(Baseline.GROUP_COMMIT) ? Spread.fromJson(json.get(Baseline.GROUP_COMMIT), runs) : null, TOLERANCE_IN_TURNS_PERCENT,
            json.get("calls") instanceof final Number calls ? calls.longValue() : fewestCalls(Stream.concat(own.stream(), other.stream())));
    }
}

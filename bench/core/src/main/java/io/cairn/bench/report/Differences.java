package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Compares benchmark results against the first one: lists the settings that differ, and gives a ratio and a verdict for each metric of each series.
 *
 * @param names a label for each document.
 * @param tolerancePercent medians within this percentage of each other are a tie, even if their ranges do not overlap.
 */
public record Differences(List<Document> documents, List<String> names, double tolerancePercent) {
    /** The default of {@link #tolerancePercent}. It is wider than for runs in turns, because a machine drifts between commands. */
    public static final int TOLERANCE_PERCENT = 10;

    private static final List<String> PERCENTILES = List.of("p50", "p99", "p99.9");
    /** Configuration and machine fields that are measurements, not settings. They always vary, so comparisons ignore them. */
    private static final Set<String> MEASURED = Set.of(
        "loadRate", "snapshots", "snapshotBytesMean", "snapshotMsMean", "loadAverage", "loadAverageBefore", "finishedAt");

    /**
     * Compares one series of the first document with the same series of another document.
     *
     * @param name the label of the other document.
     * @param skipReason why the series cannot be compared, or null if they can.
     */
    public record Pair(String series, String name, List<MetricComparison> metrics, String skipReason) {
    }

    /** Returns the settings and machine facts that differ between the documents, each with its value in every document. */
    Map<String, List<String>> settings() {
        final List<Map<String, Object>> all = documents.stream().map(this::settingsOf).toList();
        final Map<String, List<String>> differing = new LinkedHashMap<>();
        all.stream().flatMap(settings -> settings.keySet().stream()).distinct().forEach(key -> {
            final List<String> values = all.stream().map(settings -> HtmlReport.show(settings.get(key))).toList();
            if (values.stream().distinct().count() > 1) {
                differing.put(HtmlReport.splitCamelCase(key), values);
            }
        });
        return differing;
    }

    private Map<String, Object> settingsOf(final Document document) {
        final Map<String, Object> settings = new LinkedHashMap<>();
        settings.put("command", document.command());
        settings.put("profile", document.profile());
        settings.put("durability", document.durability());
        settings.putAll(document.configuration());
        if (documents.stream().allMatch(one -> one.extraFields().containsKey(Document.ENGINE_SETTINGS))) {
            engineSettings(document).forEach(settings::putIfAbsent);
        }
        document.machine().forEach((key, value) -> settings.put(MEASURED.contains(key) ? key : "machine: " + key, value));
        settings.keySet().removeAll(MEASURED);
        return settings;
    }

    /** Returns the engine's values in effect. Those of a variant are listed only where they differ from the first store's, under its name. */
    static Map<String, Object> engineSettings(final Document document) {
        final Map<String, Object> settings = new LinkedHashMap<>();
        Json.fields(document.extraFields().get(Document.ENGINE_SETTINGS)).forEach((store, values) -> Json.fields(values).forEach((key, value) -> {
            final Object first = settings.putIfAbsent(key, value);
            if (first != null && !first.equals(value)) {
                settings.put(store + ": " + key, value);
            }
        }));
        return settings;
    }

    /** Returns what precedes a text of one document: its name, if there are several. */
    String prefix(final int document) {
        return documents.size() > 1 ? names.get(document) + ": " : "";
    }

    /** Says that {@link #settings} is empty, and whether that covers the engine's. */
    String sameSettings() {
        return "settings and machine are the same" + (
            documents.stream().allMatch(one -> one.extraFields().containsKey(Document.ENGINE_SETTINGS)) ? "" :
            ", as far as the files record them");
    }

    /** Returns the series that can be compared, each with the first document as the other side. */
    List<SeriesComparison> comparisons() {
        return pairs().stream().filter(pair -> pair.skipReason() == null)
            .map(pair -> new SeriesComparison(pair.series(), pair.name(), names.get(0), null, pair.metrics())).toList();
    }

    /** Compares every series of the first document with every other document. */
    public List<Pair> pairs() {
        final List<Pair> pairs = new ArrayList<>();
        for (final Result base : documents.get(0).results()) {
            for (int i = 1; i < documents.size(); i++) {
                pairs.add(pair(base, documents.get(i), names.get(i)));
            }
        }
        return pairs;
    }

    private Pair pair(final Result base, final Document document, final String name) {
        final Result other = document.results().stream().filter(base::isSameSeries).findFirst().orElse(null);
        if (other == null) {
            return new Pair(base.label(), name, List.of(), document.results().stream()
                .filter(result -> result.key().equals(base.key()) && result.rate() != null).map(result -> RateSweep.perSecond(result.rate()))
                .reduce((one, next) -> one + ", " + next).map(rates -> "measured at " + rates + ", so not comparable")
                .orElse("not in this document"));
        }
        final List<Result> baseRuns = documents.get(0).runsOf(base);
        final List<Result> otherRuns = document.runsOf(other);
        final List<String> figures = new ArrayList<>();
        if (baseRuns.stream().allMatch(run -> run.latency() != null) && otherRuns.stream().allMatch(run -> run.latency() != null)) {
            figures.addAll(PERCENTILES);
        }
        if (figures.isEmpty() || baseRuns.get(0).hasOwnRate() && otherRuns.get(0).hasOwnRate() && !repeatsYcsbRate(base)) {
            figures.add(Summary.RATE);
        }
        final List<Latency> groupCommits = Stream.of(documents.get(0), document)
            .flatMap(one -> Baseline.groupCommitRuns(one.baselines(), base, one.durability()).stream()).toList();
        return new Pair(base.label(), name,
            figures.stream().map(figure -> MetricComparison.of(figure, otherRuns, baseRuns, groupCommits, tolerancePercent)).toList(), null);
    }

    /** A YCSB mix is a variant, and has no result of its own. The rate of its first operation stands for it, since the shares are fixed. */
    private boolean repeatsYcsbRate(final Result base) {
        final Document first = documents.get(0);
        return String.valueOf(first.command()).startsWith("ycsb") && first.results().subList(0, first.results().indexOf(base)).stream()
            .anyMatch(earlier -> Objects.equals(earlier.extraFields().get(Result.VARIANT), base.extraFields().get(Result.VARIANT)));
    }

    /** Returns the legend that explains the ranges and when a comparison is a tie. */
    String rule() {
        return rule(tolerancePercent);
    }

    static String rule(final double tolerancePercent) {
        return "Medians of the runs, with the lowest and highest. A tie: the medians are within "
            + Figures.threeDigits(tolerancePercent).replaceFirst("\\.0+$", "")
            + " %. Undecided: the ranges overlap, a plain group commit had as long a tail, or the machine's pauses decide it."
            + " Too few calls: a run had under "
            + MetricComparison.CALLS_ABOVE_MIN + " above the percentile."
            + " Saturated: a store did not keep the rate, so its latency gets no factor."
            + " Different work: the shares of missed rows, or of refused calls, are over " + Work.TOLERANCE_PERCENT + " points apart.";
    }
}

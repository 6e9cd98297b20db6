package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.DoubleFunction;

/**
 * Compares benchmark results against the first one: lists the settings that differ, and gives a ratio and a verdict for each metric of each series.
 *
 * @param names a label for each document.
 * @param tolerancePercent medians within this percentage of each other are a tie, even if their ranges do not overlap.
 */
public record Differences(List<Document> documents, List<String> names, double tolerancePercent) {
    /** The default of {@link #tolerancePercent}. */
    public static final int TOLERANCE_PERCENT = 10;

    private static final List<String> PERCENTILES = List.of("p50", "p99", "p99.9");
    /** Configuration and machine fields that are measurements, not settings. They always vary, so comparisons ignore them. */
    private static final Set<String> MEASURED = Set.of(
        "loadRate", "snapshots", "snapshotBytesMean", "snapshotMsMean", "loadAverage", "loadAverageBefore", "finishedAt");

    /** The outcome of comparing one metric between two documents. */
    public enum Verdict {
        BETTER("better"), WORSE("worse"), TIE("tie"), SINGLE_RUN("single run");

        private final String text;

        Verdict(final String text) {
            this.text = text;
        }

        @Override
        public String toString() {
            return text;
        }
    }

    /** Compares one metric of a series between the first document and another. */
    public record Ratio(String figure, Spread base, Spread other, Verdict verdict) {
        /** Returns the metric and its median ratio, such as {@code p99 2.10 ×}. */
        public String describe() {
            return name() + ' ' + median();
        }

        String name() {
            return Summary.RATE.equals(figure) ? "ops/s" : figure;
        }

        DoubleFunction<String> unit() {
            return Summary.RATE.equals(figure) ? Figures::count : Figures::nanos;
        }

        String median() {
            return base.median() <= 0 ? "–" : Figures.ratio(other.median() / base.median());
        }

        /** Returns the lowest and highest ratio between any two runs, or an empty string if there is no such range. */
        String range() {
            return verdict == Verdict.SINGLE_RUN || base.min() <= 0 ? "" :
                Figures.ratio(other.min() / base.max()).replace(" ×", "") + " – " + Figures.ratio(other.max() / base.min());
        }
    }

    /**
     * Compares one series of the first document with the same series of another document.
     *
     * @param name the label of the other document.
     * @param obstacle why the series cannot be compared, or null if they can.
     */
    public record Pair(String series, String name, List<Ratio> ratios, String obstacle) {
    }

    /** Returns the settings and machine facts that differ between the documents, each with its value in every document. */
    Map<String, List<String>> settings() {
        final List<Map<String, Object>> all = documents.stream().map(Differences::settingsOf).toList();
        final Map<String, List<String>> differing = new LinkedHashMap<>();
        all.stream().flatMap(settings -> settings.keySet().stream()).distinct().forEach(key -> {
            final List<String> values = all.stream().map(settings -> HtmlReport.show(settings.get(key))).toList();
            if (values.stream().distinct().count() > 1) {
                differing.put(HtmlReport.words(key), values);
            }
        });
        return differing;
    }

    private static Map<String, Object> settingsOf(final Document document) {
        final Map<String, Object> settings = new LinkedHashMap<>();
        settings.put("command", document.command());
        settings.put("profile", document.profile());
        settings.put("durability", document.durability());
        settings.putAll(document.configuration());
        document.machine().forEach((key, value) -> settings.put(MEASURED.contains(key) ? key : "machine: " + key, value));
        settings.keySet().removeAll(MEASURED);
        return settings;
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
                .filter(result -> result.key().equals(base.key()) && result.rate() != null).findFirst()
                .map(result -> "measured at " + Figures.count(result.rate()) + "/s, so not comparable").orElse("not in this document"));
        }
        final List<Result> baseRuns = runsOf(documents.get(0), base);
        final List<Result> otherRuns = runsOf(document, other);
        final List<String> figures = new ArrayList<>();
        if (baseRuns.stream().allMatch(run -> run.latency() != null) && otherRuns.stream().allMatch(run -> run.latency() != null)) {
            figures.addAll(PERCENTILES);
        }
        figures.add(Summary.RATE);
        final boolean hasRanges = baseRuns.size() > 1 && otherRuns.size() > 1;
        return new Pair(base.label(), name,
            figures.stream().map(figure -> ratio(figure, Spread.of(baseRuns, figure), Spread.of(otherRuns, figure), hasRanges)).toList(), null);
    }

    /** Returns the per-run results of a series, or only the aggregate result if the document lists no runs. */
    private static List<Result> runsOf(final Document document, final Result result) {
        final List<Result> runs = document.runs().stream().flatMap(List::stream).filter(result::isSameSeries).toList();
        return runs.isEmpty() ? List.of(result) : runs;
    }

    private Ratio ratio(final String figure, final Spread base, final Spread other, final boolean hasRanges) {
        final Verdict verdict;
        if (!hasRanges) {
            verdict = Verdict.SINGLE_RUN;
        } else if (base.overlaps(other) || Math.abs(other.median() - base.median()) * 100 <= tolerancePercent * base.median()) {
            verdict = Verdict.TIE;
        } else {
            verdict = other.median() > base.median() == Summary.RATE.equals(figure) ? Verdict.BETTER : Verdict.WORSE;
        }
        return new Ratio(figure, base, other, verdict);
    }

    /** Returns the legend that explains the ranges and when a comparison is a tie. */
    String rule() {
        return "Medians of the runs, with the lowest and highest. A tie: the ranges overlap, or the medians are within "
            + Figures.threeDigits(tolerancePercent).replaceFirst("\\.0+$", "") + " %.";
    }
}

package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Compares one series of two products, or of two files.
 *
 * @param durability the durability of both, or null if it is not known.
 * @param metrics the metric by which the series is judged, followed by its tails.
 */
public record SeriesComparison(String series, String ownName, String otherName, String durability, List<MetricComparison> metrics) {
    /** The field of {@link Document#extraFields} that lists the comparisons of Cairn with its peers. */
    public static final String FIELD = "comparisons";

    /**
     * Returns the document's comparisons of Cairn with its peers.
     *
     * @throws IllegalArgumentException if one is malformed.
     */
    public static List<SeriesComparison> readAll(final Document document) {
        return Json.list(document.extraFields().get(FIELD)).stream().map(item -> fromJson(item, document)).toList();
    }

    /** Returns true if this judges a variant, such as {@code cairn:profile=small}, against the Cairn from which it differs. */
    boolean isOfVariant() {
        return ownName.startsWith(otherName + ':');
    }

    /** Returns the warning that the two did different work, if they did. */
    Optional<String> workWarning() {
        return metrics.get(0).differentWork()
            .map(difference -> series + ": " + ownName + " and " + otherName + " did different work, so it gets no factor: " + difference);
    }

    /** Says who is compared with whom. */
    static String title(final List<SeriesComparison> comparisons) {
        final long variants = comparisons.stream().filter(SeriesComparison::isOfVariant).count();
        if (variants == 0) {
            return "Cairn against its peers";
        }
        return variants == comparisons.size() ? "Each variant against the first Cairn" : "Each Cairn against the peers and the first Cairn";
    }

    public Map<String, Object> toJson() {
        final Map<String, Object> figures = new LinkedHashMap<>();
        metrics.forEach(metric -> figures.put(metric.metric(), metric.toJson()));
        final Map<String, Object> json = new LinkedHashMap<>();
        json.put("series", series);
        json.put("cairn", ownName);
        json.put("peer", otherName);
        json.put("durability", durability);
        json.put("runs", Math.min(metrics.get(0).ownSpread().runs(), metrics.get(0).otherSpread().runs()));
        json.put("figures", figures);
        return json;
    }

    private static List<Result> runsOf(final Document document, final String label) {
        return document.runs().stream().flatMap(List::stream).filter(run -> run.label().equals(label)).toList();
    }

    private static SeriesComparison fromJson(final Object value, final Document document) {
        if (!(value instanceof final Map<?, ?> json) || !(json.get("runs") instanceof final Number runs)
            || !(json.get("figures") instanceof final Map<?, ?> figures) || figures.isEmpty()
            || !figures.values().stream().allMatch(Map.class::isInstance)) {
            throw new IllegalArgumentException(FIELD + ": each needs runs and figures");
        }
        final List<Result> own = runsOf(document, json.get("series") + ", " + json.get("cairn"));
        final List<Result> other = runsOf(document, json.get("series") + ", " + json.get("peer"));
        final List<MetricComparison> metrics = new ArrayList<>();
        figures.forEach((name, figure) -> metrics.add(MetricComparison.fromJson(name.toString(), (Map<?, ?>) figure, runs.intValue(), own, other)));
        return new SeriesComparison(String.valueOf(json.get("series")), String.valueOf(json.get("cairn")), String.valueOf(json.get("peer")),
            Objects.toString(json.get("durability"), null), metrics);
    }
}

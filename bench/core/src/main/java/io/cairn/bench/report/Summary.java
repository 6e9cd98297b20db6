package io.cairn.bench.report;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The median, minimum and maximum of each percentile and of the rate, over all runs of one series.
 *
 * @param sample any result of the series, used for its labels.
 * @param spreads the metrics by name: {@link #RATE}, and {@link Latency#KEYS} if the series has latencies.
 */
public record Summary(Result sample, Map<String, Spread> spreads) {
    /** Name of the metric for the achieved rate. */
    public static final String RATE = "achievedRate";
    /** Field of {@link Result#extraFields} that holds the process's CPU time divided by elapsed time. It is summarized if every run has it. */
    public static final String CORES = "cores";

    /** Groups the runs' results by {@link Result#key} and offered rate, and returns one summary per series, in the order of the first run. */
    public static List<Summary> summarize(final List<List<Result>> runs) {
        return runs.stream().flatMap(List::stream)
            .collect(Collectors.groupingBy(result -> result.key() + '/' + result.offeredRate(), LinkedHashMap::new, Collectors.toList()))
            .values().stream().map(Summary::summarizeSeries).toList();
    }

    private static Summary summarizeSeries(final List<Result> series) {
        final Map<String, Spread> spreads = new LinkedHashMap<>();
        if (series.stream().allMatch(result -> result.latency() != null)) {
            Latency.KEYS.forEach(key -> spreads.put(key, Spread.summarize(series, key)));
        }
        spreads.put(RATE, Spread.summarize(series, RATE));
        if (series.stream().allMatch(result -> result.extraFields().get(CORES) instanceof Number)) {
            spreads.put(CORES, Spread.summarize(series, CORES));
        }
        return new Summary(series.get(0), spreads);
    }

    /** Returns the spread of the named metric, or null if the series does not have it. */
    public Spread spread(final String figure) {
        return spreads.get(figure);
    }

    Map<String, Object> toJson() {
        final Map<String, Object> json = Json.object("operation", sample.operation(), "mode", sample.mode());
        if (sample.extraFields().containsKey(Result.VARIANT)) {
            json.put(Result.VARIANT, sample.extraFields().get(Result.VARIANT));
        }
        if (sample.offeredRate() != null) {
            json.put(Result.OFFERED_RATE, sample.offeredRate());
        }
        for (final String part : List.of("median", "min", "max")) {
            final Map<String, Object> figures = new LinkedHashMap<>();
            spreads.forEach((figure, spread) -> figures.put(figure, spread.toJson().get(part)));
            json.put(part, figures);
        }
        return json;
    }
}

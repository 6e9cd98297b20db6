package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Median, lowest and highest over the runs of one series, for each percentile and the rate.
 *
 * @param sample one of the results, for its names.
 * @param spreads by figure: the names of {@link Latency#KEYS} if the series has latencies, and {@link #RATE}.
 */
public record Summary(Result sample, Map<String, Spread> spreads) {
    /** Name of the rate among the figures. */
    public static final String RATE = "achievedRate";
    /** Field of {@link Result#more}, and a figure if every run has it: processor time of the process divided by elapsed time. */
    public static final String CORES = "cores";

    /**
     * Summarises runs; a series is found again by its {@link Result#key}.
     *
     * @return one summary for each series, in the order of the first run.
     */
    public static List<Summary> of(final List<List<Result>> runs) {
        final Map<String, List<Result>> byKey = new LinkedHashMap<>();
        for (final List<Result> run : runs) {
            for (final Result result : run) {
                byKey.computeIfAbsent(result.key(), key -> new ArrayList<>()).add(result);
            }
        }
        return byKey.values().stream().map(Summary::ofSeries).toList();
    }

    private static Summary ofSeries(final List<Result> series) {
        final Map<String, Spread> spreads = new LinkedHashMap<>();
        if (series.stream().allMatch(result -> result.latency() != null)) {
            Latency.KEYS.forEach(key -> spreads.put(key, Spread.of(series, key)));
        }
        spreads.put(RATE, Spread.of(series, RATE));
        if (series.stream().allMatch(result -> result.more().get(CORES) instanceof Number)) {
            spreads.put(CORES, Spread.of(series, CORES));
        }
        return new Summary(series.get(0), spreads);
    }

    /** @return null if the series has no such figure. */
    public Spread spread(final String figure) {
        return spreads.get(figure);
    }

    Map<String, Object> toJson() {
        final Map<String, Object> json = new LinkedHashMap<>();
        json.put("operation", sample.operation());
        json.put("mode", sample.mode());
        if (sample.more().containsKey(Result.VARIANT)) {
            json.put(Result.VARIANT, sample.more().get(Result.VARIANT));
        }
        for (final String part : List.of("median", "min", "max")) {
            final Map<String, Object> figures = new LinkedHashMap<>();
            spreads.forEach((figure, spread) -> figures.put(figure, spread.toJson().get(part)));
            json.put(part, figures);
        }
        return json;
    }
}

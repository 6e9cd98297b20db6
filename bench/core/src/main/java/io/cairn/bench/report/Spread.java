package io.cairn.bench.report;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.DoubleFunction;
import java.util.stream.DoubleStream;

/** The median, minimum and maximum of one metric over several runs. */
public record Spread(double median, double min, double max, int runs) {
    /**
     * Summarizes one metric over the runs of a series.
     *
     * @param runs the results of one series; must not be empty.
     * @param figure {@link Summary#RATE}, one of {@link Latency#KEYS}, or a numeric field of {@link Result#extraFields}.
     */
    public static Spread summarize(final List<Result> runs, final String figure) {
        return summarize(runs.stream().mapToDouble(run -> value(run, figure)));
    }

    /** Summarizes a stream with one value per run. */
    public static Spread summarize(final DoubleStream runs) {
        final double[] values = runs.sorted().toArray();
        return new Spread((values[(values.length - 1) / 2] + values[values.length / 2]) / 2, values[0], values[values.length - 1], values.length);
    }

    private static double value(final Result run, final String figure) {
        if (Latency.KEYS.contains(figure)) {
            return run.latency().percentile(figure);
        }
        return Summary.RATE.equals(figure) ? run.achievedRate() : ((Number) run.extraFields().get(figure)).doubleValue();
    }

    /** Returns true if the two ranges overlap, in which case the runs show no significant difference. */
    boolean overlaps(final Spread other) {
        return min <= other.max && other.min <= max;
    }

    String range(final DoubleFunction<String> unit) {
        return unit.apply(min) + " – " + unit.apply(max);
    }

    public Map<String, Object> toJson() {
        return new TreeMap<>(Map.of("median", median, "min", min, "max", max));
    }

    static Spread fromJson(final Object value, final int runs) {
        if (value instanceof final Map<?, ?> json && json.get("median") instanceof final Number median
            && json.get("min") instanceof final Number min && json.get("max") instanceof final Number max) {
            return new Spread(median.doubleValue(), min.doubleValue(), max.doubleValue(), runs);
        }
        throw new IllegalArgumentException("expected median, min and max, found " + value);
    }
}

package io.cairn.bench.report;

import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramIterationValue;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A latency distribution summarized for reports: six percentiles in nanoseconds, and a finer curve for charts.
 *
 * @param curve ascending pairs of percentile and nanoseconds; may be empty.
 */
public record Latency(long p50, long p90, long p99, long p999, long p9999, long max, List<List<Number>> curve) {
    /** The JSON names of the percentiles, in ascending order. */
    public static final List<String> KEYS = List.of("p50", "p90", "p99", "p99.9", "p99.99", "max");

    private static final int TICKS_PER_HALF_DISTANCE = 6;

    /** Summarizes a histogram of nanoseconds. All percentiles are 0 if it is empty. */
    public static Latency of(final Histogram histogram) {
        final List<List<Number>> curve = new ArrayList<>();
        for (final HistogramIterationValue value : histogram.percentiles(TICKS_PER_HALF_DISTANCE)) {
            curve.add(List.of(value.getPercentileLevelIteratedTo(), value.getValueIteratedTo()));
        }
        return new Latency(
            histogram.getValueAtPercentile(50),
            histogram.getValueAtPercentile(90),
            histogram.getValueAtPercentile(99),
            histogram.getValueAtPercentile(99.9),
            histogram.getValueAtPercentile(99.99),
            histogram.getMaxValue(),
            curve);
    }

    /** Returns the six percentiles in nanoseconds, in the order of {@link #KEYS}. */
    public List<Long> figures() {
        return List.of(p50, p90, p99, p999, p9999, max);
    }

    /** Returns the percentile with the given name from {@link #KEYS}. */
    public long figure(final String key) {
        return figures().get(KEYS.indexOf(key));
    }

    /** Returns the six percentiles as a new map, in the order of {@link #KEYS}. */
    public Map<String, Object> toJson() {
        final Map<String, Object> json = new LinkedHashMap<>();
        final List<Long> figures = figures();
        for (int i = 0; i < KEYS.size(); i++) {
            json.put(KEYS.get(i), figures.get(i));
        }
        return json;
    }

    /**
     * Parses the output of {@link #toJson}.
     *
     * @param curve the JSON array of curve points, or null.
     * @throws IllegalArgumentException if a percentile is missing.
     */
    public static Latency fromJson(final Map<String, Object> json, final Object curve) {
        final List<List<Number>> points = new ArrayList<>();
        if (curve instanceof final List<?> list) {
            for (final Object item : list) {
                if (item instanceof final List<?> pair && pair.size() == 2
                    && pair.get(0) instanceof final Number percentile && pair.get(1) instanceof final Number valueNs) {
                    points.add(List.of(percentile, valueNs));
                }
            }
        }
        final long[] figures = new long[KEYS.size()];
        for (int i = 0; i < figures.length; i++) {
            if (!(json.get(KEYS.get(i)) instanceof final Number number)) {
                throw new IllegalArgumentException("percentile " + KEYS.get(i) + " is missing");
            }
            figures[i] = number.longValue();
        }
        return new Latency(figures[0], figures[1], figures[2], figures[3], figures[4], figures[5], points);
    }
}

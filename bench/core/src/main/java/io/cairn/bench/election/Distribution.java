package io.cairn.bench.election;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The distribution of durations over many trials. A trial that timed out counts with the time limit, so percentiles at the limit are lower bounds,
 * and so is the mean.
 */
public final class Distribution {
    /** Labels of the values that {@link #statistics} returns. */
    public static final List<String> NAMES = List.of("median", "mean", "p99", "max");

    private static final int POINTS_MAX = 200;

    private final long[] sortedNs;
    private final long limitNs;

    /**
     * Creates the distribution.
     *
     * @param valuesNs the duration of each trial, in any order. Must not be empty.
     * @param limitNs the time limit of a trial.
     */
    public Distribution(final long[] valuesNs, final long limitNs) {
        if (valuesNs.length == 0) {
            throw new IllegalArgumentException("a distribution of no trials");
        }
        sortedNs = Arrays.stream(valuesNs).map(value -> Math.min(value, limitNs)).sorted().toArray();
        this.limitNs = limitNs;
    }

    /** Returns the number of trials, which is at least 1. */
    public int count() {
        return sortedNs.length;
    }

    /** Returns the number of trials that reached the time limit. */
    public int timedOutCount() {
        return (int) Arrays.stream(sortedNs).filter(this::isAtLimit).count();
    }

    /** Returns true if the value reaches the time limit and is therefore only a lower bound. */
    public boolean isAtLimit(final double valueNs) {
        return valueNs >= limitNs;
    }

    /** Returns the duration at a percentile: 0 gives the shortest trial and 100 the longest. */
    public long percentileNs(final double percent) {
        final int rank = (int) Math.ceil(percent / 100 * sortedNs.length);
        return sortedNs[Math.max(0, Math.min(sortedNs.length, rank) - 1)];
    }

    public double meanNs() {
        return Arrays.stream(sortedNs).average().orElseThrow();
    }

    /** Returns median, mean, p99 and maximum in nanoseconds, in the order of {@link #NAMES}. */
    public List<Double> statistics() {
        return List.of((double) percentileNs(50), meanNs(), (double) percentileNs(99), (double) percentileNs(100));
    }

    /** Returns the cumulative distribution as ascending pairs of percent and nanoseconds, omitting trials that timed out. */
    public List<List<Number>> curve() {
        final List<List<Number>> points = new ArrayList<>();
        final int known = sortedNs.length - timedOutCount();
        final int count = Math.min(POINTS_MAX, known);
        for (int i = 0; i < count; i++) {
            final int at = count < 2 ? 0 : (int) ((long) i * (known - 1) / (count - 1));
            points.add(List.of(100.0 * (at + 1) / sortedNs.length, sortedNs[at]));
        }
        return points;
    }

    /** Returns nanoseconds in the order of {@link #NAMES} as a mutable JSON object. */
    static Map<String, Object> toJson(final List<Double> statistics) {
        final Map<String, Object> json = new LinkedHashMap<>();
        NAMES.forEach(name -> json.put(name, Math.round(statistics.get(NAMES.indexOf(name)))));
        return json;
    }

    public Map<String, Object> toJson() {
        final Map<String, Object> json = toJson(statistics());
        json.put("cutOff", timedOutCount());
        json.put("curve", curve());
        return json;
    }
}

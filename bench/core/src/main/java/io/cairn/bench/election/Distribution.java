package io.cairn.bench.election;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * How long something took in each of many trials. A trial that was cut off counts as long as it was watched: figures at that limit are lower bounds,
 * and so is the mean.
 */
public final class Distribution {
    /** Names of the {@link #figures}. */
    public static final List<String> NAMES = List.of("median", "mean", "p99", "max");

    private static final int POINTS_MAX = 200;

    private final long[] sortedNs;
    private final long limitNs;

    /**
     * Of some trials.
     *
     * @param valuesNs of each trial, in any order; at least one.
     * @param limitNs  after which a trial was cut off.
     */
    public Distribution(final long[] valuesNs, final long limitNs) {
        if (valuesNs.length == 0) {
            throw new IllegalArgumentException("a distribution of no trials");
        }
        sortedNs = Arrays.stream(valuesNs).map(value -> Math.min(value, limitNs)).sorted().toArray();
        this.limitNs = limitNs;
    }

    /**
     * Number of trials.
     *
     * @return above zero.
     */
    public int count() {
        return sortedNs.length;
    }

    /** Trials that took longer than anybody watched. */
    public int cutOff() {
        return (int) Arrays.stream(sortedNs).filter(this::isLimit).count();
    }

    /** Whether a figure is only known to be at least so much. */
    public boolean isLimit(final double valueNs) {
        return valueNs >= limitNs;
    }

    /**
     * The time within which a share of the trials was over.
     *
     * @param percent 0 for the shortest trial, 100 for the longest.
     */
    public long percentileNs(final double percent) {
        final int rank = (int) Math.ceil(percent / 100 * sortedNs.length);
        return sortedNs[Math.max(0, Math.min(sortedNs.length, rank) - 1)];
    }

    public double meanNs() {
        return Arrays.stream(sortedNs).average().orElseThrow();
    }

    /**
     * What tables show, in the order of {@link #NAMES}.
     *
     * @return nanoseconds.
     */
    public List<Double> figures() {
        return List.of((double) percentileNs(50), meanNs(), (double) percentileNs(99), (double) percentileNs(100));
    }

    /**
     * The cumulative distribution, without the trials that were cut off.
     *
     * @return pairs of percent and nanoseconds, both ascending.
     */
    public List<List<Number>> curve() {
        final List<List<Number>> points = new ArrayList<>();
        final int known = sortedNs.length - cutOff();
        final int count = Math.min(POINTS_MAX, known);
        for (int i = 0; i < count; i++) {
            final int at = count < 2 ? 0 : (int) ((long) i * (known - 1) / (count - 1));
            points.add(List.of(100.0 * (at + 1) / sortedNs.length, sortedNs[at]));
        }
        return points;
    }

    /** As in a document. */
    public Map<String, Object> toJson() {
        final Map<String, Object> json = new LinkedHashMap<>();
        for (int i = 0; i < NAMES.size(); i++) {
            json.put(NAMES.get(i), Math.round(figures().get(i)));
        }
        json.put("cutOff", cutOff());
        json.put("curve", curve());
        return json;
    }
}

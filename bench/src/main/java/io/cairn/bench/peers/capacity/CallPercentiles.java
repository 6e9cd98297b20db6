package io.cairn.bench.peers.capacity;

import io.cairn.bench.report.Json;
import io.cairn.bench.report.MetricComparison;
import io.cairn.bench.report.PauseEffect;
import io.cairn.bench.report.PauseWarnings;
import io.cairn.bench.report.Result;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Keeps the calls behind each figure that is a percentile, and tells what the machine's pauses did to it. Not thread-safe. */
public final class CallPercentiles {
    private static final double NS_PER_US = 1e3;

    /** The result of each run, by figure and then by product. */
    private final Map<String, Map<String, List<Result>>> runs = new LinkedHashMap<>();
    private final Map<String, String> percentiles = new LinkedHashMap<>();

    /** Adds one run of a figure, and returns its value in microseconds. */
    double add(final String figure, final String product, final String percentile, final Result calls) {
        final Result named = new Result(figure, "", calls.rate(), calls.achievedRate(), calls.count(), calls.latency(), null,
            Map.of(Result.VARIANT, product, Result.SHAPE, "embedded"));
        percentiles.put(figure, percentile);
        runs.computeIfAbsent(figure, name -> new LinkedHashMap<>()).computeIfAbsent(product, name -> new ArrayList<>())
            .add(PauseEffect.addTo(named, PauseEffect.of(calls)));
        return calls.latency().percentile(percentile) / NS_PER_US;
    }

    /** Returns the warning with each store's share of paused time, or none. */
    public List<String> warnings() {
        return PauseWarnings.of(
            runs.values().stream().flatMap(products -> products.values().stream()).map(CallPercentiles::summarize).toList());
    }

    /** Returns one of the runs, with the effect on all of them. */
    private static Result summarize(final List<Result> results) {
        return PauseEffect.addTo(results.get(0), PauseEffect.ofRuns(results));
    }

    /** Returns true if the figure is a percentile, and the pauses of any product can reach it. */
    public boolean isReached(final String figure) {
        return runs.getOrDefault(figure, Map.of()).values().stream().map(PauseEffect::ofRuns)
            .anyMatch(effect -> effect != null && PauseEffect.canDecide(effect.share(), percentiles.get(figure)));
    }

    /** Returns why two products' values of a figure get no ratio, if it is a percentile and there is a reason. */
    public Optional<String> insteadOfRatio(final String figure, final String product, final String other) {
        final Map<String, List<Result>> products = runs.getOrDefault(figure, Map.of());
        if (!products.containsKey(product) || !products.containsKey(other)) {
            return Optional.empty();
        }
        final MetricComparison comparison = MetricComparison.of(
            percentiles.get(figure), products.get(product), products.get(other), List.of(), MetricComparison.TOLERANCE_IN_TURNS_PERCENT);
        return Optional.ofNullable(!comparison.hasFactor() ? "saturated" : comparison.isExplainedByPauses() ? "undecided" : null);
    }

    private boolean isDecided(final String figure, final String product) {
        final PauseEffect effect = effect(figure, product);
        return effect != null && effect.decides(percentiles.get(figure));
    }

    /** Formats a figure between the pauses, with a star if they decide it. */
    public String between(final String figure, final String product) {
        final PauseEffect effect = effect(figure, product);
        if (effect != null && effect.share() == 0) {
            return "no pauses";
        }
        final Long ns = effect == null ? null : effect.betweenNs().get(percentiles.get(figure));
        return (isDecided(figure, product) ? "* " : "") + (ns == null ? "-" : CapacityRun.format(figure, ns / NS_PER_US));
    }

    private PauseEffect effect(final String figure, final String product) {
        return PauseEffect.ofRuns(runs.getOrDefault(figure, Map.of()).getOrDefault(product, List.of()));
    }

    /** Returns for each figure its {@code percentile}, the effect on all runs of each of its {@code products}, and the {@code saturated}. */
    public Map<String, Object> toJson() {
        final Map<String, Object> json = new LinkedHashMap<>();
        runs.forEach((figure, products) -> {
            final Map<String, Object> effects = new LinkedHashMap<>();
            products.forEach((product, results) -> effects.put(product, summarize(results).extraFields().get(PauseEffect.FIELD)));
            json.put(figure, Json.object("percentile", percentiles.get(figure), "products", effects,
                "saturated", products.keySet().stream().filter(product -> Result.areSaturated(products.get(product))).toList()));
        });
        return json;
    }
}

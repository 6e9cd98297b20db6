package io.cairn.bench.report;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;

/**
 * What the pauses of a CPU quota did to one series.
 *
 * @param share the share of the time for which the process was paused.
 * @param limitCores the limit of the process's control group if that caused the pauses, or 0 if they came from outside or there were none.
 * @param cores the processor time of the process, divided by the elapsed time.
 * @param betweenNs the percentiles of the calls that were due between the pauses, as far as there were enough of them.
 * @param decided the percentiles that measure the pauses, and not the store.
 */
public record PauseEffect(double share, double limitCores, double cores, Map<String, Long> betweenNs, List<String> decided) {
    /** The field of {@link Result#extraFields}. It is absent if nobody watched for pauses. */
    public static final String FIELD = "pauses";
    /** Higher percentiles rest on too few calls once those near the pauses are left out. */
    public static final List<String> PERCENTILES = List.of("p50", "p90", "p99", "p99.9");

    /** Returns true if pauses that meet this share of the calls can reach a percentile. With their backlog they delay about twice as many. */
    public static boolean canDecide(final double share, final String percentile) {
        return 2 * 100 * share >= 100 - Latency.LEVELS.get(Latency.KEYS.indexOf(percentile));
    }

    /** Returns the effect on a result, or null if nobody watched. */
    public static PauseEffect of(final Result result) {
        final Map<String, Object> json = Json.fields(result.extraFields().get(FIELD));
        if (json.isEmpty()) {
            return null;
        }
        final Map<String, Long> between = new LinkedHashMap<>();
        Json.fields(json.get("betweenNs")).forEach((key, ns) -> between.put(key, (long) number(ns)));
        between.values().removeIf(ns -> ns <= 0);
        return new PauseEffect(number(json.get("share")), number(json.get("limitCores")), number(json.get("cores")), between,
            Json.list(json.get("decided")).stream().map(String::valueOf).toList());
    }

    private static double number(final Object value) {
        return value instanceof final Number number ? number.doubleValue() : 0;
    }

    /** Returns the effect on the runs of a series, or null if nobody watched. */
    public static PauseEffect ofRuns(final List<Result> runs) {
        return merge(runs.stream().map(PauseEffect::of).filter(Objects::nonNull).toList(), runs);
    }

    /** Takes the medians, as verdicts do. So the pauses decide a percentile if they did in most runs. */
    private static PauseEffect merge(final List<PauseEffect> effects, final List<Result> runs) {
        if (effects.isEmpty()) {
            return null;
        }
        final Map<String, Long> between = new LinkedHashMap<>();
        for (final String key : PERCENTILES) {
            final List<Long> known = runs.stream().map(run -> betweenNs(run, key)).filter(Objects::nonNull).toList();
            if (2 * known.size() > runs.size() && effects.stream().anyMatch(effect -> effect.share > 0)) {
                between.put(key, Math.round(Spread.summarize(known.stream().mapToDouble(Long::doubleValue)).median()));
            }
        }
        final List<String> decided = PERCENTILES.stream()
            .filter(key -> 2 * effects.stream().filter(effect -> effect.decided.contains(key)).count() > effects.size()).toList();
        return new PauseEffect(median(effects, PauseEffect::share), effects.stream().mapToDouble(PauseEffect::limitCores).max().orElseThrow(),
            median(effects, PauseEffect::cores), between, decided);
    }

    /** In a run without pauses, all calls were between them. */
    private static Long betweenNs(final Result run, final String key) {
        final PauseEffect effect = of(run);
        if (effect == null || run.latency() == null) {
            return null;
        }
        return effect.share > 0 ? effect.betweenNs.get(key) : Long.valueOf(run.latency().percentile(key));
    }

    private static double median(final List<PauseEffect> effects, final ToDoubleFunction<PauseEffect> figure) {
        return Spread.summarize(effects.stream().mapToDouble(figure)).median();
    }

    /** Returns a copy of a result with an effect, which may be null. */
    public static Result addTo(final Result result, final PauseEffect effect) {
        final Map<String, Object> fields = new LinkedHashMap<>(result.extraFields());
        fields.compute(FIELD, (name, before) -> effect == null ? null : effect.toJson());
        return result.withExtraFields(fields);
    }

    /** Returns true if the pauses can reach any of the {@link #PERCENTILES}. */
    public boolean matters() {
        return canDecide(share, PERCENTILES.get(PERCENTILES.size() - 1));
    }

    public boolean decides(final String metric) {
        return decided.contains(metric);
    }

    Map<String, Object> toJson() {
        final String cause = limitCores > 0 ? "control group" : "outside";
        return Json.object("share", share, "cause", share > 0 ? cause : null, "limitCores", limitCores > 0 ? limitCores : null, "cores", cores,
            "betweenNs", betweenNs, "decided", decided);
    }
}

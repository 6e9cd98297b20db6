package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Says how long the process was paused and why, and gives the percentiles between the pauses. It is silent if the pauses can decide none. */
final class PauseReport {
    static final String LEGEND = "Medians of the runs. *: the pauses decide this percentile; only a gap beyond them has a winner.";

    private static final List<String> SHOWN = List.of("p50", "p99", "p99.9");
    /** A longer table would push the figures off the first screen. */
    private static final int FIRST_SCREEN_ROWS_MAX = 8;
    /** A store has used up a limit sooner than another if it was paused for this many times as long. */
    private static final double SOONER_FACTOR = 1.5;

    private final Document document;
    /** The series that pauses can affect, and those of other stores that they are compared with. */
    private final Map<Result, PauseEffect> effects = new LinkedHashMap<>();

    PauseReport(final Document document) {
        this.document = document;
        document.results().stream().filter(result -> result.latency() != null)
            .forEach(result -> effects.compute(result, (same, none) -> PauseEffect.ofRuns(document.runsOf(result))));
        final List<String> affected = effects.keySet().stream().filter(result -> effects.get(result).matters()).map(Result::series).toList();
        effects.keySet().removeIf(result -> !affected.contains(result.series()));
    }

    /** Returns the warning with the shares in the series that was paused most, the cause and the remedy, or none. */
    List<String> warnings() {
        if (effects.isEmpty()) {
            return List.of();
        }
        // Shares and cores can be compared only under the same load.
        final String series = effects.keySet().stream().max(Comparator.comparingDouble(result -> effects.get(result).share())).orElseThrow().series();
        final List<Result> compared = effects.keySet().stream().filter(result -> result.series().equals(series)).toList();
        final Map<String, PauseEffect> byStore = new LinkedHashMap<>();
        compared.forEach(result -> byStore.merge(storeOf(result), effects.get(result), (one, other) -> one.share() >= other.share() ? one : other));
        final boolean isOneLoad = !hasSeveralRates() && effects.values().stream().map(PauseEffect::share).distinct().count() <= byStore.size();
        final boolean isEqualWork = compared.stream().allMatch(result -> result.rate() != null && result.rateWarnings().isEmpty());
        final String shares = byStore.entrySet().stream()
            .map(store -> percent(store.getValue().share()) + " of " + store.getKey() + " time at " + cores(store.getValue()) + " cores")
            .collect(Collectors.joining(", "));
        final double limitCores = effects.values().stream().mapToDouble(PauseEffect::limitCores).max().orElseThrow();
        final String cause = limitCores > 0 ?
            "the CPU limit of its control group, " + Figures.threeDigits(limitCores) + " cores, throttled it; raise or remove the limit" :
            "the pauses end every 100 ms, probably because of a CPU quota on the host; lower the load, or use a machine without a quota";
        final String when = isOneLoad ? "" : " (at worst, in " + series + ')';
        return List.of("the process was paused for " + shares + when + ": " + cause + (isEqualWork ? blame(byStore) : ""));
    }

    private static String storeOf(final Result result) {
        return result.extraFields().containsKey(Result.SHAPE) ? result.extraFields().get(Result.VARIANT) + "'s" : "the";
    }

    /** The figures between pauses would excuse a store that causes them. */
    private static String blame(final Map<String, PauseEffect> byStore) {
        final Comparator<Map.Entry<String, PauseEffect>> byShare = Comparator.comparingDouble(store -> store.getValue().share());
        final Map.Entry<String, PauseEffect> most = byStore.entrySet().stream().max(byShare).orElseThrow();
        final PauseEffect least = byStore.entrySet().stream().min(byShare).orElseThrow().getValue();
        return usesQuotaSooner(most.getValue(), least) ? "; " + most.getKey() + " greater use of the processors counts against it" : "";
    }

    static boolean usesQuotaSooner(final PauseEffect own, final PauseEffect other) {
        return own.share() > SOONER_FACTOR * other.share() && own.cores() > other.cores();
    }

    boolean isEmpty() {
        return effects.isEmpty();
    }

    boolean fitsFirstScreen() {
        return effects.size() <= FIRST_SCREEN_ROWS_MAX && !hasSeveralRates();
    }

    /** The table of the rates has the pauses of each. */
    private boolean hasSeveralRates() {
        return document.extraFields().containsKey(RateSweep.BOUND);
    }

    /** Returns the cells of a heading, and of one row for each series. */
    List<List<String>> rows() {
        final List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("all calls / between pauses", "paused", "cores", "50 %", "99 %", "99.9 %"));
        effects.forEach((result, effect) -> {
            final List<String> row = new ArrayList<>(List.of(result.label(), percent(effect.share()), cores(effect)));
            SHOWN.forEach(key -> row.add(cell(Spread.summarize(document.runsOf(result), key).median(), effect, key)));
            rows.add(row);
        });
        return rows;
    }

    private static String cell(final double allNs, final PauseEffect effect, final String key) {
        final Long betweenNs = effect.betweenNs().get(key);
        final String unknown = effect.share() > 0 ? "–" : Figures.nanos(allNs);
        return Figures.nanos(allNs) + " / " + (betweenNs == null ? unknown : Figures.nanos(betweenNs)) + (effect.decides(key) ? " *" : "");
    }

    static String percent(final double share) {
        return String.format(Locale.ROOT, share > 0 && share < 0.01 ? "%.2f %%" : "%.1f %%", 100 * share);
    }

    private static String cores(final PauseEffect effect) {
        return Figures.threeDigits(effect.cores());
    }

    /** Returns the table as a part of a page. */
    String html(final String titlePrefix) {
        final List<List<String>> rows = rows();
        final String body = rows.stream().skip(1).map(row -> Html.row(row.get(0), row.subList(1, row.size()))).collect(Collectors.joining());
        return isEmpty() ? "" :
            Html.panel(titlePrefix + "Between the pauses", Html.table(rows.get(0), body) + "<p class=\"small\">" + LEGEND + "</p>\n");
    }
}

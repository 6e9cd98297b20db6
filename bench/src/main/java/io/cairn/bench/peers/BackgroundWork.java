package io.cairn.bench.peers;

import io.cairn.bench.report.Result;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Reports how often each store did its background work. Tails and disk use say little about a store that has not done it at least twice. */
public final class BackgroundWork {
    private static final List<String> KINDS = List.of("snapshots", "flushes", "compactions");
    /** Compactions only follow flushes, so they are reported but not required. */
    private static final List<String> REQUIRED = List.of("snapshots", "flushes");
    private static final int COUNT_MIN = 2;

    private BackgroundWork() {
    }

    /** Returns one line for each store and load, with the counts of each run. */
    public static List<String> findings(final List<List<Result>> runs) {
        final Map<String, Map<String, List<String>>> counts = new LinkedHashMap<>();
        for (final List<Result> run : runs) {
            // All operations of a mix have the same counts.
            final Map<String, Result> loads = new LinkedHashMap<>();
            run.forEach(result -> loads.putIfAbsent(result.extraFields().get(Result.VARIANT) + ", " + result.mode(), result));
            loads.forEach((load, result) -> KINDS.stream().filter(result.extraFields()::containsKey).forEach(kind -> counts
                .computeIfAbsent(load, name -> new LinkedHashMap<>()).computeIfAbsent(kind, name -> new ArrayList<>())
                .add(result.extraFields().get(kind).toString())));
        }
        return counts.entrySet().stream().map(load -> load.getKey() + ": background work in each run: " + load.getValue().entrySet().stream()
            .map(kind -> kind.getKey() + ' ' + String.join(", ", kind.getValue())).collect(Collectors.joining("; "))).toList();
    }

    /** Returns the stores that did their background work less than twice in some run. */
    public static List<String> storesWithTooFewRuns(final List<List<Result>> runs) {
        return runs.stream().flatMap(List::stream)
            .filter(result -> REQUIRED.stream().anyMatch(kind -> result.extraFields().get(kind) instanceof final Long times && times < COUNT_MIN))
            .map(result -> result.extraFields().get(Result.VARIANT).toString()).distinct().toList();
    }
}

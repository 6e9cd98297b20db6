package io.cairn.bench.weather;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A condition in one topology: a row of the comparison. */
record Scenario(Condition condition, Topology topology) {
    /** Returns the scenarios that a list such as {@code jitter,pauses:cluster} names, or all for {@code all}. */
    static List<Scenario> select(final String names) {
        return Stream.of(names.split(",", -1)).flatMap(name -> named(name.strip()).stream()).distinct().toList();
    }

    private static List<Scenario> named(final String name) {
        final List<Scenario> found = Stream.of(Condition.values())
            .flatMap(condition -> condition.topologies().stream().map(topology -> new Scenario(condition, topology)))
            .filter(scenario -> List.of("all", scenario.condition.label(), scenario.label()).contains(name)).toList();
        if (found.isEmpty()) {
            throw new IllegalArgumentException("there is no condition '" + name + "'; name all, or some of: "
                + Stream.of(Condition.values()).map(Condition::label).collect(Collectors.joining(",")));
        }
        return found;
    }

    String label() {
        return condition.label() + ':' + topology.label();
    }
}

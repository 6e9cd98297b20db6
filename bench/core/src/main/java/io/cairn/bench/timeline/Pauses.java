package io.cairn.bench.timeline;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Classifies process pauses as GC pauses, other safepoints or host pauses, so that no time is counted twice. */
final class Pauses {
    private Pauses() {
    }

    /**
     * Returns the classified, non-overlapping pauses.
     *
     * @param safepoints each safepoint, from the request to stop until the end of its VM operation.
     * @param collections the collector's pauses. A safepoint that contains one counts entirely as a GC pause.
     * @param delays the late wake-ups seen by {@link PauseDetector}. Time not covered by a JVM pause counts as a host pause.
     */
    static List<Span> classify(final List<Span> safepoints, final List<Span> collections, final List<Span> delays) {
        final NavigableMap<Long, Span> jvm = new TreeMap<>();
        safepoints.forEach(safepoint -> jvm.put(safepoint.startNs(), safepoint));
        for (final Span collection : collections) {
            final Map.Entry<Long, Span> before = jvm.floorEntry(collection.startNs());
            final Span outer = before != null && before.getValue().endNs() > collection.startNs() ? before.getValue() : collection;
            jvm.put(outer.startNs(), new Span(EventKind.GC_PAUSE, outer.startNs(), Math.max(outer.endNs(), collection.endNs()), collection.detail()));
        }
        final List<Span> pauses = new ArrayList<>(jvm.values());
        for (final Span delay : delays) {
            final Long firstNs = jvm.floorKey(delay.startNs());
            long fromNs = delay.startNs();
            for (final Span pause : jvm.subMap(firstNs == null ? fromNs : firstNs, delay.endNs()).values()) {
                addHostPause(pauses, fromNs, pause.startNs());
                fromNs = Math.max(fromNs, pause.endNs());
            }
            addHostPause(pauses, fromNs, delay.endNs());
        }
        return pauses;
    }

    private static void addHostPause(final List<Span> pauses, final long fromNs, final long toNs) {
        if (toNs - fromNs >= PauseDetector.LATE_NS_MIN) {
            pauses.add(new Span(EventKind.HOST_PAUSE, fromNs, toNs, ""));
        }
    }
}

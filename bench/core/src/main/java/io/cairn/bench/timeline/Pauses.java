package io.cairn.bench.timeline;

import io.cairn.bench.pause.LateWakeUp;
import io.cairn.bench.pause.MachinePauses;
import io.cairn.bench.pause.PauseDetector;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Classifies process pauses as GC pauses, other safepoints, host pauses or busy cores, so that no time is counted twice. */
final class Pauses {
    private Pauses() {
    }

    /**
     * Returns the classified, non-overlapping pauses.
     *
     * @param safepoints each safepoint, from the request to stop until the end of its VM operation.
     * @param collections the collector's pauses. A safepoint that contains one counts entirely as a GC pause.
     * @param delays the result of {@link #delaysOf}. Only their time outside the JVM's pauses counts.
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
                addPart(pauses, delay, fromNs, pause.startNs());
                fromNs = Math.max(fromNs, pause.endNs());
            }
            addPart(pauses, delay, fromNs, delay.endNs());
        }
        return pauses;
    }

    /** Returns the pauses of a quota, and the other late wake-ups. The part of those in which the thread waited for a processor is not the host's. */
    static List<Span> delaysOf(final MachinePauses machine) {
        final NavigableMap<Long, Span> ofQuota = new TreeMap<>();
        machine.pauses().forEach(pause -> ofQuota.put(pause.startNs(), new Span(EventKind.HOST_PAUSE, pause.startNs(), pause.endNs(), "CPU quota")));
        final List<Span> delays = new ArrayList<>(ofQuota.values());
        for (final LateWakeUp wakeUp : machine.wakeUps()) {
            final Map.Entry<Long, Span> before = ofQuota.lowerEntry(wakeUp.wokeNs());
            final long fromNs = before == null ? wakeUp.dueNs() : Math.max(wakeUp.dueNs(), before.getValue().endNs());
            delays.add(new Span(EventKind.HOST_PAUSE, fromNs, wakeUp.readyNs(), ""));
            delays.add(new Span(EventKind.BUSY_CORES, Math.max(fromNs, wakeUp.readyNs()), wakeUp.wokeNs(), ""));
        }
        delays.removeIf(delay -> delay.durationNs() < PauseDetector.LATE_NS_MIN);
        return delays;
    }

    private static void addPart(final List<Span> pauses, final Span delay, final long fromNs, final long toNs) {
        if (toNs - fromNs >= PauseDetector.LATE_NS_MIN) {
            pauses.add(delay.clip(fromNs, toNs));
        }
    }
}

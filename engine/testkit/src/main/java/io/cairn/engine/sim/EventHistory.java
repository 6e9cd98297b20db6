package io.cairn.engine.sim;

import io.cairn.fsm.Event;
import io.cairn.fsm.LogEntry;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Records what a custom machine emits and what subscribers receive. Both must equal the events of the reference machine. Single-threaded. */
final class EventHistory {
    /** A node may delete events early if it has several times this much. */
    private static final long FEW_BYTES = 2 << 20;

    private final Map<Call, List<Event>> emitted = new HashMap<>();
    private final TreeMap<Long, List<Event>> reference = new TreeMap<>();
    private final List<Delivery> deliveries = new ArrayList<>();
    private byte[] lastKey;
    private long emittedBytes;

    /** An entry that raises the version calls the machine twice, once under each version. */
    private record Call(long index, int machineVersion) {
    }

    /** What a subscriber got while its stream moved from one index to another. */
    record Delivery(String subscriber, byte[] prefix, long fromIndex, long nextIndex, List<Event> events) {
        private boolean selects(final Event event) {
            return event.key().length >= prefix.length && Arrays.equals(event.key(), 0, prefix.length, prefix, 0, prefix.length);
        }
    }

    void onApplied(final int member, final LogEntry entry) {
        final List<Event> events = entry.events();
        final List<Event> before = emitted.putIfAbsent(new Call(entry.index(), entry.machineVersion()), events);
        if (before == null && !events.isEmpty()) {
            lastKey = events.get(0).key();
            emittedBytes += entry.details().length();
        } else if (before != null && !before.equals(events)) {
            throw new AssertionError("the machine of member " + member + " emitted " + difference(events, before) + " at entry " + entry.index() +
                ": the machine depends on something that is not in the log, or its snapshot does not hold all of its state");
        }
    }

    void onReferenceApplied(final LogEntry entry) {
        reference.put(entry.index(), entry.events());
    }

    void onDelivered(final Delivery delivery) {
        deliveries.add(delivery);
    }

    /** Returns the key of a recent event, or null if the machine has emitted none. */
    byte[] lastKey() {
        return lastKey;
    }

    /** Returns true if a healthy member has the events of its whole log, even on a small volume. */
    boolean areAllKept() {
        return emittedBytes < FEW_BYTES;
    }

    /** Checks every delivery, after the reference machine has applied the log. Returns the events of that machine. */
    List<Event> verify() {
        for (final Delivery delivery : deliveries) {
            final List<Event> expected =
                reference.subMap(delivery.fromIndex, delivery.nextIndex).values().stream().flatMap(List::stream).filter(delivery::selects).toList();
            if (!expected.equals(delivery.events)) {
                throw new AssertionError("events differ from the model: " + delivery.subscriber + " from entry " + delivery.fromIndex +
                    " got " + difference(delivery.events, expected));
            }
        }
        return reference.values().stream().flatMap(List::stream).toList();
    }

    private static String difference(final List<Event> actual, final List<Event> expected) {
        final int at = Arrays.mismatch(actual.toArray(), expected.toArray());
        return (at < actual.size() ? actual.get(at) : "nothing") + " instead of " + (at < expected.size() ? expected.get(at) : "nothing");
    }
}

package io.cairn.engine.sim;

import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** The history that concurrent callers record, and the counts of what has happened in it. Thread-safe. */
final class TransactionLog {
    final Queue<Observation> history = new ConcurrentLinkedQueue<>();
    /** Bounds the calls with a short timeout, because each unknown outcome can double the checker's work. */
    final AtomicInteger timeoutsLeft = new AtomicInteger();

    private final AtomicLong clock = new AtomicLong();
    private final Queue<Long> inputs = new ConcurrentLinkedQueue<>();
    private final Map<Event, Long> counts = new ConcurrentSkipListMap<>();

    enum Event {
        WRITE, LAMBDA_COMMIT, LAMBDA_RETRY, LAMBDA_READ_ONLY, LAMBDA_THROW, MAP_UPDATE, MAP_THROW,
        OPEN_COMMIT, OPEN_READ_ONLY, OPEN_CONFLICT, OPEN_ROLLBACK, SCAN, ITERATOR, SEEK, UNCHECKED_READ, PLAIN_WRITE, PLAIN_READ, PINNED_READ,
        SPECULATIVE_COMMIT, SPECULATIVE_READ_ONLY, REFUSED_WRITE_PAST_TX, ORDINARY_INPUT,
        UNCOMMITTED_INPUT, UNKNOWN, UNKNOWN_SEEN, NO_SPACE, KILL, FAILOVER
    }

    /** Returns a number above all earlier ones, as a time or as a unique value. */
    long next() {
        return clock.incrementAndGet();
    }

    void add(final Event event) {
        counts.merge(event, 1L, Long::sum);
    }

    /** Notes a value that any attempt of a speculative lambda has read, even one that is discarded. */
    void onInput(final long value) {
        inputs.add(value);
    }

    /** Counts the unknown outcomes whose writes were read, and the inputs that were passed on by a batch that then failed. */
    void countOutcomes() {
        final Set<Long> read = history.stream().filter(one -> one.end != Observation.UNKNOWN).flatMap(one -> one.reads.values().stream())
            .filter(value -> value != Observation.ABSENT).collect(Collectors.toSet());
        history.stream().filter(one -> one.end == Observation.UNKNOWN && one.writes.values().stream().anyMatch(read::contains))
            .forEach(one -> add(Event.UNKNOWN_SEEN));
        final Set<Long> written = history.stream().flatMap(one -> one.writes.values().stream()).collect(Collectors.toSet());
        inputs.stream().filter(value -> value != Observation.ABSENT && !written.contains(value)).forEach(value -> add(Event.UNCOMMITTED_INPUT));
        inputs.clear();
    }

    long count(final Event event) {
        return counts.getOrDefault(event, 0L);
    }

    @Override
    public String toString() {
        return counts.toString();
    }
}

package io.cairn.engine.sim;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Decides whether a history is strictly serializable: whether some order of its transactions respects real time and explains every read, starting
 * from an empty table. It uses nothing that the store says about that order.
 *
 * <p>The search is depth-first and remembers where it has been. Two rules keep it small without losing an order. A transaction that only reads is
 * placed as soon as it fits. A value is not overwritten while one of its readers is still to be placed, because no value returns.
 */
final class SerializabilityChecker {
    private static final int VISITS_MAX = 2_000_000;

    /** By start. Those with unknown outcomes, which need not be placed, follow all others. */
    private final List<Observation> history;
    private final int knownCount;
    private final Map<Integer, Long> state = new TreeMap<>();
    private final Map<Long, Integer> unplacedReaders = new HashMap<>();
    private final BitSet placed = new BitSet();
    /** Of the placed transactions and the state. A collision could only cause a false alarm. */
    private long hash;

    /** A placed transaction, the values that it replaced, and its untried successors. */
    private record Step(int position, Map<Integer, Long> replaced, Iterator<Integer> successors) {
    }

    private SerializabilityChecker(final Collection<Observation> observed) {
        history = observed.stream()
            .sorted(Comparator.comparing((Observation one) -> one.end == Observation.UNKNOWN).thenComparingLong(one -> one.start)).toList();
        knownCount = (int)history.stream().filter(one -> one.end != Observation.UNKNOWN).count();
        IntStream.range(0, knownCount).forEach(position -> countReader(position, 1));
    }

    /** Returns null if the history is strictly serializable, and otherwise the reason. */
    static String check(final Collection<Observation> observed) {
        final Set<Long> written = observed.stream().flatMap(one -> one.writes.values().stream()).collect(Collectors.toCollection(HashSet::new));
        written.add(Observation.ABSENT);
        for (final Observation one : observed) {
            if (one.end != Observation.UNKNOWN && !written.containsAll(one.reads.values())) {
                return "NOT_SERIALIZABLE: dirty read in " + one;
            }
            if (one.end != Observation.UNKNOWN && one.isContradictory) {
                return "NOT_SERIALIZABLE: a read contradicts its own transaction in " + one;
            }
        }
        return new SerializabilityChecker(observed).search();
    }

    private String search() {
        final Set<Long> visited = new HashSet<>();
        final Deque<Step> path = new ArrayDeque<>(List.of(new Step(-1, Map.of(), successors())));
        int longest = 0;
        String deadEnd = "";
        while (placed.nextClearBit(0) < knownCount) {
            if (visited.size() > VISITS_MAX) {
                return "UNDECIDED: " + deadEnd;
            }
            final Step last = path.peek();
            if (last.successors.hasNext()) {
                final int position = last.successors.next();
                final Map<Integer, Long> replaced = toggle(position, history.get(position).writes);
                if (visited.add(hash)) {
                    path.push(new Step(position, replaced, successors()));
                } else {
                    toggle(position, replaced);
                }
                continue;
            }
            if (path.size() > longest) {
                longest = path.size();
                deadEnd = "the longest order ends in " + state + ", before" +
                    candidates().stream().map(position -> "\n  " + history.get(position)).collect(Collectors.joining());
            }
            if (path.pop().position < 0) {
                return "NOT_SERIALIZABLE: " + deadEnd;
            }
            toggle(last.position, last.replaced);
        }
        return null;
    }

    /** Returns the unplaced transactions that began before any unplaced one had ended, the earliest end first. */
    private List<Integer> candidates() {
        final List<Integer> found = new ArrayList<>();
        long firstEnd = Long.MAX_VALUE;
        for (int at = placed.nextClearBit(0); at < knownCount && history.get(at).start <= firstEnd; at = placed.nextClearBit(at + 1)) {
            found.add(at);
            firstEnd = Math.min(firstEnd, history.get(at).end);
        }
        for (int at = placed.nextClearBit(knownCount); at < history.size() && history.get(at).start <= firstEnd; at = placed.nextClearBit(at + 1)) {
            found.add(at);
        }
        found.sort(Comparator.comparingLong(position -> history.get(position).end));
        return found;
    }

    private Iterator<Integer> successors() {
        final List<Integer> fitting = candidates().stream().filter(this::fits).toList();
        return fitting.stream().filter(position -> history.get(position).writes.isEmpty()).findFirst().map(List::of).orElse(fitting).iterator();
    }

    private boolean fits(final int position) {
        final Observation next = history.get(position);
        for (final int key : next.writes.keySet()) {
            final int ownReads = position < knownCount && next.reads.containsKey(key) ? 1 : 0;
            if (valueOf(key) != Observation.ABSENT && unplacedReaders.getOrDefault(valueOf(key), 0) > ownReads) {
                return false;
            }
        }
        return !next.isContradictory && next.reads.entrySet().stream().allMatch(read -> valueOf(read.getKey()) == read.getValue());
    }

    /** Places a transaction or takes it back. Stores the values, and returns those that they replace. */
    private Map<Integer, Long> toggle(final int position, final Map<Integer, Long> values) {
        placed.flip(position);
        hash ^= hashOf(-1, position);
        if (position < knownCount) {
            countReader(position, placed.get(position) ? -1 : 1);
        }
        final Map<Integer, Long> replaced = new HashMap<>();
        values.forEach((key, value) -> {
            replaced.put(key, valueOf(key));
            hash ^= hashOf(key, valueOf(key)) ^ hashOf(key, value);
            state.put(key, value);
        });
        return replaced;
    }

    private void countReader(final int position, final int delta) {
        history.get(position).reads.values().forEach(value -> unplacedReaders.merge(value, delta, Integer::sum));
    }

    private long valueOf(final int key) {
        return state.getOrDefault(key, Observation.ABSENT);
    }

    private static long hashOf(final long key, final long value) {
        return new SplittableRandom((key << 40) + value).nextLong();
    }
}

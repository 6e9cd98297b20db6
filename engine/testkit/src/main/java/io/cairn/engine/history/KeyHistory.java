package io.cairn.engine.history;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The operations on one key, indexed for the linearizability search. Closed operations got a response and are sorted by response time. Open
 * operations never got one and are sorted by invocation time. For each response, this class records which operations were in flight.
 *
 * <p>Each closed operation has a slot, which is its bit in a search configuration. A slot is reused after the response, so a configuration needs only
 * as many bits as there were concurrent operations. If a response and an invocation have the same time, the invocation counts as earlier.
 *
 * <p>Immutable, and used by a single check.
 */
final class KeyHistory {
    /** The closed (answered) operations by response time, followed by the open (unanswered) operations by invocation time. */
    final Operation[] operations;
    final RegisterModel model;
    final int closedCount;
    final int slotCount;
    /** For each answered operation, the index of the bit that represents it in a search configuration. */
    final int[] slots;
    /** For each response, the answered operations in flight at that moment, including its own, sorted by response time. */
    final int[][] pending;
    /** For each response, the number of unanswered operations that were invoked by then. */
    final int[] openInvokedCounts;
    /** For each unanswered operation, the previous one with the same effect, or -1. The search applies such equivalent operations in order. */
    final int[] previousEquivalent;

    private KeyHistory(final Operation[] operations, final int closedCount, final int[] slots, final int slotCount, final int[][] pending) {
        this.operations = operations;
        model = new RegisterModel(operations);
        this.closedCount = closedCount;
        this.slots = slots;
        this.slotCount = slotCount;
        this.pending = pending;
        openInvokedCounts = openInvokedCounts(operations, closedCount);
        previousEquivalent = previousEquivalent();
    }

    /**
     * Builds the history of one key from its operations, given in any order.
     *
     * @param pendingMax the limit on the total number of entries in {@link #pending}.
     * @return the history, or null if so many operations overlap that the limit is exceeded.
     */
    static KeyHistory build(final List<Operation> all, final long pendingMax) {
        final Operation[] closed = all.stream().filter(one -> one.outcome() == Operation.Outcome.OK)
            .sorted(Comparator.comparingLong(Operation::end).thenComparingLong(Operation::start)).toArray(Operation[]::new);
        // A read without a response constrains nothing, so it is left out.
        final Operation[] open = all.stream()
            .filter(one -> one.outcome() == Operation.Outcome.UNKNOWN && one.kind() != Operation.Kind.GET)
            .sorted(Comparator.comparingLong(Operation::start)).toArray(Operation[]::new);
        final Operation[] operations = Arrays.copyOf(closed, closed.length + open.length);
        System.arraycopy(open, 0, operations, closed.length, open.length);

        final Integer[] byStart = new Integer[closed.length];
        Arrays.setAll(byStart, i -> i);
        Arrays.sort(byStart, Comparator.comparingLong(i -> closed[i].start()));
        final int[] slots = new int[closed.length];
        final int[][] pending = new int[closed.length][];
        final SlotPool pool = new SlotPool();
        long pendingSum = 0;
        int begun = 0;
        for (int answer = 0; answer < closed.length; answer++) {
            while (begun < closed.length && closed[byStart[begun]].start() <= closed[answer].end()) {
                slots[byStart[begun]] = pool.acquire(byStart[begun]);
                begun++;
            }
            pending[answer] = pool.pendingOperations();
            pendingSum += pending[answer].length;
            if (pendingSum > pendingMax) {
                return null;
            }
            pool.release(slots[answer]);
        }
        return new KeyHistory(operations, closed.length, slots, pool.size(), pending);
    }

    private static int[] openInvokedCounts(final Operation[] operations, final int closedCount) {
        final int[] begun = new int[closedCount];
        int count = 0;
        for (int answer = 0; answer < closedCount; answer++) {
            while (closedCount + count < operations.length && operations[closedCount + count].start() <= operations[answer].end()) {
                count++;
            }
            begun[answer] = count;
        }
        return begun;
    }

    private int[] previousEquivalent() {
        final int[] found = new int[openCount()];
        final Map<Object, Integer> last = new HashMap<>();
        for (int i = 0; i < found.length; i++) {
            final Integer before = last.put(model.equivalenceKey(closedCount + i), i);
            found[i] = before == null ? -1 : before;
        }
        return found;
    }

    /**
     * Returns the prefix of the history up to the given response. Later invocations are dropped, and operations still in flight become unanswered.
     * Returns null if {@code pendingMax} is exceeded, as {@link #build} does.
     */
    KeyHistory prefixUntil(final int answer, final long pendingMax) {
        final long end = operations[answer].end();
        final List<Operation> prefix = new ArrayList<>();
        for (int i = 0; i < operations.length; i++) {
            if (operations[i].start() <= end) {
                prefix.add(i <= answer || i >= closedCount ? operations[i] : operations[i].unanswered());
            }
        }
        return build(prefix, pendingMax);
    }

    int openCount() {
        return operations.length - closedCount;
    }

    /** Assigns the lowest free slot (bit index) to each operation in flight. */
    private static final class SlotPool {
        private int[] operationBySlot = new int[16];
        private int size;
        private int usedCount;

        private SlotPool() {
            Arrays.fill(operationBySlot, -1);
        }

        private int acquire(final int operation) {
            int slot = 0;
            while (slot < size && operationBySlot[slot] >= 0) {
                slot++;
            }
            if (slot == operationBySlot.length) {
                operationBySlot = Arrays.copyOf(operationBySlot, slot * 2);
            }
            size = Math.max(size, slot + 1);
            operationBySlot[slot] = operation;
            usedCount++;
            return slot;
        }

        private int[] pendingOperations() {
            final int[] taken = new int[usedCount];
            int next = 0;
            for (int slot = 0; slot < size; slot++) {
                if (operationBySlot[slot] >= 0) {
                    taken[next++] = operationBySlot[slot];
                }
            }
            Arrays.sort(taken);
            return taken;
        }

        private void release(final int slot) {
            operationBySlot[slot] = -1;
            usedCount--;
        }

        private int size() {
            return size;
        }
    }
}

package io.cairn.fsm.kv;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.Limits;
import io.cairn.fsm.command.BatchReader;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.page.ValueView;
import org.agrona.DirectBuffer;
import org.agrona.collections.Hashing;
import org.agrona.collections.IntArrayList;

import java.util.Arrays;

/**
 * Checks that every increment in a batch will succeed, before the batch modifies the state. An increment sees the effects of earlier operations in
 * the batch, so this class does a dry run that tracks the numeric value of each incremented key. Operations are identified by their offsets in the
 * batch, so its memory is about that of the encoded increments. It allocates only for more than {@link Limits#BATCH_OPERATIONS_MAX} of them, or more
 * than ever before. Owned by the Applier thread.
 */
final class IncrementChecker {
    private static final int NONE = 0;
    private static final int KEPT_SLOTS_MAX = slotsFor(Limits.BATCH_OPERATIONS_MAX);

    private final UserTables tables;
    private final IntArrayList rangeDeletes = new IntArrayList();
    private final DecimalLong decimal = new DecimalLong();
    private final ValueView view = new ValueView();
    /** With {@link #tableId}, the key of the current operation. The reader leaves that to look at others. */
    private final Bytes key = new Bytes();
    private int tableId;
    /** A hash table with linear probing. A slot has the first increment of a key, the last operation on it so far, and the sum of an increment. */
    private int[] firstIncrements;
    private int[] lastOperations;
    private long[] sums;
    private int slotCount;

    IncrementChecker(final UserTables tables) {
        this.tables = tables;
        allocate(0);
    }

    /** Returns {@link ApplyStatus#OK}, or the error status of the first increment that would fail. All tables that the batch refers to must exist. */
    int check(final BatchReader batch, final long timestampMs) {
        slotCount = slotsFor(batch.increments());
        if (slotCount > sums.length) {
            allocate(slotCount);
        }
        findIncrementedKeys(batch);
        final int status = dryRun(batch, timestampMs);
        if (slotCount > KEPT_SLOTS_MAX) {
            allocate(0);
        }
        return status;
    }

    private static int slotsFor(final int increments) {
        return increments + increments / 2 + 1;
    }

    private void allocate(final int slots) {
        firstIncrements = new int[slots];
        lastOperations = new int[slots];
        sums = new long[slots];
    }

    private void findIncrementedKeys(final BatchReader batch) {
        Arrays.fill(firstIncrements, 0, slotCount, NONE);
        Arrays.fill(lastOperations, 0, slotCount, NONE);
        batch.firstOperation();
        for (int i = 0, operation = batch.position(); i < batch.operations(); i++) {
            final int next = read(batch, operation);
            if (batch.kind() == BatchReader.INCREMENT) {
                final int slot = findSlot(batch);
                firstIncrements[slot] = firstIncrements[slot] == NONE ? operation : firstIncrements[slot];
            }
            operation = next;
        }
    }

    private int dryRun(final BatchReader batch, final long timestampMs) {
        int status = ApplyStatus.OK;
        rangeDeletes.clear();
        batch.firstOperation();
        for (int i = 0, operation = batch.position(); i < batch.operations() && status == ApplyStatus.OK; i++) {
            final int next = read(batch, operation);
            final int kind = batch.kind();
            final long delta = batch.number();
            if (kind == BatchReader.DELETE_RANGE) {
                rangeDeletes.addInt(operation);
            } else {
                final int slot = findSlot(batch);
                status = kind == BatchReader.INCREMENT ? increment(batch, slot, delta, timestampMs) : ApplyStatus.OK;
                lastOperations[slot] = operation;
            }
            operation = next;
        }
        return status;
    }

    private int increment(final BatchReader batch, final int slot, final long delta, final long timestampMs) {
        if (!loadPrevious(batch, slot, timestampMs)) {
            return ApplyStatus.NOT_A_NUMBER;
        }
        final long before = sums[slot];
        sums[slot] += delta;
        return ((before ^ sums[slot]) & (delta ^ sums[slot])) < 0 ? ApplyStatus.OVERFLOW : ApplyStatus.OK;
    }

    /**
     * Loads the key's value into its slot, from the last earlier operation that affected it, or from the table if there is none. An absent key counts
     * as 0. Returns false if the value is no number.
     */
    private boolean loadPrevious(final BatchReader batch, final int slot, final long timestampMs) {
        final int previous = lastOperations[slot];
        final long lastSum = sums[slot];
        sums[slot] = 0;
        if (isInRangeDeletedAfter(batch, previous)) {
            return true;
        }
        if (previous != NONE) {
            read(batch, previous);
            sums[slot] = batch.kind() == BatchReader.INCREMENT ? lastSum : 0;
            return batch.kind() != BatchReader.PUT || parse(slot, batch.value().buffer(), batch.value().offset(), batch.value().length());
        }
        if (!tables.tree(tableId).find(key.buffer(), key.offset(), key.length(), view) || StoredValue.isExpired(view.head(), 0, timestampMs)) {
            return true;
        }
        final int header = StoredValue.headerLength(view.head(), 0);
        return parse(slot, view.piece(), header, view.length() - header);
    }

    private boolean isInRangeDeletedAfter(final BatchReader batch, final int operation) {
        for (int i = rangeDeletes.size() - 1; i >= 0 && rangeDeletes.getInt(i) > operation; i--) {
            read(batch, rangeDeletes.getInt(i));
            final boolean isBeforeEnd = batch.value().isEmpty() || key.compareTo(batch.value()) < 0;
            if (isBeforeEnd && batch.tableId() == tableId && key.compareTo(batch.key()) >= 0) {
                return true;
            }
        }
        return false;
    }

    private boolean parse(final int slot, final DirectBuffer value, final int offset, final int length) {
        final boolean isNumber = decimal.parse(value, offset, length);
        sums[slot] = decimal.value();
        return isNumber;
    }

    /** Makes the reader's key the current one. Returns its slot, or a free slot if it has none. */
    private int findSlot(final BatchReader batch) {
        tableId = batch.tableId();
        key.wrap(batch.key());
        int hash = tableId;
        for (int i = 0; i < key.length(); i++) {
            hash = 257 * hash + key.buffer().getByte(key.offset() + i);
        }
        int slot = Math.floorMod(Hashing.hash(hash), slotCount);
        for (; firstIncrements[slot] != NONE; slot = (slot + 1) % slotCount) {
            read(batch, firstIncrements[slot]);
            if (batch.tableId() == tableId && batch.key().compareTo(key) == 0) {
                break;
            }
        }
        return slot;
    }

    /** Decodes the operation at an offset, and returns the offset of the next. */
    private static int read(final BatchReader batch, final int operation) {
        batch.position(operation);
        batch.nextOperation();
        return batch.position();
    }
}

package io.cairn.fsm.kv;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.Reply;
import io.cairn.fsm.command.BatchReader;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.LookupBatch;
import io.cairn.fsm.page.PageMemory;
import io.cairn.fsm.rules.ReplayRules;

import java.util.function.Predicate;

/**
 * Applies a batch atomically. Tables, conditions and increments are checked first, so that no operation can fail once the batch starts to modify the
 * state. Owned by the Applier thread.
 */
public final class BatchOperations {
    private static final int PREFETCHED_OPERATIONS_MIN = 4;

    private final Conditions conditions = new Conditions();
    private final Bytes rangeFrom = new Bytes();
    private final Bytes rangeTo = new Bytes();
    private final UserTables tables;
    private final KeyValueOperations operations;
    private final LeaseTable leases;
    private final IncrementChecker increments;
    private final LookupBatch lookups;
    private final PageMemory memory;
    private final KeyCounter counter;
    /** Null unless the tables lack some of the rows. */
    private Predicate<BatchReader> countCheck;

    /** @param onProgress runs for each page or row that a count reads. */
    public BatchOperations(
        final UserTables tables, final KeyValueOperations operations, final LeaseTable leases, final LookupBatch lookups, final PageMemory memory,
        final Runnable onProgress) {
        this.leases = leases;
        this.memory = memory;
        this.lookups = lookups;
        this.tables = tables;
        this.operations = operations;
        increments = new IncrementChecker(tables);
        counter = new KeyCounter(tables, onProgress);
    }

    /** Leaves the count conditions to a caller that knows rows which the tables lack. */
    public void checkCountsWith(final Predicate<BatchReader> check) {
        countCheck = check;
    }

    /**
     * Applies a batch that has passed {@code BatchReader.check}.
     *
     * @param reply receives the status and, if a condition failed, that condition's position in the batch. A batch that required a lease and
     *     took effect gets its fencing token.
     */
    public void apply(final BatchReader batch, final LogEntry entry, final Reply reply) {
        if (!batch.isAllowedIn(entry)) {
            reply.only(ApplyStatus.BAD_COMMAND);
            return;
        }
        batch.timestampMs(entry.timestampMs());
        if (!allTablesExist(batch)) {
            reply.only(ApplyStatus.UNKNOWN_TABLE);
            return;
        }
        final int failed = firstFailedCondition(batch, entry);
        if (failed >= 0) {
            reply.only(ApplyStatus.NOT_MATCHED);
            reply.appendInt(failed);
            return;
        }
        final int status = batch.hasIncrements() ? increments.check(batch, entry.timestampMs()) : ApplyStatus.OK;
        if (status != ApplyStatus.OK) {
            reply.only(status);
            return;
        }
        batch.firstOperation();
        // Prefetch into the CPU cache only if the state fits in the page cache. Otherwise disk reads for all the batch's leaves have already been
        // requested.
        boolean isPrefetching = !memory.exceedsCache();
        for (int i = 0; i < batch.operations(); i++) {
            if (isPrefetching && i % LookupBatch.CAPACITY == 0) {
                isPrefetching = prefetch(batch, batch.operations() - i);
            }
            batch.nextOperation();
            final BTree tree = tables.tree(batch.tableId());
            if (batch.kind() == BatchReader.PUT) {
                operations.put(tree, batch.key(), batch.value(), batch.number(), entry, i);
            } else if (batch.kind() == BatchReader.DELETE) {
                operations.delete(tree, batch.key(), entry);
            } else if (batch.kind() == BatchReader.INCREMENT) {
                increment(tree, batch, entry, reply);
            } else {
                i += deleteRanges(tree, batch, batch.operations() - i - 1, entry.timestampMs());
            }
        }
        if (batch.hasLeaseConditions()) {
            reply.appendLong(LeaseRules.token(entry.timestampMs(), entry.index()));
        }
    }

    /** Prefetches the leaves for the next group of operations. Returns false if prefetching the rest of the batch is not worthwhile. */
    private boolean prefetch(final BatchReader batch, final int remaining) {
        if (remaining < PREFETCHED_OPERATIONS_MIN || lookups.isFull()) {
            return false;
        }
        final int position = batch.position();
        for (int i = Math.min(remaining, LookupBatch.CAPACITY); i > 0; i--) {
            batch.nextOperation();
            lookups.add(tables.tree(batch.tableId()), batch.key().buffer(), batch.key().offset(), batch.key().length());
        }
        batch.position(position);
        lookups.load();
        return lookups.isScattered();
    }

    /**
     * Applies the current range delete together with those after it that continue it, because a larger range has whole subtrees, whose leaves need
     * not be read. Returns the number of further operations applied.
     */
    private int deleteRanges(final BTree tree, final BatchReader batch, final int remaining, final long timestampMs) {
        final int tableId = batch.tableId();
        final BTreeCursor cursor = tables.readTable(tableId).cursor();
        rangeFrom.wrap(batch.key());
        rangeTo.wrap(batch.value());
        int joined = 0;
        while (joined < remaining && operations.mayJoinRanges(tree)) {
            final int position = batch.position();
            batch.nextOperation();
            if (batch.kind() != BatchReader.DELETE_RANGE || batch.tableId() != tableId || !continuesRange(cursor, batch.key(), batch.value())) {
                batch.position(position);
                break;
            }
            rangeTo.wrap(batch.value());
            joined++;
        }
        operations.deleteRange(tree, cursor, rangeFrom, rangeTo, 0, timestampMs);
        return joined;
    }

    /** Returns true if the four bounds ascend, and no key lies between the two ranges. */
    private boolean continuesRange(final BTreeCursor cursor, final Bytes from, final Bytes to) {
        if (rangeTo.isEmpty() || compare(rangeFrom, rangeTo) > 0 || compare(rangeTo, from) > 0 || compare(from, to) > 0) {
            return false;
        }
        return compare(rangeTo, from) == 0 || !KeyValueOperations.seek(cursor, rangeTo) || !KeyValueOperations.isBeforeEnd(cursor.key(), from);
    }

    private static int compare(final Bytes left, final Bytes right) {
        return Bytes.compare(left.buffer(), left.offset(), left.length(), right.buffer(), right.offset(), right.length());
    }

    private void increment(final BTree tree, final BatchReader batch, final LogEntry entry, final Reply reply) {
        operations.increment(tree, batch.key(), batch.number(), entry, reply);
        if (reply.status() != ApplyStatus.OK) {
            throw new IllegalStateException("an increment that was checked failed with " + ApplyStatus.name(reply.status()));
        }
        reply.reset();
    }

    private boolean allTablesExist(final BatchReader batch) {
        batch.firstCondition();
        for (int i = 0; i < batch.conditions(); i++) {
            batch.nextCondition();
            if (tables.tree(batch.tableId()) == null) {
                return false;
            }
        }
        batch.firstOperation();
        final int count = batch.writesOneTable() ? Math.min(1, batch.operations()) : batch.operations();
        for (int i = 0; i < count; i++) {
            batch.nextOperation();
            if (tables.tree(batch.tableId()) == null) {
                return false;
            }
        }
        return true;
    }

    private int firstFailedCondition(final BatchReader batch, final LogEntry entry) {
        batch.firstCondition();
        for (int i = 0; i < batch.conditions(); i++) {
            batch.nextCondition();
            if (!isConditionMet(batch, entry)) {
                return i;
            }
        }
        return -1;
    }

    private boolean isConditionMet(final BatchReader batch, final LogEntry entry) {
        if (batch.kind() == BatchReader.LEASE) {
            return leases.isAlive(batch.number());
        }
        if (batch.kind() == BatchReader.COUNT && countCheck != null) {
            return countCheck.test(batch);
        }
        final KeyCounter allowed = ReplayRules.countsAlongEdges(entry.featureLevel()) ? counter : null;
        return conditions.isMet(tables.readTable(batch.tableId()), allowed, batch, entry.timestampMs());
    }
}

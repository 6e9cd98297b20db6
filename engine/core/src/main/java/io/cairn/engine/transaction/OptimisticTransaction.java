package io.cairn.engine.transaction;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.client.attempt.CommitCheck;
import io.cairn.engine.client.attempt.CurrentAttempt;
import io.cairn.engine.transaction.port.Store;
import io.cairn.engine.transaction.port.Table;
import io.cairn.fsm.Limits;
import io.cairn.fsm.lease.LeaseRules;
import org.agrona.collections.MutableReference;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * One attempt of a transaction. It commits as one conditional batch in which every read is a condition. The batch therefore takes effect only if the
 * body would have read the same values at the batch's position in the log, which makes transactions serializable in log order. After a crash the
 * batch is either entirely in the log or absent. An unknown outcome is reported and never retried. A read-only attempt is serialized at the version
 * that it read.
 */
final class OptimisticTransaction implements CurrentAttempt.Attempt {
    private final TransactionGroup shared;
    private final Store store;
    private final ReadSource source;
    private final Map<Integer, TransactionTable> tables = new TreeMap<>();
    private final Map<String, Table> tablesByName = new HashMap<>();
    /** The leases that must be alive. Their conditions follow those of the reads, in this order. */
    private final Set<Long> leaseIds = new LinkedHashSet<>();
    private final KeyQueues.Locker locker;
    private final List<Runnable> beforeCommit = new ArrayList<>();
    private final List<CommitCheck> checks = new ArrayList<>();
    private final boolean defersDuplicates;
    /** The attempt within whose body this one's runs, or null. */
    private OptimisticTransaction outer;
    /** The conflict that a read of an open transaction has met, or null. */
    private TransactionConflictException conflict;
    /** The transaction whose writes this read-only attempt sees, or null. */
    private OptimisticTransaction writer;
    /** True once a write has met a duplicate that it would have deferred if this attempt did that. */
    private boolean hasRefusedToDefer;
    /** True while the body is inside {@link #repeatably}. */
    private boolean hasRepeatableWrites;
    private boolean isSpeculative;
    /** What undoes the reads of the innermost tentative task; null outside such tasks. */
    private List<Runnable> discards;
    private boolean hasInconsistentReads;
    private boolean isEnded;
    private long commitIndex = -1;

    OptimisticTransaction(
        final TransactionGroup shared, final Store store, final ReadSource source, final KeyQueues.Locker locker, final boolean defersDuplicates) {
        this.shared = shared;
        this.store = store;
        this.source = source;
        this.locker = locker;
        this.defersDuplicates = defersDuplicates;
    }

    /** Begins an open transaction, which has no body, is its only attempt, and ends with {@link #discard}. */
    OptimisticTransaction(final TransactionGroup shared, final Store store) {
        this.shared = shared;
        this.store = store;
        source = new ConsistentReads(store, shared.scheduler, this);
        locker = shared.queues.newLocker();
        defersDuplicates = false;
    }

    Store store() {
        return store;
    }

    ReadSource source() {
        return source;
    }

    OptimisticTransaction outer() {
        return outer;
    }

    boolean isSpeculative() {
        return isSpeculative;
    }

    @Override
    public <T> T repeatably(final Supplier<T> task) {
        final boolean enclosing = hasRepeatableWrites;
        hasRepeatableWrites = true;
        try {
            return task.get();
        } finally {
            hasRepeatableWrites = enclosing;
        }
    }

    boolean hasRepeatableWrites() {
        return hasRepeatableWrites;
    }

    TransactionGroup group() {
        return shared;
    }

    <T> T run(final Function<Transaction, T> body, final boolean speculatively) {
        isSpeculative = speculatively;
        outer = RunningBodies.enter(this);
        try {
            final T result = body.apply(defaultTable());
            beforeCommit.forEach(Runnable::run);
            return result;
        } finally {
            isEnded = true;
            RunningBodies.exit(this);
        }
    }

    /** Does for an open transaction what follows the return of a body. */
    void prepareCommit() {
        checkActive();
        beforeCommit.forEach(Runnable::run);
        isEnded = true;
        source.releaseVersion();
    }

    void discard() {
        isEnded = true;
        source.releaseVersion();
        tables.values().forEach(TransactionTable::clear);
        checks.clear();
        beforeCommit.clear();
    }

    /** Ends an open transaction, so that it cannot commit even if the exception is caught. Returns the exception. */
    TransactionConflictException abort(final TransactionConflictException reason) {
        conflict = reason;
        isEnded = true;
        source.releaseVersion();
        return reason;
    }

    boolean isRetried() {
        return !(source instanceof ConsistentReads);
    }

    /** Runs reads in a transaction of their own, which sees the writes of this one. */
    <T> T readBeside(final Function<Transaction, T> reads, final BooleanSupplier maySkipLater) {
        checkActive();
        source.confirm();
        final MutableReference<OptimisticTransaction> lastReader = new MutableReference<>();
        return RunningBodies.getOutside(() -> {
            final T result = shared.run(store, table -> {
                final OptimisticTransaction reader = ((TransactionTable)table).transaction();
                reader.writer = this;
                reader.tables.clear();
                lastReader.set(reader);
                return reads.apply(reader.defaultTable());
            }, false);
            if (maySkipLater.getAsBoolean()) {
                lastReader.get().tables.values().forEach(TransactionTable::shareHiddenRanges);
            }
            return result;
        });
    }

    TransactionTable defaultTable() {
        return use(store.defaultTable());
    }

    TransactionTable table(final KeyValueTable table) {
        checkActive();
        final Table own = store.unwrap(Objects.requireNonNull(table, "table"));
        return use(own == null ? findWrappedTable(table) : own);
    }

    TransactionTable use(final Table table) {
        checkActive();
        TransactionTable used = tables.get(table.id());
        if (used == null) {
            source.onFirstUse(table);
            used = writer == null ? new TransactionTable(this, table, new WriteSet()) : writer.use(table).forReader(this);
            tables.put(table.id(), used);
        }
        return used;
    }

    /** Finds the table by name and id, for a wrapper that does not delegate {@code call} and so hides its engine. */
    private Table findWrappedTable(final KeyValueTable wrapper) {
        final Table own = tablesByName.computeIfAbsent(wrapper.name(), store::findTable);
        if (own == null || own.id() != wrapper.id()) {
            throw new IllegalArgumentException(
                "table '" + wrapper.name() + "' belongs to another engine or cluster; open it through the store that runs the transaction");
        }
        return own;
    }

    void requireLease(final long leaseId) {
        checkActive();
        if (!LeaseRules.isId(leaseId)) {
            throw new IllegalArgumentException(leaseId + " is no lease id; use Lease.id()");
        }
        leaseIds.add(leaseId);
    }

    void beforeCommit(final Runnable task) {
        beforeCommit.add(task);
    }

    void addCheck(final CommitCheck check) {
        checks.add(check);
    }

    List<CommitCheck> checks() {
        return checks;
    }

    /** Runs the checks in a new attempt, and returns that. Returns null if one of them does not hold. */
    OptimisticTransaction runChecks() {
        final OptimisticTransaction checking = new OptimisticTransaction(shared, store, new LiveReads(), locker, false);
        return checking.run(table -> checks.stream().allMatch(check -> check.holds((TransactionTable)table)), false) ? checking : null;
    }

    /** Repeats all reads and checks, and returns true if they have the same results. */
    boolean holdsIn(final ReadSource state) {
        return tables.values().stream().allMatch(table -> table.reads().holdsIn(state)) && checksHoldIn(state);
    }

    boolean checksHoldIn(final ReadSource state) {
        return checks.stream().allMatch(check -> check.holds(new OptimisticTransaction(shared, store, state, locker, false).defaultTable()));
    }

    int writeCount() {
        return sumOverTables(TransactionTable::writeCount);
    }

    int conditionCount() {
        return sumOverTables(TransactionTable::conditionCount);
    }

    <T> T readTentatively(final Supplier<T> task, final Predicate<T> isKept) {
        final List<Runnable> enclosing = discards;
        discards = new ArrayList<>();
        try {
            final T result = task.get();
            if (!isKept.test(result)) {
                discards.forEach(Runnable::run);
            } else if (enclosing != null) {
                enclosing.addAll(discards);
            }
            return result;
        } finally {
            discards = enclosing;
        }
    }

    boolean isTentative() {
        return discards != null;
    }

    void onDiscard(final Runnable undo) {
        discards.add(undo);
    }

    boolean defersDuplicates() {
        hasRefusedToDefer = !defersDuplicates;
        return defersDuplicates;
    }

    /** Returns true if the body ended with a duplicate that its later writes might have resolved. */
    boolean mayResolve(final Throwable thrown) {
        return hasRefusedToDefer && thrown instanceof DuplicateKeyException;
    }

    void yieldKeys() {
        // Others would change the keys before a later confirmation.
        source.confirm();
        locker.close();
        if (writer != null) {
            writer.yieldKeys();
        }
    }

    /** Reads that are forgotten cannot be validated, just like those that contradict each other. */
    void forgetReads() {
        tables.values().forEach(TransactionTable::clearReads);
        hasInconsistentReads = true;
    }

    void checkActive() {
        if (isEnded) {
            throw conflict != null ? conflict : new IllegalStateException(
                "the transaction is over: " + (isRetried() ? "use it only inside its body" : "begin another after commit() or close()"));
        }
    }

    /** Notes the outcome of this attempt's batch, and returns true if it was applied. */
    boolean onWritten(final BatchResult result) {
        final int failedLease = result.isApplied() ? -1 : result.failedCondition() - sumOverTables(TransactionTable::conditionCount);
        if (failedLease >= 0) {
            throw new LeaseLostException(List.copyOf(leaseIds).get(failedLease));
        }
        commitIndex = result.isApplied() ? result.index() : -1;
        return result.isApplied();
    }

    long commitIndex() {
        return commitIndex;
    }

    /** Records that two reads of the same key returned different values. */
    void onInconsistentRead() {
        hasInconsistentReads = true;
    }

    boolean hasInconsistentReads() {
        return hasInconsistentReads;
    }

    boolean mustRepeat() {
        final boolean canValidate = !hasInconsistentReads && sumOverTables(TransactionTable::conditionCount) <= Limits.BATCH_OPERATIONS_MAX;
        return !canValidate && !source.span().isOneVersion();
    }

    Stream<ReadSet> readSets() {
        return tables.values().stream().map(TransactionTable::reads);
    }

    /** Returns the conditional batch to commit, or null if the body wrote nothing and required no lease. */
    WriteBatch toBatch() {
        return toBatch(null);
    }

    /** @param checking the result of {@link #runChecks}, whose reads become the last conditions; null for none. */
    WriteBatch toBatch(final OptimisticTransaction checking) {
        final int writes = writer == null ? writeCount() : 0;
        if (writes == 0 && leaseIds.isEmpty()) {
            return null;
        }
        final WriteBatch batch = addConditionsOf(this, new WriteBatch());
        leaseIds.forEach(batch::ifLeaseAlive);
        if (checking != null) {
            addConditionsOf(checking, batch);
        }
        // The keys of a lease are removed in the order of their writes, and a row must not outlast its index entries.
        TransactionTable indexes = null;
        for (final TransactionTable table : tables.values()) {
            if (table.holdsIndexes()) {
                indexes = table;
            } else {
                table.addWrites(batch);
            }
        }
        if (indexes != null) {
            indexes.addWrites(batch);
        }
        return batch;
    }

    /** Appends the reads of this attempt or of its {@link #runChecks} to a batch that has only conditions, and returns it. */
    WriteBatch addConditionsOf(final OptimisticTransaction checking, final WriteBatch batch) {
        checking.tables.values().forEach(table -> table.addConditions(batch));
        return batch;
    }

    /** Returns a batch with a condition for each read, or null if the reads are too many for one query. */
    WriteBatch toConditions() {
        if (sumOverTables(TransactionTable::conditionCount) > Limits.BATCH_OPERATIONS_MAX || sumOverTables(
            TransactionTable::scanCount) > Limits.BATCH_RANGES_MAX) {
            return null;
        }
        return addConditionsOf(this, new WriteBatch());
    }

    /** Returns the keys that the attempt wrote, and the scanned ranges that contain any of them. */
    Map<KeyQueues.Key, KeyQueues.Access> writtenKeys() {
        final Map<KeyQueues.Key, KeyQueues.Access> keys = new HashMap<>();
        tables.values().forEach(table -> table.addWrittenKeys(keys));
        return keys;
    }

    /** Returns the rows as they will be after the commit, and null for a delete. */
    Map<KeyQueues.Key, Row> writtenRows() {
        final Map<KeyQueues.Key, Row> rows = new HashMap<>();
        tables.forEach((id, table) -> table.writes().forEach((key, write) -> rows.put(new KeyQueues.Key(id, key, null), write.toRow(key))));
        return rows;
    }

    Map<KeyQueues.Key, Row> readRows() {
        final Map<KeyQueues.Key, Row> rows = new HashMap<>();
        tables.values().forEach(table -> table.reads().addRows(rows));
        return rows;
    }

    void addReadKeys(final Map<KeyQueues.Key, KeyQueues.Access> keys) {
        tables.values().forEach(table -> table.addReadKeys(keys));
    }

    private int sumOverTables(final ToIntFunction<TransactionTable> count) {
        int sum = 0;
        for (final TransactionTable table : tables.values()) {
            sum += count.applyAsInt(table);
        }
        return sum;
    }
}

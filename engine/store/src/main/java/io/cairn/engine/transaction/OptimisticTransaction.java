package io.cairn.engine.transaction;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.client.attempt.CommitCheck;
import io.cairn.engine.client.attempt.CurrentAttempt;
import io.cairn.engine.transaction.port.Store;
import io.cairn.engine.transaction.port.Table;
import io.cairn.fsm.Limits;
import io.cairn.fsm.command.RowDigest;
import io.cairn.fsm.lease.LeaseRules;
import org.agrona.CloseHelper;
import org.agrona.collections.MutableReference;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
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
    /** In the order of their ids. */
    private final List<TransactionTable> tables = new ArrayList<>(4);
    /** Null until a wrapper needs it. */
    private Map<String, Table> tablesByName;
    /** Null before its first use, and after its release. */
    private TransactionMemory memory;
    /** Null until it is needed. */
    private RowDigest digests;
    /** The leases that must be alive. Their conditions follow those of the reads, in this order. */
    private Set<Long> leaseIds = Set.of();
    /** Null for an open transaction. */
    private final KeyQueues.Locker locker;
    private List<Runnable> beforeCommit = List.of();
    private List<CommitCheck> checks = List.of();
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
    /** True if it only runs the checks of another. Nothing releases its memory, so it takes none from the pool. */
    private boolean isAuxiliary;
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
        locker = null;
        defersDuplicates = false;
    }

    Store store() {
        return store;
    }

    ReadSource source() {
        return source;
    }

    TransactionMemory memory() {
        if (memory == null) {
            memory = isAuxiliary ? new TransactionMemory() : shared.memories.take();
        }
        return memory;
    }

    /** Returns what computes this attempt's digests, all under the same fresh seeds. */
    RowDigest digests() {
        if (digests == null) {
            digests = memory().digests.seed(shared.scheduler.secretLong(), shared.scheduler.secretLong());
        }
        return digests;
    }

    /** Call it after the attempt's end and its last batch. What it has kept may then be overwritten. */
    void releaseMemory() {
        isEnded = true;
        if (memory != null) {
            final TransactionMemory released = memory;
            memory = null;
            digests = null;
            released.release(shared.memories);
        }
    }

    List<TransactionTable> tables() {
        return tables;
    }

    Set<Long> leaseIds() {
        return leaseIds;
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
        tables.forEach(TransactionTable::clear);
        checks = List.of();
        beforeCommit = List.of();
        releaseMemory();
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
                lastReader.get().tables.forEach(TransactionTable::shareHiddenRanges);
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
        int position = 0;
        for (int end = tables.size(); position < end; ) {
            final int middle = position + end >>> 1;
            final int id = tables.get(middle).id();
            if (id == table.id()) {
                return tables.get(middle);
            } else if (id < table.id()) {
                position = middle + 1;
            } else {
                end = middle;
            }
        }
        source.onFirstUse(table);
        final TransactionTable used = writer == null ? new TransactionTable(this, table, new WriteSet()) : writer.use(table).forReader(this);
        tables.add(position, used);
        return used;
    }

    /** Finds the table by name and id, for a wrapper that does not delegate {@code call} and so hides its engine. */
    private Table findWrappedTable(final KeyValueTable wrapper) {
        if (tablesByName == null) {
            tablesByName = new HashMap<>();
        }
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
        if (leaseIds.isEmpty()) {
            leaseIds = new LinkedHashSet<>();
        }
        leaseIds.add(leaseId);
    }

    void beforeCommit(final Runnable task) {
        beforeCommit = beforeCommit.isEmpty() ? new ArrayList<>() : beforeCommit;
        beforeCommit.add(task);
    }

    void addCheck(final CommitCheck check) {
        checks = checks.isEmpty() ? new ArrayList<>() : checks;
        checks.add(check);
    }

    List<CommitCheck> checks() {
        return checks;
    }

    /** Runs the checks in a new attempt, and returns that. Returns null if one of them does not hold. */
    OptimisticTransaction runChecks() {
        final OptimisticTransaction checking = newAuxiliary(new LiveReads());
        return checking.run(table -> checks.stream().allMatch(check -> check.holds((TransactionTable)table)), false) ? checking : null;
    }

    /** Repeats all reads and checks, and returns true if they have the same results. */
    boolean holdsIn(final ReadSource state) {
        return tables.stream().allMatch(table -> table.reads().holdsIn(state)) && checksHoldIn(state);
    }

    boolean checksHoldIn(final ReadSource state) {
        return checks.stream().allMatch(check -> check.holds(newAuxiliary(state).defaultTable()));
    }

    private OptimisticTransaction newAuxiliary(final ReadSource state) {
        final OptimisticTransaction auxiliary = new OptimisticTransaction(shared, store, state, locker, false);
        auxiliary.isAuxiliary = true;
        return auxiliary;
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
        CloseHelper.close(locker);
        if (writer != null) {
            writer.yieldKeys();
        }
    }

    /** Reads that are forgotten cannot be validated, just like those that contradict each other. */
    void forgetReads() {
        tables.forEach(TransactionTable::clearReads);
        hasInconsistentReads = true;
    }

    boolean isEnded() {
        return isEnded;
    }

    void checkActive() {
        if (isEnded) {
            throw conflict != null ? conflict : new IllegalStateException(
                "the transaction is over: " + (isRetried() ? "use it only inside its body" : "begin another after commit() or close()"));
        }
    }

    /** Notes the outcome of this attempt's batch, and returns true if it was applied. */
    boolean onWritten(final BatchResult result) {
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
        return tables.stream().map(TransactionTable::reads);
    }

    /** Returns false if the body wrote nothing and required no lease. */
    boolean needsCommit() {
        return writer == null && writeCount() > 0 || !leaseIds.isEmpty();
    }

    /** Returns false if the reads are too many for one query. */
    boolean fitsQuery() {
        final int scanCount = sumOverTables(table -> table.reads().scanCount());
        return scanCount <= Limits.BATCH_RANGES_MAX && scanCount + sumOverTables(table -> table.reads().keyCount()) <= Limits.BATCH_OPERATIONS_MAX;
    }

    /** Returns the keys that the attempt wrote, and the scanned ranges that contain any of them. After the body, any thread may ask. */
    Map<KeyQueues.Key, KeyQueues.Access> writtenKeys() {
        final Map<KeyQueues.Key, KeyQueues.Access> keys = new HashMap<>();
        tables.forEach(table -> table.addWrittenKeys(keys));
        return keys;
    }

    /** Returns the rows as they will be after the commit, and null for a delete. */
    Map<KeyQueues.Key, Row> writtenRows() {
        final Map<KeyQueues.Key, Row> rows = new HashMap<>();
        tables.forEach(table -> table.writes().forEach((key, write) -> rows.put(new KeyQueues.Key(table.id(), key, null), write.toRow(key))));
        return rows;
    }

    Map<KeyQueues.Key, Row> readRows() {
        final Map<KeyQueues.Key, Row> rows = new HashMap<>();
        tables.forEach(table -> table.reads().addRows(rows));
        return rows;
    }

    void addReadKeys(final Map<KeyQueues.Key, KeyQueues.Access> keys) {
        tables.forEach(table -> table.addReadKeys(keys));
    }

    private int sumOverTables(final ToIntFunction<TransactionTable> count) {
        int sum = 0;
        for (int i = 0; i < tables.size(); i++) {
            sum += count.applyAsInt(tables.get(i));
        }
        return sum;
    }
}

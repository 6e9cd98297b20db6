package io.cairn.engine.embedded;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.client.attempt.CommitCheck;
import io.cairn.fsm.Limits;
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
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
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
final class OptimisticTransaction {
    /** The attempt whose body is running on this thread. */
    private static final ThreadLocal<OptimisticTransaction> CURRENT = new ThreadLocal<>();
    /** While no speculative body is running, reads and the allocation-free client skip the thread-local lookup. */
    private static final AtomicInteger SPECULATIVE_BODIES = new AtomicInteger();

    private final EmbeddedTable defaultTable;
    /** Null if the attempt reads the live state. */
    private final PinnedReads pinned;
    private final ReadSpan readSpan;
    private final StoredReads stored;
    private final Map<Integer, TransactionTable> tables = new TreeMap<>();
    private final Map<String, EmbeddedTable> tablesByName = new HashMap<>();
    /** The leases that must be alive. Their conditions follow those of the reads, in this order. */
    private final Set<Long> leaseIds = new LinkedHashSet<>();
    private final KeyQueues.Locker locker;
    private final List<Runnable> beforeCommit = new ArrayList<>();
    private final List<CommitCheck> checks = new ArrayList<>();
    private final boolean defersDuplicates;
    /** The attempt within whose body this one's runs, or null. */
    private OptimisticTransaction outer;
    /** Null unless this is an open transaction, which has no body and is its only attempt. */
    private ConsistentReads openReads;
    /** The conflict that a read of an open transaction has met, or null. */
    private TransactionConflictException conflict;
    /** The transaction whose writes this read-only attempt sees, or null. */
    private OptimisticTransaction writer;
    /** True once a write has met a duplicate that it would have deferred if this attempt did that. */
    private boolean hasRefusedToDefer;
    /** Null until the body writes past its transaction. */
    private OutsideWrites outsideWrites;
    private boolean isSpeculative;
    /** Null unless the attempt is speculative, and has its turn on a contended key. */
    private Guesses guesses;
    /** What undoes the reads of the innermost tentative task; null outside such tasks. */
    private List<Runnable> discards;
    private boolean hasInconsistentReads;
    private boolean isEnded;
    private long commitIndex = -1;

    /** @param pinned the version to read, which is closed when the body ends; null to read the live state. */
    OptimisticTransaction(final EmbeddedTable defaultTable, final PinnedReads pinned, final KeyQueues.Locker locker, final boolean defersDuplicates) {
        this(new StoredReads(pinned), defaultTable, locker, defersDuplicates);
    }

    private OptimisticTransaction(
        final StoredReads stored, final EmbeddedTable defaultTable, final KeyQueues.Locker locker, final boolean defersDuplicates) {
        this.locker = locker;
        this.defersDuplicates = defersDuplicates;
        this.defaultTable = defaultTable;
        this.stored = stored;
        pinned = stored.pinned();
        readSpan = stored.span();
    }

    /** Begins an open transaction, which ends with {@link #discard}. */
    static OptimisticTransaction open(final EmbeddedKeyValueStore store) {
        final OptimisticTransaction transaction = new OptimisticTransaction(store, null, store.group().keyQueues().newLocker(), false);
        transaction.openReads = new ConsistentReads(store, transaction);
        return transaction;
    }

    /** Rejects a transaction nested in another on the same engine or cluster, or in any speculative one. */
    static void checkNotNested(final EmbeddedTable table) {
        checkNotSpeculative();
        for (OptimisticTransaction attempt = CURRENT.get(); attempt != null; attempt = attempt.outer) {
            if (table.sharesStateWith(attempt.defaultTable)) {
                throw new IllegalStateException("a transaction was started inside the body of another, and would commit in each of its attempts; " +
                    "use the outer Transaction instead");
            }
        }
    }

    private static OptimisticTransaction currentSpeculative() {
        final OptimisticTransaction attempt = SPECULATIVE_BODIES.get() == 0 ? null : CURRENT.get();
        return attempt != null && attempt.isSpeculative ? attempt : null;
    }

    /** Throws inside any speculative body, also one that does not guess, so that a test without contention finds the mistake. */
    static void checkNotSpeculative() {
        if (currentSpeculative() != null) {
            throw new IllegalStateException("the body of a speculative transaction cannot write past it or run another, so this call changed " +
                "nothing; use table.in(tx) or tx.table(table), or make the call outside the body");
        }
    }

    /** Every read of a store must pass here first, on its caller's thread, so that it sees all that a body on that thread has guessed. */
    static void beforeRead() {
        final OptimisticTransaction attempt = currentSpeculative();
        if (attempt != null && attempt.guesses != null) {
            attempt.guesses.beforeRead();
        }
    }

    /** Tells the attempts whose bodies are running on this thread about a write. Every command of a store must pass here, on its caller's thread. */
    static void onCommand(final StoreGroup group) {
        checkNotSpeculative();
        for (OptimisticTransaction attempt = CURRENT.get(); attempt != null; attempt = attempt.outer) {
            if (attempt.outsideWrites == null) {
                attempt.outsideWrites = new OutsideWrites();
            }
            attempt.outsideWrites.add(group);
        }
    }

    /** Describes the body's first write to the same engine or cluster that bypassed the transaction. Returns null if there was none. */
    String outsideWrite() {
        return outsideWrites == null ? null : outsideWrites.firstTo(defaultTable.group());
    }

    /**
     * Runs a callback outside the current transaction. In invoker mode, callbacks run on the thread of a waiting transaction body, but are not part
     * of that transaction and may start their own.
     */
    static void runOutside(final Callback callback) {
        final OptimisticTransaction waiting = suspend();
        try {
            callback.run();
        } finally {
            resume(waiting);
        }
    }

    /** Detaches this thread from its attempt. Returns the attempt, or null, for {@link #resume}. */
    static OptimisticTransaction suspend() {
        final OptimisticTransaction attempt = CURRENT.get();
        CURRENT.set(null);
        return attempt;
    }

    static void resume(final OptimisticTransaction attempt) {
        CURRENT.set(attempt);
    }

    <T> T run(final Function<Transaction, T> body) {
        outer = CURRENT.get();
        try {
            CURRENT.set(this);
            final T result = body.apply(table(defaultTable));
            beforeCommit.forEach(Runnable::run);
            return result;
        } finally {
            isEnded = true;
            CURRENT.set(outer);
            CloseHelper.close(pinned);
        }
    }

    <T> T runSpeculatively(final Function<Transaction, T> body) {
        isSpeculative = true;
        SPECULATIVE_BODIES.incrementAndGet();
        try {
            return run(body);
        } finally {
            SPECULATIVE_BODIES.decrementAndGet();
        }
    }

    /** Does for an open transaction what follows the return of a body. */
    void prepareCommit() {
        checkActive();
        beforeCommit.forEach(Runnable::run);
        isEnded = true;
        releaseVersion();
    }

    void discard() {
        isEnded = true;
        releaseVersion();
        tables.values().forEach(TransactionTable::clear);
        checks.clear();
        beforeCommit.clear();
    }

    /** Ends an open transaction, so that it cannot commit even if the exception is caught. Returns the exception. */
    TransactionConflictException abort(final TransactionConflictException reason) {
        conflict = reason;
        isEnded = true;
        releaseVersion();
        return reason;
    }

    void releaseVersion() {
        CloseHelper.close(openReads);
    }

    boolean isRetried() {
        return openReads == null;
    }

    /** Runs reads in a transaction of their own, which sees the writes of this one. */
    <T> T readBeside(final Function<Transaction, T> reads, final BooleanSupplier maySkipLater) {
        checkActive();
        confirmGuesses();
        final OptimisticTransaction running = suspend();
        try {
            final MutableReference<OptimisticTransaction> lastReader = new MutableReference<>();
            final T result = defaultTable.store().transaction(table -> {
                final OptimisticTransaction reader = ((TransactionTable)table).transaction();
                reader.writer = this;
                reader.tables.clear();
                lastReader.set(reader);
                return reads.apply(reader.table(defaultTable));
            });
            if (maySkipLater.getAsBoolean()) {
                lastReader.get().tables.values().forEach(TransactionTable::shareHiddenRanges);
            }
            return result;
        } finally {
            resume(running);
        }
    }

    TransactionTable table(final KeyValueTable table) {
        checkActive();
        // Unwrap the table: a store or an application's wrapper passes its underlying table to call().
        final KeyValueTable inner = Objects.requireNonNull(table, "table").call(CompletableFuture::completedFuture);
        if (inner instanceof ReadOnlyTable readOnly && readOnly.versions instanceof SharedVersion) {
            throw new IllegalArgumentException(
                "table '" + table.name() + "' belongs to a pinned version; open it through the store that runs the transaction");
        }
        final EmbeddedTable own = inner instanceof EmbeddedTable embedded ? embedded : findWrappedTable(inner);
        if (own == null || !defaultTable.sharesStateWith(own)) {
            throw new IllegalArgumentException(
                "table '" + table.name() + "' belongs to another engine or cluster; open it through the store that runs the transaction");
        }
        if (openReads != null && !tables.containsKey(own.id())) {
            openReads.onFirstUse(own);
        }
        return tables.computeIfAbsent(own.id(), id ->
            writer == null ? new TransactionTable(this, own, new WriteSet()) : writer.table(own).forReader(this));
    }

    /** Finds the table by name and id, for a wrapper that does not delegate {@code call} and so hides its engine. Returns null if none matches. */
    private EmbeddedTable findWrappedTable(final KeyValueTable wrapper) {
        final EmbeddedTable own = tablesByName.computeIfAbsent(wrapper.name(), defaultTable::findTable);
        return own != null && own.id() == wrapper.id() ? own : null;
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
        final OptimisticTransaction checking = new OptimisticTransaction(defaultTable, null, locker, false);
        return checking.run(table -> checks.stream().allMatch(check -> check.holds((TransactionTable)table))) ? checking : null;
    }

    /** Repeats all reads and checks, and returns true if they have the same results. */
    boolean holdsIn(final StoredReads state) {
        return tables.values().stream().allMatch(table -> table.reads().holdsIn(state)) && checksHoldIn(state);
    }

    boolean checksHoldIn(final StoredReads state) {
        return checks.stream().allMatch(check -> check.holds(new OptimisticTransaction(state, defaultTable, locker, false).table(defaultTable)));
    }

    void onCheckExtended() {
        if (openReads != null) {
            openReads.onCheckExtended();
        }
    }

    /** See {@link ConsistentReads#moveCount}. An attempt with a body never moves. */
    long moveCount() {
        return openReads == null ? 0 : openReads.moveCount();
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
        confirmGuesses();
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

    /** Returns a source for one read that is no condition, and whose version does not matter. */
    StoredReads uncheckedReads() {
        confirmGuesses();
        return new StoredReads(pinned);
    }

    void guessWith(final Guesses source) {
        guesses = source;
    }

    void confirmGuesses() {
        if (guesses != null) {
            guesses.confirm();
        }
    }

    private boolean mayGuess() {
        return guesses != null && guesses.isGuessing();
    }

    Row row(final EmbeddedTable table, final byte[] key) {
        if (mayGuess()) {
            return guesses.row(table, key);
        }
        return openReads == null ? stored.row(table, key) : openReads.row(table, key);
    }

    List<Row> rows(final EmbeddedTable table, final List<byte[]> keys) {
        if (mayGuess()) {
            return guesses.rows(table, keys);
        }
        return openReads == null ? stored.rows(table, keys) : openReads.rows(table, keys);
    }

    List<Row> leadingRows(final EmbeddedTable table, final List<byte[]> keys) {
        return openReads == null ? stored.leadingRows(table, keys) : openReads.leadingRows(table, keys);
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

    Page page(final EmbeddedTable table, final KeyRange range) {
        confirmGuesses();
        return openReads == null ? stored.page(table, range) : openReads.page(table, range);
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
        return !canValidate && !readSpan.isOneVersion();
    }

    /** Returns the error with which the pinned version was lost while the body ran, or null if it was not lost. */
    KeyValueException versionFailure() {
        return pinned == null ? null : pinned.versionFailure();
    }

    ReadSpan readSpan() {
        return readSpan;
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

package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.client.attempt.AttemptTable;
import io.cairn.engine.client.attempt.CommitCheck;
import io.cairn.engine.client.buffer.BufferParts;
import io.cairn.engine.transaction.WriteSet.Write;
import io.cairn.engine.transaction.port.Reads;
import io.cairn.engine.transaction.port.Table;
import io.cairn.fsm.key.IndexKeys;
import org.agrona.DirectBuffer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;

import static io.cairn.engine.transaction.KeptRow.NEVER;
import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/** The read set and write set of one transaction attempt on one table. */
final class TransactionTable implements Transaction, AttemptTable {
    /** The value of {@code Leases.LOCKS_TABLE}, whose package depends on this one. */
    private static final String LOCKS_TABLE = "cairn.locks";

    private final OptimisticTransaction transaction;
    private final Table table;
    private final ReadSet reads;
    private final WriteSet writes;
    /** These four are null until they are needed. */
    private HiddenRanges hidden;
    private HiddenRanges hiddenFromReaders;
    private UncheckedTable unchecked;
    private Map<Object, Object> attachments;

    TransactionTable(final OptimisticTransaction transaction, final Table table, final WriteSet writes) {
        this.transaction = transaction;
        this.table = table;
        this.writes = writes;
        reads = new ReadSet(transaction, table);
    }

    /** Returns this table within the attempt of an unchecked lookup, which sees these writes. */
    TransactionTable forReader(final OptimisticTransaction reader) {
        if (hiddenFromReaders == null) {
            hiddenFromReaders = new HiddenRanges();
        }
        final TransactionTable view = new TransactionTable(reader, table, writes);
        view.hidden = new HiddenRanges(hiddenFromReaders);
        return view;
    }

    /** Call it only on a result of {@link #forReader}, whose reads have proved consistent. */
    void shareHiddenRanges() {
        hidden.share();
    }

    OptimisticTransaction transaction() {
        return transaction;
    }

    int id() {
        return table.id();
    }

    ReadSet reads() {
        return reads;
    }

    WriteSet writes() {
        return writes;
    }

    @Override
    public Transaction unchecked() {
        if (unchecked == null) {
            unchecked = new UncheckedTable(transaction, table, this);
        }
        return unchecked;
    }

    @Override
    public Transaction table(final KeyValueTable other) {
        return transaction.table(other);
    }

    @Override
    public byte[] get(final byte[] key) {
        transaction.checkActive();
        final Write write = writes.get(Objects.requireNonNull(key, "key"));
        return write == null ? reads.value(key) : write.row.copyValue();
    }

    @Override
    public List<byte[]> multiGet(final List<byte[]> keys) {
        readTogether(keys.stream().map(key -> copy(key, "key")).filter(key -> !writes.contains(key)).toList());
        return Transaction.super.multiGet(keys);
    }

    /** Reads the stored rows that are not known yet with few queries. A single one is left to the read that follows. */
    private void readTogether(final List<byte[]> keys) {
        final List<byte[]> unread = keys.stream().filter(key -> !reads.contains(key)).toList();
        final List<Row> rows = unread.size() > 1 ? transaction.source().rows(table, unread) : List.of();
        for (int i = 0; i < rows.size(); i++) {
            reads.add(unread.get(i), rows.get(i), false);
        }
    }

    @Override
    public Row getRow(final byte[] key) {
        final byte[] own = copy(key, "key");
        final Write current = visibleRow(own);
        if (current.ttlMs != NO_EXPIRY) {
            throw new IllegalStateException("this transaction gave the key a time to live, so its expiry is unknown until the commit; use get");
        }
        return current.toRow(own.clone());
    }

    /** Returns the transaction's own write of the key if there is one, and otherwise the stored row as a {@code Write}. */
    private Write visibleRow(final byte[] key) {
        final Write write = writes.get(key);
        return write != null ? write : new Write(reads.read(key, true), NO_EXPIRY);
    }

    @Override
    public List<Entry> scan(final KeyRange range) {
        return iterate(range).toEntries();
    }

    @Override
    public long count(final KeyRange range) {
        transaction.checkActive();
        return count(Objects.requireNonNull(range, "range"), transaction.source(), reads::addCount, keys -> {
            readTogether(keys);
            return keys.stream().filter(key -> !reads.read(key, false).isAbsent()).count();
        });
    }

    /**
     * Counts the stored keys of a range, and corrects that for the transaction's writes.
     *
     * @param onCounted gets each part of the range that was counted, and its number of stored keys.
     * @param countStored returns how many of some keys are stored.
     */
    long count(final KeyRange range, final Reads state, final ObjLongConsumer<KeyBounds> onCounted, final ToLongFunction<List<byte[]>> countStored) {
        final KeyBounds bounds = KeyBounds.of(range);
        if (bounds.isEmpty()) {
            return 0;
        }
        final List<byte[]> written = writes.keysIn(bounds);
        long stored = -countStored.applyAsLong(written.stream().filter(key -> writes.deletedRangeOf(key) == null).toList());
        for (final KeyBounds part : writes.undeletedParts(bounds)) {
            final long partCount = state.count(table, part.toRange(false));
            onCounted.accept(part, partCount);
            stored += partCount;
        }
        // Reads of different states may give less than zero. Their result is then discarded, but the body sees it first.
        final long count = Math.max(0, stored) + written.stream().filter(key -> !writes.get(key).isDelete()).count();
        return range.limit() == KeyRange.UNLIMITED ? count : Math.min(count, range.limit());
    }

    @Override
    public TransactionRows iterate(final KeyRange range) {
        if (hidden == null) {
            hidden = new HiddenRanges();
        }
        return new TransactionRows(transaction, table, range, writes, reads, hidden);
    }

    @Override
    public void put(final byte[] key, final byte[] value, final Duration timeToLive) {
        final long ttlMs = TimeToLive.ms(timeToLive);
        writes.add(copy(key, "key"), keep(value, NEVER), ttlMs);
    }

    @Override
    public void put(
        final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value, final int valueOffset, final int valueLength,
        final Duration timeToLive) {
        transaction.checkActive();
        final byte[] ownKey = BufferParts.copy("key", key, keyOffset, keyLength);
        BufferParts.check("value", value, valueOffset, valueLength);
        final long ttlMs = TimeToLive.ms(timeToLive);
        writes.add(ownKey, transaction.memory().keepValue(value, valueOffset, valueLength, NEVER), ttlMs);
    }

    /** The attempt must be active. */
    private KeptRow keep(final byte[] value, final long expiryMs) {
        return transaction.memory().keepValue(Objects.requireNonNull(value, "value"), expiryMs);
    }

    @Override
    public void putKeepingExpiry(final byte[] key, final byte[] value) {
        putWithExpiryOf(key, value, this, key);
    }

    @Override
    public void putWithExpiryOf(final byte[] key, final byte[] value, final Transaction source, final byte[] sourceKey) {
        final byte[] ownKey = copy(key, "key");
        Objects.requireNonNull(value, "value");
        final Transaction unwrapped = source instanceof TransactionView view ? view.checked() : source;
        if (!(unwrapped instanceof TransactionTable sourceTable) || sourceTable.transaction != transaction) {
            throw new IllegalArgumentException("the source of the expiry belongs to another transaction; get it with table(...) of this one");
        }
        final Write current = sourceTable.visibleRow(copy(sourceKey, "sourceKey"));
        writes.add(ownKey, keep(value, current.row.expiryMs), current.ttlMs);
    }

    @Override
    public long commitIndex() {
        return transaction.commitIndex();
    }

    @Override
    public void requireLease(final long leaseId) {
        transaction.requireLease(leaseId);
    }

    @Override
    public void putLeased(final byte[] key, final byte[] value, final long leaseId) {
        transaction.requireLease(leaseId);
        writes.add(copy(key, "key"), keep(value, leaseId), NO_EXPIRY);
    }

    @Override
    public void delete(final byte[] key) {
        writes.add(copy(key, "key"), KeptRow.ABSENT, NO_EXPIRY);
    }

    @Override
    public void deleteRange(final byte[] from, final byte[] to) {
        final KeyBounds bounds = new KeyBounds(copy(from, "from"), copy(to, "to")).shortened();
        if (!bounds.isEmpty()) {
            writes.deleteRange(bounds);
        }
    }

    @Override
    public void onIndexed(final byte[] key) {
        writes.onIndexed(key);
    }

    @Override
    public boolean hasUnindexedPuts() {
        return writes.hasUnindexedPuts();
    }

    @Override
    public NavigableMap<byte[], byte[]> unindexedPuts(final Object order, final Object version, final UnaryOperator<byte[]> positionOf) {
        return writes.unindexedPuts(order, version, positionOf);
    }

    @Override
    public List<Map.Entry<byte[], byte[]>> peek(final byte[] from, final byte[] to, final int rowsMax) {
        transaction.checkActive();
        final Page page = transaction.source().page(table, KeyRange.between(from, to).atMost(rowsMax + 1));
        final boolean hasFirst = !page.rows().isEmpty() && Arrays.equals(page.rows().get(0).key(), from);
        reads.add(from, hasFirst ? page.rows().get(0) : null, false);
        final List<Map.Entry<byte[], byte[]>> rows = new ArrayList<>();
        page.rows().forEach(row -> rows.add(Map.entry(row.key(), row.value())));
        return page.hasMore() || rows.size() > rowsMax ? null : rows;
    }

    @Override
    public int readAhead(final List<byte[]> keys) {
        final List<Row> rows = keys.size() > 1 ? transaction.source().leadingRows(table, keys) : List.of();
        for (int i = 0; i < rows.size(); i++) {
            reads.add(keys.get(i).clone(), rows.get(i), false);
        }
        return Math.max(1, rows.size());
    }

    @Override
    public void assumeAbsent(final byte[] key) {
        reads.add(key, null, false);
    }

    @Override
    public void forgetReads() {
        transaction.forgetReads();
    }

    @Override
    public <T> T readTentatively(final Supplier<T> task, final Predicate<T> isKept) {
        return transaction.readTentatively(task, isKept);
    }

    @Override
    public void addCheck(final CommitCheck check) {
        transaction.addCheck(check);
    }

    @Override
    public long writeCallCount() {
        return writes.callCount();
    }

    @Override
    public Predicate<byte[]> writtenSoFar() {
        return writes.writtenSoFar();
    }

    @Override
    public void onCheckExtended() {
        transaction.source().onCheckExtended();
    }

    @Override
    public boolean isRetried() {
        return transaction.isRetried();
    }

    @Override
    public boolean mustRepeat() {
        return transaction.mustRepeat();
    }

    @Override
    public int totalWriteCount() {
        return transaction.writeCount();
    }

    void clearReads() {
        reads.clear();
        hidden = null;
    }

    /** Frees the memory of an ended transaction, which the application may keep referring to. */
    void clear() {
        clearReads();
        writes.clear();
        hiddenFromReaders = null;
        unchecked = null;
        attachments = null;
    }

    @Override
    public <T> T attachment(final Object owner, final Class<T> type, final Supplier<T> factory) {
        if (attachments == null) {
            attachments = new HashMap<>();
        }
        return type.cast(attachments.computeIfAbsent(owner, absent -> factory.get()));
    }

    @Override
    public void beforeCommit(final Runnable task) {
        transaction.beforeCommit(task);
    }

    @Override
    public boolean defersDuplicates() {
        return transaction.defersDuplicates();
    }

    @Override
    public <T> T detached(final Supplier<T> task) {
        transaction.source().releaseVersion();
        return RunningBodies.getOutside(task);
    }

    @Override
    public void yieldKeys() {
        transaction.yieldKeys();
    }

    boolean holdsIndexes() {
        return IndexKeys.TABLE_NAME.equals(table.name());
    }

    boolean holdsLocks() {
        return LOCKS_TABLE.equals(table.name());
    }

    private byte[] copy(final byte[] bytes, final String name) {
        transaction.checkActive();
        return Objects.requireNonNull(bytes, name).clone();
    }

    int conditionCount() {
        return reads.conditionCount();
    }

    int writeCount() {
        return writes.size();
    }

    void addWrites(final WriteBatch batch) {
        writes.addTo(batch, table.id(), transaction.memory());
    }

    void addWrittenKeys(final Map<KeyQueues.Key, KeyQueues.Access> keys) {
        writes.forEach((key, write) ->
            keys.put(new KeyQueues.Key(table.id(), key, null), reads.hasKey(key) ? KeyQueues.Access.READ : KeyQueues.Access.BLIND_WRITE));
        for (final ScannedRange scan : reads.scans()) {
            if (!scan.isCounted()) {
                writes.keysIn(scan.covered()).forEach(key -> keys.put(new KeyQueues.Key(table.id(), key, null), KeyQueues.Access.READ));
            }
        }
        reads.addRanges(keys, writes::hasKeyIn);
    }

    void addReadKeys(final Map<KeyQueues.Key, KeyQueues.Access> keys) {
        reads.addKeys(keys);
        reads.addRanges(keys, covered -> true);
    }
}

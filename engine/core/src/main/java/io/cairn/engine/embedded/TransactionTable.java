package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.client.attempt.AttemptTable;
import io.cairn.engine.client.attempt.CommitCheck;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.key.RangeBounds;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;

import static io.cairn.engine.embedded.ReadOnlyTable.valueOf;

/** The read set and write set of one transaction attempt on one table. */
final class TransactionTable implements Transaction, AttemptTable {
    private static final long NEVER = Long.MAX_VALUE;

    private final OptimisticTransaction transaction;
    private final EmbeddedTable table;
    /** The first row read for each key; null if the key was absent. */
    private final Map<byte[], Row> reads = new TreeMap<>(Arrays::compareUnsigned);
    /** The keys whose expiry the body has used. For other keys, the commit checks only the value. */
    private final Set<byte[]> expiriesRead = new TreeSet<>(Arrays::compareUnsigned);
    private final List<ScannedRange> scans = new ArrayList<>();
    private final NavigableMap<byte[], Write> writes = new TreeMap<>(Arrays::compareUnsigned);
    /** The keys of {@link #writes}, in the order of their first writes. */
    private final List<byte[]> writeOrder = new ArrayList<>();
    /** Both are null until they are first asked for, which only the indexes of this table do. */
    private Set<byte[]> unindexedKeys;
    private Map<Object, Object> attachments;

    /** A buffered write. A null value is a delete. A put has a time to live, a preserved expiry, or neither. */
    private record Write(byte[] value, Duration timeToLive, long expiryMs) {
    }

    /** A scanned range and its row count, for detecting phantoms: if the rows read and the count are unchanged, no key was inserted. */
    private record ScannedRange(KeyBounds requested, KeyBounds covered, int rowCount) {
        boolean isSameCondition(final ScannedRange other) {
            return rowCount == other.rowCount && Arrays.equals(covered.low(), other.covered.low()) &&
                Arrays.equals(covered.high(), other.covered.high());
        }
    }

    TransactionTable(final OptimisticTransaction transaction, final EmbeddedTable table) {
        this.transaction = transaction;
        this.table = table;
    }

    @Override
    public Transaction table(final KeyValueTable other) {
        return transaction.table(other);
    }

    @Override
    public byte[] get(final byte[] key) {
        final byte[] own = copy(key, "key");
        final Write write = writes.get(own);
        final byte[] value = write == null ? valueOf(storedRow(own)) : write.value();
        return value == null ? null : value.clone();
    }

    @Override
    public List<byte[]> multiGet(final List<byte[]> keys) {
        final List<byte[]> unread =
            keys.stream().map(key -> copy(key, "key")).filter(key -> !reads.containsKey(key) && !writes.containsKey(key)).toList();
        final List<Row> rows = unread.size() > 1 ? transaction.rows(table, unread) : List.of();
        for (int i = 0; i < rows.size(); i++) {
            addRead(unread.get(i), rows.get(i));
        }
        return Transaction.super.multiGet(keys);
    }

    @Override
    public Row getRow(final byte[] key) {
        final byte[] own = copy(key, "key");
        final Write current = visibleRow(own);
        if (!current.timeToLive().isZero()) {
            throw new IllegalStateException("this transaction gave the key a time to live, so its expiry is unknown until the commit; use get");
        }
        return current.value() == null ? null : new Row(own.clone(), current.value().clone(), current.expiryMs());
    }

    /** Returns the transaction's own write of the key if there is one, and otherwise the stored row as a {@code Write}. */
    private Write visibleRow(final byte[] key) {
        final Write write = writes.get(key);
        if (write != null) {
            return write;
        }
        final Row row = storedRow(key);
        expiriesRead.add(key);
        return new Write(valueOf(row), Duration.ZERO, row == null ? NEVER : row.expiryMs());
    }

    private Row storedRow(final byte[] key) {
        if (!reads.containsKey(key)) {
            addRead(key, transaction.row(table, key));
        }
        return reads.get(key);
    }

    @Override
    public List<Entry> scan(final KeyRange range) {
        transaction.checkActive();
        final KeyBounds asked = KeyBounds.of(range);
        final long rowsMax = range.limit() == KeyRange.UNLIMITED ? Integer.MAX_VALUE : range.limit();
        final long deleted = writes.entrySet().stream().filter(write -> write.getValue().value() == null && asked.contains(write.getKey())).count();
        final int fetchMax = (int)Math.min(rowsMax + deleted, Integer.MAX_VALUE);
        final List<Row> stored = fetch(range, fetchMax);
        final byte[] last = stored.size() == fetchMax ? stored.get(fetchMax - 1).key() : null;
        final KeyBounds covered = last == null ? asked : range.isReversed() ? asked.from(last) : asked.to(RangeBounds.successor(last));
        final ScannedRange scanned = new ScannedRange(asked, covered.shortened(), stored.size());
        if (scans.size() > Limits.BATCH_RANGES_MAX || scans.stream().noneMatch(scanned::isSameCondition)) {
            scans.add(scanned);
            if (transaction.isTentative()) {
                transaction.onDiscard(() -> scans.remove(scanned));
            }
        }

        final NavigableMap<byte[], byte[]> merged = new TreeMap<>(Arrays::compareUnsigned);
        for (final Row row : stored) {
            onRead(row.key(), row);
            merged.put(row.key(), row.value());
        }
        writes.forEach((key, write) -> {
            if (covered.contains(key)) {
                merged.put(key, write.value());
            }
        });
        return (range.isReversed() ? merged.descendingMap() : merged).entrySet().stream()
            .filter(row -> row.getValue() != null)
            .limit(rowsMax)
            .map(row -> new Entry(row.getKey().clone(), row.getValue().clone()))
            .toList();
    }

    private void onRead(final byte[] key, final Row row) {
        if (!reads.containsKey(key)) {
            addRead(key, row);
        } else if (!Arrays.equals(valueOf(reads.get(key)), valueOf(row))) {
            transaction.onInconsistentRead();
        }
    }

    private void addRead(final byte[] key, final Row row) {
        reads.put(key, row);
        if (transaction.isTentative()) {
            transaction.onDiscard(() -> reads.remove(key));
        }
    }

    private List<Row> fetch(final KeyRange range, final int rowsMax) {
        final List<Row> rows = new ArrayList<>();
        KeyRange rest = range;
        while (true) {
            final Page page = transaction.page(table, rest.atMost(rowsMax - rows.size()));
            rows.addAll(page.rows());
            if (!page.hasMore() || rows.size() == rowsMax) {
                return rows;
            }
            rest = range.after(rows.get(rows.size() - 1).key());
        }
    }

    @Override
    public void put(final byte[] key, final byte[] value, final Duration timeToLive) {
        write(copy(key, "key"), new Write(copy(value, "value"), Objects.requireNonNull(timeToLive, "timeToLive"), NEVER));
    }

    @Override
    public void putKeepingExpiry(final byte[] key, final byte[] value) {
        putWithExpiryOf(key, value, this, key);
    }

    @Override
    public void putWithExpiryOf(final byte[] key, final byte[] value, final Transaction source, final byte[] sourceKey) {
        final byte[] ownKey = copy(key, "key");
        final byte[] ownValue = copy(value, "value");
        if (!(source instanceof TransactionTable sourceTable) || sourceTable.transaction != transaction) {
            throw new IllegalArgumentException("the source of the expiry belongs to another transaction; get it with table(...) of this one");
        }
        final Write current = sourceTable.visibleRow(copy(sourceKey, "sourceKey"));
        write(ownKey, new Write(ownValue, current.timeToLive(), current.expiryMs()));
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
        write(copy(key, "key"), new Write(copy(value, "value"), Duration.ZERO, leaseId));
    }

    @Override
    public void delete(final byte[] key) {
        write(copy(key, "key"), new Write(null, Duration.ZERO, NEVER));
    }

    private void write(final byte[] key, final Write write) {
        if (writes.put(key, write) == null) {
            writeOrder.add(key);
        }
        if (unindexedKeys != null) {
            trackUnindexed(key, write);
        }
    }

    private void trackUnindexed(final byte[] key, final Write write) {
        if (write.value() == null) {
            unindexedKeys.remove(key);
        } else {
            unindexedKeys.add(key);
        }
    }

    @Override
    public Set<byte[]> unindexedKeys() {
        if (unindexedKeys == null) {
            unindexedKeys = new TreeSet<>(Arrays::compareUnsigned);
            writes.forEach(this::trackUnindexed);
        }
        return unindexedKeys;
    }

    @Override
    public List<Map.Entry<byte[], byte[]>> peek(final byte[] from, final byte[] to, final int rowsMax) {
        transaction.checkActive();
        final Page page = transaction.page(table, KeyRange.between(from, to).atMost(rowsMax + 1));
        final boolean hasFirst = !page.rows().isEmpty() && Arrays.equals(page.rows().get(0).key(), from);
        onRead(from, hasFirst ? page.rows().get(0) : null);
        final List<Map.Entry<byte[], byte[]>> rows = new ArrayList<>();
        page.rows().forEach(row -> rows.add(Map.entry(row.key(), row.value())));
        return page.hasMore() || rows.size() > rowsMax ? null : rows;
    }

    @Override
    public int readAhead(final List<byte[]> keys) {
        final List<Row> rows = keys.size() > 1 ? transaction.leadingRows(table, keys) : List.of();
        for (int i = 0; i < rows.size(); i++) {
            onRead(keys.get(i).clone(), rows.get(i));
        }
        return Math.max(1, rows.size());
    }

    @Override
    public void assumeAbsent(final byte[] key) {
        onRead(key, null);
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
    public Predicate<byte[]> writtenSoFar() {
        final int count = writeOrder.size();
        return key -> writes.containsKey(key) && writeOrder.subList(count, writeOrder.size()).stream().noneMatch(later -> Arrays.equals(later, key));
    }

    @Override
    public boolean mustRepeat() {
        return transaction.mustRepeat();
    }

    void clearReads() {
        reads.clear();
        expiriesRead.clear();
        scans.clear();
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
        final OptimisticTransaction running = OptimisticTransaction.suspend();
        try {
            return task.get();
        } finally {
            OptimisticTransaction.resume(running);
        }
    }

    @Override
    public void yieldKeys() {
        transaction.yieldKeys();
    }

    boolean holdsIndexes() {
        return IndexKeys.TABLE_NAME.equals(table.name());
    }

    private byte[] copy(final byte[] bytes, final String name) {
        transaction.checkActive();
        return Objects.requireNonNull(bytes, name).clone();
    }

    int conditionCount() {
        return reads.size() + scans.size();
    }

    int scanCount() {
        return scans.size();
    }

    int writeCount() {
        return writes.size();
    }

    /** Reads the keys again and returns true if all are unchanged. Scanned ranges are not checked. */
    boolean readsAreCurrent(final ReadSpan span) {
        if (reads.isEmpty()) {
            return true;
        }
        final List<byte[]> keys = List.copyOf(reads.keySet());
        final List<Row> rows;
        try {
            rows = table.readRows(keys, span);
        } catch (final KeyValueException ex) {
            // Older releases do not support the multi-key query.
            if (ex.status() == ApplyStatus.MALFORMED) {
                return false;
            }
            throw ex;
        }
        for (int i = 0; i < keys.size(); i++) {
            final Row before = reads.get(keys.get(i));
            final Row now = rows.get(i);
            if (!Arrays.equals(valueOf(before), valueOf(now)) || before != null && before.expiryMs() != now.expiryMs()) {
                return false;
            }
        }
        return true;
    }

    void addConditions(final WriteBatch batch) {
        reads.forEach((key, row) -> {
            if (row != null && expiriesRead.contains(key)) {
                batch.ifEqual(table.id(), key, row.value(), row.expiryMs());
            } else {
                batch.ifEqual(table.id(), key, valueOf(row));
            }
        });
        scans.forEach(scan -> batch.ifCount(table.id(), scan.covered().low(), scan.covered().high(), scan.rowCount()));
    }

    void addWrites(final WriteBatch batch) {
        writes.forEach((key, write) -> {
            if (write.value() == null) {
                batch.delete(table.id(), key);
            } else if (write.expiryMs() == NEVER) {
                batch.put(table.id(), key, write.value(), write.timeToLive());
            } else {
                batch.putUntil(table.id(), key, write.value(), write.expiryMs());
            }
        });
    }

    void addWrittenKeys(final Map<KeyQueues.Key, KeyQueues.Access> keys) {
        writes.keySet().forEach(key -> keys.put(queueKey(key), reads.containsKey(key) ? KeyQueues.Access.READ : KeyQueues.Access.BLIND_WRITE));
        for (final ScannedRange scan : scans) {
            final byte[] firstWritten = writes.ceilingKey(scan.covered().low());
            if (firstWritten != null && scan.covered().contains(firstWritten)) {
                keys.put(queueKey(scan), KeyQueues.Access.READ);
            }
        }
    }

    void addReadKeys(final Map<KeyQueues.Key, KeyQueues.Access> keys) {
        reads.keySet().forEach(key -> keys.put(queueKey(key), KeyQueues.Access.READ));
        scans.forEach(scan -> keys.put(queueKey(scan), KeyQueues.Access.READ));
    }

    private KeyQueues.Key queueKey(final byte[] key) {
        return new KeyQueues.Key(table.id(), key, null);
    }

    private KeyQueues.Key queueKey(final ScannedRange scan) {
        return new KeyQueues.Key(table.id(), scan.requested().low(), scan.requested().high());
    }
}

package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.transaction.ScannedRange.Kind;
import io.cairn.engine.transaction.port.Reads;
import io.cairn.engine.transaction.port.Table;
import io.cairn.fsm.Limits;
import io.cairn.fsm.command.RowDigest;
import org.agrona.collections.MutableBoolean;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * What a transaction has read of one table's stored rows: the conditions of its commit. There is one for each key that was read by itself, and one
 * for each {@link ScannedRange}.
 *
 * <p>Whatever the application has seen is part of a condition. A get of a row that a scan has kept adds none, because the range stands for it. If two
 * reads gave different values for a key, their conditions cannot both hold. So it is safe that not all such pairs are noticed here.
 */
final class ReadSet {
    /** Never modified. */
    static final ReadSet EMPTY = new ReadSet(null, null);
    /** Once the rows of all ranges take this much of the heap, they are dropped. */
    static final int SCANNED_BYTES_MAX = 4 << 20;

    private static final int KEPT_ROW_OVERHEAD_BYTES = 64;
    private static final int COUNTED_KEY_BYTES = 16;
    /** A digest would not be much shorter than such a value. */
    private static final int EXACT_BYTES_MAX = 16;

    private final OptimisticTransaction transaction;
    private final Table table;
    /** The keys that were read by themselves. */
    private final Map<byte[], KeptRow> rows = new TreeMap<>(KeyBounds.ORDER);
    private List<ScannedRange> scans = List.of();
    /** Those of {@link #scans} that no longer grow, so that a repeated scan adds no condition. Null until there are two scans. */
    private Map<ScannedRange, ScannedRange> finishedScans;
    /** The kept rows of the scans by their keys. Only a get needs that, so it is null until one comes, and is brought up to date by each. */
    private Map<byte[], KeptRow> scannedRows;
    /** The scans with rows that {@link #scannedRows} lacks. Null if that is. */
    private List<ScannedRange> unindexedScans;
    private long scannedCount;
    private long scannedBytes;

    ReadSet(final OptimisticTransaction transaction, final Table table) {
        this.transaction = transaction;
        this.table = table;
    }

    /**
     * Returns the conditions of a read that an open transaction has not returned yet. Returns null if it has two values for a key.
     *
     * @param found a row or null for each of the leading keys.
     */
    static ReadSet of(final OptimisticTransaction transaction, final Table table, final List<byte[]> keys, final List<Row> found) {
        final ReadSet reads = new ReadSet(transaction, table);
        for (int i = 0; i < found.size(); i++) {
            final KeptRow before = reads.rows.put(keys.get(i), reads.keep(found.get(i), true));
            if (before != null && !before.matches(found.get(i))) {
                return null;
            }
        }
        return reads;
    }

    /** Does the same for a page of a range. */
    static ReadSet of(final OptimisticTransaction transaction, final Table table, final KeyRange range, final Page page) {
        final ReadSet reads = new ReadSet(transaction, table);
        final KeyBounds asked = KeyBounds.of(range);
        final ScannedRange scan = reads.beginScan(asked, true);
        scan.cover(page.hasMore() ? asked.beside(page.rows().get(page.rows().size() - 1).key(), !range.isReversed(), true) : asked);
        page.rows().forEach(row -> reads.addScanned(scan, row));
        return reads;
    }

    /** Does the same for the count of a range. */
    static ReadSet of(final OptimisticTransaction transaction, final Table table, final KeyBounds bounds, final long count) {
        final ReadSet reads = new ReadSet(transaction, table);
        reads.beginCount(bounds, count);
        return reads;
    }

    static byte[] valueOf(final Row row) {
        return row == null ? null : row.value();
    }

    /** Returns true if the stored row of a key is known. */
    boolean contains(final byte[] key) {
        return find(key) != null;
    }

    /** Returns true if the key was read by itself. Unlike {@link #contains}, this changes nothing. */
    boolean hasKey(final byte[] key) {
        return rows.containsKey(key);
    }

    private KeptRow find(final byte[] key) {
        final KeptRow row = rows.get(key);
        return row != null || scannedCount == 0 ? row : indexScans().get(key);
    }

    private Map<byte[], KeptRow> indexScans() {
        if (scannedRows == null) {
            scannedRows = new TreeMap<>(KeyBounds.ORDER);
            unindexedScans = new ArrayList<>(scans);
        }
        for (int i = 0; i < unindexedScans.size(); i++) {
            final ScannedRange scan = unindexedScans.get(i);
            for (; scan.indexedCount < scan.kept().size(); scan.indexedCount++) {
                final KeptRow row = scan.kept().get(scan.indexedCount);
                scannedRows.putIfAbsent(row.copyKey(), row);
            }
        }
        unindexedScans.clear();
        return scannedRows;
    }

    /** Returns the stored value or null, and reads it unless it is known. Neither array is kept. */
    byte[] value(final byte[] key) {
        final KeptRow known = find(key);
        if (known != null) {
            return known.copyValue();
        }
        final byte[] own = key.clone();
        final Row row = transaction.source().row(table, own);
        addUnknown(own, row, false);
        return valueOf(row);
    }

    /** Returns the stored row, and reads it unless it is known. The key may be kept. */
    KeptRow read(final byte[] key, final boolean usesExpiry) {
        KeptRow row = find(key);
        if (row == null || usesExpiry && !row.isAbsent() && !row.isExpiryRead && transaction.source().moveCount() > 0) {
            // A move has checked only the value.
            row = add(key, transaction.source().row(table, key), false);
        }
        if (!usesExpiry || row.isAbsent() || row.isExpiryRead) {
            return row;
        }
        if (row.expiryMs == Transaction.EXPIRY_UNKNOWN) {
            // The row is that of a put in flight, whose time to live starts at its commit.
            transaction.source().confirm();
            return add(key, transaction.source().row(table, key), true);
        }
        if (row != rows.get(key)) {
            return addUnknown(key, row.toRow(key), true);
        }
        row.isExpiryRead = true;
        return row;
    }

    /** Adds a row that was read, or null for an absent key. The key may be kept. Returns a copy of the row. */
    KeptRow add(final byte[] key, final Row row, final boolean usesExpiry) {
        final KeptRow before = rows.get(key);
        if (before == null) {
            final KeptRow scanned = scannedRows == null ? null : scannedRows.get(key);
            if (scanned != null && !scanned.matches(row)) {
                transaction.onInconsistentRead();
            }
            return addUnknown(key, row, usesExpiry);
        }
        final KeptRow now = keep(row, usesExpiry || before.isExpiryRead);
        if (before.matches(row)) {
            rows.put(key, now);
        } else {
            transaction.onInconsistentRead();
        }
        return now;
    }

    private KeptRow addUnknown(final byte[] key, final Row row, final boolean usesExpiry) {
        final KeptRow kept = keep(row, usesExpiry);
        rows.put(key, kept);
        if (transaction.isTentative()) {
            transaction.onDiscard(() -> rows.remove(key));
        }
        return kept;
    }

    private KeptRow keep(final Row row, final boolean usesExpiry) {
        if (row == null) {
            return KeptRow.ABSENT;
        }
        final KeptRow kept = transaction.memory().keepValue(row.value(), row.expiryMs());
        kept.isExpiryRead = usesExpiry;
        return kept;
    }

    ScannedRange beginScan(final KeyBounds requested, final boolean usesExpiries) {
        return begin(requested, usesExpiries ? Kind.VALUES_AND_EXPIRIES : Kind.VALUES);
    }

    private ScannedRange begin(final KeyBounds requested, final Kind kind) {
        if (scans.isEmpty()) {
            scans = new ArrayList<>(2);
        }
        final ScannedRange scan = new ScannedRange(transaction, table, requested, kind);
        scans.add(scan);
        return scan;
    }

    /** Adds the next stored row of a scan. It stays known at least until the following one. Neither of its arrays is kept. */
    void addScanned(final ScannedRange scan, final Row row) {
        if (scannedBytes > SCANNED_BYTES_MAX) {
            scans.forEach(ScannedRange::dropRows);
            scannedRows = null;
            unindexedScans = null;
            scannedBytes = 0;
        }
        final KeptRow before = rows.isEmpty() ? null : rows.get(row.key());
        if (before != null && !before.matches(row)) {
            transaction.onInconsistentRead();
        }
        if (unindexedScans != null && scan.indexedCount == scan.kept().size()) {
            unindexedScans.add(scan);
        }
        scan.add(row);
        scannedCount++;
        scannedBytes += row.key().length + row.value().length + KEPT_ROW_OVERHEAD_BYTES;
    }

    /** Adds the condition that a range has this many keys. Two that contradict each other never hold together. */
    void addCount(final KeyBounds bounds, final long count) {
        finishScan(beginCount(bounds, count));
    }

    private ScannedRange beginCount(final KeyBounds bounds, final long count) {
        final ScannedRange scan = begin(bounds, Kind.COUNT);
        scan.cover(bounds);
        scan.setCount(count);
        return scan;
    }

    void finishScan(final ScannedRange scan) {
        if (finishedScans == null && scans.size() > 1) {
            finishedScans = new TreeMap<>(ScannedRange.BY_CONDITION);
            scans.stream().filter(other -> other.isFinished).forEach(other -> finishedScans.put(other, other));
        }
        scan.isFinished = true;
        final ScannedRange same = finishedScans == null ? null : finishedScans.putIfAbsent(scan, scan);
        if (same != null) {
            if (!same.hasSameRows(scan)) {
                transaction.onInconsistentRead();
            }
            remove(scan);
        } else if (transaction.isTentative()) {
            transaction.onDiscard(() -> remove(scan));
        }
    }

    private void remove(final ScannedRange scan) {
        final int position = scans.lastIndexOf(scan);
        if (position < 0) {
            return;
        }
        scans.remove(position);
        scannedCount -= scan.isCounted() ? 0 : scan.rowCount();
        scan.kept().forEach(row -> scannedBytes -= row.keyLength + row.valueLength + KEPT_ROW_OVERHEAD_BYTES);
        if (finishedScans != null) {
            finishedScans.remove(scan, scan);
        }
        if (scannedRows != null) {
            scan.kept().subList(0, scan.indexedCount).forEach(row -> scannedRows.remove(row.copyKey(), row));
            unindexedScans.removeIf(other -> other == scan);
        }
    }

    List<ScannedRange> scans() {
        return scans;
    }

    /** Returns the number of rows and ranges that a validation has to look up. It stops counting scanned rows far above any limit. */
    int conditionCount() {
        return (int)Math.min(Limits.BATCH_COUNTED_KEYS_MAX, scannedCount) + rows.size() + scans.size();
    }

    int keyCount() {
        return rows.size();
    }

    int scanCount() {
        return scans.size();
    }

    /** Returns the length of all keys and values, with a nominal one for each counted key, which a member of 0.7.0 has to visit too. */
    long rowBytes() {
        return scans.stream().mapToLong(scan -> scan.isCounted() ? COUNTED_KEY_BYTES * scan.rowCount() : scan.rowBytes()).sum() +
            rows.entrySet().stream().mapToLong(row -> row.getKey().length + row.getValue().valueLength).sum();
    }

    /** Reads everything again, and returns true if nothing has changed. */
    boolean holdsIn(final Reads stored) {
        final List<byte[]> keys = List.copyOf(rows.keySet());
        for (int from = 0; from < keys.size(); from += Table.KEYS_PER_QUERY_MAX) {
            final List<byte[]> part = keys.subList(from, Math.min(keys.size(), from + Table.KEYS_PER_QUERY_MAX));
            final List<Row> now = stored.rows(table, part);
            for (int i = 0; i < part.size(); i++) {
                if (!rows.get(part.get(i)).matches(now.get(i))) {
                    return false;
                }
            }
        }
        return scans.stream().allMatch(scan -> scan.holdsIn(stored, row -> { }));
    }

    /** Returns false if a read turns out to be outdated, which can happen only without digests. */
    boolean addConditions(final WriteBatch batch, final boolean hasDigests) {
        return addConditions(batch, hasDigests, scans);
    }

    /** Does the same with ranges that stand for the scans. */
    boolean addConditions(final WriteBatch batch, final boolean hasDigests, final List<ScannedRange> ranges) {
        final Map<byte[], KeptRow> checked = hasDigests || scannedCount == 0 ? rows : allRows();
        if (checked == null) {
            return false;
        }
        for (final Map.Entry<byte[], KeptRow> row : checked.entrySet()) {
            addCondition(batch, row.getKey(), row.getValue(), hasDigests);
        }
        for (int i = 0; i < ranges.size(); i++) {
            ranges.get(i).addCondition(batch, hasDigests);
        }
        return true;
    }

    /** Returns the rows of the keys and of the scans. Returns null if one is outdated, as is one of two that differ. */
    private Map<byte[], KeptRow> allRows() {
        final Map<byte[], KeptRow> all = new TreeMap<>(KeyBounds.ORDER);
        all.putAll(rows);
        final MutableBoolean hasDifference = new MutableBoolean();
        final Consumer<KeptRow> add = row -> all.merge(row.copyKey(), row, (before, now) -> {
            final boolean isSame = now.isExpiryRead ? before.matches(now.toRow(null)) : now.matches(before.toRow(null));
            hasDifference.value |= !isSame;
            return now.isExpiryRead ? now : before;
        });
        return scans.stream().allMatch(scan -> scan.forEachRow(add)) && !hasDifference.value ? all : null;
    }

    private void addCondition(final WriteBatch batch, final byte[] key, final KeptRow row, final boolean hasDigests) {
        if (hasDigests && row.valueLength > EXACT_BYTES_MAX) {
            final RowDigest digests = transaction.digests();
            final long digest = digests.ofValue(row.array, row.valueOffset(), row.valueLength);
            batch.ifDigest(table.id(), key, digests, digest, row.valueLength, row.isExpiryRead ? row.expiryMs : RowDigest.ANY_EXPIRY);
        } else if (row.isExpiryRead) {
            batch.ifEqual(table.id(), key, row.copyValue(), row.expiryMs);
        } else {
            batch.ifEqual(table.id(), key, row.copyValue());
        }
    }

    /** Adds the rows that a get would not have to read. */
    void addRows(final Map<KeyQueues.Key, Row> all) {
        forEachKnown((key, row) -> all.put(new KeyQueues.Key(table.id(), key, null), row.toRow(key)));
    }

    void addKeys(final Map<KeyQueues.Key, KeyQueues.Access> keys) {
        forEachKnown((key, row) -> keys.put(new KeyQueues.Key(table.id(), key, null), KeyQueues.Access.READ));
    }

    private void forEachKnown(final BiConsumer<byte[], KeptRow> action) {
        scans.forEach(scan -> scan.kept().forEach(row -> action.accept(row.copyKey(), row)));
        rows.forEach(action);
    }

    /** Adds the requested range of each scan whose covered part passes a test. */
    void addRanges(final Map<KeyQueues.Key, KeyQueues.Access> keys, final Predicate<KeyBounds> isWanted) {
        for (final ScannedRange scan : scans) {
            if (isWanted.test(scan.covered())) {
                keys.put(new KeyQueues.Key(table.id(), scan.requested.low(), scan.requested.high()), KeyQueues.Access.READ);
            }
        }
    }

    /** An iterator that is still open goes on adding to its range, which is then no condition. */
    void clear() {
        rows.clear();
        scans = List.of();
        finishedScans = null;
        scannedRows = null;
        unindexedScans = null;
        scannedCount = 0;
        scannedBytes = 0;
    }
}

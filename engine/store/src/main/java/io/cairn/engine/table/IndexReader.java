package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.attempt.AttemptTable;
import io.cairn.engine.client.typed.KeyParts;
import io.cairn.engine.client.typed.PagedIterator;
import io.cairn.engine.client.typed.PagedIterator.Part;
import io.cairn.engine.client.typed.TypedRows;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.key.RangeBounds;
import org.agrona.collections.MutableLong;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * One lookup of a range of an index, within one transaction. It merges the entries with the noted rows, and tests each row with the function. Rows
 * are ordered by <i>position</i>: the escaped key in the index, and then the row's own key. A position outlasts a rebuild, and so serves as a cursor.
 *
 * <p>In the application's transaction, the notes and the noted rows that do not match are no conditions. A {@link NotedRowsCheck} takes their place.
 */
final class IndexReader<K, V> {
    /** An entry has at most 64 KiB, so this also bounds the bytes of a page of entries. */
    static final int ROWS_MAX = 256;

    private static final int RETAINED_BYTES_MAX = 8 << 20;
    /** About what a transaction keeps on the heap for a row and its entry, beside their bytes. */
    static final int ROW_OVERHEAD_BYTES = 256;
    /** A page needs another sweep only if entries were outdated meanwhile, or if the transaction's own deletes hide current ones. */
    private static final int SWEEPS_PER_PAGE_MAX = 8;

    private final TypedRows<K, V> table;
    private final IndexCatalog<V> catalog;
    private final IndexEntries<V> state;
    private final Recorded index;
    private final KeyRange range;
    private final boolean isOwnTransaction;
    /** The first page of the table's list and of the index's, each with its header. */
    private final List<Transaction.Entry> tableNotes;
    private final List<Transaction.Entry> indexNotes;
    private final Comparator<byte[]> order;
    /** The keys that the transaction had written when the lookup began. Their stored rows do not affect it. */
    private final Predicate<byte[]> written;
    /** The keys of the rows that have matched. It stays empty in the lookup's own transaction. */
    private final Set<byte[]> foundKeys = new TreeSet<>(Arrays::compareUnsigned);
    /** The lookup has covered the positions after the first, up to and including the second. Null or empty is the range's own bound. */
    private byte[] coveredAfter;
    private byte[] coveredUpTo;
    /** False once a sweep has not helped, as on a pinned version or a store that takes no writes. */
    private boolean maySweep;
    /** The position of the first outdated entry that was passed without a sweep, or null. */
    private byte[] firstUnswept;
    /** The keys of the noted rows within the range, by position in the range's direction; null until they are needed. */
    private NavigableMap<byte[], byte[]> noted;
    /** The same for the rows that the transaction has set through the raw table. */
    private NavigableMap<byte[], byte[]> rawPuts;
    /** What the transaction has read for this lookup since it last forgot its reads. */
    private long retainedBytes;
    /** The keys and values of all rows that have matched. */
    private long foundBytes;
    /** True if the caller wants the keys that the rows have in all indexes, and not only in this one. */
    private boolean wantsAllKeys;

    /** A row that has matched. If the codec reuses its object, later rows have overwritten that of the entry. */
    record Match<K, V>(DecodedRow row, Map.Entry<K, V> entry) {
    }

    /**
     * One read of a page.
     *
     * @param keys those of its rows.
     * @param firstOutdated the position of its first outdated entry; null if it has none, or cannot be swept.
     */
    private record Examined<K, V>(Part<Match<K, V>> part, List<byte[]> keys, long bytes, byte[] firstOutdated) {
    }

    /** @param isOwnTransaction true if the transaction does nothing else, and so need not keep what it has read. */
    IndexReader(final TypedRows<K, V> table, final IndexEntries<V> state, final String name, final KeyRange range, final boolean isOwnTransaction) {
        this.table = table;
        this.state = state;
        this.range = range;
        this.isOwnTransaction = isOwnTransaction;
        catalog = state.catalog();
        final Comparator<byte[]> ascending = Arrays::compareUnsigned;
        order = range.isReversed() ? ascending.reversed() : ascending;
        written = state.rows() instanceof AttemptTable attempt ? attempt.writtenSoFar() : key -> false;
        maySweep = state.rows() instanceof AttemptTable;
        // The record and the certificate lie just before the table's list, so one query reads all three.
        tableNotes = scanNotes(IndexRecord.key(table.raw().id()), catalog.notes().tableHeader());
        index = catalog.requireComplete(readRecord(), name);
        indexNotes = scanNotes(index.notesHeader(), index.notesHeader());
    }

    /** A get of the record would be another query on a stream's version. The application's transaction needs it as a condition. */
    private IndexRecord readRecord() {
        final boolean isScanned =
            isOwnTransaction && !tableNotes.isEmpty() && Arrays.equals(tableNotes.get(0).key(), IndexRecord.key(table.raw().id()));
        final IndexRecord sampled = isScanned ? catalog.ifSampled(tableNotes.get(0).value()) : null;
        return sampled != null ? sampled : catalog.read(state.entries());
    }

    private List<Transaction.Entry> scanNotes(final byte[] from, final byte[] header) {
        return scanNotes(KeyRange.all().to(RangeBounds.prefixEnd(header)).above(from, true).atMost(ROWS_MAX));
    }

    private List<Transaction.Entry> scanNotes(final KeyRange notes) {
        return readNoted(() -> state.entries().scan(notes));
    }

    private <T> T readNoted(final Supplier<T> reads) {
        return isOwnTransaction ? reads.get() : Transactions.readTentatively(state.rows(), reads, result -> false);
    }

    /** Returns true if a stored row is a condition as a part of the result, or was hidden by a write of the transaction. */
    boolean accountsFor(final byte[] key) {
        return foundKeys.contains(key) || written.test(key);
    }

    /** Returns true if a row with these keys lies in the part of the range that the lookup has read. */
    boolean covers(final byte[] indexKey, final byte[] key) {
        final byte[] position = position(index.entryKey(indexKey, key), key);
        final boolean isAfterStart = coveredAfter == null || coveredAfter.length == 0 || order.compare(position, coveredAfter) > 0;
        final boolean isUpToEnd = coveredUpTo == null || order.compare(position, coveredUpTo) <= 0;
        return isAfterStart && isUpToEnd && range.contains(indexKey);
    }

    /** Returns true if a catch-up has work to do. */
    boolean isBehind() {
        return !isVerified() || Stream.concat(tableNotes.stream(), indexNotes.stream()).anyMatch(IndexReader::isNote);
    }

    Recorded index() {
        return index;
    }

    /** Returns null unless the entries alone tell the rows. The transaction must have made no raw write to the table. */
    ExactEntries exactEntries() {
        catalog.findings().requireNoMismatch(index);
        final boolean isCertified =
            tableNotes.stream().anyMatch(row -> row.key().length == IndexKeys.CERTIFICATE_BYTES && IndexCertificate.lists(row.value(), index));
        return isCertified && !isBehind() ? new ExactEntries(index, state.entries()::count, state.entries()::scan) : null;
    }

    /**
     * Counts by the entries alone in the application's transaction. The conditions are their number and the certificate, which every write deletes
     * that leaves a note or outdates an entry. Returns null if the rows must be read. A few rows always are, because then no write outside the range
     * conflicts.
     */
    Long countEntries() {
        if (range.limit() != KeyRange.UNLIMITED || !(state.rows() instanceof AttemptTable attempt) || !ExactWrites.areAll(attempt)) {
            return null;
        }
        final ExactEntries exact = exactEntries();
        return exact == null ? null : attempt.readTentatively(() -> {
            final long count = exact.count(range);
            return count > ROWS_MAX && isCertificateUnchanged() ? (Long)count : null;
        }, Objects::nonNull);
    }

    private boolean isCertificateUnchanged() {
        final byte[] key = IndexKeys.certificate(table.raw().id());
        final byte[] now = state.entries().get(key);
        return tableNotes.stream().anyMatch(row -> Arrays.equals(row.key(), key) && Arrays.equals(row.value(), now));
    }

    /** Returns true if a row within the range may lack its entry. */
    boolean hasNotedRows() {
        findNoted();
        return !noted.isEmpty() || !rawPuts.isEmpty();
    }

    private static boolean isNote(final Transaction.Entry row) {
        return row.key().length > IndexKeys.HEADER_BYTES;
    }

    private boolean isVerified() {
        return NoteLists.isVerified(headerValue(indexNotes), headerValue(tableNotes));
    }

    private static byte[] headerValue(final List<Transaction.Entry> page) {
        return page.stream().filter(row -> row.key().length == IndexKeys.HEADER_BYTES).findFirst().map(Transaction.Entry::value).orElse(null);
    }

    /** Returns the row with a key of a unique index, or null. The range must be that of the key. */
    Match<K, V> get(final byte[] indexKey) {
        final byte[] entry = index.entryKey(indexKey, null);
        final Examined<K, V> found = readSwept(1, () -> {
            final NavigableMap<byte[], byte[]> candidates = new TreeMap<>(noted);
            candidates.putAll(rawPuts);
            final byte[] owner = state.entries().get(entry);
            if (owner != null) {
                candidates.put(position(entry, owner), owner);
            }
            final List<byte[]> keys = List.copyOf(candidates.values());
            return examine(List.copyOf(candidates.keySet()), keys, state.rows().multiGet(keys), null);
        });
        if (found.keys().size() > 1) {
            throw catalog.duplicate(index, found.keys().get(0), found.keys().get(1), "have");
        }
        return found.keys().isEmpty() ? null : found.part().elements().get(0);
    }

    /** Returns a range that only counts rows and carries a position, for {@link PagedIterator} to pass to {@link #page}. */
    static KeyRange paging(final KeyRange range) {
        return KeyRange.all().withLimit(range.limit());
    }

    Stream<Match<K, V>> all() {
        return new PagedIterator<>(paging(range), part -> page(part.after(), part.limit())).stream();
    }

    /** Returns the position of the last of so many rows, or null if there are fewer. Adds those that it has read to a counter. */
    byte[] skip(final long rowCount, final MutableLong readCount) {
        final Match<K, V> last = new PagedIterator<>(KeyRange.all(), part -> page(part.after(), part.limit())).stream()
            .filter(match -> readCount.incrementAndGet() == rowCount).findFirst().orElse(null);
        return last == null ? null : position(index.entryKey(last.row().indexKeys().get(index.name()), last.row().key()), last.row().key());
    }

    /** Like {@link #page}, but goes on until it has the number of rows, about a mebibyte of them, or the end of the range. */
    Part<Match<K, V>> fullPage(final byte[] after, final int limit) {
        final List<Match<K, V>> rows = new ArrayList<>();
        final long bytesBefore = foundBytes;
        byte[] position = after;
        while (position != null && rows.size() < limit && foundBytes - bytesBefore < Transactions.PAGE_BYTES) {
            final Part<Match<K, V>> part = page(position, limit - rows.size());
            rows.addAll(part.elements());
            position = part.lastKey();
        }
        return new Part<>(List.copyOf(rows), position);
    }

    /** Like {@link #fullPage}, with the keys of each row in all declared indexes. */
    Part<DecodedRow> decodedPage(final byte[] after, final int limit) {
        wantsAllKeys = true;
        final Part<Match<K, V>> page = fullPage(after, limit);
        return new Part<>(page.elements().stream().map(Match::row).toList(), page.lastKey());
    }

    /**
     * Reads rows up to a number and a bounded size. It may find none although more follow.
     *
     * @param after the position after which to start; empty for the start of the range.
     */
    private Part<Match<K, V>> page(final byte[] after, final int limit) {
        final int rowsMax = Math.min(limit, ROWS_MAX);
        final Part<Match<K, V>> part = readSwept(rowsMax, () -> readPage(after, rowsMax)).part();
        coveredAfter = coveredAfter == null ? after : coveredAfter;
        coveredUpTo = part.lastKey();
        return part;
    }

    /** Discards a read that meets outdated entries, deletes them, and reads again. So they do not count against the limits of the transaction. */
    private Examined<K, V> readSwept(final int rowsMax, final Supplier<Examined<K, V>> read) {
        findNoted();
        byte[] sweptFrom = null;
        for (int sweeps = 0; ; sweeps++) {
            final Examined<K, V> page = Transactions.readTentatively(state.rows(), read, examined -> examined.firstOutdated() == null);
            if (page.firstOutdated() == null) {
                foundBytes += page.bytes();
                foundKeys.addAll(isOwnTransaction ? List.of() : page.keys());
                return page;
            }
            maySweep = sweeps < SWEEPS_PER_PAGE_MAX && !Arrays.equals(sweptFrom, page.firstOutdated());
            sweptFrom = page.firstOutdated();
            if (maySweep) {
                Transactions.runBeside(state.rows(), () -> new IndexSweep<>(catalog, index).clear(entriesFrom(page.firstOutdated()), rowsMax));
            }
        }
    }

    private Examined<K, V> readPage(final byte[] after, final int rowsMax) {
        final NavigableMap<byte[], byte[]> merged = new TreeMap<>(order);
        copyFirst(noted, after, rowsMax, merged);
        copyFirst(rawPuts, after, rowsMax, merged);
        // The scan includes the entry at the position, which in a unique index may belong to a later row.
        for (final Transaction.Entry entry : state.entries().scan(entriesFrom(after).atMost(after.length == 0 ? rowsMax : rowsMax + 1))) {
            merged.put(position(entry.key(), entry.value()), entry.value());
        }
        // Each source gave its first rowsMax positions, or all that it has, so the first rowsMax of both have no gap.
        final List<byte[]> positions = (after.length == 0 ? merged : merged.tailMap(after, false)).keySet().stream().limit(rowsMax).toList();
        final List<byte[]> keys = positions.stream().map(merged::get).toList();
        final List<byte[]> values = readValues(keys);
        final boolean isLast = positions.size() < rowsMax && values.size() == positions.size();
        return examine(positions, keys, values, isLast ? null : positions.get(values.size() - 1));
    }

    private static void copyFirst(final NavigableMap<byte[], byte[]> rows, final byte[] after, final int rowsMax, final Map<byte[], byte[]> to) {
        Map.Entry<byte[], byte[]> row = after.length == 0 ? rows.firstEntry() : rows.higherEntry(after);
        for (int i = 0; i < rowsMax && row != null; i++, row = rows.higherEntry(row.getKey())) {
            to.put(row.getKey(), row.getValue());
        }
    }

    private Examined<K, V> examine(final List<byte[]> positions, final List<byte[]> keys, final List<byte[]> values, final byte[] lastPosition) {
        final List<Match<K, V>> rows = new ArrayList<>();
        final List<byte[]> rowKeys = new ArrayList<>();
        long bytes = 0;
        byte[] firstOutdated = null;
        for (int i = 0; i < values.size(); i++) {
            final Match<K, V> row = rowAt(positions.get(i), keys.get(i), values.get(i));
            if (row != null) {
                rows.add(row);
                rowKeys.add(keys.get(i));
                bytes += keys.get(i).length + values.get(i).length;
            } else if (firstOutdated == null && !noted.containsKey(positions.get(i)) && !written.test(keys.get(i))) {
                firstOutdated = positions.get(i);
            }
        }
        firstUnswept = maySweep || firstUnswept != null ? firstUnswept : firstOutdated;
        return new Examined<>(new Part<>(rows, lastPosition), rowKeys, bytes, maySweep ? firstOutdated : null);
    }

    /** Deletes from the live state the outdated entries that were passed on a version, so that the next lookup need not read them. */
    void sweepPassed(final int rowsMax) {
        if (firstUnswept != null) {
            final KeyRange entries = entriesFrom(firstUnswept);
            firstUnswept = null;
            new IndexSweep<>(catalog, index).clear(entries, rowsMax);
        }
    }

    private KeyRange entriesFrom(final byte[] position) {
        return entriesFrom(index, range, position);
    }

    /** Returns the entries of a range from that of a position on. An empty position is the start of the range. */
    static KeyRange entriesFrom(final Recorded index, final KeyRange range, final byte[] position) {
        final KeyRange entries = index.entries(range);
        if (position.length == 0) {
            return entries;
        }
        final ByteBuffer parts = ByteBuffer.wrap(position);
        final byte[] entry = index.entryKey(KeyParts.readBytes(parts), Arrays.copyOfRange(position, parts.position(), position.length));
        return range.isReversed() ? entries.below(entry, true) : entries.above(entry, true);
    }

    private byte[] position(final byte[] entry, final byte[] key) {
        return position(index, entry, key);
    }

    static byte[] position(final Recorded index, final byte[] entry, final byte[] key) {
        final int length = entry.length - Recorded.PREFIX_BYTES;
        final int keyLength = index.isUnique() ? key.length : 0;
        return ByteBuffer.allocate(length + keyLength).put(entry, Recorded.PREFIX_BYTES, length).put(key, 0, keyLength).array();
    }

    /** Returns null unless the row exists and has this position. */
    private Match<K, V> rowAt(final byte[] position, final byte[] key, final byte[] stored) {
        final Map.Entry<K, V> row = stored == null ? null : table.entry(key, stored);
        final byte[] indexKey = row == null ? null : indexKey(key, row.getValue());
        if (indexKey == null || !Arrays.equals(position, position(index.entryKey(indexKey, key), key))) {
            return null;
        }
        final Map<String, byte[]> indexKeys = wantsAllKeys ? catalog.indexKeysIfAny(row.getValue()) : Map.of(index.name(), indexKey);
        return new Match<>(new DecodedRow(key, stored, indexKeys), row);
    }

    private byte[] indexKey(final byte[] key, final V value) {
        try {
            return value == null ? null : catalog.declared().get(index.name()).keyOf(value);
        } catch (final RuntimeException ex) {
            throw new IllegalStateException(
                catalog.describe(index.name()) + ": its function fails for the row " + catalog.describeRow(key) + "; change or delete that row", ex);
        }
    }

    /** Throws unless each row without an entry is known to have a note. */
    private void findNoted() {
        if (noted == null) {
            catalog.findings().requireNoMismatch(index);
            if (!isVerified() && !catalog.findings().wasCompared(index, headerValue(tableNotes))) {
                throw new IllegalStateException(catalog.describe(index.name()) +
                    " may lack rows that were written before an upgrade; open the table with it on a store that takes writes");
            }
            rawPuts = findRawPuts();
            noted = new TreeMap<>(order);
            filterList(tableNotes, catalog.notes().tableHeader());
            filterList(indexNotes, index.notesHeader());
        }
    }

    private NavigableMap<byte[], byte[]> findRawPuts() {
        final byte[] end = range.end().length == 0 ? null : firstPosition(range.end());
        final NavigableMap<byte[], byte[]> found = state.rawPuts(IndexReader.class, index, firstPosition(range.lowerBound()), end, key -> {
            final byte[] indexKey = indexKey(key, table.decodeValue(key, state.rows().get(key)));
            return indexKey == null ? null : index.entryKey(indexKey, key);
        });
        return range.isReversed() ? found.descendingMap() : found;
    }

    private byte[] firstPosition(final byte[] indexKey) {
        return position(index.entryKey(indexKey, new byte[0]), new byte[0]);
    }

    /** It ends at the note that is now last, so that it does not follow a load. */
    private void filterList(final List<Transaction.Entry> firstPage, final byte[] header) {
        final KeyRange list = NoteLists.notesOf(header);
        final List<Transaction.Entry> last = firstPage.size() < ROWS_MAX ? List.of() : scanNotes(list.reversed().atMost(1));
        List<Transaction.Entry> page = firstPage;
        filterNotes(page);
        while (page.size() == ROWS_MAX && !last.isEmpty()) {
            page = scanNotes(list.above(page.get(ROWS_MAX - 1).key(), false).below(last.get(0).key(), true).atMost(ROWS_MAX));
            filterNotes(page);
        }
    }

    private void filterNotes(final List<Transaction.Entry> page) {
        readNoted(() -> {
            filter(page.stream().filter(IndexReader::isNote).flatMap(note -> state.rowKeysOf(note.key()).stream()).toList());
            return null;
        });
    }

    private void filter(final List<byte[]> keys) {
        int next = 0;
        while (next < keys.size()) {
            for (final byte[] stored : readValues(keys.subList(next, keys.size()))) {
                final byte[] key = keys.get(next++);
                final byte[] indexKey = indexKey(key, table.decodeValue(key, stored));
                if (indexKey != null && range.contains(indexKey)) {
                    noted.put(position(index.entryKey(indexKey, key), key), key);
                }
            }
        }
    }

    private List<byte[]> readValues(final List<byte[]> keys) {
        if (isOwnTransaction && state.rows() instanceof AttemptTable attempt && attempt.mustRepeat()) {
            // The next attempt reads a pinned version, whose notes a load cannot add to.
            throw new KeyValueException(ApplyStatus.NOT_MATCHED);
        }
        if (isOwnTransaction && retainedBytes > RETAINED_BYTES_MAX && state.rows() instanceof AttemptTable attempt) {
            attempt.forgetReads();
            retainedBytes = 0;
        }
        final List<byte[]> values = Transactions.leadingValues(state.rows(), keys);
        for (int i = 0; i < values.size(); i++) {
            retainedBytes += ROW_OVERHEAD_BYTES + keys.get(i).length + (values.get(i) == null ? 0 : values.get(i).length);
        }
        return values;
    }
}

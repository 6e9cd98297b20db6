package io.cairn.engine.client;

import io.cairn.engine.client.IndexReader.Match;
import io.cairn.engine.client.IndexRecord.Recorded;
import io.cairn.engine.client.PagedIterator.Part;
import io.cairn.engine.client.attempt.AttemptTable;
import io.cairn.engine.client.attempt.UncheckedView;
import io.cairn.fsm.ApplyStatus;
import org.agrona.collections.MutableBoolean;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * One {@link Index} of a {@link TypedTable}. Lookups return the table's rows, in the order of their keys in the index and then of their own keys.
 * They throw {@link IllegalStateException} while the index is not complete. Thread-safe, except for the result of {@link #in}.
 *
 * <p>A lookup returns exactly the matching rows, or throws. That includes rows that were written without the index, such as through a raw table: the
 * engine notes their keys, and the lookup indexes them first, or filters them if the store takes no writes. A cluster needs feature level 5 for that.
 *
 * @param <K> the type of the table's keys.
 * @param <V> the type of the table's values.
 * @param <I> the type of the index's keys.
 */
public final class TableIndex<K, V, I> {
    private static final long DELETED_BYTES_MAX = 16 << 20;

    private final TypedTable<K, V> table;
    private final IndexCatalog<V> catalog;
    private final IndexMaintenance<V> maintenance;
    private final Index<V, I> index;
    /** Null if each lookup is a transaction of its own. */
    private final Transaction transaction;

    /**
     * The differences between an index and its table.
     *
     * @param missing the number of rows that lookups would miss, or that cannot have an entry, such as duplicates from older releases.
     * @param stale the number of entries whose row is absent or has another key in the index. They only take space, and lookups delete them.
     */
    public record Check(long missing, long stale) {
        /** Returns true if there are no differences. */
        public boolean isConsistent() {
            return missing == 0 && stale == 0;
        }
    }

    /**
     * One page of a lookup.
     *
     * @param cursor selects the next page, which may be empty; null if there is none. It is safe in a URL, and holds the keys of a row unencrypted.
     */
    public record Page<K, V>(List<Map.Entry<K, V>> rows, String cursor) {
    }

    TableIndex(final TypedTable<K, V> table, final IndexCatalog<V> catalog, final Index<V, I> index, final Transaction transaction) {
        this.table = table;
        this.catalog = catalog;
        this.index = index;
        this.transaction = transaction;
        maintenance = new IndexMaintenance<>(catalog, index.name());
    }

    /** Returns this index with lookups that are part of a transaction, and see its writes. The result is valid as long as the transaction. */
    public TableIndex<K, V, I> in(final Transaction within) {
        return new TableIndex<>(table, catalog, index, Objects.requireNonNull(within, "transaction"));
    }

    /**
     * Returns the row with a key of a unique index, or null if there is none.
     *
     * @throws UnsupportedOperationException if the index is not unique.
     * @throws DuplicateKeyException if a raw write below feature level 8 gave a second row this key. {@link #findAll} returns both.
     */
    public Map.Entry<K, V> get(final I key) {
        if (!index.isUnique()) {
            throw new UnsupportedOperationException(catalog.describe(index.name()) + " is not unique; use findAll");
        }
        final byte[] indexKey = index.keys().encode(key);
        final Match<K, V> match = read(index.equalTo(key), reader -> reader.get(indexKey));
        return match == null ? null : decode(match);
    }

    private Map.Entry<K, V> decode(final Match<K, V> match) {
        return table.entry(match.row().key(), match.row().stored());
    }

    /** A lookup also decodes rows that it does not return. A single match cannot show whether they have overwritten it, so it is decoded again. */
    private List<Map.Entry<K, V>> entries(final List<Match<K, V>> matches) {
        if (matches.size() == 1) {
            return Collections.singletonList(decode(matches.get(0)));
        }
        return DecodingList.ifRowsShare(matches.stream().map(Match::entry).toList(), i -> decode(matches.get(i)));
    }

    private Part<Map.Entry<K, V>> readPage(final KeyRange range, final byte[] after, final int limit) {
        final Part<Match<K, V>> page = read(range, reader -> reader.fullPage(after, limit));
        return new Part<>(entries(page.elements()), page.lastKey());
    }

    /** Returns all rows with a key, from one consistent state. */
    public List<Map.Entry<K, V>> findAll(final I key) {
        return scan(index.equalTo(key));
    }

    /**
     * Reads the rows of a range into memory, from one consistent state.
     *
     * @param range a range of the index's keys, from its {@link KeyCodec}, {@link Index#equalTo} or {@link KeyRange#all}. Its limit counts rows.
     * @throws IllegalArgumentException if the range has both {@link KeyRange#after} and a limit, and several rows have that key in an index that
     *     is not unique. All methods that take a range check this.
     */
    public List<Map.Entry<K, V>> scan(final KeyRange range) {
        requireOwnKeys(range);
        return entries(read(range, reader -> reader.all().toList()));
    }

    /** Counts the rows of a range in one consistent state. It decodes each of them, because an entry may be outdated, but keeps none. */
    public long count(final KeyRange range) {
        requireOwnKeys(range);
        return read(range, reader -> reader.all().count());
    }

    /**
     * Reads one page of a range, from one consistent state. The page ends at the range's limit, or after about a mebibyte of rows.
     *
     * @param cursor null for the first page, and then that of the page before. It stays valid in other processes, and after a rebuild.
     */
    public Page<K, V> page(final KeyRange range, final String cursor) {
        requireOwnKeys(range);
        final byte[] start = cursor == null ? new byte[0] : decodeCursor(cursor);
        final int rowsMax = range.limit() == KeyRange.UNLIMITED ? Integer.MAX_VALUE : range.limit();
        final Part<Map.Entry<K, V>> page = readPage(range, start, rowsMax);
        return new Page<>(page.elements(), page.lastKey() == null ? null : Base64.getUrlEncoder().withoutPadding().encodeToString(page.lastKey()));
    }

    private byte[] decodeCursor(final String cursor) {
        try {
            final byte[] position = Base64.getUrlDecoder().decode(cursor);
            KeyParts.readBytes(ByteBuffer.wrap(position));
            return position;
        } catch (final IllegalArgumentException | BufferUnderflowException ex) {
            throw new IllegalArgumentException(catalog.describe(index.name()) + ": the cursor is not that of a page; pass null to start again", ex);
        }
    }

    /**
     * Deletes the table's rows within a range of this index atomically, in the range's order and up to its limit, and returns their number. It is
     * one transaction, which has the rows and their entries as conditions.
     *
     * @throws KeyValueException with {@code TOO_LARGE} or {@code BATCH_TOO_LARGE} if the rows do not fit into one commit. Nothing has changed then.
     *     Give the range a limit, and repeat the call until it returns 0.
     * @throws IllegalArgumentException if the range is from another index's {@link Index#equalTo}.
     */
    public long deleteRange(final KeyRange range) {
        final String madeBy = range.requireDeleteLimit().encoding() == null ? null : range.encoding().indexName();
        if (madeBy != null && !madeBy.equals(index.name())) {
            throw new IllegalArgumentException(catalog.describe(index.name()) + " was given a range of the index '" + madeBy +
                "', which would delete other rows; use the same index for by(index) and equalTo");
        }
        if (transaction != null) {
            return in(transaction instanceof UncheckedView<?> view ? (Transaction)view.checked() : transaction).deleteRows(range, Long.MAX_VALUE);
        }
        try {
            return catalog.store().transaction(own -> in(own).deleteRows(range, DELETED_BYTES_MAX));
        } catch (final KeyValueException ex) {
            final boolean isTooLarge = ex.status() == ReplyStatus.TOO_LARGE || ex.status() == ApplyStatus.BATCH_TOO_LARGE;
            throw !isTooLarge ? ex : new KeyValueException(ex.status(), catalog.describe(index.name()) +
                ": the rows of this range do not fit into one commit, so none was deleted; delete range.atMost(n) until that returns 0");
        }
    }

    /** @param bytesMax ends a range that no commit could hold, before it fills the heap. */
    private long deleteRows(final KeyRange range, final long bytesMax) {
        final IndexedTransaction<V> rows = new IndexedWrites<>(catalog).in(transaction);
        final Iterator<DecodedRow> found = pages(range, part -> read(range, reader -> reader.decodedPage(part.after(), part.limit()))).iterator();
        long count = 0;
        long bytes = 0;
        while (found.hasNext()) {
            final DecodedRow row = found.next();
            bytes += IndexReader.ROW_OVERHEAD_BYTES + row.key().length + row.stored().length;
            if (bytes > bytesMax) {
                throw new KeyValueException(ApplyStatus.BATCH_TOO_LARGE);
            }
            rows.delete(row);
            count++;
        }
        return count;
    }

    /**
     * Reads the rows of a range on demand, one consistent page at a time. The stream needs no closing. A row whose key in the index changes meanwhile
     * may appear twice or not at all.
     */
    public Stream<Map.Entry<K, V>> stream(final KeyRange range) {
        return pages(range, part -> readPage(range, part.after(), part.limit()));
    }

    /**
     * Reads the keys of this index that some row has, each once, in parts like {@link #stream}. It skips the further rows of a key, so its cost
     * depends on the number of keys.
     *
     * @param range its limit counts keys.
     */
    public Stream<I> distinctKeys(final KeyRange range) {
        RangeEncoding.requireMatch(range, index.keys(), "index", index.name());
        return completePages(range, new DistinctKeys(range)::next).map(index.keys()::decode);
    }

    /** Reads a few rows, and continues beyond the key of the last. The fewer keys it finds among them, the fewer rows it reads next. */
    private final class DistinctKeys {
        private KeyRange rest;
        private int rowsMax = 1;

        DistinctKeys(final KeyRange range) {
            rest = range;
        }

        Part<byte[]> next(final KeyRange part) {
            final int limit = Math.min(rowsMax, part.limit());
            final Part<Match<K, V>> page = read(rest, reader -> reader.fullPage(new byte[0], limit));
            final List<byte[]> keys = page.elements().stream()
                .map(match -> ByteBuffer.wrap(match.row().indexKeys().get(index.name()))).distinct().map(ByteBuffer::array).toList();
            if (page.lastKey() != null) {
                final byte[] last = keys.get(keys.size() - 1);
                rest = rest.isReversed() ? rest.below(last, false) : rest.above(last, false);
                rowsMax = Math.min(2 * keys.size(), IndexReader.ROWS_MAX);
            }
            return new Part<>(keys, page.lastKey());
        }
    }

    private <T> Stream<T> pages(final KeyRange range, final Function<KeyRange, Part<T>> pages) {
        requireOwnKeys(range);
        return completePages(range, pages);
    }

    private <T> Stream<T> completePages(final KeyRange range, final Function<KeyRange, Part<T>> pages) {
        final Recorded recorded = maintenance.recorded();
        if (!recorded.isComplete()) {
            throw catalog.incomplete(recorded);
        }
        return new PagedIterator<>(IndexReader.paging(range), pages).stream();
    }

    /** Returns true if the index has all rows, so that lookups work. */
    public boolean isComplete() {
        return maintenance.recorded().isComplete();
    }

    /**
     * Adds the existing rows to an incomplete index, and returns once it is complete. Writes go on meanwhile. The build continues where an earlier
     * one was stopped, and several programs may run it at once. It also indexes the rows that were written without the index.
     *
     * @throws DuplicateKeyException if the index is unique and two rows have the same key. Change one, and call this again.
     */
    public void build() {
        maintenance.build(true);
        maintenance.resume(true);
    }

    /**
     * Adds missing entries and deletes stale ones, while lookups work and a unique index refuses duplicates. Only an index that was built with
     * another function is emptied first, and its lookups throw until the end. One that was dropped is added again.
     *
     * @throws DuplicateKeyException as {@link #build} does.
     */
    public void rebuild() {
        maintenance.rebuild();
    }

    /** Compares all rows with all entries, while writes go on. */
    public Check check() {
        return maintenance.check();
    }

    private void requireOwnKeys(final KeyRange range) {
        RangeEncoding.requireMatch(range, index.keys(), "index", index.name());
        final boolean pagesByKey = range.after().length > 0 && range.limit() > 0;
        if (pagesByKey && !index.isUnique()) {
            final KeyRange ofLastKey = range.after(new byte[0]).above(range.after(), true).below(range.after(), true);
            if (count(ofLastKey.atMost(2)) > 1) {
                throw new IllegalArgumentException(catalog.describe(index.name()) +
                    " has several rows with the key of after(key), so paging with it may skip some; use page(range, cursor), or set no limit");
            }
        }
    }

    /** Runs a lookup, after a catch-up if there are notes. The result is exact either way. */
    private <T> T read(final KeyRange range, final Function<IndexReader<K, V>, T> lookup) {
        catalog.discardEmptySample();
        if (transaction instanceof UncheckedView<?> view) {
            return readUnchecked(view, range, lookup);
        }
        if (transaction != null) {
            return readWithin(range, lookup);
        }
        final Function<Transaction, IndexReader<K, V>> open =
            own -> new IndexReader<>(table, new IndexEntries<>(catalog, own), index.name(), range, true);
        final MutableBoolean isBehind = new MutableBoolean();
        final T result = catalog.store().transaction(open.andThen(reader -> {
            isBehind.set(reader.isBehind());
            return isBehind.get() ? null : lookup.apply(reader);
        }));
        if (!isBehind.get()) {
            return result;
        }
        maintenance.tryCatchUp();
        return catalog.store().transaction(open.andThen(lookup));
    }

    /** A noted row gets its entry later, perhaps among those that the transaction has deleted, so later lookups must not skip these. */
    private <T> T readUnchecked(final UncheckedView<?> view, final KeyRange range, final Function<IndexReader<K, V>, T> lookup) {
        final MutableBoolean maySkipLater = new MutableBoolean();
        return view.readTogether(own -> in((Transaction)own).readWithin(range, reader -> {
            maySkipLater.set(!reader.hasNotedRows());
            return lookup.apply(reader);
        }), maySkipLater::get);
    }

    /** Runs a lookup in the application's transaction. Only the first of an attempt catches up. */
    private <T> T readWithin(final KeyRange range, final Function<IndexReader<K, V>, T> lookup) {
        final IndexEntries<V> state = new IndexEntries<>(catalog, transaction);
        final Supplier<IndexReader<K, V>> open = () -> new IndexReader<>(table, state, index.name(), range, false);
        if (!(state.rows() instanceof AttemptTable attempt)) {
            if (Transactions.tryRun(table.raw(), catalog::read)) {
                maintenance.tryCatchUp();
            }
            return lookup.apply(open.get());
        }
        final Recorded recorded = catalog.requireComplete(state.entries(), index.name());
        @SuppressWarnings("unchecked") // The owner holds the catalog, so both have the same type of values.
        final NotedRowsCheck<V> check = attempt.attachment(maintenance, NotedRowsCheck.class, () -> new NotedRowsCheck<>(catalog, recorded));
        IndexReader<K, V> reader = open.get();
        if (check.isEmpty() && reader.isBehind()) {
            Transactions.runBeside(state.rows(), maintenance::tryCatchUp);
            reader = open.get();
        }
        // A lookup that throws needs no check, because the rows that caused that stay conditions.
        final T result = lookup.apply(reader);
        if (check.isEmpty()) {
            attempt.addCheck(check);
        }
        check.add(reader);
        attempt.onCheckExtended();
        return result;
    }
}

package io.cairn.engine.client;

import io.cairn.engine.client.typed.IndexAccess;
import io.cairn.engine.client.typed.IndexDefinition;
import io.cairn.engine.client.typed.KeyParts;
import io.cairn.engine.client.typed.PagedIterator.Part;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
    private final Index<V, I> index;
    private final IndexDefinition<V, I> definition;
    private final IndexAccess<K, V> access;

    /**
     * The differences between an index and its table.
     *
     * @param missing the number of rows that lookups would miss, or that cannot have an entry, such as a duplicate in a unique index.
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

    TableIndex(final Index<V, I> index, final IndexAccess<K, V> access) {
        this.index = index;
        this.access = access;
        definition = index.definition();
    }

    /** Returns this index with lookups that are part of a transaction, and see its writes. The result is valid as long as the transaction. */
    public TableIndex<K, V, I> in(final Transaction within) {
        return new TableIndex<>(index, access.in(Objects.requireNonNull(within, "transaction")));
    }

    /**
     * Returns the row with a key of a unique index, or null if there is none.
     *
     * @throws UnsupportedOperationException if the index is not unique.
     * @throws DuplicateKeyException if a raw write below feature level 8 gave a second row this key. {@link #findAll} returns both.
     */
    public Map.Entry<K, V> get(final I key) {
        if (!definition.isUnique()) {
            throw new UnsupportedOperationException(access.describe() + " is not unique; use findAll");
        }
        return access.get(definition.keys().encode(key));
    }

    /** Returns all rows with a key, from one consistent state. */
    public List<Map.Entry<K, V>> findAll(final I key) {
        return scan(index.equalTo(key));
    }

    /**
     * Reads the rows of a range into memory, from one consistent state.
     *
     * @param range a range of the index's keys, from its {@link KeyCodec}, {@link Index#equalTo} or {@link KeyRange#all}. Its limit counts rows.
     * @throws IllegalArgumentException if the range has both {@link KeyRange#after} and a limit, and the index is not unique. {@link #page} and
     *     {@link #stream} check this too.
     */
    public List<Map.Entry<K, V>> scan(final KeyRange range) {
        requireOwnKeys(range);
        requireNoPagingByKey(range);
        return access.scan(range);
    }

    /**
     * Counts the rows of a range in one consistent state. It reads none of them while the index is known to have no outdated entry. After a write
     * without the index, and within a transaction, it decodes each, but keeps none.
     */
    public long count(final KeyRange range) {
        requireOwnKeys(range);
        return access.count(range);
    }

    /**
     * Reads one page of a range, from one consistent state. The page ends at the range's limit, or after about a mebibyte of rows.
     *
     * @param cursor null for the first page, and then that of the page before. It stays valid in other processes, and after a rebuild.
     */
    public Page<K, V> page(final KeyRange range, final String cursor) {
        requireOwnKeys(range);
        requireNoPagingByKey(range);
        final byte[] start = cursor == null ? new byte[0] : decodeCursor(cursor);
        final Part<Map.Entry<K, V>> page = access.page(range, start, range.rowsMax());
        return new Page<>(page.elements(), page.lastKey() == null ? null : Base64.getUrlEncoder().withoutPadding().encodeToString(page.lastKey()));
    }

    private byte[] decodeCursor(final String cursor) {
        try {
            final byte[] position = Base64.getUrlDecoder().decode(cursor);
            KeyParts.readBytes(ByteBuffer.wrap(position));
            return position;
        } catch (final IllegalArgumentException | BufferUnderflowException ex) {
            throw new IllegalArgumentException(access.describe() + ": the cursor is not that of a page; pass null to start again", ex);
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
        final String madeBy = range.encoding() == null ? null : range.encoding().indexName();
        if (madeBy != null && !madeBy.equals(index.name())) {
            throw new IllegalArgumentException(access.describe() + " was given a range of the index '" + madeBy +
                "', which would delete other rows; use the same index for by(index) and equalTo");
        }
        requireOwnKeys(range);
        return access.deleteRange(range);
    }

    /**
     * Reads the rows of a range on demand, from one state, like {@link TypedTable#stream}. A {@code skip} that is its first operation reads the
     * skipped rows only if {@link #count} would.
     */
    public Stream<Map.Entry<K, V>> stream(final KeyRange range) {
        requireOwnKeys(range);
        requireNoPagingByKey(range);
        return access.stream(range);
    }

    /**
     * Reads the keys of this index that some row has, each once, from one state like {@link #stream}. It skips the further rows of a key, so its cost
     * depends on the number of keys.
     *
     * @param range its limit counts keys.
     */
    public Stream<I> distinctKeys(final KeyRange range) {
        requireOwnKeys(range);
        return access.distinctKeys(range).map(definition.keys()::decode);
    }

    /** Returns true if the index has all rows, so that lookups work. */
    public boolean isComplete() {
        return access.isComplete();
    }

    /**
     * Adds the existing rows to an incomplete index, and returns once it is complete. Writes go on meanwhile. The build continues where an earlier
     * one was stopped, and several programs may run it at once. It also indexes the rows that were written without the index.
     *
     * @throws DuplicateKeyException if the index is unique and two rows have the same key. Change one, and call this again.
     */
    public void build() {
        access.build();
    }

    /**
     * Adds missing entries and deletes stale ones, while lookups work and a unique index refuses duplicates. Only an index that was built with
     * another function is emptied first, and its lookups throw until the end. One that was dropped is added again.
     *
     * @throws DuplicateKeyException as {@link #build} does.
     */
    public void rebuild() {
        access.rebuild();
    }

    /** Compares all rows with all entries, while writes go on. */
    public Check check() {
        return access.check();
    }

    private void requireOwnKeys(final KeyRange range) {
        RangeEncoding.requireMatch(range, definition.keys(), "index", index.name());
    }

    /** The stored rows cannot tell whether such a page would skip some, because the caller may have deleted or changed those that it has read. */
    private void requireNoPagingByKey(final KeyRange range) {
        if (range.after().length > 0 && range.limit() > 0 && !definition.isUnique()) {
            throw new IllegalArgumentException(access.describe() +
                " is not unique, so paging with after(key) may skip rows with that key; use page(range, cursor), or set no limit");
        }
    }
}

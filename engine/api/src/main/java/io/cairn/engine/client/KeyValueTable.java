package io.cairn.engine.client;

import io.cairn.engine.client.buffer.BufferParts;
import io.cairn.engine.client.typed.PlainWrites;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * An ordered table of keys and values. Keys have 1 to 32,768 bytes and are compared as unsigned bytes. By default a value has up to nearly 64 MiB
 * on a single node, and 1.5 MiB in a cluster. Operations have a blocking form and an asynchronous form that returns a future.
 *
 * <p>Thread-safe. The caller may reuse its arrays and buffers as soon as a method returns or throws, even if the future is incomplete. The commands
 * of one thread take effect in the order they were made. Reads are linearizable: they see every command acknowledged before they began.
 * Only a remote client with {@link ReadFrom#LOCAL} may read an older state. Each call reads one state.
 *
 * <p>A time to live is measured in log time, starting at the command. An expired key is absent for all later operations. Setting a key without a time
 * to live removes its previous one, except that {@link #increment} keeps it.
 *
 * <p>On error, the blocking form throws a {@link KeyValueException} with a {@link ReplyStatus}, and the asynchronous form fails its future with it.
 * The request had no effect unless the status is {@link ReplyStatus#UNKNOWN} or {@link ReplyStatus#RESULT_DROPPED}. Handles of a dropped table fail
 * with {@code UNKNOWN_TABLE}, even if a table with the same name is created later.
 */
public interface KeyValueTable {
    /**
     * A key, its value and its expiry. Rows are compared by content.
     *
     * @param expiryMs the log time at which the key expires, in milliseconds since the epoch; {@link Long#MAX_VALUE} for never.
     */
    record Row(byte[] key, byte[] value, long expiryMs) {
        /** Creates a row that never expires. */
        public Row(final byte[] key, final byte[] value) {
            this(key, value, Long.MAX_VALUE);
        }

        @Override
        public boolean equals(final Object other) {
            return other instanceof Row that && Arrays.equals(key, that.key) && Arrays.equals(value, that.value) && expiryMs == that.expiryMs;
        }

        @Override
        public int hashCode() {
            return Objects.hash(Arrays.hashCode(key), Arrays.hashCode(value), expiryMs);
        }
    }

    /**
     * One page of a scan.
     *
     * @param rows the rows, in scan order.
     * @param hasMore true if more rows follow; continue with {@link KeyRange#after}.
     */
    record Page(List<Row> rows, boolean hasMore) {
    }

    /**
     * The outcome of a range delete with a limit.
     *
     * @param removed the number of keys deleted.
     * @param hasMore true if the limit was reached and keys remain in the range.
     */
    record RangeRemoval(long removed, boolean hasMore) {
    }

    /**
     * The estimated size of a table or range.
     *
     * @param bytes the total length of the keys and values, before compression and without the overhead of pages.
     */
    record SizeEstimate(long rows, long bytes) {
    }

    /** Returns the table's name. */
    String name();

    /**
     * Returns the table's id, for use with {@link WriteBatch} and {@link AsyncKeyValue} on the same engine or cluster. The default table has id 0.
     */
    int id();

    /** Counts the keys of the whole table, like {@link #count(KeyRange)}. */
    default long count() {
        return call(KeyValueTable::countAsync);
    }

    /**
     * Returns the number of rows that a {@linkplain #scan(KeyRange) scan} of a range would return, from one state. It reads only the pages along the
     * two ends of the range, and looks up the expired keys that are not evicted yet. The range's limit caps the result.
     */
    default long count(final KeyRange range) {
        return call(table -> table.countAsync(range));
    }

    /** Estimates the size of the whole table, like {@link #estimateSize(KeyRange)}. */
    default SizeEstimate estimateSize() {
        return estimateSize(KeyRange.all());
    }

    /**
     * Estimates the size of a range from a sample of at most 100 pages. Expired keys count until they are evicted. The estimate is usually within
     * 25 %. But if a few pages hold most of the rows or bytes, the sample may miss them, or give them too much weight.
     */
    SizeEstimate estimateSize(KeyRange range);

    /** Returns the store through which this table was opened. */
    KeyValueStore store();

    /** Asynchronous form of {@link #count()}. */
    CompletableFuture<Long> countAsync();

    /** Asynchronous form of {@link #count(KeyRange)}. */
    default CompletableFuture<Long> countAsync(final KeyRange range) {
        return range == KeyRange.all() ? countAsync() : scanAsync(range).thenApply(rows -> (long)rows.size());
    }

    /**
     * Sets the value of a key, and returns once the write is committed with the configured durability.
     *
     * @return the log index of the command.
     */
    default long put(final byte[] key, final byte[] value) {
        return call(table -> table.putAsync(key, value));
    }

    /**
     * Sets the value of a key with a time to live.
     *
     * @param timeToLive at least one millisecond, or {@link TimeToLive#NONE} for no expiry.
     * @return the log index of the command.
     */
    default long put(final byte[] key, final byte[] value, final Duration timeToLive) {
        return call(table -> table.putAsync(key, value, timeToLive));
    }

    /**
     * Like {@link #put(byte[], byte[])}, for parts of buffers. An embedded store allocates nothing for it.
     *
     * @throws IndexOutOfBoundsException if a part is outside its buffer.
     */
    default long put(
        final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value, final int valueOffset, final int valueLength) {
        return put(key, keyOffset, keyLength, value, valueOffset, valueLength, TimeToLive.NONE);
    }

    /** Like {@link #put(DirectBuffer, int, int, DirectBuffer, int, int)}, with a time to live; {@link TimeToLive#NONE} for no expiry. */
    default long put(
        final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value, final int valueOffset, final int valueLength,
        final Duration timeToLive) {
        final byte[] keyBytes = BufferParts.copy("key", key, keyOffset, keyLength);
        final byte[] valueBytes = BufferParts.copy("value", value, valueOffset, valueLength);
        return TimeToLive.NONE.equals(timeToLive) ? put(keyBytes, valueBytes) : put(keyBytes, valueBytes, timeToLive);
    }

    /**
     * Writes any number of rows in their order, each with its expiry, in as few batches as the store's limits allow. It is not atomic: after a
     * failure the earlier batches stay, and the call can be repeated.
     *
     * @throws LeaseLostException if a row belongs to a lease that has ended, or to one of another store.
     */
    default void putAll(final Iterable<Row> rows) {
        new PlainWrites(this).putAll(rows.iterator(), TimeToLive.NONE);
    }

    /** Like {@link #putAll(Iterable)}, without expiry. */
    default void putAll(final Map<byte[], byte[]> rows) {
        putAll(() -> rows.entrySet().stream().map(row -> new Row(row.getKey(), row.getValue())).iterator());
    }

    /**
     * Sets a key if it is absent.
     *
     * @return true if the key was set.
     */
    default boolean putIfAbsent(final byte[] key, final byte[] value) {
        return call(table -> table.putIfAbsentAsync(key, value, TimeToLive.NONE));
    }

    /**
     * Sets a key with a time to live if it is absent.
     *
     * @param timeToLive at least one millisecond, or {@link TimeToLive#NONE} for no expiry.
     * @return true if the key was set.
     */
    default boolean putIfAbsent(final byte[] key, final byte[] value, final Duration timeToLive) {
        return call(table -> table.putIfAbsentAsync(key, value, timeToLive));
    }

    /** Returns the value of a key, or null if the key is absent. */
    default byte[] get(final byte[] key) {
        return call(table -> table.getAsync(key));
    }

    /** Returns true if the key exists. Its value is neither copied nor sent. */
    default boolean containsKey(final byte[] key) {
        return get(key) != null;
    }

    /**
     * Copies the value of a key into a part of a buffer, if it fits. An embedded store allocates nothing for it. The part may overlap the key.
     * Those of its bytes that do not hold a returned value are undefined afterwards.
     *
     * @param valueCapacity the length of the part; 0 to ask only for the value's length.
     * @return the value's length, or -1 if the key is absent. If that exceeds {@code valueCapacity}, the part does not hold the value: call again
     *     with a longer one.
     * @throws IndexOutOfBoundsException if a part is outside its buffer. An expandable buffer does not grow.
     */
    default int getInto(
        final DirectBuffer key, final int keyOffset, final int keyLength, final MutableDirectBuffer value, final int valueOffset,
        final int valueCapacity) {
        final byte[] keyBytes = BufferParts.copy("key", key, keyOffset, keyLength);
        BufferParts.check("value", value, valueOffset, valueCapacity);
        return BufferParts.fill(value, valueOffset, valueCapacity, get(keyBytes));
    }

    /**
     * Reads any number of keys from one state, in the way that {@link #scan(KeyRange)} does.
     *
     * @param keys the keys, in any order; duplicates are allowed.
     * @return a value for each key, in the same order; null for an absent key.
     */
    default List<byte[]> multiGet(final List<byte[]> keys) {
        return call(table -> table.multiGetAsync(keys));
    }

    /** Returns the value and expiry of a key, or null if the key is absent. */
    default Row getRow(final byte[] key) {
        return call(table -> table.getRowAsync(key));
    }

    /**
     * Deletes a key.
     *
     * @return true if the key existed.
     */
    default boolean delete(final byte[] key) {
        return call(table -> table.deleteAsync(key));
    }

    /**
     * Like {@link #delete(byte[])}, for a part of a buffer. An embedded store allocates nothing for it.
     *
     * @throws IndexOutOfBoundsException if the part is outside its buffer.
     */
    default boolean deleteKey(final DirectBuffer key, final int keyOffset, final int keyLength) {
        return delete(BufferParts.copy("key", key, keyOffset, keyLength));
    }

    /**
     * Deletes all keys in a range atomically. No other command is applied meanwhile, so use the form with a limit for very large ranges.
     *
     * @param from the inclusive lower bound; empty for none.
     * @param to the exclusive upper bound; empty for none.
     * @return the number of keys deleted.
     */
    default long deleteRange(final byte[] from, final byte[] to) {
        return call(table -> table.deleteRangeAsync(from, to, Integer.MAX_VALUE)).removed();
    }

    /**
     * Deletes the keys of a range atomically, and returns their number. A limit selects the lowest keys.
     *
     * @throws IllegalArgumentException if the range is reversed and has a limit, or is from an {@link Index}.
     */
    default long deleteRange(final KeyRange range) {
        return new PlainWrites(this).deleteRange(RangeEncoding.requireNotOfIndex(range, name()).requireDeletable());
    }

    /**
     * Deletes a limited number of keys in a range, in ascending order.
     *
     * @param from the inclusive lower bound; empty for none.
     * @param to the exclusive upper bound; empty for none.
     * @param keysMax the maximum number of keys to delete; {@link Integer#MAX_VALUE} for no limit.
     * @return the number of keys deleted, and whether any remain.
     * @throws IllegalArgumentException if {@code keysMax} is less than 1.
     */
    default RangeRemoval deleteRange(final byte[] from, final byte[] to, final int keysMax) {
        return call(table -> table.deleteRangeAsync(from, to, keysMax));
    }

    /**
     * Sets a key if it has the expected value.
     *
     * @param expected the required value; null if the key must be absent.
     * @return true if the key was set.
     */
    default boolean compareAndSet(final byte[] key, final byte[] expected, final byte[] value) {
        return call(table -> table.compareAndSetAsync(key, expected, value));
    }

    /**
     * Sets a key with a time to live if it has the expected value.
     *
     * @param expected the required value; null if the key must be absent.
     * @param timeToLive at least one millisecond, or {@link TimeToLive#NONE} for no expiry.
     * @return true if the key was set.
     */
    default boolean compareAndSet(final byte[] key, final byte[] expected, final byte[] value, final Duration timeToLive) {
        return call(table -> table.compareAndSetAsync(key, expected, value, timeToLive));
    }

    /**
     * Atomically adds to a 64-bit integer stored as decimal text. An absent key counts as 0.
     *
     * @return the new value.
     */
    default long increment(final byte[] key, final long delta) {
        return call(table -> table.incrementAsync(key, delta));
    }

    /**
     * Returns up to {@code limit} rows whose keys have the given prefix, in key order. An empty prefix matches all keys.
     *
     * @param limit at least 1; {@link Integer#MAX_VALUE} for no limit. {@link KeyRange#atMost} also takes 0.
     */
    default List<Row> scan(final byte[] prefix, final int limit) {
        return call(table -> table.scanAsync(prefix, limit));
    }

    /**
     * Reads all rows of a range into memory, from one state. If they need several replies and a write comes between those, they are read again from
     * a pinned version.
     *
     * @throws KeyValueException with {@code UNAVAILABLE} if writes keep coming between the replies and no version can be pinned, as with a custom
     *     state machine, or with members in invoker mode.
     */
    default List<Row> scan(final KeyRange range) {
        return call(table -> table.scanAsync(range));
    }

    /** Like {@link #scan(KeyRange)}, for the keys alone. Large values are then neither read nor sent. */
    default List<byte[]> scanKeys(final KeyRange range) {
        return scan(range).stream().map(Row::key).toList();
    }

    /**
     * Returns an iterator over a range of any size, which sees the state as of this call. The caller must close it. The state is pinned by this
     * process or by a cluster member. If that member fails, the iterator throws, and a new iterator sees a later state.
     */
    RowIterator iterate(KeyRange range);

    /** Atomically reads as many rows of a range as fit in one reply. The page has at least one row unless the range is empty. */
    default Page page(final KeyRange range) {
        return call(table -> table.pageAsync(range));
    }

    /** Like {@link #page}, but the rows have empty values. Large values are then neither read nor sent. */
    default Page pageKeys(final KeyRange range) {
        final Page page = page(range);
        return new Page(page.rows().stream().map(row -> new Row(row.key(), new byte[0], row.expiryMs())).toList(), page.hasMore());
    }

    /** Asynchronous form of {@link #put(byte[], byte[])}. */
    default CompletableFuture<Long> putAsync(final byte[] key, final byte[] value) {
        return putAsync(key, value, TimeToLive.NONE);
    }

    /** Asynchronous form of {@link #put(byte[], byte[], Duration)}. */
    CompletableFuture<Long> putAsync(byte[] key, byte[] value, Duration timeToLive);

    /** Asynchronous form of {@link #putIfAbsent(byte[], byte[], Duration)}. */
    CompletableFuture<Boolean> putIfAbsentAsync(byte[] key, byte[] value, Duration timeToLive);

    /**
     * Asynchronous form of {@link #get}. An embedded single node reads on the caller's thread, and so may read the disk before this returns, unless
     * the store {@linkplain KeyValueStore#withTimeout has a timeout}.
     */
    CompletableFuture<byte[]> getAsync(byte[] key);

    /** Asynchronous form of {@link #multiGet}. */
    CompletableFuture<List<byte[]>> multiGetAsync(List<byte[]> keys);

    /** Asynchronous form of {@link #getRow}. */
    CompletableFuture<Row> getRowAsync(byte[] key);

    /** Asynchronous form of {@link #delete}. */
    CompletableFuture<Boolean> deleteAsync(byte[] key);

    /** Asynchronous form of {@link #deleteRange(byte[], byte[], int)}. */
    CompletableFuture<RangeRemoval> deleteRangeAsync(byte[] from, byte[] to, int keysMax);

    /** Asynchronous form of {@link #compareAndSet(byte[], byte[], byte[])}. */
    default CompletableFuture<Boolean> compareAndSetAsync(final byte[] key, final byte[] expected, final byte[] value) {
        return compareAndSetAsync(key, expected, value, TimeToLive.NONE);
    }

    /** Asynchronous form of {@link #compareAndSet(byte[], byte[], byte[], Duration)}. */
    CompletableFuture<Boolean> compareAndSetAsync(byte[] key, byte[] expected, byte[] value, Duration timeToLive);

    /** Asynchronous form of {@link #increment}. */
    CompletableFuture<Long> incrementAsync(byte[] key, long delta);

    /** Asynchronous form of {@link #page}. */
    CompletableFuture<Page> pageAsync(KeyRange range);

    /** Asynchronous form of {@link #scan(byte[], int)}. */
    default CompletableFuture<List<Row>> scanAsync(final byte[] prefix, final int limit) {
        if (limit < 1) {
            throw new IllegalArgumentException(
                "the limit of a scan is " + limit + "; skip the call to read nothing, or pass Integer.MAX_VALUE for no limit");
        }
        return scanAsync(KeyRange.prefix(prefix).atMost(limit));
    }

    /** Asynchronous form of {@link #scan(KeyRange)}. */
    default CompletableFuture<List<Row>> scanAsync(final KeyRange range) {
        return pageAsync(range).thenApply(page -> {
            if (!page.hasMore() || page.rows().size() == range.limit()) {
                return page.rows();
            }
            final List<Row> rows = new ArrayList<>();
            try (RowIterator all = iterate(range)) {
                all.forEachRemaining(rows::add);
            }
            return rows;
        });
    }

    /**
     * Waits for a future of this table or its store, and returns its result. In invoker mode the caller drives the engine while it waits.
     *
     * @throws KeyValueException if the request was rejected, its outcome is unknown, or the caller was interrupted.
     */
    <T> T await(CompletableFuture<T> future);

    /**
     * Makes a request and waits for its result. The blocking operations are built on this method. Because the caller is known to wait, an engine on
     * few cores can run its duty cycle on the calling thread. A wrapper should forward this method, through which Cairn finds the wrapped table.
     *
     * @param request makes one asynchronous request on the table passed to it.
     */
    default <T> T call(final Function<KeyValueTable, CompletableFuture<T>> request) {
        return await(request.apply(this));
    }
}

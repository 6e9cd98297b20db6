package io.cairn.engine.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * One ordered table of keys and values. Keys are compared as unsigned bytes; they have 1 to 32,768 bytes, values up to a configured limit (1 MiB by
 * default). Every operation exists twice: blocking, and with a future.
 *
 * <p>Threads: any number. Arrays belong to the caller, and are not read once the method has returned or thrown, even if its future is incomplete.
 * Commands of one thread take effect in the order in which it made them. Reads are linearizable: they see every command that was answered before
 * they were made.
 *
 * <p>A time to live is counted in log time from the command on: a key that has expired is absent for every later operation. A command that
 * sets a key without one removes the earlier time to live; {@link #increment} keeps it.
 *
 * <p>Errors: {@link KeyValueException} with a {@link ReplyStatus}, thrown by the blocking form, the cause of a failed future otherwise. Except for
 * {@link ReplyStatus#UNKNOWN} and {@link ReplyStatus#RESULT_DROPPED} it means that nothing was done. A table that was dropped answers {@code
 * UNKNOWN_TABLE} through its old handles, also when one of the same name is created again.
 */
public interface KeyValueTable {
    /**
     * A key and its value. Rows are equal if their contents are.
     *
     * @param key      bytes of the key.
     * @param value    bytes of the value.
     * @param expiryMs log time at which it expires, in milliseconds since the epoch; {@link Long#MAX_VALUE}: never.
     */
    record Row(byte[] key, byte[] value, long expiryMs) {
        /**
         * A row that never expires.
         *
         * @param key   bytes of the key.
         * @param value bytes of the value.
         */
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
     * Part of a scan.
     *
     * @param rows    in the order of the scan.
     * @param hasMore true when there are rows after the last one: ask again with {@link KeyRange#after}.
     */
    record Page(List<Row> rows, boolean hasMore) {
    }

    /**
     * What a bounded removal did.
     *
     * @param removed keys.
     * @param hasMore true when the bound was reached with keys of the range left: ask again.
     */
    record RangeRemoval(long removed, boolean hasMore) {
    }

    /** @return name of the table. */
    String name();

    /** @return id of the table, for {@link WriteBatch} and {@link AsyncKeyValue} of the same engine or cluster; 0 for the default table. */
    int id();

    /** @return the exact number of keys, without those that have expired. */
    default long count() {
        return call(KeyValueTable::countAsync);
    }

    /** @return as {@link #count}. */
    default CompletableFuture<Long> countAsync() {
        throw new UnsupportedOperationException("this table cannot count its keys");
    }

    /**
     * Set a key.
     *
     * @param key   bytes.
     * @param value bytes.
     * @return log index of the command, once it is committed by the configured durability.
     */
    default long put(final byte[] key, final byte[] value) {
        return call(table -> table.putAsync(key, value));
    }

    /**
     * Set a key that expires.
     *
     * @param key        bytes.
     * @param value      bytes.
     * @param timeToLive at least a millisecond, or {@link Duration#ZERO} for never.
     * @return log index of the command.
     */
    default long put(final byte[] key, final byte[] value, final Duration timeToLive) {
        return call(table -> table.putAsync(key, value, timeToLive));
    }

    /**
     * Set a key if it is absent.
     *
     * @param key   bytes.
     * @param value bytes.
     * @return true when it was set.
     */
    default boolean putIfAbsent(final byte[] key, final byte[] value) {
        return call(table -> table.putIfAbsentAsync(key, value, Duration.ZERO));
    }

    /**
     * Set a key that expires, if it is absent.
     *
     * @param key        bytes.
     * @param value      bytes.
     * @param timeToLive at least a millisecond, or {@link Duration#ZERO} for never.
     * @return true when it was set.
     */
    default boolean putIfAbsent(final byte[] key, final byte[] value, final Duration timeToLive) {
        return call(table -> table.putIfAbsentAsync(key, value, timeToLive));
    }

    /**
     * Read a key.
     *
     * @param key bytes.
     * @return the value, or null if the key is absent.
     */
    default byte[] get(final byte[] key) {
        return call(table -> table.getAsync(key));
    }

    /**
     * Reads many keys. Each group of 1,024 keys, or 32 KiB of keys, comes from one version of the state, whatever the size of its values. If they
     * do not fit one reply while the state is changing, the read pins a version, as {@link #iterate} does.
     *
     * @param keys in any order; one may occur twice.
     * @return a value for each key, in the same order; null for an absent key.
     */
    default List<byte[]> multiGet(final List<byte[]> keys) {
        return call(table -> table.multiGetAsync(keys));
    }

    /**
     * Read a key and when it expires.
     *
     * @param key bytes.
     * @return the row, or null if the key is absent.
     */
    default Row getRow(final byte[] key) {
        return call(table -> table.getRowAsync(key));
    }

    /**
     * Delete a key.
     *
     * @param key bytes.
     * @return true if it existed.
     */
    default boolean delete(final byte[] key) {
        return call(table -> table.deleteAsync(key));
    }

    /**
     * Delete every key of a range, atomically. Nothing else is applied meanwhile, so for a range of very many keys use the bounded form.
     *
     * @param from smallest key, inclusive; empty: from the first.
     * @param to   largest key, exclusive; empty: through the last.
     * @return keys removed.
     */
    default long deleteRange(final byte[] from, final byte[] to) {
        return call(table -> table.deleteRangeAsync(from, to, 0)).removed();
    }

    /**
     * Delete keys of a range in ascending order, a bounded number at a time.
     *
     * @param from    smallest key, inclusive; empty: from the first.
     * @param to      largest key, exclusive; empty: through the last.
     * @param keysMax maximum number of keys to remove; 0: all.
     * @return what was removed, and whether there is more.
     */
    default RangeRemoval deleteRange(final byte[] from, final byte[] to, final int keysMax) {
        return call(table -> table.deleteRangeAsync(from, to, keysMax));
    }

    /**
     * Set a key if it has the expected value.
     *
     * @param key      bytes.
     * @param expected value it must have; null for "must be absent".
     * @param value    new value.
     * @return true when it was set.
     */
    default boolean compareAndSet(final byte[] key, final byte[] expected, final byte[] value) {
        return call(table -> table.compareAndSetAsync(key, expected, value));
    }

    /**
     * Set a key that expires, if it has the expected value.
     *
     * @param key        bytes.
     * @param expected   value it must have; null for "must be absent".
     * @param value      new value.
     * @param timeToLive at least a millisecond, or {@link Duration#ZERO} for never.
     * @return true when it was set.
     */
    default boolean compareAndSet(final byte[] key, final byte[] expected, final byte[] value, final Duration timeToLive) {
        return call(table -> table.compareAndSetAsync(key, expected, value, timeToLive));
    }

    /**
     * Add to a decimal 64-bit integer; an absent key counts as 0.
     *
     * @param key   bytes.
     * @param delta to add.
     * @return the sum.
     */
    default long increment(final byte[] key, final long delta) {
        return call(table -> table.incrementAsync(key, delta));
    }

    /**
     * The rows whose keys start with a prefix, in order.
     *
     * @param prefix bytes; empty for all keys.
     * @param limit  maximum number of rows.
     * @return the rows.
     */
    default List<Row> scan(final byte[] prefix, final int limit) {
        return call(table -> table.scanAsync(prefix, limit));
    }

    /**
     * The rows of a range. They come in as many pages as it takes, each of them linearizable by itself; commands between two pages may be seen
     * by the later one. For a consistent view of the whole range use {@link #iterate}.
     *
     * @param range bounds, order, limit.
     * @return the rows, all in memory.
     */
    default List<Row> scan(final KeyRange range) {
        return call(table -> table.scanAsync(range));
    }

    /**
     * Iterates over a range of any size in a consistent view: the state as of this call. The view is held by this process or by a cluster member; if
     * that member fails, the iterator throws, and a new iterator sees a later state.
     *
     * @param range bounds, order, limit.
     * @return an iterator; close it.
     */
    default RowIterator iterate(final KeyRange range) {
        throw new UnsupportedOperationException("this table holds no versions of its state");
    }

    /**
     * As many rows of a range as fit in one reply, read atomically.
     *
     * @param range bounds, order, limit.
     * @return the page; it has at least one row where the range has one.
     */
    default Page page(final KeyRange range) {
        return call(table -> table.pageAsync(range));
    }

    /**
     * As {@link #put(byte[], byte[])}.
     *
     * @param key   bytes.
     * @param value bytes.
     * @return completes with the log index.
     */
    default CompletableFuture<Long> putAsync(final byte[] key, final byte[] value) {
        return putAsync(key, value, Duration.ZERO);
    }

    /**
     * As {@link #put(byte[], byte[], Duration)}.
     *
     * @param key        bytes.
     * @param value      bytes.
     * @param timeToLive at least a millisecond, or {@link Duration#ZERO} for never.
     * @return completes with the log index.
     */
    CompletableFuture<Long> putAsync(byte[] key, byte[] value, Duration timeToLive);

    /**
     * As {@link #putIfAbsent(byte[], byte[], Duration)}.
     *
     * @param key        bytes.
     * @param value      bytes.
     * @param timeToLive at least a millisecond, or {@link Duration#ZERO} for never.
     * @return completes with whether it was set.
     */
    CompletableFuture<Boolean> putIfAbsentAsync(byte[] key, byte[] value, Duration timeToLive);

    /**
     * As {@link #get}.
     *
     * @param key bytes.
     * @return completes with the value or null.
     */
    CompletableFuture<byte[]> getAsync(byte[] key);

    /**
     * As {@link #multiGet}.
     *
     * @param keys in any order.
     * @return completes with a value or null for each.
     */
    default CompletableFuture<List<byte[]>> multiGetAsync(final List<byte[]> keys) {
        final List<CompletableFuture<byte[]>> values = keys.stream().map(this::getAsync).toList();
        return CompletableFuture.allOf(values.toArray(new CompletableFuture<?>[0]))
            .thenApply(all -> values.stream().map(CompletableFuture::join).collect(Collectors.toCollection(ArrayList::new)));
    }

    /**
     * As {@link #getRow}.
     *
     * @param key bytes.
     * @return completes with the row or null.
     */
    CompletableFuture<Row> getRowAsync(byte[] key);

    /**
     * As {@link #delete}.
     *
     * @param key bytes.
     * @return completes with whether it existed.
     */
    CompletableFuture<Boolean> deleteAsync(byte[] key);

    /**
     * As {@link #deleteRange(byte[], byte[], int)}.
     *
     * @param from    smallest key, inclusive; empty: from the first.
     * @param to      largest key, exclusive; empty: through the last.
     * @param keysMax maximum number of keys to remove; 0: all.
     * @return completes with what was removed.
     */
    CompletableFuture<RangeRemoval> deleteRangeAsync(byte[] from, byte[] to, int keysMax);

    /**
     * As {@link #compareAndSet(byte[], byte[], byte[])}.
     *
     * @param key      bytes.
     * @param expected bytes or null.
     * @param value    bytes.
     * @return completes with whether it was set.
     */
    default CompletableFuture<Boolean> compareAndSetAsync(final byte[] key, final byte[] expected, final byte[] value) {
        return compareAndSetAsync(key, expected, value, Duration.ZERO);
    }

    /**
     * As {@link #compareAndSet(byte[], byte[], byte[], Duration)}.
     *
     * @param key        bytes.
     * @param expected   bytes or null.
     * @param value      bytes.
     * @param timeToLive at least a millisecond, or {@link Duration#ZERO} for never.
     * @return completes with whether it was set.
     */
    CompletableFuture<Boolean> compareAndSetAsync(byte[] key, byte[] expected, byte[] value, Duration timeToLive);

    /**
     * As {@link #increment}.
     *
     * @param key   bytes.
     * @param delta to add.
     * @return completes with the sum.
     */
    CompletableFuture<Long> incrementAsync(byte[] key, long delta);

    /**
     * As {@link #page}.
     *
     * @param range bounds, order, limit.
     * @return completes with the page.
     */
    CompletableFuture<Page> pageAsync(KeyRange range);

    /**
     * As {@link #scan(byte[], int)}.
     *
     * @param prefix bytes.
     * @param limit  maximum number of rows.
     * @return completes with the rows.
     */
    default CompletableFuture<List<Row>> scanAsync(final byte[] prefix, final int limit) {
        return scanAsync(KeyRange.prefix(prefix).limit(limit));
    }

    /**
     * As {@link #scan(KeyRange)}.
     *
     * @param range bounds, order, limit.
     * @return completes with the rows.
     */
    default CompletableFuture<List<Row>> scanAsync(final KeyRange range) {
        Objects.requireNonNull(range, "range");
        final CompletableFuture<List<Row>> result = new CompletableFuture<>();
        ScanPages.follow(this, range, new ArrayList<>(), result);
        return result;
    }

    /**
     * Wait for a future of this table or its store. In invoker mode the caller does the engine's work meanwhile.
     *
     * @param future of this table or its store.
     * @param <T>    its result.
     * @return the result.
     * @throws KeyValueException when the request was refused, its outcome is unknown, or the caller was interrupted.
     */
    <T> T await(CompletableFuture<T> future);

    /**
     * Makes a request and waits for its answer; the blocking operations do. Knowing that the caller will wait lets an engine on few cores run its
     * duty cycle on the calling thread.
     *
     * @param request made of the table that it is given.
     * @param <T>     of the answer.
     * @return the answer.
     */
    default <T> T call(final Function<KeyValueTable, CompletableFuture<T>> request) {
        return await(request.apply(this));
    }
}

package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.typed.QueryRefusals;
import io.cairn.engine.embedded.call.Call;
import io.cairn.engine.embedded.call.StoreCalls;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.engine.embedded.pinned.RangeQueries;
import io.cairn.engine.embedded.pinned.RowReplies;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.fsm.kv.LiveState;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Reads one table. A read tries the live state on the caller's thread first, and otherwise sends a query through the pipeline. {@link RangeCount},
 * {@link OneStateRead} and {@link IteratorRequest} build the longer reads on it. Thread-safe.
 *
 * <p>A read must see the store's earlier asynchronous writes. While one of them {@linkplain #isPending() may change its result}, the read follows it
 * through the pipeline; the parameter {@code followsWrites} says so.
 */
final class TableReads {
    final StoreGroup group;
    final StoreCalls calls;
    final String name;
    final int id;
    final ReadIndexes readIndexes;
    final TableVersions versions;
    final boolean isBlocking;
    /** The view whose methods return futures that are already complete. */
    final TableReads blockingView;

    /** The rows of the indexes describe all other tables, so every write concerns their readers. */
    private final boolean holdsIndexes;

    TableReads(final StoreGroup group, final StoreCalls calls, final String name, final int id) {
        this.group = group;
        this.calls = calls;
        this.name = name;
        this.id = id;
        readIndexes = new ReadIndexes(calls, id);
        versions = new TableVersions(group, calls, readIndexes);
        holdsIndexes = KeyValueStore.INDEXES_TABLE.equals(name);
        isBlocking = false;
        blockingView = new TableReads(this);
    }

    private TableReads(final TableReads table) {
        group = table.group;
        calls = table.calls;
        name = table.name;
        id = table.id;
        readIndexes = table.readIndexes;
        versions = table.versions;
        holdsIndexes = table.holdsIndexes;
        isBlocking = true;
        blockingView = this;
    }

    /** Returns true if an asynchronous write of this store may still change this table. The methods below ask the same about keys. */
    boolean isPending() {
        return holdsIndexes ? calls.pending.mayChangeAnything() : calls.pending.mayChangeTable(id);
    }

    boolean isPending(final byte[] key, final int keyLength) {
        return holdsIndexes ? isPending() : calls.pending.mayChangeKey(id, key, keyLength);
    }

    boolean isPending(final List<byte[]> keys) {
        return holdsIndexes ? isPending() : calls.pending.mayChangeKeys(id, keys);
    }

    /** Returns the reader for a linearizable read on this thread, or null if the read must go through the pipeline. */
    LiveReader liveReader(final boolean followsWrites) {
        final LiveReader reader = followsWrites ? null : calls.localReads();
        if (reader != null && reader.needsReadIndex()) {
            if (!isBlocking) {
                return null;
            }
            readIndexes.await(false);
        }
        return reader;
    }

    /** Reads the live state on this thread, and records the version in the span. Returns null if the read must go through the pipeline. */
    private <T> T readLive(final ReadSpan span, final boolean followsWrites, final Function<LiveReader, T> read) {
        final LiveReader reader = liveReader(followsWrites);
        final LiveState state = reader == null ? null : reader.state();
        if (state == null) {
            return null;
        }
        final long index = state.index();
        final long timeMs = state.logTimeMs();
        final T result = read.apply(reader);
        if (result != null) {
            span.add(state == reader.state() && state.index() == index && state.logTimeMs() == timeMs ? index : ReadSpan.UNKNOWN, timeMs);
        }
        return result;
    }

    /** Sends a query that may read any key of this table. */
    <T> CompletableFuture<T> query(final Call.Request request, final Call.Decoder<T> decoder) {
        return calls.query(isBlocking, isPending(), request, decoder);
    }

    /** Sends a query for a caller that blocks, but does not wait for the reply. */
    <T> CompletableFuture<T> queryAhead(final Call.Request request, final Call.Decoder<T> decoder) {
        return calls.waitingForRoom().query(false, isPending(), request, decoder);
    }

    <T> CompletableFuture<T> queryKey(final byte[] key, final Call.Decoder<T> decoder) {
        return calls.query(isBlocking, isPending(key, key.length), ReadRequests.get(id, key), decoder);
    }

    <T> CompletableFuture<T> queryRows(final List<byte[]> keys, final Call.Decoder<T> decoder) {
        return calls.query(isBlocking, isPending(keys), ReadRequests.rows(id, keys), decoder);
    }

    <T> T await(final CompletableFuture<T> future) {
        return calls.await(future);
    }

    /** Asks for a key without its value, blocking. */
    boolean queryHasKey(final byte[] key) {
        final Call.Request request = pageRequest(RangeQueries.only(key), false);
        return await(calls.query(true, isPending(key, key.length), request, (status, index, answer) -> !RowReplies.page(answer).rows().isEmpty()));
    }

    /** Reads a row, and records its version in the span. The caller must not modify the key afterwards. */
    CompletableFuture<Row> row(final byte[] key, final ReadSpan span) {
        final Row row = liveRow(key, span);
        return row == null ? queryRow(key, span) : calls.result(isBlocking, row == LiveReader.NO_ROW ? null : row);
    }

    /** Like {@link #row}, but needs no future for a row of the live state. Call it on the blocking view. */
    Row awaitRow(final byte[] key, final ReadSpan span) {
        final Row row = liveRow(key, span);
        return row == null ? await(queryRow(key, span)) : row == LiveReader.NO_ROW ? null : row;
    }

    private Row liveRow(final byte[] key, final ReadSpan span) {
        return readLive(span, isPending(key, key.length), reader -> reader.row(id, key));
    }

    private CompletableFuture<Row> queryRow(final byte[] key, final ReadSpan span) {
        return queryKey(key, (status, index, answer) -> {
            span.add(index);
            return RowReplies.row(key, status, answer);
        });
    }

    /** Returns a row or null for each key, or null if they must be read by a {@link MultiGet}. */
    List<Row> liveRows(final List<byte[]> keys, final ReadSpan span) {
        final List<Row> rows = readLive(span, isPending(keys), reader -> reader.rows(id, keys));
        return rows == null && keys.isEmpty() ? List.of() : rows;
    }

    CompletableFuture<Page> page(final KeyRange range, final boolean withValues, final ReadSpan span) {
        final LiveReader.IndexedPage live = readLive(span, isPending(), reader -> reader.page(id, range, Integer.MAX_VALUE, withValues));
        if (live != null && !(live.page().rows().isEmpty() && live.page().hasMore())) {
            return calls.result(isBlocking, live.page());
        }
        final Page pinned = live != null ? null : pageBesideEviction(range, withValues, span);
        if (pinned != null) {
            return calls.result(isBlocking, pinned);
        }
        return query(pageRequest(range, withValues), (status, index, answer) -> {
            span.add(index);
            return RowReplies.page(answer);
        });
    }

    /** A scan of expired rows keeps conflicting with their eviction, and the Applier would have to pass them all. Returns null for any other. */
    private Page pageBesideEviction(final KeyRange range, final boolean withValues, final ReadSpan span) {
        final LiveReader reader = isBlocking ? calls.localReads() : null;
        return reader == null || !reader.mayHaveExpiredKeys() ? null : versions.tryRead(PinPurpose.READ, pinned -> {
            final Page page = withValues ? pinned.page(id, range) : pinned.pageKeys(id, range);
            span.add(pinned.version().index());
            return page;
        });
    }

    Call.Request pageRequest(final KeyRange range, final boolean withValues) {
        return withValues ? ReadRequests.scan(id, range) : ReadRequests.scanKeys(id, range, calls.channel().bodyBytesMax());
    }

    /** A custom machine that serves scans, such as that on RocksDB, may refuse one without values. */
    static <T> T readKeys(final Supplier<T> withoutValues, final Supplier<T> withValues) {
        try {
            return withoutValues.get();
        } catch (final KeyValueException ex) {
            if (!QueryRefusals.isUnsupported(ex)) {
                throw ex;
            }
            return withValues.get();
        }
    }
}

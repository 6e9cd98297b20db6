package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.client.typed.StreamSource;
import io.cairn.engine.client.typed.TypedTables;
import io.cairn.engine.table.StoredTables;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import org.agrona.LangUtil;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;

/** A table of a {@link ReadOnlyStore}. Each read opens a version and runs on the caller's thread, so all futures are complete. Thread-safe. */
public class ReadOnlyTable implements KeyValueTable, TypedTables.Source, StreamSource {
    public final Version.Source versions;
    private final String name;
    private final int id;

    ReadOnlyTable(final Version.Source versions, final String name, final int id) {
        this.versions = versions;
        this.name = name;
        this.id = id;
    }

    final KeyValueException readOnlyError() {
        if (versions instanceof SharedVersion) {
            return new KeyValueException(ReplyStatus.READ_ONLY, "a pinned version cannot be changed; write through the store that pinned it");
        }
        return new KeyValueException(ReplyStatus.READ_ONLY, "the store was opened read-only; close all its readers and use Cairn.open to write");
    }

    final <T> CompletableFuture<T> readOnlyFuture() {
        return CompletableFuture.failedFuture(readOnlyError());
    }

    static <T> CompletableFuture<T> completed(final Supplier<T> result) {
        try {
            return CompletableFuture.completedFuture(result.get());
        } catch (final KeyValueException ex) {
            return CompletableFuture.failedFuture(ex);
        }
    }

    final <T> CompletableFuture<T> read(final Function<PinnedReads, T> query) {
        return completed(() -> {
            try (PinnedReads reads = PinnedReads.of(versions.open(0))) {
                return query.apply(reads);
            }
        });
    }

    static byte[] valueOf(final Row row) {
        return row == null ? null : row.value();
    }

    static List<byte[]> valuesOf(final PinnedReads reads, final int tableId, final List<byte[]> keys) {
        final List<byte[]> values = new ArrayList<>();
        while (values.size() < keys.size()) {
            final List<byte[]> rest = keys.subList(values.size(), keys.size());
            if (rest.get(0).length > Limits.KEY_BYTES_MAX) {
                throw new KeyValueException(ApplyStatus.KEY_TOO_LONG);
            }
            LeadingRows.read(reads, tableId, rest).forEach(row -> values.add(valueOf(row)));
        }
        return values;
    }

    @Override
    public final String name() {
        return name;
    }

    @Override
    public final int id() {
        return id;
    }

    @Override
    public final CompletableFuture<byte[]> getAsync(final byte[] key) {
        return read(reads -> valueOf(reads.row(id, key)));
    }

    @Override
    public final CompletableFuture<Row> getRowAsync(final byte[] key) {
        return read(reads -> reads.row(id, key.clone()));
    }

    @Override
    public final CompletableFuture<List<byte[]>> multiGetAsync(final List<byte[]> keys) {
        return read(reads -> valuesOf(reads, id, keys));
    }

    @Override
    public final CompletableFuture<Long> countAsync() {
        return countAsync(KeyRange.all());
    }

    @Override
    public final CompletableFuture<Long> countAsync(final KeyRange range) {
        return read(reads -> reads.count(id, range));
    }

    @Override
    public final boolean containsKey(final byte[] key) {
        return await(read(reads -> reads.containsKey(id, key)));
    }

    @Override
    public final SizeEstimate estimateSize(final KeyRange range) {
        return await(read(reads -> reads.estimateSize(id, range)));
    }

    @Override
    public final Page pageKeys(final KeyRange range) {
        return await(read(reads -> reads.pageKeys(id, range)));
    }

    @Override
    public final List<byte[]> scanKeys(final KeyRange range) {
        return await(read(reads -> {
            final List<byte[]> keys = new ArrayList<>();
            try (RowIterator rows = VersionRows.ofKeys(reads, id, range)) {
                rows.forEachRemaining(row -> keys.add(row.key()));
            }
            return keys;
        }));
    }

    @Override
    public final TypedTables typedTables() {
        return StoredTables.INSTANCE;
    }

    @Override
    public final KeyValueStore store() {
        return this instanceof KeyValueStore store ? store : new ReadOnlyStore(versions, null);
    }

    @Override
    public final CompletableFuture<Page> pageAsync(final KeyRange range) {
        return read(reads -> reads.page(id, range));
    }

    @Override
    public final CompletableFuture<List<Row>> scanAsync(final KeyRange range) {
        return completed(() -> {
            final List<Row> rows = new ArrayList<>();
            try (RowIterator iterator = iterate(range)) {
                iterator.forEachRemaining(rows::add);
            }
            return rows;
        });
    }

    @Override
    public final RowIterator iterate(final KeyRange range) {
        Objects.requireNonNull(range, "range");
        final StreamRead stream = StreamRead.opening();
        if (stream != null) {
            return iterate(range, true, stream);
        }
        final Version version = versions.open(0);
        return version instanceof SharedVersion ? VersionRows.borrowing(PinnedReads.of(version), id, range) :
            VersionRows.owning(version, id, range);
    }

    @Override
    public final RowIterator iterate(final KeyRange range, final boolean withValues, final StreamRead read) {
        return VersionRows.owning(openForStream(read), id, range, withValues, null);
    }

    @Override
    public final Pinned tryPin(final StreamRead read) {
        return new StreamPin(openForStream(read));
    }

    private StreamVersion openForStream(final StreamRead read) {
        return new StreamVersion(versions.forStream(read).open(0), 0);
    }

    @Override
    public final CompletableFuture<Long> putAsync(final byte[] key, final byte[] value, final Duration timeToLive) {
        return readOnlyFuture();
    }

    @Override
    public final CompletableFuture<Boolean> putIfAbsentAsync(final byte[] key, final byte[] value, final Duration timeToLive) {
        return readOnlyFuture();
    }

    @Override
    public final CompletableFuture<Boolean> deleteAsync(final byte[] key) {
        return readOnlyFuture();
    }

    @Override
    public final CompletableFuture<RangeRemoval> deleteRangeAsync(final byte[] from, final byte[] to, final int keysMax) {
        return readOnlyFuture();
    }

    @Override
    public final CompletableFuture<Boolean> compareAndSetAsync(
        final byte[] key, final byte[] expected, final byte[] value, final Duration timeToLive) {
        return readOnlyFuture();
    }

    @Override
    public final CompletableFuture<Long> incrementAsync(final byte[] key, final long delta) {
        return readOnlyFuture();
    }

    @Override
    public final <T> T await(final CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (final CompletionException ex) {
            LangUtil.rethrowUnchecked(ex.getCause());
            throw ex;
        }
    }
}

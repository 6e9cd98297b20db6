package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.ExportSummary;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.VersionScan;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.ReadView;
import org.agrona.CloseHelper;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** A store over a pinned version, or over a directory, whose keys still expire. Writes fail with {@code READ_ONLY}. Thread-safe. */
public final class ReadOnlyStore extends ReadOnlyTable implements KeyValueStore {
    private final AutoCloseable owned;
    private final PinnedStores pinnedStores = new PinnedStores();

    public ReadOnlyStore(final Version.Source versions, final AutoCloseable owned) {
        super(versions, DEFAULT_TABLE, AsyncKeyValue.DEFAULT_TABLE);
        this.owned = owned;
    }

    private Map<String, Integer> tableIds() {
        try (Version version = versions.open(0)) {
            return VersionScan.tables(version);
        }
    }

    /** Returns a negative number if there is no such table. */
    private int tableId(final String name) {
        try (Version version = versions.open(0)) {
            final ReadView view = version.view();
            return view != null && !view.hasLostPages() ? view.findTable(name) : VersionScan.tables(version).getOrDefault(name, -1);
        }
    }

    private CompletableFuture<KeyValueTable> open(final String name, final int missingStatus, final String remedy) {
        return completed(() -> {
            final int id = tableId(name);
            if (id < 0) {
                throw new KeyValueException(missingStatus, "there is no table '" + name + "'" + remedy);
            }
            return new ReadOnlyTable(versions, name, id);
        });
    }

    @Override
    public CompletableFuture<KeyValueTable> tableAsync(final String name) {
        return open(name, ApplyStatus.UNKNOWN_TABLE, "; tableNames lists them");
    }

    /** Opens an existing table, so that a program need not know that its store is read-only. */
    @Override
    public CompletableFuture<KeyValueTable> createTableAsync(final String name) {
        return open(name, ReplyStatus.READ_ONLY, ", and a read-only store cannot create it");
    }

    @Override
    public CompletableFuture<List<String>> tableNamesAsync() {
        return completed(() -> List.copyOf(tableIds().keySet()));
    }

    @Override
    public CompletableFuture<Boolean> dropTableAsync(final String name) {
        return readOnlyFuture();
    }

    @Override
    public CompletableFuture<BatchResult> writeAsync(final WriteBatch batch) {
        return readOnlyFuture();
    }

    @Override
    public <T> T transaction(final Function<Transaction, T> body) {
        try (PinnedReads reads = PinnedReads.of(versions.open(0))) {
            return body.apply(new Reader(reads, id()));
        }
    }

    @Override
    public OpenTransaction begin() {
        return new OpenReader((ReadOnlyStore)pin());
    }

    @Override
    public KeyValueStore pin() {
        return pinnedStores.open(versions.open(0), () -> false);
    }

    @Override
    public long sync() {
        return await(read(reads -> reads.version().index()));
    }

    @Override
    public BulkLoader bulkLoader(final BulkLoader.Options options) {
        throw readOnlyError();
    }

    @Override
    public ExportSummary exportTo(final OutputStream out) throws IOException {
        return PinnedReads.export(PinnedReads.of(versions.open(0)), out);
    }

    @Override
    public ExportSummary importFrom(final InputStream in, final boolean merge) {
        throw readOnlyError();
    }

    @Override
    public KeyValueStore withTimeout(final Duration timeout) {
        throw new UnsupportedOperationException("a pinned or read-only store has no timeouts; call withTimeout on a running store, and pin that");
    }

    @Override
    public void close() {
        CloseHelper.closeAll(pinnedStores, owned);
    }

    /** It reads through a pinned store, which is released with this one, and refuses reads once it is closed. */
    private final class OpenReader extends Reader implements OpenTransaction {
        private final ReadOnlyStore pinned;
        private boolean isEnded;

        OpenReader(final ReadOnlyStore pinned) {
            super(PinnedReads.of(pinned.versions.open(0)), pinned.id());
            this.pinned = pinned;
        }

        @Override
        public void commit() {
            if (isEnded) {
                throw new IllegalStateException("the transaction is over: begin another after commit() or close()");
            }
            close();
        }

        @Override
        public void close() {
            isEnded = true;
            pinned.close();
        }
    }

    /** One table of a transaction, which reads one version and so never conflicts. */
    private class Reader implements Transaction {
        private final PinnedReads reads;
        private final int tableId;

        Reader(final PinnedReads reads, final int tableId) {
            this.reads = reads;
            this.tableId = tableId;
        }

        @Override
        public Transaction table(final KeyValueTable table) {
            if (table.call(CompletableFuture::completedFuture) instanceof ReadOnlyTable own && own.versions == versions) {
                return new Reader(reads, own.id());
            }
            throw new IllegalArgumentException(
                "table '" + table.name() + "' belongs to another store; open it through the store that runs the transaction");
        }

        @Override
        public byte[] get(final byte[] key) {
            return valueOf(reads.row(tableId, key));
        }

        @Override
        public List<byte[]> multiGet(final List<byte[]> keys) {
            return valuesOf(reads, tableId, keys);
        }

        @Override
        public Row getRow(final byte[] key) {
            return reads.row(tableId, key.clone());
        }

        @Override
        public List<Entry> scan(final KeyRange range) {
            final int rowsMax = range.limit() == KeyRange.UNLIMITED ? Integer.MAX_VALUE : range.limit();
            final List<Entry> rows = new ArrayList<>();
            KeyRange rest = range;
            while (true) {
                final Page page = reads.page(tableId, rest.atMost(rowsMax - rows.size()));
                page.rows().forEach(row -> rows.add(new Entry(row.key(), row.value())));
                if (!page.hasMore() || rows.size() == rowsMax) {
                    return rows;
                }
                rest = range.after(rows.get(rows.size() - 1).key());
            }
        }

        @Override
        public long count(final KeyRange range) {
            return reads.count(tableId, range);
        }

        @Override
        public RowIterator iterate(final KeyRange range) {
            return VersionRows.borrowing(reads, tableId, range);
        }

        @Override
        public Transaction unchecked() {
            return this;
        }

        @Override
        public void put(final byte[] key, final byte[] value, final Duration timeToLive) {
            throw readOnlyError();
        }

        @Override
        public void putKeepingExpiry(final byte[] key, final byte[] value) {
            throw readOnlyError();
        }

        @Override
        public void putWithExpiryOf(final byte[] key, final byte[] value, final Transaction source, final byte[] sourceKey) {
            throw readOnlyError();
        }

        @Override
        public void requireLease(final long leaseId) {
            throw new UnsupportedOperationException("a transaction of a pinned or read-only store cannot require leases; use the running store");
        }

        @Override
        public void putLeased(final byte[] key, final byte[] value, final long leaseId) {
            requireLease(leaseId);
        }

        @Override
        public void delete(final byte[] key) {
            throw readOnlyError();
        }

        @Override
        public void deleteRange(final byte[] from, final byte[] to) {
            throw readOnlyError();
        }
    }
}

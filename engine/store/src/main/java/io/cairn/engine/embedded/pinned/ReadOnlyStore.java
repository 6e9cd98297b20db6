package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.ExportSummary;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.client.typed.OwnTables;
import io.cairn.engine.export.TableSelection;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.VersionScan;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.ReadView;
import org.agrona.CloseHelper;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Collection;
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
        return completed(() -> tableIds().keySet().stream().filter(name -> !OwnTables.contains(name)).toList());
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
            return body.apply(new VersionTransaction(reads, id(), this::idOfOwn, this::readOnlyError));
        }
    }

    private int idOfOwn(final KeyValueTable table) {
        if (table.call(CompletableFuture::completedFuture) instanceof ReadOnlyTable own && own.versions == versions) {
            return own.id();
        }
        throw new IllegalArgumentException(
            "table '" + table.name() + "' belongs to another store; open it through the store that runs the transaction");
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
        return PinnedReads.export(PinnedReads.of(versions.open(0)), TableSelection.ALL, out);
    }

    @Override
    public ExportSummary exportTablesTo(final OutputStream out, final Collection<String> tables) throws IOException {
        final TableSelection selection = TableSelection.of(tables);
        return PinnedReads.export(PinnedReads.of(versions.open(0)), selection, out);
    }

    @Override
    public ExportSummary importFrom(final InputStream in, final boolean merge) {
        throw readOnlyError();
    }

    @Override
    public ExportSummary importTablesFrom(final InputStream in, final Collection<String> tables, final boolean merge) {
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
    private final class OpenReader extends VersionTransaction implements OpenTransaction {
        private final ReadOnlyStore pinned;
        private boolean isEnded;

        OpenReader(final ReadOnlyStore pinned) {
            super(PinnedReads.of(pinned.versions.open(0)), pinned.id(), ReadOnlyStore.this::idOfOwn, ReadOnlyStore.this::readOnlyError);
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
}

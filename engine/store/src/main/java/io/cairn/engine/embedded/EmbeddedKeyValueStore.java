package io.cairn.engine.embedded;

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
import io.cairn.engine.client.attempt.CurrentAttempt;
import io.cairn.engine.client.typed.OwnTables;
import io.cairn.engine.embedded.call.BatchCall;
import io.cairn.engine.embedded.call.StoreCalls;
import io.cairn.engine.embedded.pinned.PinnedReads;
import io.cairn.engine.embedded.pinned.ReadOnlyStore;
import io.cairn.engine.export.Importer;
import io.cairn.engine.export.TableSelection;
import io.cairn.engine.transaction.RunningBodies;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueReplies;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * A thread-safe {@link KeyValueStore} built on an {@link EmbeddedClient}. It is its own default table.
 *
 * @hidden
 */
public final class EmbeddedKeyValueStore extends EmbeddedTable implements KeyValueStore {
    private static final int NAME = 0;

    private final StoreGroup group;
    private final StoreAdapter storeAdapter;

    EmbeddedKeyValueStore(final StoreGroup group) {
        this(group, group.connections.newStoreCalls());
    }

    private EmbeddedKeyValueStore(final StoreGroup group, final StoreCalls calls) {
        super(null, group, calls, DEFAULT_TABLE, AsyncKeyValue.DEFAULT_TABLE);
        this.group = group;
        storeAdapter = new StoreAdapter(this, calls);
    }

    @Override
    public KeyValueTable table(final String name) {
        return await(table(true, name));
    }

    @Override
    public CompletableFuture<KeyValueTable> tableAsync(final String name) {
        return table(false, name);
    }

    private CompletableFuture<KeyValueTable> table(final boolean isAwaited, final String name) {
        final byte[] nameBytes = bytes(name);
        return calls.query(
            isAwaited,
            calls.pending.mayChangeTableNames(),
            out -> out.requests().tableByName(out.wrap(NAME, nameBytes)),
            (status, index, answer) -> {
                if (status == ApplyStatus.NOT_FOUND) {
                    throw new KeyValueException(
                        ApplyStatus.UNKNOWN_TABLE, "there is no table '" + name + "'; create it with createTable");
                }
                return new EmbeddedTable(this, group, calls, name, answer.tableId());
            });
    }

    /** Looks up a table, blocking. Returns null if it does not exist. */
    EmbeddedTable findTable(final String name) {
        final byte[] nameBytes = bytes(name);
        return await(calls.query(true, calls.pending.mayChangeTableNames(), out -> out.requests().tableByName(out.wrap(NAME, nameBytes)),
            (status, index, answer) -> status == ApplyStatus.NOT_FOUND ? null : new EmbeddedTable(this, group, calls, name, answer.tableId())));
    }

    @Override
    public KeyValueTable createTable(final String name) {
        try {
            return await(createTable(true, name));
        } catch (final KeyValueException refusal) {
            if (!isGrowthRefused(refusal)) {
                throw refusal;
            }
            try {
                return table(name);
            } catch (final KeyValueException notFound) {
                throw refusal;
            }
        }
    }

    @Override
    public CompletableFuture<KeyValueTable> createTableAsync(final String name) {
        final CompletableFuture<KeyValueTable> result = new CompletableFuture<>();
        createTable(false, name).whenComplete((created, failure) -> {
            if (isGrowthRefused(failure)) {
                table(false, name).whenComplete((found, notFound) -> complete(result, found, failure));
            } else {
                complete(result, created, failure);
            }
        });
        return result;
    }

    private static void complete(final CompletableFuture<KeyValueTable> result, final KeyValueTable table, final Throwable failure) {
        if (table == null) {
            result.completeExceptionally(failure);
        } else {
            result.complete(table);
        }
    }

    /** A full or damaged store logs no command that may add data, so a table that exists must be looked up instead. */
    private static boolean isGrowthRefused(final Throwable failure) {
        return failure instanceof KeyValueException refused &&
            (refused.status() == ReplyStatus.NO_SPACE || refused.status() == ApplyStatus.STATE_FULL || refused.status() == ReplyStatus.DAMAGED);
    }

    private CompletableFuture<KeyValueTable> createTable(final boolean isAwaited, final String name) {
        final byte[] nameBytes = bytes(name);
        return CurrentAttempt.repeatably(() -> calls.command(
            isAwaited,
            to -> to.createTable(nameBytes),
            (status, index, answer) -> new EmbeddedTable(this, group, calls, name, answer.tableId())));
    }

    @Override
    public boolean dropTable(final String name) {
        final EmbeddedTable indexes = findTable(INDEXES_TABLE);
        final EmbeddedTable table = indexes == null || INDEXES_TABLE.equals(name) ? null : findTable(name);
        final boolean existed = await(dropTable(true, name));
        if (existed && table != null) {
            // The keys of a table's indexes start with its id (docs/formats/indexes.md).
            indexes.deleteRange(ByteBuffer.allocate(4).putInt(table.id()).array(), ByteBuffer.allocate(4).putInt(table.id() + 1).array());
        }
        return existed;
    }

    @Override
    public CompletableFuture<Boolean> dropTableAsync(final String name) {
        return dropTable(false, name);
    }

    private CompletableFuture<Boolean> dropTable(final boolean isAwaited, final String name) {
        final byte[] nameBytes = bytes(name);
        return calls.command(
            isAwaited,
            to -> to.dropTable(nameBytes),
            (status, index, answer) -> status == ApplyStatus.OK);
    }

    @Override
    public List<String> tableNames() {
        return await(tableNames(true));
    }

    @Override
    public CompletableFuture<List<String>> tableNamesAsync() {
        return tableNames(false);
    }

    private CompletableFuture<List<String>> tableNames(final boolean isAwaited) {
        return calls.query(
            isAwaited, calls.pending.mayChangeTableNames(), out -> out.requests().listTables(), (status, index, answer) -> names(answer));
    }

    private static List<String> names(final KeyValueReplies answer) {
        final List<String> names = new ArrayList<>(answer.rows());
        if (answer.hasMore()) {
            // The table list has no paging, so fail instead of returning a partial list.
            throw new KeyValueException(ApplyStatus.REPLY_TOO_LONG);
        }
        final Bytes name = new Bytes();
        while (answer.nextRow()) {
            names.add(new String(answer.rowKey(name).toArray(), StandardCharsets.US_ASCII));
        }
        names.removeIf(OwnTables::contains);
        return names;
    }

    /** Encodes a table name. The state machine rejects names that are not ASCII. */
    private static byte[] bytes(final String name) {
        return name.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public CompletableFuture<BatchResult> writeAsync(final WriteBatch batch) {
        return write(false, batch);
    }

    private CompletableFuture<BatchResult> write(final boolean isAwaited, final WriteBatch batch) {
        final BatchCall call = new BatchCall(batch, calls.channel(), null);
        return calls.command(isAwaited ? null : calls.pending.marksOfBatch(batch.buffer(), batch.lengthBytes()), call, call);
    }

    @Override
    public OpenTransaction begin() {
        return group.transactions().begin(storeAdapter);
    }

    @Override
    public <T> T transaction(final Function<Transaction, T> body) {
        return group.transactions().run(storeAdapter, body, false);
    }

    @Override
    public <T> T speculativeTransaction(final Function<Transaction, T> body) {
        return group.transactions().run(storeAdapter, body, true);
    }

    /** Runs calls from inside a transaction's body as if another thread made them. For simulations, which cause conflicts on a single thread. */
    public static void asAnotherCaller(final Runnable task) {
        RunningBodies.runOutside(task);
    }

    /** Returns a store that only reads the given versions, and closes {@code owned}, which may be null. */
    public static KeyValueStore readOnly(final Version.Source versions, final AutoCloseable owned) {
        return new ReadOnlyStore(versions, owned);
    }

    @Override
    public BulkLoader bulkLoader(final BulkLoader.Options options) {
        return group.newLoader(this, options);
    }

    @Override
    public ExportSummary exportTo(final OutputStream out) throws IOException {
        return PinnedReads.export(reads.versions.tryPin(PinPurpose.EXPORT), TableSelection.ALL, out);
    }

    @Override
    public ExportSummary exportTablesTo(final OutputStream out, final Collection<String> tables) throws IOException {
        final TableSelection selection = TableSelection.of(tables);
        return PinnedReads.export(reads.versions.tryPin(PinPurpose.EXPORT), selection, out);
    }

    @Override
    public ExportSummary importFrom(final InputStream in, final boolean merge) throws IOException {
        return Importer.run(this, in, TableSelection.ALL, merge);
    }

    @Override
    public ExportSummary importTablesFrom(final InputStream in, final Collection<String> tables, final boolean merge) throws IOException {
        return Importer.run(this, in, TableSelection.of(tables), merge);
    }

    @Override
    public KeyValueStore withTimeout(final Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("a timeout must be positive: " + timeout);
        }
        return new EmbeddedKeyValueStore(group, calls.withTimeout(TimeUnit.NANOSECONDS.convert(timeout)));
    }

    @Override
    public KeyValueStore pin() {
        return group.pinnedStores.open(reads.versions.pinForStore(), calls.versionTimeoutNs(), calls::isClosed);
    }

    @Override
    public long sync() {
        return calls.sync();
    }

    @Override
    public BatchResult write(final WriteBatch batch) {
        return await(write(true, batch));
    }

    @Override
    public void close() {
        try {
            group.closeLoaders(this);
        } finally {
            calls.close();
            group.pinnedStores.releaseOfClosedOwners();
        }
    }
}

package io.cairn.engine;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.ExportSummary;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.embedded.EmbeddedKeyValueStore;
import io.cairn.engine.node.LibraryVersions;
import io.cairn.engine.node.backup.restore.ReadPoint;
import io.cairn.engine.node.events.ApiEvents;
import io.cairn.engine.readonly.ReadOnlyNode;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.threads.Threads;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.IoUtil;
import org.agrona.MutableDirectBuffer;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * An embedded engine and its key-value store in one object. Thread-safe.
 *
 * <pre>{@code
 * try (Cairn cairn = Cairn.open(Path.of("data"))) {
 *     cairn.put(key, value);
 * }
 * }</pre>
 */
public final class Cairn implements KeyValueStore {
    private static final List<ConfigKey> DIRECTORIES = List.of(ConfigKeys.WAL_DIR, ConfigKeys.SNAPSHOT_DIR, ConfigKeys.COUNTERS_DIR);
    private static final long EXIT_WAIT_MS = 5_000;

    private final StorageEngine engine;
    private final KeyValueStore store;
    /** Null unless the store is temporary. */
    private final Path temporaryDirectory;
    /** Null unless the store is temporary. */
    private final Thread exitHook;

    private Cairn(final StorageEngine engine, final KeyValueStore store, final Path temporaryDirectory) {
        this.engine = engine;
        this.store = store;
        this.temporaryDirectory = temporaryDirectory;
        exitHook = temporaryDirectory == null ? null : new Thread(this::closeAtExit, "cairn-exit");
    }

    /**
     * Opens a store with the default profile, which fsyncs every write before acknowledging it. Throws the same exceptions as
     * {@link StorageEngine#launch}.
     *
     * @param directory the data directory; created if missing.
     */
    public static Cairn open(final Path directory) {
        return open(new EngineContext().dataDirectory(directory));
    }

    /** Opens a store with the given profile and settings, as a single node or as a cluster member. */
    public static Cairn open(final EngineContext context) {
        return launch(context, null);
    }

    /** Like {@link #openReadOnly(EngineContext)}, with the default profile. */
    public static KeyValueStore openReadOnly(final Path directory) {
        return openReadOnly(new EngineContext().dataDirectory(directory));
    }

    /**
     * Opens the key-value store of a running, stopped or killed single node without changing any file, so it may be on a read-only file system. It
     * shows one state, with every write that was acknowledged before the call, and under {@code durability=group} with none that a crash could undo.
     * For a newer state, open it again. Keys expire as in a running node, and writes fail with {@code READ_ONLY}. The caller must close the store.
     *
     * <p>It takes no lock, so a writer on this machine may run, start or stop meanwhile. It keeps the files of one snapshot open, and so their disk
     * space after the writer has deleted them. If those take more than the volume has free, a daemon thread closes them, and reads then throw an
     * {@link EngineException}.
     *
     * <p>The log after the last snapshot is replayed into memory. The pages that it changes may fill three quarters of {@code state.cache.size},
     * or by default of the cache budget of the process.
     *
     * <p>The directory may also be a backup, of a node or a cluster; {@link Backup#openUntil} reads it at an earlier point.
     *
     * @throws EngineException if there is no such store, or the log changes more than that.
     * @throws io.cairn.wal.io.StorageException of kind {@code LOCKED} on Windows, where readers and a writer refuse each other.
     * @throws io.cairn.wal.WalException if the log is damaged so that a writable open would refuse it; see {@link #salvage}.
     */
    public static KeyValueStore openReadOnly(final EngineContext context) {
        return openReadOnly(context, false, ApiEvents::onReadOnlyWarning, null);
    }

    /**
     * Like {@link #openReadOnly(EngineContext)}, but reads as much of a damaged directory as it can verify. The store may lack acknowledged
     * writes. A read of a lost key throws, and {@link KeyValueStore#exportTo} leaves those keys out. A salvage and a writer refuse each other.
     *
     * @param onWarning receives one line for each piece of damage, each lost range of keys, and each run of entries that is missing or not applied.
     */
    public static KeyValueStore salvage(final EngineContext context, final Consumer<String> onWarning) {
        return openReadOnly(context, true, Objects.requireNonNull(onWarning, "onWarning"), null);
    }

    static KeyValueStore openReadOnly(
        final EngineContext context, final boolean isSalvaging, final Consumer<String> onWarning, final ReadPoint until) {
        LibraryVersions.check(false);
        LibraryVersions.checkCompression();
        JvmFlags.check();
        final NodeSettings settings = context.conclude();
        final ReadOnlyNode node =
            ReadOnlyNode.open(settings.dataDirectory(), settings.configuration(), settings.storageIo(), settings.epochClock(), isSalvaging, until);
        node.onWarning(onWarning);
        settings.configuration().inputWarnings().forEach(ApiEvents::onReadOnlyWarning);
        return EmbeddedKeyValueStore.readOnly(node, node);
    }

    /**
     * Opens an empty store for tests, in a new directory under {@code java.io.tmpdir} that is deleted on close. A shutdown hook closes it
     * when the JVM exits. It runs the normal engine with small files and without fsync, and ignores system properties that set directories or a port.
     */
    public static Cairn temporary() {
        final Path directory;
        try {
            directory = Files.createTempDirectory("cairn-temporary-");
        } catch (final IOException ex) {
            throw new EngineException("no directory can be created in " + System.getProperty("java.io.tmpdir") + ": set -Djava.io.tmpdir", ex);
        }
        final EngineContext context = new EngineContext().dataDirectory(directory).profile("small")
            .set(ConfigKeys.DURABILITY, "os").set(ConfigKeys.SNAPSHOT_CLOSE_TIMEOUT, "0").set(ConfigKeys.PROMETHEUS_PORT, "0");
        DIRECTORIES.forEach(key -> context.set(key, ""));
        final Cairn cairn = launch(context, directory);
        try {
            Runtime.getRuntime().addShutdownHook(cairn.exitHook);
        } catch (final IllegalStateException isExiting) {
            // The caller is itself a shutdown hook, and must close the store.
        }
        return cairn;
    }

    private static Cairn launch(final EngineContext context, final Path temporaryDirectory) {
        StorageEngine engine = null;
        try {
            engine = StorageEngine.launch(context);
            return new Cairn(engine, engine.keyValueStore(), temporaryDirectory);
        } catch (final RuntimeException | Error ex) {
            CloseHelper.quietCloseAll(engine, () -> delete(temporaryDirectory));
            throw ex;
        }
    }

    private static void delete(final Path directory) {
        if (directory != null) {
            IoUtil.delete(directory.toFile(), false);
        }
    }

    /** Returns the underlying engine, for backups, change streams and status. Closing this object closes the engine. */
    public StorageEngine engine() {
        return engine;
    }

    @Override
    public CompletableFuture<KeyValueTable> tableAsync(final String name) {
        return store.tableAsync(name);
    }

    @Override
    public KeyValueTable table(final String name) {
        return store.table(name);
    }

    @Override
    public CompletableFuture<KeyValueTable> createTableAsync(final String name) {
        return store.createTableAsync(name);
    }

    @Override
    public KeyValueTable createTable(final String name) {
        return store.createTable(name);
    }

    @Override
    public CompletableFuture<Boolean> dropTableAsync(final String name) {
        return store.dropTableAsync(name);
    }

    @Override
    public boolean dropTable(final String name) {
        return store.dropTable(name);
    }

    @Override
    public CompletableFuture<List<String>> tableNamesAsync() {
        return store.tableNamesAsync();
    }

    @Override
    public List<String> tableNames() {
        return store.tableNames();
    }

    @Override
    public CompletableFuture<BatchResult> writeAsync(final WriteBatch batch) {
        return store.writeAsync(batch);
    }

    @Override
    public BatchResult write(final WriteBatch batch) {
        return store.write(batch);
    }

    @Override
    public OpenTransaction begin() {
        return store.begin();
    }

    @Override
    public <T> T transaction(final Function<Transaction, T> body) {
        return store.transaction(body);
    }

    @Override
    public <T> T speculativeTransaction(final Function<Transaction, T> body) {
        return store.speculativeTransaction(body);
    }

    @Override
    public BulkLoader bulkLoader(final BulkLoader.Options options) {
        return store.bulkLoader(options);
    }

    @Override
    public ExportSummary exportTo(final OutputStream out) throws IOException {
        return store.exportTo(out);
    }

    @Override
    public ExportSummary exportTablesTo(final OutputStream out, final Collection<String> tables) throws IOException {
        return store.exportTablesTo(out, tables);
    }

    @Override
    public ExportSummary importFrom(final InputStream in, final boolean merge) throws IOException {
        return store.importFrom(in, merge);
    }

    @Override
    public ExportSummary importTablesFrom(final InputStream in, final Collection<String> tables, final boolean merge) throws IOException {
        return store.importTablesFrom(in, tables, merge);
    }

    /** {@inheritDoc} Closing the view leaves the engine open. */
    @Override
    public KeyValueStore withTimeout(final Duration timeout) {
        return store.withTimeout(timeout);
    }

    @Override
    public KeyValueStore pin() {
        return store.pin();
    }

    @Override
    public long sync() {
        return store.sync();
    }

    @Override
    public long put(final byte[] key, final byte[] value) {
        return store.put(key, value);
    }

    @Override
    public long put(final byte[] key, final byte[] value, final Duration timeToLive) {
        return store.put(key, value, timeToLive);
    }

    @Override
    public CompletableFuture<Long> putAsync(final byte[] key, final byte[] value, final Duration timeToLive) {
        return store.putAsync(key, value, timeToLive);
    }

    @Override
    public CompletableFuture<Boolean> putIfAbsentAsync(final byte[] key, final byte[] value, final Duration timeToLive) {
        return store.putIfAbsentAsync(key, value, timeToLive);
    }

    @Override
    public byte[] get(final byte[] key) {
        return store.get(key);
    }

    @Override
    public int getInto(
        final DirectBuffer key, final int keyOffset, final int keyLength, final MutableDirectBuffer value, final int valueOffset,
        final int valueCapacity) {
        return store.getInto(key, keyOffset, keyLength, value, valueOffset, valueCapacity);
    }

    @Override
    public long put(
        final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value, final int valueOffset, final int valueLength,
        final Duration timeToLive) {
        return store.put(key, keyOffset, keyLength, value, valueOffset, valueLength, timeToLive);
    }

    @Override
    public boolean deleteKey(final DirectBuffer key, final int keyOffset, final int keyLength) {
        return store.deleteKey(key, keyOffset, keyLength);
    }

    @Override
    public CompletableFuture<byte[]> getAsync(final byte[] key) {
        return store.getAsync(key);
    }

    @Override
    public CompletableFuture<List<byte[]>> multiGetAsync(final List<byte[]> keys) {
        return store.multiGetAsync(keys);
    }

    @Override
    public CompletableFuture<Row> getRowAsync(final byte[] key) {
        return store.getRowAsync(key);
    }

    @Override
    public CompletableFuture<Boolean> deleteAsync(final byte[] key) {
        return store.deleteAsync(key);
    }

    @Override
    public CompletableFuture<RangeRemoval> deleteRangeAsync(final byte[] from, final byte[] to, final int keysMax) {
        return store.deleteRangeAsync(from, to, keysMax);
    }

    @Override
    public CompletableFuture<Boolean> compareAndSetAsync(final byte[] key, final byte[] expected, final byte[] value, final Duration timeToLive) {
        return store.compareAndSetAsync(key, expected, value, timeToLive);
    }

    @Override
    public CompletableFuture<Long> incrementAsync(final byte[] key, final long delta) {
        return store.incrementAsync(key, delta);
    }

    @Override
    public CompletableFuture<Page> pageAsync(final KeyRange range) {
        return store.pageAsync(range);
    }

    @Override
    public CompletableFuture<List<Row>> scanAsync(final KeyRange range) {
        return store.scanAsync(range);
    }

    @Override
    public List<byte[]> scanKeys(final KeyRange range) {
        return store.scanKeys(range);
    }

    @Override
    public Page pageKeys(final KeyRange range) {
        return store.pageKeys(range);
    }

    @Override
    public SizeEstimate estimateSize(final KeyRange range) {
        return store.estimateSize(range);
    }

    @Override
    public CompletableFuture<Long> countAsync() {
        return countAsync(KeyRange.all());
    }

    @Override
    public CompletableFuture<Long> countAsync(final KeyRange range) {
        return store.countAsync(range);
    }

    @Override
    public boolean containsKey(final byte[] key) {
        return store.containsKey(key);
    }

    @Override
    public RowIterator iterate(final KeyRange range) {
        return store.iterate(range);
    }

    @Override
    public <T> T call(final Function<KeyValueTable, CompletableFuture<T>> request) {
        return store.call(request);
    }

    @Override
    public <T> T await(final CompletableFuture<T> future) {
        return store.await(future);
    }

    /**
     * Waits for requests in flight, then closes the engine. A closed store keeps under a mebibyte of heap for as long as the application refers to it
     * or to its tables.
     */
    @Override
    public void close() {
        CloseHelper.closeAll(store, engine, () -> delete(temporaryDirectory), this::removeExitHook);
    }

    private void removeExitHook() {
        try {
            if (exitHook != null) {
                Runtime.getRuntime().removeShutdownHook(exitHook);
            }
        } catch (final IllegalStateException isExiting) {
            // The hook is running or about to, and closing twice is harmless.
        }
    }

    /** The wait is bounded, because the thread that called {@code System.exit} may be one that closing waits for. */
    private void closeAtExit() {
        final Thread closer = Threads.daemon(() -> CloseHelper.quietCloseAll(store, engine), "cairn-close");
        closer.start();
        Threads.join(closer, EXIT_WAIT_MS);
        IoUtil.delete(temporaryDirectory.toFile(), true);
    }
}

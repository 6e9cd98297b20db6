package io.cairn.engine.client;

import io.cairn.engine.client.typed.IndexDefinition;
import io.cairn.engine.client.typed.TypedTables;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A thread-safe key-value store with blocking and asynchronous operations. Embedded engines and remote clients both implement it. The store itself
 * acts as the default table, and also creates and opens named tables.
 *
 * <pre>{@code
 * KeyValueTable users = store.createTable("users");
 * users.put(id, profile, Duration.ofHours(1));
 * List<KeyValueTable.Row> newest = users.scan(KeyRange.all().reversed().atMost(10));
 * store.write(new WriteBatch().ifAbsent(users.id(), other).put(users.id(), other, profile).delete(users.id(), id));
 * }</pre>
 *
 * <p>A command takes effect at most once. A store that may have to send it again, such as a remote one, uses a session for that, and reopens an
 * expired session automatically. In the threading mode {@code callers}, the default of a single node, stores need no session.
 *
 * <p>Errors are described in {@link KeyValueTable}. Once the engine is closed or has failed, every operation fails with {@link ReplyStatus#CLOSED}.
 *
 * <h2>When a read waits</h2>
 *
 * <p>In an embedded store, gets, {@link #multiGet}, scans and {@link #count} run on the caller's thread, without a lock, and do not wait for the
 * fsyncs of other threads. On a cluster member they first ask the leader what is committed. A read can wait in the following cases.
 *
 * <p><b>After an asynchronous write of the same store.</b> A read sees such writes from any thread, so it waits for those that may change its result.
 * To avoid that, read through a second store of the same engine or {@code CairnClient}.
 * <ul>
 * <li>A write of one key, or a batch, delays gets and {@code multiGet} of its keys. It also delays scans, iterators, {@code count} and
 *     {@code estimateSize} of its tables.</li>
 * <li>A range delete, or a batch of more than about 250 keys, delays all reads of its tables.</li>
 * <li>Creating or dropping a table delays all reads.</li>
 * <li>Any write delays exports, reads of secondary indexes, and a transaction or {@code multiGet} that pins a version.</li>
 * </ul>
 *
 * <p><b>In the engine's queue.</b> These reads are queued with the writes, and so can wait for an fsync or a large batch:
 * <ul>
 * <li>those that wait for an asynchronous write;</li>
 * <li>{@code estimateSize}, and the lookup of a table by its name;</li>
 * <li>the question to the leader, and on a cluster member also asynchronous reads and those with a timeout;</li>
 * <li>all reads in invoker mode;</li>
 * <li>reads through {@link #withTimeout} that may need the disk. While the state exceeds the cache, or the cache warms up, that is every read
 *     except a get of a cached value of up to one page;</li>
 * <li>reads that keep conflicting with writes, and those that find a damaged page, which wait until the state is rebuilt.</li>
 * </ul>
 *
 * <p><b>For a version.</b> A pin, a read view, an export and an iterator need a pinned version. So do a transaction, scan, {@code multiGet} or
 * {@code count} that cannot read one state otherwise. The caller takes it itself, and waits only for the end of a write that is being applied, or
 * until up to sixteen buffered puts have entered their trees. With a timeout, it first waits in the engine's queue.
 *
 * <p><b>For a page.</b> A read waits for the disk if its page is not in the cache, and briefly while the cache is short of memory. It also waits
 * while a small write changes the page.
 *
 * <p><b>For the application.</b> An asynchronous read pauses while callbacks fall behind. A read that bypasses a speculative transaction
 * from within its body waits for the commits whose writes that body has already seen.
 *
 * <p><b>During a large batch or range delete.</b> While it is applied, reads, index lookups, iterators and {@link #pin} normally answer at once, from
 * the state before it. These are the exceptions:
 * <ul>
 * <li>All reads may wait if the memory or {@code state.memory.max} has no room for a copy of the changed pages.</li>
 * <li>On a cluster member, a read waits for a batch that is already committed.</li>
 * <li>The first read after a time without reads may wait for one batch of a few thousand rows.</li>
 * </ul>
 */
public interface KeyValueStore extends KeyValueTable, AutoCloseable {
    /** The name of the default table, which always exists. */
    String DEFAULT_TABLE = "default";
    /** The table in which {@link #table(String, KeyCodec, Codec)} records the names of codecs, by table name (docs/formats/codecs.md). */
    String CODECS_TABLE = "cairn.codecs";
    /** The table that holds the secondary indexes of all typed tables (docs/formats/indexes.md). Writing to it fails with {@code RESERVED_TABLE}. */
    String INDEXES_TABLE = "cairn.indexes";

    @Override
    default String name() {
        return DEFAULT_TABLE;
    }

    @Override
    default int id() {
        return AsyncKeyValue.DEFAULT_TABLE;
    }

    @Override
    default KeyValueStore store() {
        return this;
    }

    /**
     * Opens an existing table.
     *
     * @param name the table's name, or {@link #DEFAULT_TABLE}.
     * @throws KeyValueException with {@code UNKNOWN_TABLE} if the table does not exist.
     */
    default KeyValueTable table(final String name) {
        return await(tableAsync(name));
    }

    /**
     * Creates or opens a table of objects. The first call records the {@linkplain Codec#name() names} of the codecs, also for an existing table, and
     * later calls refuse other names. A store that accepts no writes, or has no room for {@link #CODECS_TABLE}, opens a table without recording them.
     *
     * @param name a name as for {@link #createTable}, or {@link #DEFAULT_TABLE}.
     * @throws IllegalArgumentException if a codec has no name, or the table has other codecs.
     */
    default <K, V> TypedTable<K, V> table(final String name, final KeyCodec<K> keys, final Codec<V> values) {
        return table(name, keys, values, List.of());
    }

    /**
     * Like {@link #table(String, KeyCodec, Codec)}, with secondary indexes that all writes of the result maintain. A new index is recorded, and built
     * from the existing rows before this returns, unless it is {@linkplain Index#deferred deferred}. If a complete unique index is not among the
     * given ones, the result refuses writes with an {@link IllegalStateException}.
     *
     * @throws IllegalArgumentException also if an index is recorded with another definition.
     * @throws DuplicateKeyException if the rows do not fit a new unique index. The indexes that this call added are then dropped again.
     */
    default <K, V> TypedTable<K, V> table(
        final String name, final KeyCodec<K> keys, final Codec<V> values, final List<? extends Index<V, ?>> indexes) {
        final List<IndexDefinition<V, ?>> definitions = indexes.stream().<IndexDefinition<V, ?>>map(Index::definition).toList();
        final TypedTables.Opened<K, V> opened = TypedTables.of(this).open(this, name, keys, values, definitions);
        return new TypedTable<>(opened.rows(), opened.indexes());
    }

    /**
     * Creates a named table, or opens it if it exists.
     *
     * @param name 1 to 64 printable ASCII characters without spaces, not beginning with {@code $}.
     */
    default KeyValueTable createTable(final String name) {
        return await(createTableAsync(name));
    }

    /**
     * Drops a named table, with all its keys and indexes. The default table cannot be dropped.
     *
     * @return true if the table existed.
     */
    default boolean dropTable(final String name) {
        return await(dropTableAsync(name));
    }

    /**
     * Returns the names of the application's tables: the default table first, then the others in order of creation. It leaves out those in which
     * Cairn keeps codecs, indexes and locks.
     */
    default List<String> tableNames() {
        return await(tableNamesAsync());
    }

    /**
     * Writes a batch atomically. The batch may span tables, and is copied before the call returns.
     *
     * @return whether the batch was applied and, if not, which condition failed.
     */
    default BatchResult write(final WriteBatch batch) {
        return await(writeAsync(batch));
    }

    /** Asynchronous form of {@link #table}. */
    CompletableFuture<KeyValueTable> tableAsync(String name);

    /** Asynchronous form of {@link #createTable}. */
    CompletableFuture<KeyValueTable> createTableAsync(String name);

    /** Asynchronous form of {@link #dropTable}. */
    CompletableFuture<Boolean> dropTableAsync(String name);

    /** Asynchronous form of {@link #tableNames}. */
    CompletableFuture<List<String>> tableNamesAsync();

    /** Asynchronous form of {@link #write}. */
    CompletableFuture<BatchResult> writeAsync(WriteBatch batch);

    /**
     * Runs a serializable, optimistic transaction over any keys and tables. If data that the body read has changed by commit time, the body runs
     * again, up to 64 times, so it must have no other side effects. An attempt that will be retried sees only committed values, but they may be
     * inconsistent; its result or exception is discarded. An exception from any other attempt aborts the transaction.
     *
     * <p>If the body's thread writes to the same engine or cluster through a store, table or client instead of the transaction, that call throws
     * {@link IllegalStateException} and has no effect. The body may open and create tables.
     *
     * <p>Transactions of one engine or {@code CairnClient} that contend for a key take turns. A read-only attempt logs nothing and may
     * read any amount of data. If its reads may have seen different versions, it runs again on a pinned version, like the one {@link #iterate} uses.
     * If no member can pin a version, it validates its reads by logging them as conditions.
     *
     * @param body receives the default table; {@link Transaction#table} gives access to the others.
     * @param <T> the type of the result.
     * @return the body's result in the attempt that committed.
     * @throws KeyValueException with {@code NOT_MATCHED} if every attempt conflicted, or after 60 s in the queue; otherwise as for {@link #write}.
     * @throws IllegalStateException if called inside another transaction on the same engine or cluster.
     */
    <T> T transaction(Function<Transaction, T> body);

    /**
     * Runs a {@linkplain #transaction transaction} whose body <b>may see uncommitted values</b>, so that such transactions on one key share their
     * fsyncs. So may the codecs and index functions that it calls. If those values do not commit, the attempt's writes, result and exception are
     * discarded, and the body runs again.
     *
     * <p>The body must get all stored data through its {@link Transaction}, and must hand nothing that it reads to another thread, cache or system.
     * Those may not yet have the rows to which such a value refers, and Cairn cannot detect that.
     *
     * <p>Only {@code get}, {@code getRow}, {@code multiGet} and {@code increment} gain from this. A body is no faster than an ordinary one if it
     * scans, iterates, looks up an index, writes to a table with a unique index, or reads through {@link Transaction#unchecked} or the store itself.
     * Open tables beforehand, and look up indexes only through {@link TableIndex#in}, because a lookup without it throws.
     *
     * @throws IllegalStateException if the body's thread writes to any store past the transaction, or runs another body. That call has no effect.
     */
    default <T> T speculativeTransaction(final Function<Transaction, T> body) {
        return transaction(body);
    }

    /**
     * Begins a serializable transaction that the caller commits, or rolls back by closing it. It belongs to no thread, so a thread may have several,
     * and may write or run other transactions beside them.
     */
    OpenTransaction begin();

    /** Runs a {@linkplain #transaction transaction} that has no result. */
    default void runTransaction(final Consumer<Transaction> body) {
        Objects.requireNonNull(body, "body");
        transaction(transaction -> {
            body.accept(transaction);
            return null;
        });
    }

    /**
     * Returns a read-only store that shows one version of all tables, which includes every write acknowledged before this call. Any number of threads
     * and iterators may read it at once. Open tables, also typed and indexed ones, through the result. Its keys do not expire, and its asynchronous
     * reads run on the caller's thread.
     *
     * <p>Close it promptly, because its pages cannot be reused. Closing this store closes it too, and its reads then fail with
     * {@link ReplyStatus#CLOSED}. If the member that holds a remote version is lost, they fail with {@link ReplyStatus#UNAVAILABLE}.
     *
     * @throws KeyValueException if no member can pin a version, as for {@link #iterate}.
     */
    KeyValueStore pin();

    /**
     * Waits until all acknowledged writes, and all writes made through this store, are fsynced on this node or on a majority of the cluster. Needed
     * only with {@code durability=os} or {@code interval}.
     *
     * @return the log index up to which all entries are durable.
     */
    long sync();

    /** Returns a loader that writes many rows in any order, much faster than batches do once the data exceeds memory. The caller must close it. */
    default BulkLoader bulkLoader() {
        return bulkLoader(BulkLoader.Options.DEFAULT);
    }

    /** Like {@link #bulkLoader()}, with the given memory and spill directory. */
    BulkLoader bulkLoader(BulkLoader.Options options);

    /**
     * Writes all tables, keys, values and expiry times of one consistent state, in the format of {@code cairn export}, while the store keeps serving.
     * The state is pinned as for {@link #iterate}, and includes every write acknowledged before this call. The stream is flushed but not closed.
     */
    ExportSummary exportTo(OutputStream out) throws IOException;

    /**
     * Like {@link #exportTo}, for the named tables and their codecs.
     *
     * @throws KeyValueException with {@code UNKNOWN_TABLE}, before anything is written, if one of them does not exist.
     * @throws IllegalArgumentException if there is no name, or that of one of Cairn's own tables.
     */
    ExportSummary exportTablesTo(OutputStream out, Collection<String> tables) throws IOException;

    /**
     * Writes the rows of an export, which may be compressed with gzip, and waits until they are durable. Each row is verified before it is written.
     * The import is not atomic: if it fails, the earlier rows stay, and it can be repeated as a merge. The stream is read to its end but not closed.
     *
     * @param merge true to accept tables that have keys. The export's values replace those of the same keys.
     * @throws IOException also if the input is not an export, or is truncated or damaged.
     * @throws IllegalStateException if a table has keys and this is no merge.
     * @throws IllegalArgumentException if a table has other codecs than in the export.
     */
    ExportSummary importFrom(InputStream in, boolean merge) throws IOException;

    /**
     * Like {@link #importFrom}, for the named tables and their codecs. The store's other tables stay as they are, and may have keys.
     *
     * @throws KeyValueException with {@code UNKNOWN_TABLE} if the export lacks one of them. The others have then been written.
     * @throws IllegalArgumentException also if there is no name, or that of one of Cairn's own tables.
     */
    ExportSummary importTablesFrom(InputStream in, Collection<String> tables, boolean merge) throws IOException;

    /**
     * Returns a view of this store whose requests fail with {@link ReplyStatus#UNKNOWN} after a timeout, also those of its tables, futures and
     * transactions. A write that timed out may still take effect, but not after a later write of its thread. The limit is for each request, of which
     * a scan or transaction makes several. On a remote store it also covers pins and iterators; an embedded store reads those on the caller's thread.
     * On a single node, reads of what is in memory run on the caller's thread too. Other calls pass through the engine's threads, which costs some
     * latency. A large read that is repeated on a pinned version counts as one request, unless it is remote and blocking. Closing either the view or
     * this store closes both.
     */
    KeyValueStore withTimeout(Duration timeout);

    /** Waits for requests in flight and closes this store; the engine stays open. In an outage, a remote store waits only briefly for reads. */
    @Override
    void close();
}

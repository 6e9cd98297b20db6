package io.cairn.engine.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A key-value store with blocking calls and futures, safe for use by any number of threads. Embedded engines and (remote)
 * clusters offer this same interface. The store is its own default table; named ones are created and opened here.
 *
 * <pre>{@code
 * KeyValueTable users = store.createTable("users");
 * users.put(id, profile, Duration.ofHours(1));
 * List<KeyValueTable.Row> newest = users.scan(KeyRange.all().reversed().limit(10));
 * store.write(new WriteBatch().ifAbsent(users.id(), other).put(users.id(), other, profile).delete(users.id(), id));
 * }</pre>
 *
 * <p>Every command runs in a session, so that it takes effect once. An expired session is reopened automatically.
 *
 * <p>Errors: see {@link KeyValueTable}. Once the engine is closed or has failed, everything answers {@link ReplyStatus#CLOSED}.
 */
public interface KeyValueStore extends KeyValueTable, AutoCloseable {
    /** Name of the default table, which is always there. */
    String DEFAULT_TABLE = "default";

    @Override
    default String name() {
        return DEFAULT_TABLE;
    }

    @Override
    default int id() {
        return AsyncKeyValue.DEFAULT_TABLE;
    }

    /**
     * Open a named table.
     *
     * @param name of the table; {@link #DEFAULT_TABLE} for the default table.
     * @return the table.
     * @throws KeyValueException {@code UNKNOWN_TABLE} when it was not created.
     */
    default KeyValueTable table(final String name) {
        return await(tableAsync(name));
    }

    /**
     * Create a named table, or open it if it exists.
     *
     * @param name 1 to 64 printable ASCII characters, not beginning with {@code $}.
     * @return the table.
     */
    default KeyValueTable createTable(final String name) {
        return await(createTableAsync(name));
    }

    /**
     * Remove a named table and all its keys. The default table stays.
     *
     * @param name of the table.
     * @return true if it existed.
     */
    default boolean dropTable(final String name) {
        return await(dropTableAsync(name));
    }

    /** @return names of all tables, the default table first, then in the order in which they were created. */
    default List<String> tableNames() {
        return await(tableNamesAsync());
    }

    /**
     * Write a batch atomically.
     *
     * @param batch of any tables; copied before the call returns.
     * @return whether it took effect, and which condition did not hold otherwise.
     */
    default BatchResult write(final WriteBatch batch) {
        return await(writeAsync(batch));
    }

    /**
     * As {@link #table}.
     *
     * @param name of the table.
     * @return completes with the table.
     */
    CompletableFuture<KeyValueTable> tableAsync(String name);

    /**
     * As {@link #createTable}.
     *
     * @param name of the table.
     * @return completes with the table.
     */
    CompletableFuture<KeyValueTable> createTableAsync(String name);

    /**
     * As {@link #dropTable}.
     *
     * @param name of the table.
     * @return completes with whether it existed.
     */
    CompletableFuture<Boolean> dropTableAsync(String name);

    /**
     * As {@link #tableNames}.
     *
     * @return completes with the names.
     */
    CompletableFuture<List<String>> tableNamesAsync();

    /**
     * As {@link #write}.
     *
     * @param batch of any tables.
     * @return completes with its result.
     */
    CompletableFuture<BatchResult> writeAsync(WriteBatch batch);

    /**
     * Runs a serializable, optimistic transaction over any keys and tables. If something that the body read has changed by the time of the commit,
     * the body runs again, up to 64 times. So it must have no other side effects. An attempt that is going to be repeated may see values of different
     * moments; its result or exception is discarded. An exception of any other attempt aborts the transaction.
     * <p>
     * Transactions of one engine or {@code CairnClient} that contend for a key take turns, oldest first. An attempt that writes nothing logs nothing
     * and may read any amount; if its reads may span versions, it runs again on a pinned one, as {@link #iterate} uses. If no member can pin one,
     * it logs its reads as conditions instead.
     *
     * @param body gets the default table; {@link Transaction#table} gives the others.
     * @param <T>  type of the result.
     * @return what the body returned in the attempt that committed.
     * @throws KeyValueException {@code NOT_MATCHED} if every attempt conflicted, or after 60 s of waiting for its turn; otherwise as {@link #write}.
     * @throws IllegalStateException if it is called inside the body of another transaction on the same engine or cluster.
     */
    default <T> T transaction(final Function<Transaction, T> body) {
        throw new UnsupportedOperationException("this store has no transactions");
    }

    /**
     * Waits until every write that was acknowledged, or made through this store, is fsynced on this node or on a majority of the cluster. Needed
     * only with {@code durability=os} or {@code interval}.
     *
     * @return the log index up to which everything is durable.
     */
    default long sync() {
        throw new UnsupportedOperationException("this store cannot sync");
    }

    /** Waits for requests in flight and closes this store; the engine stays open. */
    @Override
    void close();
}

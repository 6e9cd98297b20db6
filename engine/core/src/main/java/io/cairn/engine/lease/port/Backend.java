package io.cairn.engine.lease.port;

import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;

import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** An embedded engine or a remote client, as leases, locks and caches use it. Thread-safe. */
public interface Backend extends AutoCloseable {
    /** The keys with a prefix, as of the entry at {@code index}. Its term is 0 if the member is too old to tell. */
    record Loaded(int tableId, long historyId, long index, long term, NavigableMap<byte[], byte[]> rows) {
    }

    Scheduler scheduler();

    /** Returns the store, for the calls that take the application's tables or transactions. */
    KeyValueStore store();

    /** Returns a client whose commands follow the application's earlier ones, as a release must follow the writes under the lock. */
    MachineClient ordered();

    /** Like {@link #ordered()}, but each call fails with {@code UNKNOWN} after the timeout. */
    MachineClient ordered(long timeoutNs);

    /** Returns a client for small requests that must not wait behind the application's, such as renewals. */
    MachineClient urgent();

    /** Returns true if requests can go unanswered for long, so that a close must wait through {@link #awaitOnClose}. */
    default boolean isRemote() {
        return false;
    }

    /**
     * Waits for a future of {@link #ordered()} as long as a remote cluster answers, and the thread is not interrupted.
     *
     * @return false if the caller should not wait for the future.
     */
    default boolean awaitOnClose(final CompletableFuture<?> future) {
        return true;
    }

    /** Reads one version that has every acknowledged write. */
    Loaded load(String table, byte[] prefix);

    /**
     * Follows all events of the keys with a prefix.
     *
     * @param historyId the history that the index belongs to.
     * @param term the term that the entry before the index must have; 0 for any.
     */
    Watch watch(long fromIndex, long historyId, long term, int tableId, byte[] prefix, Consumer<KeyValueChange> consumer);

    long historyId();

    /** Discards the scheduled tasks, and waits for the requests in flight unless the store cannot be reached. */
    @Override
    void close();
}

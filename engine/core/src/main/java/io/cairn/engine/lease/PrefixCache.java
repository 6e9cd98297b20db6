package io.cairn.engine.lease;

import io.cairn.engine.CairnClient;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.lease.port.Backend;
import org.agrona.CloseHelper;

import java.time.Duration;
import java.util.Arrays;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * A copy on the heap of the keys with a prefix, such as a registry of services, which a thread keeps current. It survives outages, log compaction and
 * restores by loading the keys again. Readers see whole batches. A key with a time to live stays until the store has evicted it. Thread-safe.
 *
 * <p>The cache continually compares its position with the leader's, so it knows how old it can be at most. See {@link #staleness()}.
 */
public final class PrefixCache implements AutoCloseable {
    /** A healthy cache confirms its position about twice a second. */
    static final Duration STALE_AFTER = Duration.ofSeconds(2);

    private final Backend ownedBackend;
    private final PrefixFollower follower;
    private final Consumer<PrefixCache> listener;
    /** The staleness that the listener knows. Owned by the follower's thread. */
    private boolean wasStale;

    PrefixCache(final Backend backend, final boolean isOwned, final String table, final byte[] prefix, final Consumer<PrefixCache> listener) {
        this.listener = listener;
        ownedBackend = isOwned ? backend : null;
        follower = new PrefixFollower(backend, table, prefix.clone(), this::onProgress);
    }

    /**
     * Loads the keys of a cluster's table that have a prefix, and starts to follow them. Close the result before the client.
     *
     * @param listener called on the cache's thread, once at the start and whenever keys or {@link #isStale()} have changed.
     */
    public static PrefixCache open(final CairnClient client, final KeyValueTable table, final byte[] prefix, final Consumer<PrefixCache> listener) {
        return on(StoreBackend.of(client), table.name(), prefix, listener);
    }

    /** Like {@link #open(CairnClient, KeyValueTable, byte[], Consumer)}, for a single node. */
    public static PrefixCache open(final StorageEngine engine, final KeyValueTable table, final byte[] prefix, final Consumer<PrefixCache> listener) {
        return on(StoreBackend.of(engine), table.name(), prefix, listener);
    }

    /** The simulator calls this by reflection. */
    static PrefixCache on(final Backend backend, final String table, final byte[] prefix, final Consumer<PrefixCache> listener) {
        return new PrefixCache(backend, true, table, prefix, listener).start();
    }

    PrefixCache start() {
        try {
            follower.start();
            return this;
        } catch (final RuntimeException | OutOfMemoryError ex) {
            close();
            throw ex;
        }
    }

    private void onProgress(final boolean hasChanged) {
        final boolean isStale = isStale();
        if (hasChanged || isStale != wasStale) {
            wasStale = isStale;
            StateListeners.run(() -> listener.accept(this));
        }
    }

    /** Returns the cached value of a key, or null. */
    public byte[] get(final byte[] key) {
        final byte[] value = follower.read(rows -> rows.get(key));
        return value == null ? null : value.clone();
    }

    /** Returns a copy of all keys and values, in the order of the store. */
    public NavigableMap<byte[], byte[]> toMap() {
        final NavigableMap<byte[], byte[]> copy = new TreeMap<>(Arrays::compareUnsigned);
        return follower.read(rows -> {
            rows.forEach((key, value) -> copy.put(key.clone(), value.clone()));
            return copy;
        });
    }

    /** Returns a bound on the cache's age: it has every write that was acknowledged longer ago than this. It grows during an outage. */
    public Duration staleness() {
        return Duration.ofNanos(follower.stalenessNs());
    }

    /** Returns true if the {@link #staleness()} exceeds two seconds. */
    public boolean isStale() {
        return staleness().compareTo(STALE_AFTER) > 0;
    }

    /** Returns why the cache last failed to follow the store, or null if it has caught up since. It keeps trying. */
    public RuntimeException failure() {
        return follower.failure();
    }

    PrefixFollower follower() {
        return follower;
    }

    /** Stops following the store. The keys stay readable, and become stale. */
    @Override
    public void close() {
        follower.close();
        CloseHelper.close(ownedBackend);
    }
}

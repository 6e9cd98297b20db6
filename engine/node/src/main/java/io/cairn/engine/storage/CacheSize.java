package io.cairn.engine.storage;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.snapshot.store.CacheBudget;
import io.cairn.snapshot.store.PageCache;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.platform.ProcessMemory;

/**
 * Where a store's page caches get their size from.
 *
 * @param ownBytes the store's {@code state.cache.size}; 0 if it shares the budget.
 */
public record CacheSize(CacheBudget budget, long ownBytes) {
    /** A store on a simulated disk stands for a process of its own, so it shares nothing. */
    public static CacheSize of(final EffectiveConfiguration configuration, final StorageIo io) {
        final long bytes = ProcessMemory.budgetBytes();
        final CacheBudget budget = io.isSimulated() ? new CacheBudget(bytes) : CacheBudget.ofProcess(bytes);
        return new CacheSize(budget, configuration.sizeBytes(ConfigKeys.STATE_CACHE_SIZE));
    }

    /** Returns the size that the cache has if no other store is open. */
    public long bytesMax() {
        return ownBytes != 0 ? ownBytes : budget.totalBytes();
    }

    /** Makes a cache without arenas take its size from here, and returns it. */
    public PageCache applyTo(final PageCache cache) {
        cache.join(budget, ownBytes);
        return cache;
    }
}

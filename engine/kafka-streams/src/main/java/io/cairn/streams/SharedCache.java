package io.cairn.streams;

import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageDescriptor;
import io.cairn.snapshot.store.PageCache;
import io.cairn.wal.io.system.Fallbacks;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.slf4j.LoggerFactory;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The page cache that all stores of this process share. A dirty page can be evicted only after a snapshot has written it, so dirty pages are limited
 * in two steps. When they fill half of the cache, the {@link SnapshotThread} snapshots the store with the most dirty pages. At three quarters,
 * writers take that snapshot themselves before they continue. Thread-safe.
 */
final class SharedCache {
    static final PageCache PAGES = new PageCache(StreamsSettings.MEMORY_MIN, PageDescriptor.PAGE_SIZE_DEFAULT, 4 << 20, true);

    /** Limits each store to 4 TiB. */
    private static final int PAGES_MAX = 1 << 30;
    private static final AtomicInteger FALLBACKS_LOGGED = new AtomicInteger();

    private SharedCache() {
    }

    static PageArena newArena() {
        final PageArena arena = PAGES.newArena(PAGES_MAX);
        // Log each platform fallback once per process, not once per store.
        final List<Fallbacks.Fallback> taken = Fallbacks.taken();
        for (int i = FALLBACKS_LOGGED.getAndAccumulate(taken.size(), Math::max); i < taken.size(); i++) {
            LoggerFactory.getLogger(SharedCache.class).warn(taken.get(i).message());
        }
        return arena;
    }

    static boolean needsSnapshot() {
        return PAGES.dirtyBytes() > PAGES.capacityBytes() / 2;
    }

    /** Returns true if the stores' pages do not all fit. The counts of other stores may be slightly out of date. */
    static boolean isExceeded() {
        return SnapshotThread.stores().stream().mapToLong(store -> store.pages().arena().livePages()).sum() * PAGES.pageSize() >
            PAGES.capacityBytes();
    }

    static boolean isFull() {
        return PAGES.isDirtyFull();
    }

    /**
     * Snapshots the stores with the most dirty pages until the cache has room for a write. The caller must not hold any store's lock. Throws if the
     * cache stays full because snapshots fail.
     */
    static void snapshotUntilNotFull() {
        if (!isFull()) {
            return;
        }
        ProcessorStateException failure = null;
        for (final StoreSnapshots store : dirtiestFirst(SnapshotThread.stores())) {
            try {
                store.saveIfFull();
            } catch (final ProcessorStateException ex) {
                failure = failure == null ? ex : failure;
            }
            if (!isFull()) {
                return;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    static List<StoreSnapshots> dirtiestFirst(final List<StoreSnapshots> stores) {
        return stores.stream()
            .map(store -> Map.entry(store, PAGES.dirtyBytes(store.pages().arena())))
            .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
            .map(Map.Entry::getKey)
            .toList();
    }
}

package io.cairn.streams;

import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageDescriptor;
import io.cairn.snapshot.store.CacheBudget;
import io.cairn.snapshot.store.PageCache;
import io.cairn.wal.io.system.Fallbacks;
import io.cairn.wal.platform.ProcessMemory;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.slf4j.LoggerFactory;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * The page cache that all Kafka Streams stores of this process share, and that takes its size from the {@link CacheBudget}. A dirty page can be
 * evicted only after a snapshot has written it, so dirty pages are limited in two steps. When they fill half of the cache, the {@link SnapshotThread}
 * snapshots the store with the most dirty pages. At three quarters, writers take that snapshot themselves before they continue.
 *
 * <p>Stores whose snapshots fail or are stuck count for at most three eighths, so that the others can go on. Their own writers see the whole amount.
 * Thread-safe.
 */
final class SharedCache {
    static final PageCache PAGES = new PageCache(StreamsSettings.MEMORY_MIN, PageDescriptor.PAGE_SIZE_DEFAULT, 4 << 20, true);

    /** Limits each store to 4 TiB. */
    private static final int PAGES_MAX = 1 << 30;
    private static final AtomicInteger FALLBACKS_LOGGED = new AtomicInteger();
    /** The open stores whose last snapshot failed. */
    private static final Set<StorePages> FAILING = new CopyOnWriteArraySet<>();

    private SharedCache() {
    }

    /** @param ownBytes the size of the cache, or 0 to share the process's budget. */
    static PageArena newArena(final long ownBytes) {
        PAGES.join(CacheBudget.ofProcess(ProcessMemory.budgetBytes()), ownBytes);
        final PageArena arena = PAGES.newArena(PAGES_MAX);
        // Log each platform fallback once per process, not once per store.
        final List<Fallbacks.Fallback> taken = Fallbacks.taken();
        for (int i = FALLBACKS_LOGGED.getAndAccumulate(taken.size(), Math::max); i < taken.size(); i++) {
            LoggerFactory.getLogger(SharedCache.class).warn(taken.get(i).message());
        }
        return arena;
    }

    static void setFailing(final StorePages store, final boolean isFailing) {
        if (isFailing) {
            FAILING.add(store);
        } else {
            FAILING.remove(store);
        }
    }

    /** Returns the dirty bytes of failing and stuck stores that do not count against the others. */
    private static long uncountedBytes() {
        final long failingBytes = FAILING.stream().mapToLong(store -> PAGES.dirtyBytes(store.arena())).sum();
        final long stuckBytes = stuckStores().filter(store -> !FAILING.contains(store)).mapToLong(store -> PAGES.dirtyBytes(store.arena())).sum();
        // Without the cap, the stores of one slow disk would each take more room in turn.
        return Math.max(0, failingBytes + Math.min(stuckBytes, PAGES.capacityBytes() / 4 * 3) - PAGES.capacityBytes() / 8 * 3);
    }

    private static Stream<StorePages> stuckStores() {
        return SnapshotThread.stores().stream().filter(StoreSnapshots::isStuck).map(StoreSnapshots::pages);
    }

    static boolean needsSnapshot() {
        final long excessBytes = PAGES.dirtyBytes() - PAGES.capacityBytes() / 2;
        return excessBytes > 0 && excessBytes > uncountedBytes();
    }

    /** Returns true if the stores' pages do not all fit. The counts of other stores may be slightly out of date. */
    static boolean isExceeded() {
        return SnapshotThread.stores().stream().mapToLong(store -> store.pages().arena().livePages()).sum() * PAGES.pageSize() >
            PAGES.assuredBytes();
    }

    /** Returns true if there is no room for a write to this store. */
    static boolean isFull(final StorePages writer) {
        final long roomBytes = PAGES.dirtyRoomBytes();
        return roomBytes <= 0 && (FAILING.contains(writer) || roomBytes + uncountedBytes() <= 0 || stuckStores().anyMatch(writer::equals));
    }

    /**
     * Snapshots the stores with the most dirty pages until the cache has room for a write. The caller must not hold any store's lock. Throws if the
     * cache stays full because the writer's own snapshot fails.
     */
    static void snapshotUntilNotFull(final StorePages writer) {
        if (!isFull(writer)) {
            return;
        }
        ProcessorStateException failure = null;
        for (final StoreSnapshots store : dirtiestFirst(SnapshotThread.stores())) {
            if (store.pages() == writer) {
                try {
                    store.saveIfFull(writer);
                } catch (final ProcessorStateException ex) {
                    failure = ex;
                }
            } else if (!FAILING.contains(store.pages()) && !store.isStuck()) {
                store.saveForOther(writer);
            }
            if (!isFull(writer)) {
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

package io.cairn.streams;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Limits how many iterators of one store pin a version of it. Iterators that the application never closes would retain an old copy of every modified
 * page, so the least recently used ones lose theirs. Guarded by the lock of the {@link StorePages}.
 */
final class PinnedIterators {
    static final int COUNT_MAX = 256;

    private static final Logger LOG = LoggerFactory.getLogger(PinnedIterators.class);
    /** This many iterators may stay pinned even when memory is short. */
    private static final int COUNT_MIN = 2;
    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(30);

    private final String store;
    private final BooleanSupplier isShortOfMemory;
    /** Maps each pinned iterator to the time of its last use, least recently used first. */
    private final Map<StoreIterator<?>, Long> iterators = new LinkedHashMap<>(16, 0.75f, true);
    private boolean hasWarned;

    PinnedIterators(final String store, final BooleanSupplier isShortOfMemory) {
        this.store = store;
        this.isShortOfMemory = isShortOfMemory;
    }

    void onUsed(final StoreIterator<?> iterator) {
        final long nowNs = System.nanoTime();
        iterators.put(iterator, nowNs);
        while (iterators.size() > COUNT_MIN) {
            final Map.Entry<StoreIterator<?>, Long> oldest = iterators.entrySet().iterator().next();
            if (iterators.size() <= COUNT_MAX && (nowNs - oldest.getValue() < IDLE_NS || !isShortOfMemory.getAsBoolean())) {
                return;
            }
            if (!hasWarned) {
                hasWarned = true;
                LOG.warn("Store {} has {} unfinished iterators, and the oldest will fail if it is used after a write: close iterators after use",
                    store, iterators.size());
            }
            oldest.getKey().loseVersion();
        }
    }

    void onReleased(final StoreIterator<?> iterator) {
        iterators.remove(iterator);
    }

    void releaseAll() {
        List.copyOf(iterators.keySet()).forEach(StoreIterator::loseVersion);
    }
}

package io.cairn.engine.storage;

import io.cairn.snapshot.store.PageCache;

import java.util.function.IntSupplier;

/**
 * The page count at which a store rejects writes. The page tables of all stores grow on one heap, so the limit also prevents running out of it, which
 * would stop the whole process. A store may use what the others leave, and in any case an eighth of an equal part. Thread-safe.
 */
final class StateLimit implements IntSupplier {
    /** The page tables use about 48 bytes of heap per page. Budgeting 64 limits them to three quarters of the heap. */
    private static final int HEAP_BYTES_PER_PAGE = 64;
    /** The heap that a process with one store needs regardless of the size of its state, and what each further store adds, in pages. */
    private static final long HEAP_BASE_BYTES = 32L << 20;
    private static final long STORE_PAGES = (512 << 10) / HEAP_BYTES_PER_PAGE;
    private static final int GUARANTEE_DIVISOR = 8;

    private final PageCache cache;
    private final int configuredPages;
    private final long heapPages;

    /** @param configuredPages what {@code state.memory.max} allows. */
    StateLimit(final PageCache cache, final int configuredPages, final long heapBytes) {
        this.cache = cache;
        this.configuredPages = configuredPages;
        heapPages = Math.max(heapBytes / 4, heapBytes - HEAP_BASE_BYTES) / HEAP_BYTES_PER_PAGE;
    }

    @Override
    public int getAsInt() {
        final int others = cache.otherCacheCount();
        final long leftPages = heapPages - cache.otherCachesPages() - others * STORE_PAGES;
        final long guaranteedPages = others == 0 ? 0 : heapPages / GUARANTEE_DIVISOR / (others + 1);
        return (int)Math.min(configuredPages, Math.max(leftPages, guaranteedPages));
    }
}

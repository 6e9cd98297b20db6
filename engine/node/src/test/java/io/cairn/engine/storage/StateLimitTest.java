package io.cairn.engine.storage;

import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.state.StateAdmission;
import io.cairn.snapshot.cache.CachedPages;
import io.cairn.snapshot.store.CacheBudget;
import io.cairn.snapshot.store.PageCache;
import org.junit.jupiter.api.Test;

import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The page tables of all stores share the heap. */
final class StateLimitTest {
    private static final long HEAP_BYTES = 48 << 20;
    private static final int HEAP_PAGES = 1 << 18;

    private final CacheSize size = new CacheSize(new CacheBudget(16 << 20), 0);
    private final PageCache cache = size.applyTo(new PageCache(size.bytesMax(), 4096));
    private final StateLimit limit = new StateLimit(cache, Integer.MAX_VALUE, HEAP_BYTES);

    private PageArena otherStoreOf(final int pages) {
        final PageArena arena = size.applyTo(new PageCache(size.bytesMax(), 4096)).newArena(Integer.MAX_VALUE - 8);
        IntStream.range(0, pages / CachedPages.EXTENT_PAGES).forEach(arena.memory()::addExtent);
        return arena;
    }

    @Test
    void shouldAdmitWhatTheOtherStoresLeave() {
        try (PageArena arena = cache.newArena(8 * HEAP_PAGES)) {
            final StateAdmission admission = StateAdmission.limitedBy(arena, limit);
            assertEquals(HEAP_PAGES, limit.getAsInt());
            final PageArena other = otherStoreOf(HEAP_PAGES / 2);
            assertTrue(admission.isFull(HEAP_PAGES / 2));
            assertFalse(admission.isFull(HEAP_PAGES / 3));
            other.close();
            assertFalse(admission.isFull(HEAP_PAGES / 2));
        }
    }

    @Test
    void shouldLetAStoreGoOnWhenAnotherHasFilledTheHeap() {
        final PageArena arena = cache.newArena(8 * HEAP_PAGES);
        final PageArena other = otherStoreOf(HEAP_PAGES);
        assertEquals(HEAP_PAGES / 16, limit.getAsInt());
        other.close();
        arena.close();
    }
}

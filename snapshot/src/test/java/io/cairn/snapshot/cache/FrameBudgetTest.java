package io.cairn.snapshot.cache;

import io.cairn.memory.AnonymousExtentSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Pools in one budget, none of which has a thread for its background work. */
final class FrameBudgetTest {
    private static final int PAGE_SIZE = 4096;
    private static final long MIB = 1 << 20;
    private static final long BUDGET = 32 * MIB;
    private static final long TOLERANCE = BUDGET / 16;

    private final FrameBudget budget = new FrameBudget(BUDGET);
    private final List<Store> stores = new ArrayList<>();

    private final class Store {
        final FramePool pool = new FramePool(new AnonymousExtentSource(false), 1 << 20, PAGE_SIZE, BUDGET, false);
        final CachedPages pages;
        int nextPageId;
        int signals;

        Store(final long ownBytes) {
            pool.shareOf(budget).ownBytes(ownBytes);
            pool.shareOf(budget).onSnapshotNeeded(() -> signals++);
            pages = new CachedPages(pool);
            stores.add(this);
        }

        /** Takes frames that can be evicted, or that stay dirty. */
        void take(final long bytes, final boolean isEvictable) {
            for (long i = 0; i < bytes / PAGE_SIZE; i++, nextPageId++) {
                if (nextPageId % CachedPages.EXTENT_PAGES == 0) {
                    pages.addExtent(nextPageId / CachedPages.EXTENT_PAGES);
                }
                pages.claim(nextPageId);
                if (isEvictable) {
                    pages.free(nextPageId);
                }
            }
        }

        void hit(final int count) {
            for (int i = 0; i < count; i++) {
                pages.exit(pages.enter());
            }
        }
    }

    @AfterEach
    void close() {
        stores.forEach(store -> store.pages.close());
        assertEquals(0, budget.cacheCount());
        assertEquals(0, budget.tablePages.get());
    }

    private void loadWithinBudget(final Store store, final long bytes) {
        for (long done = 0; done < bytes; done += MIB / 4) {
            store.take(MIB / 4, true);
            assertTrue(budget.usedBytes() <= BUDGET + TOLERANCE, budget.usedBytes() + " bytes");
        }
    }

    private static void assertHolds(final long bytes, final Store store) {
        assertEquals(bytes, store.pool.residentBytes(), 2.0 * TOLERANCE);
    }

    @Test
    void shouldGiveAPoolThatIsAloneTheWholeBudget() {
        final Store first = new Store(0);
        assertEquals(BUDGET, first.pool.capacityBytes());
        final Store second = new Store(0);
        loadWithinBudget(second, 2 * BUDGET);
        second.pages.close();
        assertEquals(BUDGET, first.pool.capacityBytes());
    }

    @Test
    void shouldLetABusyPoolTakeWhatIdleOnesHold() {
        for (int i = 0; i < 49; i++) {
            loadWithinBudget(new Store(0), i == 0 ? BUDGET : MIB / 4);
        }
        final Store busy = new Store(0);
        loadWithinBudget(busy, 3 * BUDGET);
        assertTrue(stores.get(0).pool.residentBytes() < MIB, stores.get(0).pool.residentBytes() + " bytes");
        assertTrue(busy.pool.residentBytes() > BUDGET / 2, busy.pool.residentBytes() + " bytes");
    }

    @Test
    void shouldTakeNothingFromAnIdlePoolWhileThereIsRoom() {
        final Store idle = new Store(0);
        idle.take(4 * MIB, false);
        loadWithinBudget(new Store(0), 4 * MIB);
        assertEquals(4 * MIB, idle.pool.residentBytes());
        assertEquals(0, idle.signals);
    }

    @Test
    void shouldLeaveHalfToAPoolWhoseReadsAllHit() {
        final Store reader = new Store(0);
        loadWithinBudget(reader, BUDGET);
        final Store later = new Store(0);
        for (int i = 0; i < 96; i++) {
            reader.hit(10_000);
            loadWithinBudget(later, MIB);
        }
        assertHolds(BUDGET / 2, reader);
        assertHolds(BUDGET / 2, later);
    }

    @Test
    void shouldKeepAnOwnSizeExactlyAndShareTheRest() {
        final Store sharing = new Store(0);
        loadWithinBudget(sharing, BUDGET);
        final Store own = new Store(12 * MIB);
        loadWithinBudget(own, BUDGET);
        loadWithinBudget(sharing, BUDGET);
        assertEquals(12 * MIB, own.pool.capacityBytes());
        assertEquals(BUDGET - 12 * MIB, sharing.pool.capacityBytes());
        assertEquals(2 * BUDGET, new Store(2 * BUDGET).pool.capacityBytes());
        assertEquals(16 * MIB, sharing.pool.capacityBytes());
    }

    @Test
    void shouldAskForASnapshotOfDirtyPagesAndCountThemUntilThen() {
        final Store dirty = new Store(0);
        dirty.take(10 * MIB, false);
        final Store busy = new Store(0);
        loadWithinBudget(busy, 3 * BUDGET);
        assertTrue(dirty.signals > 0 && dirty.pool.needsSnapshot());
        assertHolds(BUDGET - 10 * MIB, busy);
        for (int pageId = 0; pageId < dirty.nextPageId; pageId++) {
            dirty.pages.free(pageId);
        }
        loadWithinBudget(busy, BUDGET);
        assertHolds(BUDGET / 8 * 7, busy);
    }

    @Test
    void shouldAssureAnIdlePoolOfABusyOnesPartOfWhatCanBeEvicted() {
        final Store idle = new Store(0);
        final Store pinning = new Store(0);
        final Store busy = new Store(0);
        loadWithinBudget(busy, 2 * BUDGET);
        assertTrue(idle.pool.capacityBytes() < TOLERANCE);
        assertEquals(BUDGET / 2, idle.pool.shareOf(budget).assuredBytes(), 1.0 * TOLERANCE);

        pinning.take(BUDGET / 2, false);
        busy.take(3 * BUDGET, true);
        assertEquals(BUDGET / 4, idle.pool.shareOf(budget).assuredBytes(), 1.0 * TOLERANCE);
        assertEquals(BUDGET / 2, pinning.pool.shareOf(budget).assuredBytes(), 1.0 * TOLERANCE);

        idle.pool.shareOf(budget).ownBytes(MIB);
        assertEquals(MIB, idle.pool.shareOf(budget).assuredBytes());
    }

    @Test
    void shouldLeaveAQuarterBesideAPoolThatPinsMoreThanTheBudget() {
        new Store(0).take(BUDGET + 4 * MIB, false);
        final Store other = new Store(0);
        other.take(BUDGET, true);
        assertEquals(BUDGET / 4, other.pool.capacityBytes(), 1.0 * MIB);
    }

    @Test
    void shouldCountAPoolWithAStuckReadAndNotWaitForIt() {
        final Store stuck = new Store(0);
        loadWithinBudget(stuck, BUDGET / 2);
        final int guard = stuck.pages.enter();
        final Store other = new Store(0);
        other.take(3 * BUDGET, true);
        assertHolds(BUDGET / 2, other);
        stuck.pages.exit(guard);
        loadWithinBudget(other, 2 * BUDGET);
        assertHolds(BUDGET / 8 * 7, other);
    }

    @Test
    void shouldWarmOnlyIntoMemoryThatNobodyHolds() {
        loadWithinBudget(new Store(0), 2 * BUDGET);
        assertTrue(new Store(0).pool.availableBytes() <= TOLERANCE);
        assertEquals(15 * MIB / 2, new Store(8 * MIB).pool.availableBytes(), "an own size is there whatever the others hold");
    }

    @Test
    void shouldGiveRoomToAPoolThatChangesPagesWithoutTakingFrames() {
        final Store store = new Store(0);
        loadWithinBudget(store, 8 * MIB);
        for (int i = 0; i < 9; i++) {
            loadWithinBudget(new Store(0), MIB / 2);
        }
        final Store other = stores.get(1);
        for (int i = 0; i < BUDGET / PAGE_SIZE; i++) {
            other.pages.countChange();
        }
        for (int pageId = 0; pageId < store.nextPageId; pageId++) {
            store.pages.claim(pageId);
            store.pages.countChange();
        }
        assertFalse(store.pool.needsSnapshot(), store.pool.capacityBytes() + " bytes");
    }
}

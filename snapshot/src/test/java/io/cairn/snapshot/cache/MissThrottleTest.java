package io.cairn.snapshot.cache;

import io.cairn.memory.AnonymousExtentSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(60)
class MissThrottleTest {
    private static final int PAGE_SIZE = 512;
    private static final int CAPACITY_PAGES = 4096;
    private static final int PAGES = 3 * CAPACITY_PAGES;

    private final FramePool pool = new FramePool(new AnonymousExtentSource(false), 1 << 20, PAGE_SIZE, CAPACITY_PAGES * PAGE_SIZE, false);
    private final CachedPages pages = new CachedPages(pool);

    @AfterEach
    void close() {
        pages.close();
    }

    /** Each page takes a frame that can be evicted. */
    private void usePages(final int from, final int to) {
        for (int pageId = from; pageId < to; pageId++) {
            if (pageId % CachedPages.EXTENT_PAGES == 0) {
                pages.addExtent(pageId / CachedPages.EXTENT_PAGES);
            }
            pages.awaitFrames();
            final int guard = pages.enter();
            pages.claim(pageId);
            pages.free(pageId);
            pages.exit(guard);
        }
    }

    private static void awaitThrottled(final Thread thread) {
        while (!(LockSupport.getBlocker(thread) instanceof MissThrottle)) {
            assertTrue(thread.isAlive(), "the thread did not wait");
            Thread.yield();
        }
    }

    private void assertWithinCapacity() {
        assertTrue(pool.residentBytes() <= pool.capacityBytes(), pool.residentBytes() + " bytes");
    }

    @Test
    void shouldStayWithinTheCapacityWhenAReaderIsDescheduledInsideAGuard() throws InterruptedException {
        usePages(0, PAGES);
        final int guard = pages.enter();
        final AtomicBoolean isInterrupted = new AtomicBoolean();
        final Thread other = new Thread(() -> {
            Thread.currentThread().interrupt();
            usePages(PAGES, 2 * PAGES);
            isInterrupted.set(Thread.interrupted());
        });
        other.start();
        awaitThrottled(other);
        assertWithinCapacity();

        pages.exit(guard);
        other.join();

        assertWithinCapacity();
        assertTrue(isInterrupted.get());
    }

    @Test
    void shouldGrowInsteadOfDelayingABatch() {
        final int guard = pages.enter();
        pages.beginBatch();
        usePages(0, PAGES);
        pages.endBatch();
        assertTrue(pool.residentBytes() > pool.capacityBytes());
        assertTrue(pool.throttle.isEngaged());

        pages.exit(guard);
        pages.awaitFrames();
        assertFalse(pool.throttle.isEngaged());
    }

    @Test
    void shouldReuseFramesWhenAGuardWasAbandoned() {
        pages.abandonedGuards()[pages.enter()]++;
        usePages(0, PAGES);
        assertWithinCapacity();
    }

    @Test
    void shouldWaitOnlyOnceForAGracePeriodThatDoesNotEnd() {
        final GracePeriods grace = new GracePeriods();
        final AtomicInteger polls = new AtomicInteger();
        final MissThrottle throttle = new MissThrottle(grace, () -> polls.incrementAndGet() < 0, 0);
        throttle.engage();
        throttle.await();
        throttle.await();
        assertEquals(1, polls.get());

        grace.begin();
        throttle.await();
        assertEquals(2, polls.get());
    }
}

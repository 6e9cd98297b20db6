package io.cairn.engine.pipeline.local;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(60)
final class WriterLockTest {
    private final WriterLock lock = new WriterLock();
    private long guardedCount;

    private static <T> CompletableFuture<T> start(final Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, runnable -> new Thread(runnable).start());
    }

    @Test
    void shouldAdmitOneThreadAtATimeAndServeEachWhileOthersNeverPause() {
        final int threads = 8;
        final int countMin = 5_000;
        final AtomicInteger unfinished = new AtomicInteger(threads);
        final List<CompletableFuture<Long>> counts = IntStream.range(0, threads).mapToObj(thread -> start(() -> {
            final WriterLock.Waiter waiter = new WriterLock.Waiter();
            long count = 0;
            while (unfinished.get() > 0) {
                if (thread == 0) {
                    lock.lockForCycle();
                } else if (!lock.lock(waiter)) {
                    continue;
                }
                guardedCount++;
                assertTrue(lock.isHeldByCurrentThread());
                lock.unlock();
                unfinished.addAndGet(++count == countMin ? -1 : 0);
            }
            return count;
        })).toList();

        assertEquals(counts.stream().mapToLong(CompletableFuture::join).sum(), guardedCount);
        assertTrue(lock.tryLock(), "a reservation was left behind");
    }

    @Test
    void shouldLetADutyCycleSleepWhileTheLockIsHeldForLong() throws InterruptedException {
        assertTrue(lock.tryLock());
        final long startNs = System.nanoTime();
        final Thread cycle = new Thread(lock::lockForCycle);
        cycle.start();
        cycle.join(200);
        final long parks = ManagementFactory.getThreadMXBean().getThreadInfo(idOf(cycle)).getWaitedCount();
        final long heldMs = (System.nanoTime() - startNs) / 1_000_000;
        lock.unlock();
        cycle.join();
        assertTrue(parks <= heldMs / 10, parks + " parks in " + heldMs + " ms");
    }

    @SuppressWarnings("deprecation") // Thread.threadId() requires JDK 19.
    private static long idOf(final Thread thread) {
        return thread.getId();
    }

    @Test
    void shouldRefuseCallersWhileADutyCycleHoldsItAndServeThemAfterwards() {
        final WriterLock.Waiter waiter = new WriterLock.Waiter();
        lock.lockForCycle();
        assertFalse(start(() -> lock.lock(waiter)).join());
        lock.unlock();
        assertTrue(lock.lock(waiter));
    }

    @Test
    void shouldEndEveryWaitWhileTheLockStaysTakenAndLeaveNoReservation() {
        assertTrue(lock.tryLock());
        IntStream.range(0, 4).mapToObj(thread -> start(() -> lock.lock(new WriterLock.Waiter()))).toList()
            .forEach(isLocked -> assertFalse(isLocked.join()));
        assertTrue(start(() -> {
            Thread.currentThread().interrupt();
            return !lock.lock(new WriterLock.Waiter()) && Thread.interrupted();
        }).join());
        lock.unlock();
        assertTrue(lock.tryLock());
    }
}

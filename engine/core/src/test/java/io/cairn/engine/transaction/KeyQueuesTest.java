package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.transaction.KeyQueues.Access;
import io.cairn.engine.transaction.KeyQueues.Key;
import io.cairn.engine.transaction.KeyQueues.Locker;
import io.cairn.fsm.ApplyStatus;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

import static io.cairn.engine.embedded.StoreGroups.SCHEDULER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(60)
final class KeyQueuesTest {
    private static final long HOUR_NS = TimeUnit.HOURS.toNanos(1);

    private static Map<Key, Access> keys(final String letters, final Access use) {
        return letters.chars().boxed().collect(Collectors.toMap(letter -> new Key(0, new byte[] {letter.byteValue()}, null), letter -> use));
    }

    private static Map<Key, Access> reads(final String letters) {
        return keys(letters, Access.READ);
    }

    @Test
    void shouldServeTheOldestFirstWhenKeysOverlap() throws InterruptedException {
        final KeyQueues queues = new KeyQueues(SCHEDULER, HOUR_NS, HOUR_NS);
        final Locker holder = queues.newLocker();
        assertTrue(holder.tryAcquire(reads("a")));
        final List<String> served = new CopyOnWriteArrayList<>();
        final List<Thread> threads = new ArrayList<>();
        final List<String> arrivals = List.of("ab", "bc", "c", "cba", "a");
        for (final String letters : arrivals) {
            final Thread thread = new Thread(() -> {
                try (Locker turn = queues.newLocker()) {
                    turn.acquire(reads(letters));
                    served.add(letters);
                }
            });
            thread.start();
            threads.add(thread);
            Members.await(() -> thread.getState() == Thread.State.TIMED_WAITING);
        }
        assertTrue(queues.newLocker().tryAcquire(reads("d")));
        holder.close();
        for (final Thread thread : threads) {
            thread.join();
        }
        assertEquals(arrivals, served);
        assertTrue(queues.newLocker().tryAcquire(reads("abc")));
    }

    @Test
    void shouldLetAWaiterBeOvertakenOnlyABoundedNumberOfTimes() throws InterruptedException {
        final KeyQueues queues = new KeyQueues(SCHEDULER, HOUR_NS, HOUR_NS);
        final Locker holder = queues.newLocker();
        holder.acquire(reads("a"));
        final Thread waiter = new Thread(() -> queues.newLocker().acquire(reads("ab")));
        waiter.start();
        Members.await(() -> waiter.getState() == Thread.State.TIMED_WAITING);
        assertFalse(queues.newLocker().tryAcquire(reads("b")));
        for (int i = 0; i <= 64; i++) {
            try (Locker younger = queues.newLocker()) {
                younger.allowOvertaking();
                assertFalse(younger.tryAcquire(reads("a")));
                assertEquals(i < 64, younger.tryAcquire(reads("b")));
            }
        }
        holder.close();
        waiter.join();
    }

    @Test
    void shouldQueueBlindWritesOnlyBehindAReader() {
        final KeyQueues queues = new KeyQueues(SCHEDULER, HOUR_NS, HOUR_NS);
        assertTrue(queues.newLocker().tryAcquire(keys("a", Access.BLIND_WRITE)));
        assertTrue(queues.newLocker().tryAcquire(keys("a", Access.BLIND_WRITE)));
        assertTrue(queues.newLocker().tryAcquire(reads("a")));
        assertFalse(queues.newLocker().tryAcquire(keys("a", Access.BLIND_WRITE)));
    }

    @Test
    void shouldPassAHolderWhoseTurnHasRunOut() {
        final KeyQueues queues = new KeyQueues(SCHEDULER, 1_000_000, HOUR_NS);
        final Locker slow = queues.newLocker();
        slow.acquire(reads("ab"));
        queues.newLocker().acquire(reads("a"));
        assertTrue(slow.tryAcquire(reads("ab")), "it may still try to commit");
        slow.close();
        assertFalse(queues.newLocker().tryAcquire(reads("a")));
        assertTrue(queues.newLocker().tryAcquire(reads("b")));
    }

    @Test
    void shouldDoubleTheTurnOfAHolderThatHasLostOne() {
        final SkippingScheduler clock = new SkippingScheduler();
        final KeyQueues queues = new KeyQueues(clock);
        final Locker slow = queues.newLocker();
        for (final long seconds : List.of(1L, 2L, 4L, 8L, 16L, 16L)) {
            slow.acquire(reads("a"));
            final long startNs = clock.nanoTime();
            try (Locker waiter = queues.newLocker()) {
                waiter.acquire(reads("a"));
            }
            assertEquals(TimeUnit.SECONDS.toNanos(seconds), clock.nanoTime() - startNs);
        }
    }

    @Test
    void shouldNeverWaitWhenOneThreadRunsAllTransactions() {
        final KeyQueues queues = KeyQueues.forInvokerMode(SCHEDULER);
        final Locker outer = queues.newLocker();
        outer.acquire(reads("a"));
        // A wait would throw.
        Thread.currentThread().interrupt();
        try (Locker ofCallback = queues.newLocker()) {
            ofCallback.acquire(reads("a"));
        } finally {
            Thread.interrupted();
        }
        assertTrue(outer.tryAcquire(reads("a")));
    }

    @Test
    void shouldLeaveTheQueueWhenTheWaitIsTooLongOrInterrupted() {
        final KeyQueues brief = new KeyQueues(SCHEDULER, HOUR_NS, 1_000_000);
        assertEquals(ApplyStatus.NOT_MATCHED, failedWait(brief));
        Thread.currentThread().interrupt();
        assertEquals(ReplyStatus.UNKNOWN, failedWait(new KeyQueues(SCHEDULER, HOUR_NS, HOUR_NS)));
        assertTrue(Thread.interrupted());
    }

    private static int failedWait(final KeyQueues queues) {
        assertTrue(queues.newLocker().tryAcquire(reads("a")));
        final int status;
        try (Locker turn = queues.newLocker()) {
            status = assertThrows(KeyValueException.class, () -> turn.acquire(reads("ab"))).status();
        }
        assertTrue(queues.newLocker().tryAcquire(reads("b")));
        return status;
    }
}

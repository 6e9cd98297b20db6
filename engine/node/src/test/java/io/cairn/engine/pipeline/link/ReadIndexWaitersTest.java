package io.cairn.engine.pipeline.link;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import static org.junit.jupiter.api.Assertions.assertFalse;

/** A missing wake-up leaves the test parked until its timeout interrupts it. */
@Timeout(20)
final class ReadIndexWaitersTest {
    private final ReadIndexWaiters waiters = new ReadIndexWaiters();

    @Test
    void shouldWakeEachWaiterWhenItsTicketIsAnswered() {
        waiters.add(new ReadIndexWaiters.Waiter(), 1);
        waiters.add(new ReadIndexWaiters.Waiter(), 2);
        assertWokenBy(1);
        assertWokenBy(2);
        waiters.add(new ReadIndexWaiters.Waiter(), 3);
        assertWokenBy(7);
    }

    private void assertWokenBy(final long ticket) {
        waiters.wakeUpTo(ticket);
        LockSupport.parkNanos(TimeUnit.HOURS.toNanos(1));
        assertFalse(Thread.interrupted());
    }
}

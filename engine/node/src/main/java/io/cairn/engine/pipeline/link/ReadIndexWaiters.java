package io.cairn.engine.pipeline.link;

import java.util.concurrent.locks.LockSupport;

/** Wakes the threads outside the pipeline that wait for a read index. It allocates nothing. Owner: the Sequencer. */
public final class ReadIndexWaiters {
    /** A list in the order of the tickets. Both are null exactly if it is empty. */
    private Waiter first;
    private Waiter last;

    /** One request of the thread that creates it. */
    public static final class Waiter {
        private final Thread thread = Thread.currentThread();
        private Waiter next;
        private long ticket;
    }

    /** @param ticket no lower than any earlier one. */
    public void add(final Waiter waiter, final long ticket) {
        waiter.ticket = ticket;
        if (first == null) {
            first = waiter;
        } else {
            last.next = waiter;
        }
        last = waiter;
    }

    /** Unparks the waiters up to a ticket, once it is published as confirmed or aborted. */
    public void wakeUpTo(final long ticket) {
        while (first != null && first.ticket <= ticket) {
            final Thread thread = first.thread;
            first = first.next;
            last = first == null ? null : last;
            try {
                LockSupport.unpark(thread);
            } catch (final VirtualMachineError ex) {
                // Waking a virtual thread allocates. Its park has a timeout.
            }
        }
    }
}

package io.cairn.engine.pipeline.local;

import org.agrona.UnsafeApi;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Guards the state of the Sequencer and the Applier while callers write on their own threads. Not reentrant. Virtual threads must not take it;
 * see {@link CycleArbiter}.
 *
 * <p>The lock is unfair, because a running thread makes dozens of writes in the time that it takes to wake another. A caller spins briefly, and
 * then sleeps in a queue. Only the first waiter polls, and after {@link #TURN_NS} it reserves the lock, which neither the holder nor a spinning
 * caller can then take. A duty cycle reserves it at once. Callers do not queue behind a duty cycle, because the next one can take all their writes as
 * a batch.
 *
 * <p>A caller waits for one turn of each waiter ahead of it, or for {@link #WAIT_MIN_NS} if that is longer. So at most about one waiter times out per
 * turn, and a queue costs the same at any length. With a fixed timeout, a long queue would spend all processor time on waking its threads.
 *
 * <p>It is not a {@code ReentrantLock}, which allocates while it waits and never hands over. It uses Unsafe, because linking a VarHandle
 * allocates, and an unlock must succeed on a full heap.
 */
public final class WriterLock {
    private static final long TURN_NS = TimeUnit.MICROSECONDS.toNanos(500);
    /** The timeout in a short queue. A caller that times out leaves its write to a later holder, which appends many at once. */
    private static final long WAIT_MIN_NS = TimeUnit.MILLISECONDS.toNanos(12);
    private static final long POLL_NS = TimeUnit.MICROSECONDS.toNanos(50);
    private static final long RESERVED_PARK_NS = TimeUnit.MILLISECONDS.toNanos(100);
    /** A few microseconds: the duration of a write or two. */
    private static final int SPINS = 100;
    private static final long OWNER = UnsafeApi.objectFieldOffset(WriterLock.class, "owner");
    private static final long SUCCESSOR = UnsafeApi.objectFieldOffset(WriterLock.class, "successor");
    private static final long TO_WAKE = UnsafeApi.objectFieldOffset(WriterLock.class, "toWake");

    private final Object queueLock = new Object();
    /** The thread that holds the lock, or null. */
    private volatile Thread owner;
    /** The thread that has reserved the lock, or null. No other thread may take it meanwhile. */
    private volatile Thread successor;
    /** The first waiter if the next unlock must wake it, or null. */
    private volatile Thread toWake;
    /** True only while the lock is held through {@link #lockForCycle}. */
    private volatile boolean isHeldByCycle;
    /** The ends of the queue; both are null exactly if it is empty. They and the waiters' links change only under {@link #queueLock}. */
    private volatile Waiter first;
    private Waiter last;
    /** The length of the queue. Guarded by {@link #queueLock}. */
    private int waiterCount;

    /** A reusable place in the queue, for one thread at a time. */
    public static final class Waiter {
        private Thread thread;
        private Waiter previous;
        private Waiter next;
    }

    /** Takes the lock if it is free and not reserved. */
    public boolean tryLock() {
        return successor == null && tryAcquire();
    }

    private boolean tryAcquire() {
        return owner == null && UnsafeApi.compareAndSetReference(this, OWNER, null, Thread.currentThread());
    }

    /** Waits for the lock in turn. Returns false if a duty cycle holds it, the wait timed out, or the thread is interrupted, which it stays. */
    public boolean lock(final Waiter waiter) {
        if (tryLock() || trySpin()) {
            return true;
        }
        return !isHeldByCycle && await(waiter);
    }

    /** Spins even if others are waiting. Otherwise every collision would park a thread, and the queue would never empty. */
    private boolean trySpin() {
        for (int spins = 0; spins < SPINS; spins++) {
            Thread.onSpinWait();
            if (tryLock()) {
                return true;
            }
        }
        return false;
    }

    private boolean await(final Waiter waiter) {
        final long deadlineNs = System.nanoTime() + Math.max(WAIT_MIN_NS, enqueue(waiter) * TURN_NS);
        boolean isLocked = false;
        try {
            while (first != waiter && mayWait(deadlineNs)) {
                LockSupport.parkNanos(this, deadlineNs - System.nanoTime());
            }
            isLocked = first == waiter && pollAsFirst(deadlineNs);
            return isLocked;
        } finally {
            dequeue(waiter, isLocked);
        }
    }

    private static boolean mayWait(final long deadlineNs) {
        return !Thread.currentThread().isInterrupted() && deadlineNs - System.nanoTime() > 0;
    }

    /** Polls as the first waiter. It asks for only one wake-up, or a busy holder would pay for a system call on every write. */
    private boolean pollAsFirst(final long deadlineNs) {
        final Thread self = Thread.currentThread();
        final long turnEndNs = System.nanoTime() + TURN_NS;
        toWake = self;
        try {
            while (!staysFree() || !tryLock()) {
                if (System.nanoTime() - turnEndNs >= 0 && tryReserveAndLock(self)) {
                    return true;
                }
                if (isHeldByCycle || !mayWait(deadlineNs)) {
                    return false;
                }
                LockSupport.parkNanos(this, POLL_NS);
            }
            return true;
        } finally {
            UnsafeApi.compareAndSetReference(this, SUCCESSOR, self, null);
        }
    }

    /** Returns true if the lock stays free for a moment. Taking it between two writes of a busy thread would only end that thread's turn early. */
    private boolean staysFree() {
        for (int spins = 0; spins < SPINS; spins++) {
            if (owner != null) {
                return false;
            }
            Thread.onSpinWait();
        }
        return true;
    }

    /** Reserves the lock, and spins briefly for it. If this returns false, a reservation stays, and the next unlock wakes this thread. */
    private boolean tryReserveAndLock(final Thread self) {
        for (int spins = 0; spins < SPINS; spins++) {
            if (successor == null) {
                UnsafeApi.compareAndSetReference(this, SUCCESSOR, null, self);
            }
            if (successor == self && tryAcquire()) {
                return true;
            }
            Thread.onSpinWait();
        }
        return false;
    }

    /** Takes the lock for a duty cycle: ahead of the queue, and even if interrupted. */
    public void lockForCycle() {
        if (!tryLock()) {
            reserveAndLock();
        }
        isHeldByCycle = true;
    }

    private void reserveAndLock() {
        final Thread self = Thread.currentThread();
        while (!tryReserveAndLock(self)) {
            parkAhead(self);
        }
        UnsafeApi.compareAndSetReference(this, SUCCESSOR, self, null);
    }

    /** Takes the lock ahead of the queue, for a caller that cannot leave its work to a later holder. Returns false if the thread is interrupted. */
    public boolean lockAhead() {
        final Thread self = Thread.currentThread();
        try {
            while (!tryReserveAndLock(self)) {
                if (self.isInterrupted()) {
                    return false;
                }
                parkAhead(self);
            }
            return true;
        } finally {
            UnsafeApi.compareAndSetReference(this, SUCCESSOR, self, null);
        }
    }

    /** An unlock wakes the thread that has the reservation, so only one that still competes for it must poll. */
    private void parkAhead(final Thread self) {
        LockSupport.parkNanos(this, successor == self ? RESERVED_PARK_NS : POLL_NS);
    }

    /** Releases the lock, with the effect of a full fence. */
    public void unlock() {
        if (isHeldByCycle) {
            isHeldByCycle = false;
        }
        owner = null;
        final Thread reserving = successor;
        if (reserving != null) {
            LockSupport.unpark(reserving);
            return;
        }
        final Thread sleeping = toWake;
        if (sleeping != null && UnsafeApi.compareAndSetReference(this, TO_WAKE, sleeping, null)) {
            LockSupport.unpark(sleeping);
        }
    }

    /** Returns true if any thread holds the lock. */
    public boolean isHeld() {
        return owner != null;
    }

    /** Returns true if the current thread holds the lock. */
    public boolean isHeldByCurrentThread() {
        return owner == Thread.currentThread();
    }

    /** Returns the new length of the queue. */
    private int enqueue(final Waiter waiter) {
        waiter.thread = Thread.currentThread();
        synchronized (queueLock) {
            waiter.previous = last;
            if (last == null) {
                first = waiter;
            } else {
                last.next = waiter;
            }
            last = waiter;
            return ++waiterCount;
        }
    }

    /** Leaves the queue. The new first waiter is woken at once, or by the unlock if this thread holds the lock. */
    private void dequeue(final Waiter waiter, final boolean isLocked) {
        final Thread promoted;
        final boolean wasFirst;
        synchronized (queueLock) {
            waiterCount--;
            wasFirst = waiter.previous == null;
            promoted = wasFirst && waiter.next != null ? waiter.next.thread : null;
            if (wasFirst) {
                toWake = isLocked ? promoted : null;
                first = waiter.next;
            } else {
                waiter.previous.next = waiter.next;
            }
            if (waiter.next == null) {
                last = waiter.previous;
            } else {
                waiter.next.previous = waiter.previous;
            }
            waiter.previous = null;
            waiter.next = null;
            waiter.thread = null;
        }
        if (!isLocked) {
            LockSupport.unpark(promoted);
        }
    }
}

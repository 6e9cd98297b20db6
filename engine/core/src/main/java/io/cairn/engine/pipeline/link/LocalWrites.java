package io.cairn.engine.pipeline.link;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.fsm.Reply;
import org.agrona.UnsafeApi;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * The {@link LocalWrite}s that are accepted but not done. Each is in one list, linked through the write itself, so nothing here allocates:
 *
 * <pre>
 *   arrived --collect--&gt; queued --admission--&gt; logged --apply--&gt; finished --unlock--&gt; done
 * </pre>
 *
 * <p>A write arrives if its caller cannot append it: the lock is taken, or the write must wait for room. Otherwise it skips the first two lists. A
 * refused write goes straight to the last. Every list keeps its order, and a caller appends only when the first two are empty. So the writes of one
 * thread are logged in the order of its calls.
 *
 * <p>The {@link #lock} guards everything, except where a method says that any thread may call it. In the modes without local writes the lists stay
 * empty, and the agents look at them without the lock.
 */
public final class LocalWrites {
    private static final long ARRIVED = UnsafeApi.objectFieldOffset(LocalWrites.class, "arrived");

    public final WriterLock lock = new WriterLock();

    private final AtomicInteger unfinished = new AtomicInteger();
    private final Position finishedCount = new Position(0);
    private final Position appliedByCallers = new Position(0);
    private final Fifo queued = new Fifo();
    private final Fifo logged = new Fifo();
    private final Fifo finished = new Fifo();
    /** A stack, newest first, that any thread may push to. */
    private volatile LocalWrite arrived;
    /** Set under the {@link #lock}, and never cleared. */
    private volatile boolean hasEnded;

    private static final class Fifo {
        /** Both are null exactly if the list is empty. */
        private LocalWrite first;
        private LocalWrite last;

        void add(final LocalWrite write) {
            write.next = null;
            if (first == null) {
                first = write;
            } else {
                last.next = write;
            }
            last = write;
        }

        LocalWrite poll() {
            final LocalWrite write = first;
            if (write != null) {
                first = write.next;
                last = first == null ? null : last;
            }
            return write;
        }
    }

    /** Counts a write as unfinished. Any thread may call this, and must then pass the write to admission, {@link #offer} or {@link #refuse}. */
    public void accept(final LocalWrite write) {
        unfinished.getAndIncrement();
        write.isAccepted = true;
        write.isListed = false;
    }

    /** Leaves a write for a later holder of the lock to append. Any thread may call this. */
    public void offer(final LocalWrite write) {
        write.isListed = true;
        do {
            write.next = arrived;
        } while (!UnsafeApi.compareAndSetReference(this, ARRIVED, write.next, write));
    }

    /** Moves the writes that have arrived to the end of the queue. */
    public void queueArrived() {
        if (arrived == null) {
            return;
        }
        LocalWrite oldest = null;
        for (LocalWrite write = (LocalWrite)UnsafeApi.getAndSetReference(this, ARRIVED, null); write != null; ) {
            final LocalWrite older = write.next;
            write.next = oldest;
            oldest = write;
            write = older;
        }
        while (oldest != null) {
            final LocalWrite newer = oldest.next;
            queued.add(oldest);
            oldest = newer;
        }
    }

    /** Returns the oldest queued write, or null. */
    public LocalWrite peek() {
        return queued.first;
    }

    /** Records that a write, which is either the oldest queued one or in no list, was appended. */
    public void onLogged(final LocalWrite write, final long index) {
        dequeue(write);
        write.index = index;
        logged.add(write);
    }

    /** Finishes a write that will not be logged. It is either the oldest queued one or in no list. */
    public void refuse(final LocalWrite write, final int status) {
        dequeue(write);
        write.index = -1;
        finish(write, status, 0);
    }

    /** Finishes the caller's own write as {@code UNKNOWN} if the engine failed while appending it, before it entered any list. */
    public void onFailed(final LocalWrite write) {
        if (!write.isListed) {
            write.index = -1;
            finish(write, ReplyStatus.UNKNOWN, 0);
        }
    }

    private void dequeue(final LocalWrite write) {
        write.isListed = true;
        if (queued.first == write) {
            queued.poll();
        }
    }

    /** Finishes the write that was logged at this index, if there is one. Its effects must already be visible to readers. */
    public void onApplied(final long index, final Reply reply) {
        final LocalWrite write = logged.first;
        if (write != null && write.index == index) {
            if (reply.length() > 0) {
                write.buffer().putBytes(0, reply.buffer(), reply.offset(), reply.length());
            }
            finish(logged.poll(), reply.status(), reply.length());
        }
    }

    private void finish(final LocalWrite write, final int status, final int bodyLength) {
        write.status = status;
        write.length = bodyLength;
        finished.add(write);
        finishedCount.set(finishedCount.getPlain() + 1);
    }

    /** Counts a write that its caller has appended and applied without a duty cycle. */
    public void onAppliedByCaller() {
        appliedByCallers.set(appliedByCallers.getPlain() + 1);
    }

    /** Any thread may call this. */
    public long appliedByCallersCount() {
        return appliedByCallers.get();
    }

    /** Returns true if a write still waits to be appended or applied. */
    public boolean hasBacklog() {
        return logged.first != null || queued.first != null || arrived != null;
    }

    /** Delivers the results of the finished writes and releases the lock. */
    public void unlock() {
        final LocalWrite blocking;
        try {
            blocking = notifyFinished();
        } finally {
            lock.unlock();
        }
        wake(blocking);
    }

    /** Delivers the results of the finished writes, in an engine without threads. */
    public void deliverResults() {
        wake(notifyFinished());
    }

    /** Notifies the listeners, still under the lock so that futures complete in order. Returns the blocking writes, as a linked list. */
    private LocalWrite notifyFinished() {
        LocalWrite firstBlocking = null;
        LocalWrite lastBlocking = null;
        int count = 0;
        for (LocalWrite write = finished.poll(); write != null; write = finished.poll()) {
            count++;
            write.next = null;
            if (write.listener != null) {
                write.listener.accept(write);
            } else if (lastBlocking == null) {
                firstBlocking = write;
                lastBlocking = write;
            } else {
                lastBlocking.next = write;
                lastBlocking = write;
            }
        }
        if (count > 0) {
            unfinished.getAndAdd(-count);
        }
        return firstBlocking;
    }

    /** Runs outside the lock, because a woken thread may preempt this one. */
    private static void wake(final LocalWrite first) {
        LocalWrite write = first;
        while (write != null) {
            // Read the link first: once the write is done, its caller may reuse it.
            final LocalWrite next = write.next;
            write.isDone = true;
            final Thread waiter = write.waiter;
            if (waiter != null && waiter != Thread.currentThread()) {
                unpark(waiter);
            }
            write = next;
        }
    }

    private static void unpark(final Thread waiter) {
        try {
            LockSupport.unpark(waiter);
        } catch (final VirtualMachineError ex) {
            // Waking a virtual thread allocates. Its park has a timeout, and the writes after this one must still be delivered.
        }
    }

    /**
     * Finishes every write, because the engine has stopped: as {@code UNKNOWN} if it is in the log, and otherwise as {@code CLOSED}. Any thread that
     * does not hold the lock may call this, and a thread that {@linkplain #offer offers} a write after the end must.
     */
    public void finishAll() {
        lock.lockForCycle();
        try {
            hasEnded = true;
            while (logged.first != null) {
                finish(logged.poll(), ReplyStatus.UNKNOWN, 0);
            }
            queueArrived();
            while (queued.first != null) {
                refuse(queued.first, ReplyStatus.CLOSED);
            }
        } finally {
            unlock();
        }
    }

    /** Returns true once the log and the state may no longer be touched. Any thread may call this. */
    public boolean hasEnded() {
        return hasEnded;
    }

    /** Returns the number of writes that are accepted and not finished. Any thread may call this. */
    public int unfinishedCount() {
        return unfinished.get();
    }

    /** Returns the number of writes finished since the start. Any thread may call this. */
    public long finishedCount() {
        return finishedCount.get();
    }
}

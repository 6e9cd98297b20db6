package io.cairn.engine.pipeline.local;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.signal.Position;
import io.cairn.fsm.Reply;
import org.agrona.UnsafeApi;

import java.util.concurrent.atomic.AtomicInteger;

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
 * <p>Results are delivered outside the lock, because a woken thread may preempt the one that woke it. Only the duty cycle delivers those of
 * asynchronous writes, which keeps their futures in order.
 *
 * <p>The {@link #lock} guards everything, except where a method says that any thread may call it. In the modes without local writes the lists stay
 * empty, and the agents look at them without the lock.
 */
public final class LocalWrites {
    private static final long ARRIVED = UnsafeApi.objectFieldOffset(LocalWrites.class, "arrived");

    public final WriterLock lock = new WriterLock();

    private final AtomicInteger unfinished = new AtomicInteger();
    private final Position finishedCount = new Position(0);
    private final Fifo queued = new Fifo();
    private final Fifo logged = new Fifo();
    private final Fifo finished = new Fifo();
    private final Fifo finishedAsync = new Fifo();
    /** A stack, newest first, that any thread may push to. */
    private volatile LocalWrite arrived;
    /** Set under the {@link #lock}, and never cleared. */
    private volatile boolean hasEnded;
    /** Set by a caller that has applied its own write without a duty cycle, and cleared by the {@link CycleArbiter}. */
    private volatile boolean areCallersApplying;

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

    /** Counts a write as unfinished. Any thread may call this, and must then pass the write to admission or to {@link #offer}. */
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
        // A stopping engine sets its flag and then collects the writes that have arrived, so it sees this write or this thread sees the flag.
        LocalWrite late = hasEnded ? (LocalWrite)UnsafeApi.getAndSetReference(this, ARRIVED, null) : null;
        while (late != null) {
            final LocalWrite older = late.next;
            refuseAsClosed(late);
            late = older;
        }
    }

    /** Completes an accepted write that is in no list, because the engine has stopped or failed. Any thread may call this. */
    public void refuseAsClosed(final LocalWrite write) {
        write.isListed = true;
        unfinished.getAndDecrement();
        write.refuse(ReplyStatus.CLOSED);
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
            final boolean isKept = reply.length() == 0 || write.tryCopy(reply);
            finish(logged.poll(), isKept ? reply.status() : ReplyStatus.RESULT_DROPPED, isKept ? reply.length() : 0);
        }
    }

    private void finish(final LocalWrite write, final int status, final int bodyLength) {
        write.status = status;
        write.length = bodyLength;
        (write.listener == null ? finished : finishedAsync).add(write);
        finishedCount.set(finishedCount.getPlain() + 1);
    }

    /** Any thread may call this, and the next method. */
    public boolean areCallersApplying() {
        return areCallersApplying;
    }

    public void areCallersApplying(final boolean value) {
        if (areCallersApplying != value) {
            areCallersApplying = value;
        }
    }

    /** Returns true if a write still waits for a duty cycle. */
    public boolean hasBacklog() {
        return logged.first != null || queued.first != null || arrived != null || finishedAsync.first != null;
    }

    /** Releases a caller's lock, and wakes the callers whose writes are finished. */
    public void unlock() {
        final LocalWrite blocking = takeAll(finished);
        lock.unlock();
        deliver(blocking);
    }

    /** Releases the duty cycle's lock, and delivers the results of all finished writes. */
    public void unlockAndDeliverAll() {
        final LocalWrite async = takeAll(finishedAsync);
        unlock();
        deliver(async);
    }

    /** Delivers the results of the finished writes, in an engine without threads. */
    public void deliverResults() {
        deliver(takeAll(finished));
        deliver(takeAll(finishedAsync));
    }

    private LocalWrite takeAll(final Fifo list) {
        final LocalWrite first = list.first;
        int count = 0;
        while (list.poll() != null) {
            count++;
        }
        if (count > 0) {
            unfinished.getAndAdd(-count);
        }
        return first;
    }

    /** Returns the permits of the whole list at once. A writer that waits for the window would otherwise be woken for each one. */
    private static void deliver(final LocalWrite first) {
        int permits = 0;
        LocalWrite write = first;
        while (write != null) {
            // Read the fields first: once the write is done, its caller may reuse it.
            final LocalWrite next = write.next;
            final WriteWindow window = write.window;
            permits += write.permits;
            write.next = null;
            write.deliver();
            if (permits > 0 && (next == null || next.window != window)) {
                window.release(permits);
                permits = 0;
            }
            write = next;
        }
    }

    /** Takes the lock and finishes every write, because the engine has stopped: as {@code UNKNOWN} if it is logged, else as {@code CLOSED}. */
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
            unlockAndDeliverAll();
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

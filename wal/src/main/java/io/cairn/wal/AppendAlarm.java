package io.cairn.wal;

import io.cairn.threads.SharedTask;

import java.util.concurrent.locks.LockSupport;

/**
 * Unparks one thread, once, when the log reaches a given index. This lets the thread park for a long time while the log is idle.
 *
 * <p>The appender checks the alarm with one read and no fence, so it can miss an alarm that is set at the same instant. After setting a new alarm,
 * the waiter must therefore park briefly and check the log again. Its long parks must have a timeout.
 *
 * @hidden
 */
public final class AppendAlarm {
    private static final long OFF = Long.MAX_VALUE;

    /** The thread to unpark. It is written before {@link #index}, so it is not null while the alarm is set. */
    private volatile Thread waiter;
    /** The index whose publication unparks {@link #waiter}, or {@link #OFF}. */
    private volatile long index = OFF;
    /** If not null, this is woken instead of {@link #waiter}. */
    private volatile SharedTask task;

    AppendAlarm() {
    }

    /** Makes the alarm wake this task, because the waiter gives up its thread instead of parking it. */
    public void wakes(final SharedTask value) {
        task = value;
    }

    /**
     * Sets the alarm for the calling thread, unless it is already set for this index or an earlier one.
     *
     * @param atIndex the index of the entry whose publication unparks the thread.
     * @return true if the alarm was already set, in which case a long park is safe.
     */
    public boolean set(final long atIndex) {
        if (index <= atIndex) {
            return true;
        }
        waiter = Thread.currentThread();
        index = atIndex;
        return false;
    }

    void onPublished(final long lastIndex) {
        if (lastIndex >= index) {
            wakeWaiter();
        }
    }

    /** Unparks the waiting thread now, if the alarm is set. Any thread may call this. */
    void wakeWaiter() {
        if (index != OFF) {
            index = OFF;
            if (task == null) {
                LockSupport.unpark(waiter);
            } else {
                task.wake();
            }
        }
    }
}

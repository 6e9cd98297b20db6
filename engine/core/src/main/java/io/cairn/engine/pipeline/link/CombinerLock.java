package io.cairn.engine.pipeline.link;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Who drives, where threads of the application do: one at a time. A cycle takes the lock and leaves it again, for the price of one exchange that
 * nobody contends for, and who closes the engine takes it for good before anything is unmapped.
 *
 * <p>Where the engine has a thread as well, that one sleeps while callers drive, and comes when it is called ({@link Wakeup}). It may find the lock
 * taken then, and sleeps again: so the caller who leaves looks whether the lock is wanted, and calls once more where something is left to do.
 */
public final class CombinerLock {
    private static final VarHandle DRIVER;
    private static final long WAIT_NS = TimeUnit.MICROSECONDS.toNanos(50);

    static {
        try {
            DRIVER = MethodHandles.lookup().findVarHandle(CombinerLock.class, "driver", Thread.class);
        } catch (final ReflectiveOperationException ex) {
            throw new ExceptionInInitializerError(ex);
        }
    }

    @SuppressWarnings("unused")
    private volatile Thread driver;
    private volatile boolean isWanted;
    /** Written by who has the lock, read by others now and then. */
    private long lentCount;
    /** Of the engine's thread. */
    private long seenCount;

    /** @return false while another thread drives, this one does already, or nobody may any more. */
    public boolean take() {
        return driver == null && DRIVER.compareAndSet(this, (Thread)null, Thread.currentThread());
    }

    /** After a cycle of the thread that took it. */
    public void leave() {
        DRIVER.setRelease(this, (Thread)null);
    }

    /** A caller takes it, from the engine's own thread. @return as {@link #take()}. */
    public boolean borrow() {
        if (!take()) {
            return false;
        }
        lentCount++;
        return true;
    }

    /** After a cycle of a caller. @return true where the engine's thread came for it meanwhile. */
    public boolean giveBack() {
        DRIVER.setRelease(this, (Thread)null);
        VarHandle.fullFence();
        return isWanted;
    }

    /** The engine's thread is called, and is to have the lock. */
    void want() {
        if (!isWanted) {
            isWanted = true;
        }
    }

    /** @return true where the engine's thread was called and did not drive since. */
    public boolean isWanted() {
        return isWanted;
    }

    /** The engine's thread takes it back. @return false while a caller drives, who will call it where something is left. */
    public boolean takeBack() {
        // Before the cycle: what is asked for in the middle of it asks again.
        final boolean wasWanted = isWanted;
        if (!take()) {
            return false;
        }
        if (wasWanted) {
            isWanted = false;
        }
        return true;
    }

    /** The engine's thread asks. @return true where callers drove since it did so last. */
    public boolean wasLent() {
        final boolean wasLent = lentCount != seenCount;
        seenCount = lentCount;
        return wasLent;
    }

    /** @return how often a caller took it, roughly: another thread may be counting. */
    public long lentCount() {
        return lentCount;
    }

    boolean isHeldByOtherThan(final Thread thread) {
        final Thread current = driver;
        return current != null && current != thread;
    }

    /** @return true where no thread drives at the moment. */
    public boolean isFree() {
        return driver == null;
    }

    /** @return true in the middle of a cycle of this thread. */
    public boolean isMine() {
        return Thread.currentThread() == driver;
    }

    /** Waits for the end of another thread's cycle; from then on the lock is the caller's. */
    public void keep() {
        while (!isMine() && !take()) {
            LockSupport.parkNanos(this, WAIT_NS);
        }
    }
}

package io.cairn.engine.pipeline.link;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Lets one thread at a time run a duty cycle when application threads can run one. Unlike the {@link WriterLock} it is held during an fsync, and no
 * caller waits for it. Closing the engine takes the lock permanently before any memory is unmapped.
 *
 * <p>If the engine also has its own thread, that thread parks while callers run the engine, until a {@link Wakeup} signals it. If it then finds the
 * lock taken, it parks again. A caller that releases the lock therefore checks whether the engine's thread was signalled, and signals it again if
 * work remains.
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

    /** The thread that holds the lock, or null. */
    @SuppressWarnings("unused")
    private volatile Thread driver;
    /** Set by any thread that signals the engine's thread. Only that thread clears it, once it holds the lock. */
    private volatile boolean isEngineSignalled;
    /** The number of duty cycles run by callers. Written under the lock; other threads read it without synchronization. */
    private long callerCycleCount;
    /** The value of {@link #callerCycleCount} that the engine's thread last saw. */
    private long seenCycleCount;

    /** Tries to take the lock. Returns false if any thread holds it, including this one, or if the engine is closed. */
    public boolean tryLock() {
        return driver == null && DRIVER.compareAndSet(this, (Thread)null, Thread.currentThread());
    }

    /** Releases the lock after a duty cycle. */
    public void unlock() {
        DRIVER.setRelease(this, (Thread)null);
    }

    /** Like {@link #tryLock()}, but also counts the duty cycle as one run by a caller. */
    public boolean tryLockForCaller() {
        if (!tryLock()) {
            return false;
        }
        callerCycleCount++;
        return true;
    }

    /** Releases the lock after a caller's duty cycle. Returns true if the engine's thread was signalled and is still waiting for the lock. */
    public boolean unlockForCaller() {
        DRIVER.setRelease(this, (Thread)null);
        VarHandle.fullFence();
        return isEngineSignalled;
    }

    /** Records that the engine's thread has been signalled and needs the lock. */
    void onEngineSignalled() {
        if (!isEngineSignalled) {
            isEngineSignalled = true;
        }
    }

    /** Returns true if the engine's thread was signalled and has not run a duty cycle since. */
    public boolean isEngineSignalled() {
        return isEngineSignalled;
    }

    /** Tries to take the lock for the engine's thread. Returns false if a caller holds it; that caller signals again if work remains. */
    public boolean tryLockForEngine() {
        // The flag is read and cleared before the duty cycle, so that a signal during the cycle sets it again.
        final boolean wasWanted = isEngineSignalled;
        if (!tryLock()) {
            return false;
        }
        if (wasWanted) {
            isEngineSignalled = false;
        }
        return true;
    }

    /** Returns true if a caller has run the engine since the last call of this method. Only the engine's thread calls this. */
    public boolean haveCallersRun() {
        final boolean hasChanged = callerCycleCount != seenCycleCount;
        seenCycleCount = callerCycleCount;
        return hasChanged;
    }

    /** Returns the number of duty cycles run by callers. The value may be stale. */
    public long callerCycleCount() {
        return callerCycleCount;
    }

    boolean isHeldByOtherThan(final Thread thread) {
        final Thread current = driver;
        return current != null && current != thread;
    }

    public boolean isFree() {
        return driver == null;
    }

    /** Returns true if the current thread holds the lock. */
    public boolean isHeldByCurrentThread() {
        return Thread.currentThread() == driver;
    }

    /** Waits for the current duty cycle to end, then takes the lock permanently. */
    public void lockPermanently() {
        while (!isHeldByCurrentThread() && !tryLock()) {
            LockSupport.parkNanos(this, WAIT_NS);
        }
    }
}

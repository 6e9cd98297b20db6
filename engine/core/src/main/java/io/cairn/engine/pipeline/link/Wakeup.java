package io.cairn.engine.pipeline.link;

import io.cairn.engine.net.driver.Sleeper;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.locks.LockSupport;

/**
 * Lets an idle thread park and other threads wake it. Signalling a thread that is awake costs only a fence.
 *
 * <p>No wake-up is lost. The waiter announces itself, fences, and checks for work once more before it parks. The signaller publishes its work,
 * fences, and checks for an announcement. In any interleaving at least one sees the other's write (Dekker's algorithm). Parks still have a timeout,
 * so that timers fire.
 */
public final class Wakeup {
    private static final VarHandle WAITER;

    static {
        try {
            WAITER = MethodHandles.lookup().findVarHandle(Wakeup.class, "waiter", Thread.class);
        } catch (final ReflectiveOperationException ex) {
            throw new ExceptionInInitializerError(ex);
        }
    }

    private final boolean waiterParks;
    private final Sleeper sleeper;
    private final CombinerLock combinerLock;
    private final WriterLock writerLock;
    /** The thread that has announced a park and has not been signalled since, or null. */
    private volatile Thread waiter;

    /** @param waiterParks false if the waiter never parks, which makes signalling free. */
    public Wakeup(final boolean waiterParks) {
        this(waiterParks, null, null, null);
    }

    /** @param sleeper blocks the waiter until a signal or a network message arrives; null to use an ordinary park. */
    public Wakeup(final boolean waiterParks, final Sleeper sleeper) {
        this(waiterParks, sleeper, null, null);
    }

    /**
     * Creates the wake-up of the engine's thread when callers also run the engine. Signals from the holder of either lock are ignored, because
     * that thread does the work itself, or signals afterwards.
     */
    public Wakeup(final CombinerLock combinerLock, final WriterLock writerLock) {
        this(true, null, combinerLock, writerLock);
    }

    private Wakeup(final boolean waiterParks, final Sleeper sleeper, final CombinerLock combinerLock, final WriterLock writerLock) {
        this.writerLock = writerLock;
        this.waiterParks = waiterParks;
        this.sleeper = sleeper;
        this.combinerLock = combinerLock;
    }

    /** Returns true if an incoming network message also ends a park. */
    public boolean isWokenByMessages() {
        return sleeper != null;
    }

    /** Announces that the waiter may park. It must check for work between this call and {@link #park}. */
    void announce() {
        waiter = Thread.currentThread();
        VarHandle.fullFence();
    }

    /** Parks the waiter for at most {@code maxNs}, unless it was signalled since {@link #announce}. */
    void park(final long maxNs) {
        if (waiter != null) {
            if (sleeper == null) {
                LockSupport.parkNanos(this, maxNs);
            } else {
                sleeper.sleep(maxNs);
            }
        }
        waiter = null;
    }

    /** Withdraws the announcement, because the waiter has found work. */
    void cancel() {
        waiter = null;
    }

    /** Wakes the waiter. Any other thread may call this, after it has published the work. */
    public void signal() {
        if (!waiterParks) {
            return;
        }
        if (combinerLock != null && (writerLock.isHeldByCurrentThread() || combinerLock.isHeldByCurrentThread())) {
            return;
        }
        VarHandle.fullFence();
        if (combinerLock != null) {
            // This must follow the fence: the waiter clears the flag before it checks for work, so it sees either the work or the flag.
            combinerLock.onEngineSignalled();
            if (combinerLock.isHeldByOtherThan(waiter)) {
                // The waiter would only find the lock taken. The lock's holder signals again when it releases the lock.
                return;
            }
        }
        if (waiter != null) {
            final Thread parked = (Thread)WAITER.getAndSet(this, null);
            if (parked != null) {
                if (sleeper == null) {
                    LockSupport.unpark(parked);
                } else {
                    sleeper.wake();
                }
            }
        }
    }
}

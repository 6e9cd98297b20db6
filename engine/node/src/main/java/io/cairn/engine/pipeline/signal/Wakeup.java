package io.cairn.engine.pipeline.signal;

import io.cairn.engine.net.driver.Sleeper;
import io.cairn.threads.SharedTask;
import io.cairn.threads.VirtualThreads;

import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Lets an idle thread park and other threads wake it. Signalling a thread that is awake costs only a fence.
 *
 * <p>No wake-up is lost. The waiter announces itself, fences, and checks for work once more before it parks. The signaller publishes its work,
 * fences, and checks for an announcement. In any interleaving at least one sees the other's write (Dekker's algorithm). Parks still have a timeout,
 * so that timers fire.
 */
public final class Wakeup {
    private static final VarHandle WAITER =
        ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "waiter", VarHandle.class, Wakeup.class, Thread.class);

    private final boolean waiterParks;
    private final Sleeper sleeper;
    private final Runnable waking;
    /** Null unless {@link #filter} was called, before any thread started. */
    private BooleanSupplier filter;
    /** Null unless {@link #wakes} was called, before any thread started. */
    private SharedTask task;
    /** The thread that has announced a park and has not been signalled since, or null. */
    private volatile Thread waiter;

    /** @param waiterParks false if the waiter never parks, which makes signalling free. */
    public Wakeup(final boolean waiterParks) {
        this(waiterParks, null);
    }

    /** @param sleeper blocks the waiter until a signal or a network message arrives; null to use an ordinary park. */
    public Wakeup(final boolean waiterParks, final Sleeper sleeper) {
        this.waiterParks = waiterParks;
        this.sleeper = sleeper;
        waking = sleeper == null ? null : sleeper::wake;
    }

    /** Passes every signal to {@code value}, which must fence, and returns false if the waiter need not wake up. */
    public void filter(final BooleanSupplier value) {
        filter = value;
    }

    /** Makes a signal wake this task, because the waiter gives up its thread instead of parking it. */
    public void wakes(final SharedTask value) {
        task = value;
    }

    /** Returns true if an incoming network message also ends a park. */
    public boolean isWokenByMessages() {
        return sleeper != null;
    }

    /** Announces that the waiter may park. It must check for work between this call and {@link #park}. */
    public void announce() {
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
    public void cancel() {
        waiter = null;
    }

    /** Wakes the waiter. Any other thread may call this, after it has published the work. */
    public void signal() {
        if (!waiterParks) {
            return;
        }
        if (filter == null) {
            VarHandle.fullFence();
        } else if (!filter.getAsBoolean()) {
            return;
        }
        if (waiter != null) {
            final Thread parked = (Thread)WAITER.getAndSet(this, null);
            if (parked != null) {
                if (task != null) {
                    task.wake();
                } else if (sleeper == null) {
                    LockSupport.unpark(parked);
                } else {
                    // A selector's wake-up enters a monitor that the waiter needs too.
                    VirtualThreads.runPinned(waking);
                }
            }
        }
    }
}

package io.cairn.engine.pipeline.signal;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Spins and yields for threads that wait. {@link #pause} is a complete backoff for a caller that receives no wake-up. {@link #tryYield} is the
 * yielding step for threads that can park until they are signalled.
 *
 * <p>An instance suspends yielding while a busy thread shares the core. Each yield would then give away a whole time slice, whereas a parked thread
 * gets the core back as soon as it is woken. Threads may share an instance; a lost update costs at most one yield.
 */
public final class Backoff {
    static final int SPINS = 200;
    static final long SUSPENSION_MIN_NS = TimeUnit.MILLISECONDS.toNanos(10);
    static final long SUSPENSION_MAX_NS = TimeUnit.MILLISECONDS.toNanos(320);

    private static final int YIELDS = 200;
    private static final long PARK_NS = TimeUnit.MICROSECONDS.toNanos(50);
    private static final long TIME_SLICE_NS = TimeUnit.MICROSECONDS.toNanos(1_500);
    /** One lost time slice outweighs this many quick yields. */
    private static final int LOST_SLICE_PENALTY = 8;
    private static final int PENALTY_MAX = 3 * LOST_SLICE_PENALTY;
    /** The work count that indicates a bulk load. A media driver in invoker mode reports bytes as its work count. */
    private static final int BULK_WORK = 16 << 10;

    /**
     * From 0 to {@link #PENALTY_MAX}. A yield that loses a time slice adds {@link #LOST_SLICE_PENALTY}, and a quick one subtracts 1. The maximum
     * suspends yielding.
     */
    private int penalty;
    /** Yielding is suspended for {@link #suspensionNs} from this time on. A duration of 0 means no suspension. */
    private long suspendedAtNs;
    private long suspensionNs;

    /**
     * Waits for one step: spins at first, then yields, then parks briefly.
     *
     * @param idleCount the result of the previous call, or 0 at the start of a wait.
     * @return the count to pass to the next call.
     */
    public static int pause(final int idleCount) {
        if (idleCount < SPINS) {
            Thread.onSpinWait();
        } else if (idleCount < SPINS + YIELDS) {
            Thread.yield();
        } else {
            LockSupport.parkNanos(PARK_NS);
        }
        return idleCount + 1;
    }

    /** Yields, unless yielding is suspended. Returns false if the thread should park instead. */
    public boolean tryYield() {
        final long startNs = System.nanoTime();
        if (!mayYield(startNs)) {
            return false;
        }
        Thread.yield();
        onYielded(startNs, System.nanoTime());
        return true;
    }

    boolean mayYield(final long nowNs) {
        return suspensionNs == 0 || nowNs - suspendedAtNs >= suspensionNs;
    }

    /** Resumes yielding under a bulk load. A lost time slice then only enlarges the next batch, whereas parking would lower the throughput. */
    void onWork(final int workCount) {
        if (workCount >= BULK_WORK) {
            penalty = 0;
            suspensionNs = 0;
        }
    }

    void onYielded(final long startNs, final long endNs) {
        if (endNs - startNs < TIME_SLICE_NS) {
            if (penalty > 0 && --penalty <= LOST_SLICE_PENALTY) {
                suspensionNs = 0;
            }
            return;
        }
        penalty = Math.min(PENALTY_MAX, penalty + LOST_SLICE_PENALTY);
        if (penalty == PENALTY_MAX) {
            suspendedAtNs = endNs;
            suspensionNs = Math.min(SUSPENSION_MAX_NS, Math.max(SUSPENSION_MIN_NS, 2 * suspensionNs));
        }
    }
}

package io.cairn.engine.pipeline.link;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Suspends yielding while a busy thread shares the core. Each yield then gives away a whole time slice, whereas a thread that sleeps gets the core
 * back as soon as it is woken. Any thread; a lost update costs one yield more or less.
 */
public final class Backoff {
    static final int SPINS = 200;
    static final long SUSPENSION_MIN_NS = TimeUnit.MILLISECONDS.toNanos(10);
    static final long SUSPENSION_MAX_NS = TimeUnit.MILLISECONDS.toNanos(320);

    private static final int YIELDS = 200;
    private static final long PARK_NS = TimeUnit.MICROSECONDS.toNanos(50);
    private static final long TIME_SLICE_NS = TimeUnit.MICROSECONDS.toNanos(1_500);
    /** A lost time slice outweighs so many quick yields. */
    private static final int LOSS = 8;
    private static final int DEBT_MAX = 3 * LOSS;
    /** An invoked media driver counts bytes as its work. */
    private static final int BULK_WORK = 16 << 10;

    private int debt;
    private long lostNs;
    private long suspensionNs;

    /**
     * @param idleCount how often there was nothing yet.
     * @return the next count.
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

    /** @return false if the thread did not yield, and should sleep instead. */
    public boolean tryYield() {
        final long startNs = System.nanoTime();
        if (!allows(startNs)) {
            return false;
        }
        Thread.yield();
        onYielded(startNs, System.nanoTime());
        return true;
    }

    boolean allows(final long nowNs) {
        return suspensionNs == 0 || nowNs - lostNs >= suspensionNs;
    }

    /** Under a bulk load a lost time slice only makes the next batch larger, and sleeping would lower the throughput. */
    void onWork(final int workCount) {
        if (workCount >= BULK_WORK) {
            debt = 0;
            suspensionNs = 0;
        }
    }

    void onYielded(final long startNs, final long endNs) {
        if (endNs - startNs < TIME_SLICE_NS) {
            if (debt > 0 && --debt <= LOSS) {
                suspensionNs = 0;
            }
            return;
        }
        debt = Math.min(DEBT_MAX, debt + LOSS);
        if (debt == DEBT_MAX) {
            lostNs = endNs;
            suspensionNs = Math.min(SUSPENSION_MAX_NS, Math.max(SUSPENSION_MIN_NS, 2 * suspensionNs));
        }
    }
}

package io.cairn.snapshot.cache;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Determines when no thread can still be using an address that was removed from a page table. This is sleepable read-copy-update (SRCU), with two
 * sets of counters.
 *
 * <pre>
 *   reader                                      evictor
 *   r1  p = phase                               e1  remove the address from the table
 *   r2  increment a counter of p's parity       e2  phase = p + 1
 *   r3  start over unless phase is still p      e3  find all counters of p's parity at zero
 *   r4  look addresses up, use them, decrement  e4  reuse the frame
 * </pre>
 *
 * <p>All accesses are volatile. If a reader's r3 comes after e2, its lookup comes after e1 and cannot find the address. Otherwise its r2 came before
 * e2, so e3 sees the reader. The phase advances again only after e3, so no reader is more than one phase old. Counters are striped by thread id to
 * avoid contention.
 */
final class GracePeriods {
    private static final int STRIPES = 64;
    private static final int STRIPE_LONGS = 16;
    /** The low bits of a counter hold the number of open read guards, and the high bits count all guards ever opened. */
    private static final int OPEN_BITS = 20;
    private static final long OPEN_MASK = (1L << OPEN_BITS) - 1;

    private final AtomicLongArray counters = new AtomicLongArray((STRIPES + 1) * STRIPE_LONGS);
    /** For each counter, the guards that could not be closed because their thread's stack overflowed. Guarded by the array's own monitor. */
    private final int[] abandoned = new int[counters.length()];
    private volatile int phase;

    /** Opens a read guard and returns its positive handle. Thread-safe. */
    int enter(final long threadId) {
        final int stripe = (1 + ((int)threadId & STRIPES - 1)) * STRIPE_LONGS;
        while (true) {
            final int seen = phase;
            final int guard = stripe + (seen & 1);
            counters.getAndAdd(guard, (1L << OPEN_BITS) + 1);
            if (seen == phase) {
                return guard;
            }
            // Calling exit() would need one more stack frame than the increment did, and could overflow the stack.
            counters.getAndAdd(guard, -1);
        }
    }

    void exit(final int guard) {
        counters.getAndAdd(guard, -1);
    }

    int[] abandoned() {
        return abandoned;
    }

    int phase() {
        return phase;
    }

    /** Returns true if this open guard is from the previous phase, and so delays the current grace period. */
    boolean isFromPreviousPhase(final int guard) {
        return ((guard ^ phase) & 1) != 0;
    }

    /** Returns true if all guards of the previous phase have been closed. The caller holds the pool's lock. */
    boolean hasElapsed() {
        final int parity = ~phase & 1;
        for (int stripe = 1; stripe <= STRIPES; stripe++) {
            final int guard = stripe * STRIPE_LONGS + parity;
            if ((counters.get(guard) & OPEN_MASK) != 0 && !exitAbandoned(guard)) {
                return false;
            }
        }
        return true;
    }

    /** Closes a counter's abandoned guards, and returns true if no guard remains open on it. */
    private boolean exitAbandoned(final int guard) {
        synchronized (abandoned) {
            if (abandoned[guard] != 0) {
                counters.getAndAdd(guard, -abandoned[guard]);
                abandoned[guard] = 0;
            }
        }
        return (counters.get(guard) & OPEN_MASK) == 0;
    }

    /** Starts a grace period. The caller holds the pool's lock and has checked {@link #hasElapsed()}. */
    void begin() {
        phase = phase + 1;
    }

    long enteredCount() {
        long count = 0;
        for (int stripe = 1; stripe <= STRIPES; stripe++) {
            count += (counters.get(stripe * STRIPE_LONGS) >>> OPEN_BITS) + (counters.get(stripe * STRIPE_LONGS + 1) >>> OPEN_BITS);
        }
        return count;
    }
}

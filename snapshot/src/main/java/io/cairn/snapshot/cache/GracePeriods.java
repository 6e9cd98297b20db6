package io.cairn.snapshot.cache;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Tells when no thread can still use an address that was removed from a page table (sleepable read-copy-update, with two sets of counters).
 * <pre>
 *   reader                                      evictor
 *   r1  p = phase                               e1  remove the address from the table
 *   r2  increment a counter of p's parity       e2  phase = p + 1
 *   r3  start over unless phase is still p      e3  find all counters of p's parity at zero
 *   r4  look addresses up, use them, decrement  e4  reuse the frame
 * </pre>
 * All accesses are volatile. A reader whose r3 follows e2 looks up after e1 and cannot find the address. Any other has done r2 before e2, so e3 sees
 * it. The phase moves on only after e3, so no reader is more than one phase old. Counters are striped by thread, so readers share no cache line.
 */
final class GracePeriods {
    private static final int STRIPES = 64;
    private static final int STRIPE_LONGS = 16;
    /** The low bits of a counter are the open guards, the high bits count all guards ever opened. */
    private static final int OPEN_BITS = 20;
    private static final long OPEN_MASK = (1L << OPEN_BITS) - 1;

    private final AtomicLongArray counters = new AtomicLongArray((STRIPES + 1) * STRIPE_LONGS);
    /** By guard: exits that a thread had no stack left for. Guarded by its own monitor. */
    private final int[] abandoned = new int[counters.length()];
    private volatile int phase;

    /** Any thread. @return the guard, which is positive. */
    int enter(final long threadId) {
        final int stripe = (1 + ((int)threadId & STRIPES - 1)) * STRIPE_LONGS;
        while (true) {
            final int seen = phase;
            final int guard = stripe + (seen & 1);
            counters.getAndAdd(guard, (1L << OPEN_BITS) + 1);
            if (seen == phase) {
                return guard;
            }
            // Not exit(): this needs no more stack than the increment did.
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

    /** Whether an open guard keeps the current grace period from ending. */
    boolean isOld(final int guard) {
        return ((guard ^ phase) & 1) != 0;
    }

    /** Under the pool's lock: whether every guard of the phase before has ended. */
    boolean isOver() {
        final int parity = ~phase & 1;
        for (int stripe = 1; stripe <= STRIPES; stripe++) {
            final int guard = stripe * STRIPE_LONGS + parity;
            if ((counters.get(guard) & OPEN_MASK) != 0 && !exitAbandoned(guard)) {
                return false;
            }
        }
        return true;
    }

    /** @return true if no other guard is open on that counter. */
    private boolean exitAbandoned(final int guard) {
        synchronized (abandoned) {
            if (abandoned[guard] != 0) {
                counters.getAndAdd(guard, -abandoned[guard]);
                abandoned[guard] = 0;
            }
        }
        return (counters.get(guard) & OPEN_MASK) == 0;
    }

    /** Under the pool's lock, and only if {@link #isOver()}. */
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

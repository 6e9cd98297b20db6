package io.cairn.engine.pipeline.report;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Waits for free heap before work that must not fail halfway, such as a shutdown. A heap usually stays full only until the request that filled it has
 * failed. Create the instance in advance, because this class cannot be loaded while the heap is full. Thread safe.
 */
public final class HeapWait {
    private static final int PROBE_BYTES = 256 << 10;
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

    /** Volatile, so that the JIT compiler cannot eliminate the test allocation. */
    private volatile byte[] probe;

    /** Returns once the heap has room, or after five seconds. */
    public void await() {
        final long startNs = System.nanoTime();
        while (!hasFreeHeap() && System.nanoTime() - startNs < TIMEOUT_NS) {
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    /** Calls {@link #await} if the failure is an {@link OutOfMemoryError}. The failure may be null. */
    public void awaitAfter(final Throwable failure) {
        if (failure instanceof OutOfMemoryError) {
            await();
        }
    }

    private boolean hasFreeHeap() {
        try {
            probe = new byte[PROBE_BYTES];
            probe = null;
            return true;
        } catch (final OutOfMemoryError ex) {
            return false;
        }
    }
}

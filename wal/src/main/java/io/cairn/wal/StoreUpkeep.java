package io.cairn.wal;

import java.util.concurrent.locks.LockSupport;

/**
 * Runs the background work of a {@link LogStore} on request, on a thread that sleeps without a timeout once the store is idle. An append that needs a
 * segment never depends on this thread: it prepares the segment itself, or meets the error that stopped the thread from doing so.
 */
final class StoreUpkeep implements AutoCloseable {
    private final long idleNs;
    private final Runnable work;
    private final Runnable onIdle;
    /** Null on a simulated disk, which is not thread-safe and whose runs must repeat. The work is then done by the caller. */
    private final Thread thread;
    private volatile boolean isDue;
    private volatile boolean isStopping;
    private volatile WalException failure;

    /** @param onIdle runs once when there has been no request for {@code idleNs}. */
    StoreUpkeep(final boolean hasThread, final Runnable work, final Runnable onIdle, final long idleNs) {
        this.idleNs = idleNs;
        this.work = work;
        this.onIdle = onIdle;
        thread = hasThread ? new Thread(this::run, "cairn-log-store") : null;
    }

    void start() {
        if (thread != null) {
            thread.setDaemon(true);
            thread.start();
        }
        request();
    }

    /** The caller must hold none of the store's locks. */
    void request() {
        if (thread == null) {
            attempt(work);
        } else if (!isDue) {
            isDue = true;
            LockSupport.unpark(thread);
        }
    }

    /** Returns the first I/O error of the background work, which has closed the log for writing, or null. */
    WalException failure() {
        return failure;
    }

    private void run() {
        long workedNs = 0;
        boolean isIdle = true;
        while (!isStopping) {
            // A pending interrupt would end every park at once.
            Thread.interrupted();
            if (isDue) {
                isDue = false;
                attempt(work);
                workedNs = System.nanoTime();
                isIdle = false;
            } else if (isIdle) {
                LockSupport.park();
            } else if (System.nanoTime() - workedNs < idleNs) {
                LockSupport.parkNanos(workedNs + idleNs - System.nanoTime());
            } else {
                attempt(onIdle);
                isIdle = true;
            }
        }
    }

    private void attempt(final Runnable action) {
        try {
            action.run();
        } catch (final WalException stopped) {
            if (failure == null && stopped.kind() != WalException.Kind.USAGE) {
                failure = stopped;
            }
        }
    }

    /** Waits for the work in progress, and ends the thread. */
    @Override
    public void close() {
        isStopping = true;
        LockSupport.unpark(thread);
        boolean isInterrupted = false;
        while (thread != null && thread.isAlive()) {
            try {
                thread.join();
            } catch (final InterruptedException interrupt) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}

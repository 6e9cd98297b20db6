package io.cairn.wal;

import io.cairn.threads.SharedTask;
import io.cairn.threads.Threads;

/**
 * Runs the background work of a {@link LogStore} on request, as a task that has no timer once the store is idle. An append that needs a segment
 * never depends on this task: it prepares the segment itself, or meets the error that stopped the task from doing so.
 */
final class StoreUpkeep implements AutoCloseable {
    private final long idleNs;
    private final Runnable work;
    private final Runnable onIdle;
    /** Null on a simulated disk, which is not thread-safe and whose runs must repeat. The work is then done by the caller. */
    private final SharedTask task;
    /** This field and the next belong to the task. */
    private long workedNs;
    private boolean isIdle = true;
    private volatile boolean isDue;
    private volatile WalException failure;

    /** @param onIdle runs once when there has been no request for {@code idleNs}. */
    StoreUpkeep(final boolean hasThread, final Runnable work, final Runnable onIdle, final long idleNs) {
        this.idleNs = idleNs;
        this.work = work;
        this.onIdle = onIdle;
        task = hasThread ? new SharedTask("cairn-log-store", this::step, Threads::reportUncaught) : null;
    }

    void start() {
        if (task != null) {
            task.start();
        }
        request();
    }

    /** The caller must hold none of the store's locks. */
    void request() {
        if (task == null) {
            attempt(work);
        } else if (!isDue) {
            isDue = true;
            task.wake();
        }
    }

    /** Returns the first I/O error of the background work, which has closed the log for writing, or null. */
    WalException failure() {
        return failure;
    }

    private long step() {
        if (isDue) {
            isDue = false;
            attempt(work);
            workedNs = System.nanoTime();
            isIdle = false;
        }
        final long leftNs = workedNs + idleNs - System.nanoTime();
        if (!isIdle && leftNs <= 0) {
            attempt(onIdle);
            isIdle = true;
        }
        return isIdle ? SharedTask.NEVER : leftNs;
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

    /** Waits for the work in progress. */
    @Override
    public void close() {
        if (task != null) {
            task.close();
        }
    }
}

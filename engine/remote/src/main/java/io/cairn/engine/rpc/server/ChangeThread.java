package io.cairn.engine.rpc.server;

import io.cairn.threads.Threads;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * The thread {@code cairn-changes}, which runs {@link CatchUpWatches} so that reading the log takes no time from the threads that commit. By default
 * it exists only while there are requests or cached cursors. Thread-safe.
 */
final class ChangeThread {
    static final int REQUESTS_MAX = 1_024;

    private static final String NO_THREAD = "member cannot start a thread";
    private static final String CLOSED = "member is shutting down";

    /** Owned by the thread. */
    private final CatchUpWatches watches;
    private final boolean isHandDriven;
    private final List<PendingWatch> newRequests = new ArrayList<>();
    private Thread thread;
    private int requestCount;
    private boolean keepsThread;
    private volatile boolean isClosed;

    /** @param isHandDriven true if a simulation calls {@link #runOnce} in place of a thread. */
    ChangeThread(final CatchUpWatches watches, final boolean isHandDriven) {
        this.watches = watches;
        this.isHandDriven = isHandDriven;
    }

    /** Queues a request, which is answered when there are entries or its wait time ends. */
    void submit(final PendingWatch request) {
        final String reason;
        synchronized (this) {
            if (!isClosed && requestCount < REQUESTS_MAX && tryStart()) {
                requestCount++;
                newRequests.add(request);
                LockSupport.unpark(thread);
                return;
            }
            reason = isClosed ? CLOSED : requestCount < REQUESTS_MAX ? NO_THREAD : "too many watch requests (limit " + REQUESTS_MAX + ")";
        }
        request.redirect(reason);
    }

    private void run() {
        try {
            while (takeNewRequests()) {
                if (!watches.serve()) {
                    watches.park();
                }
            }
        } finally {
            end();
        }
    }

    /** Does one pass of the thread's work on the caller's thread. */
    void runOnce() {
        if (takeNewRequests()) {
            watches.serve();
        }
    }

    /** Returns false if the thread should exit: it is closed, or not needed now. */
    private synchronized boolean takeNewRequests() {
        watches.addAll(newRequests);
        newRequests.clear();
        requestCount = watches.size();
        return !isClosed && (keepsThread || !watches.isUnused());
    }

    private synchronized void end() {
        try {
            watches.clear(CLOSED);
        } finally {
            thread = null;
            requestCount = newRequests.size();
            notifyAll();
        }
        if (!newRequests.isEmpty() && !tryStart()) {
            newRequests.forEach(request -> request.redirect(NO_THREAD));
            newRequests.clear();
            requestCount = 0;
        }
    }

    /** Starts the thread now, and keeps it until {@link #close}. */
    synchronized void keep() {
        keepsThread = true;
        tryStart();
    }

    /** Returns true if the thread runs. The caller holds the monitor. */
    private boolean tryStart() {
        try {
            if (thread == null && !isHandDriven) {
                final Thread started = Threads.daemon(this::run, "cairn-changes");
                started.start();
                thread = started;
            }
            return true;
        } catch (final OutOfMemoryError noThread) {
            return false;
        }
    }

    boolean isClosed() {
        return isClosed;
    }

    /** Redirects pending requests to other members, and waits until the thread has stopped reading the log. */
    synchronized void close() {
        isClosed = true;
        boolean isInterrupted = false;
        while (thread != null) {
            LockSupport.unpark(thread);
            try {
                wait();
            } catch (final InterruptedException ex) {
                isInterrupted = true;
            }
        }
        Threads.keepInterrupt(isInterrupted);
    }
}

package io.cairn.bench.process;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;

/** Runs a duty cycle on a background thread, which one thread starts and stops, any number of times. */
public final class BackgroundLoop {
    private static final long STOP_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(10);

    private final String name;
    private final Runnable cycle;
    private Thread thread;
    private volatile boolean isStopping;
    private volatile RuntimeException failure;

    public BackgroundLoop(final String name, final Runnable cycle) {
        this.name = name;
        this.cycle = cycle;
    }

    /** Creates a loop that sleeps for {@code idleNs} after each cycle that returns 0. */
    public BackgroundLoop(final String name, final long idleNs, final IntSupplier work) {
        this(name, () -> {
            if (work.getAsInt() == 0) {
                LockSupport.parkNanos(idleNs);
            }
        });
    }

    public void start() {
        if (thread == null) {
            isStopping = false;
            thread = Threads.startDaemon(name, this::run);
        }
    }

    private void run() {
        try {
            while (!isStopping) {
                cycle.run();
            }
        } catch (final RuntimeException ex) {
            failure = ex;
        }
    }

    /** Rethrows the exception that ended the duty cycle, if any. */
    public void checkFailure() {
        if (thread != null && failure != null) {
            throw failure;
        }
    }

    public boolean isRunning() {
        return thread != null;
    }

    /** Stops and joins the thread, then rethrows the exception that ended the duty cycle, if any. */
    public void stop() {
        isStopping = true;
        try {
            if (thread != null) {
                Threads.join(thread, STOP_TIMEOUT_NS);
            }
            checkFailure();
        } finally {
            thread = null;
        }
    }
}

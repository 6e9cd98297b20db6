package io.cairn.bench.cluster;

/** Runs a duty cycle on a background thread during periods when the generator thread does not run it. Controlled only by the generator thread. */
final class BackgroundLoop {
    private final String name;
    private final Runnable cycle;
    private Thread thread;
    private volatile boolean isStopping;
    private volatile RuntimeException failure;

    BackgroundLoop(final String name, final Runnable cycle) {
        this.name = name;
        this.cycle = cycle;
    }

    void start() {
        if (thread == null) {
            isStopping = false;
            thread = new Thread(this::run, name);
            thread.setDaemon(true);
            thread.start();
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
    void checkFailure() {
        if (thread != null && failure != null) {
            throw failure;
        }
    }

    boolean isRunning() {
        return thread != null;
    }

    /** Stops and joins the thread, then rethrows the exception that ended the duty cycle, if any. */
    void stop() {
        isStopping = true;
        try {
            if (thread != null) {
                thread.join();
            }
            checkFailure();
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while stopping the thread " + name, ex);
        } finally {
            thread = null;
        }
    }
}

package io.cairn.bench.cluster;

/** Runs a duty cycle on a thread of its own while the generator's thread, which owns this, does not. */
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

    /** Throws what the duty cycle threw, if anything. */
    void checkFailure() {
        if (thread != null && failure != null) {
            throw failure;
        }
    }

    boolean isRunning() {
        return thread != null;
    }

    /** Waits for the thread, and throws what the duty cycle threw, if anything. */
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

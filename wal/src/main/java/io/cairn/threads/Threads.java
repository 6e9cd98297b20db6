package io.cairn.threads;

/** Creates and awaits background threads. */
public final class Threads {
    private Threads() {
    }

    /** Returns a daemon thread that has not been started. */
    public static Thread daemon(final Runnable task, final String name) {
        final Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /** Passes an error that has no other recipient to the current thread's handler for uncaught exceptions. */
    public static void reportUncaught(final Throwable error) {
        final Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, error);
    }

    /** Waits until the thread ends, the timeout passes or the caller is interrupted. The interrupt status stays set. */
    public static void join(final Thread thread, final long timeoutMs) {
        try {
            thread.join(timeoutMs);
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        }
    }

    /** Waits until the thread has ended, even if the caller is interrupted, so that the memory it uses can be freed afterwards. */
    public static void joinUninterruptibly(final Thread thread) {
        boolean wasInterrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (final InterruptedException ex) {
                wasInterrupted = true;
            }
        }
        keepInterrupt(wasInterrupted);
    }

    /** Restores the interrupt status. Callers clear it while they wait, or open or close files, because an interrupt closes file channels. */
    public static void keepInterrupt(final boolean wasInterrupted) {
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}

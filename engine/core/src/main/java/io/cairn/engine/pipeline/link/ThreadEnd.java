package io.cairn.engine.pipeline.link;

/** Joins a thread uninterruptibly, so that the memory it uses can be freed safely afterwards. */
public final class ThreadEnd {
    private ThreadEnd() {
    }

    /** Waits until the thread has ended. If the caller is interrupted during the wait, its interrupt status is restored afterwards. */
    public static void await(final Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (final InterruptedException ex) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}

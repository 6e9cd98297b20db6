package io.cairn.engine.cli;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Coordinates the shutdown of a command on SIGINT or SIGTERM. While a data directory or cluster connection is open, the command's thread gets time to
 * finish its requests and close it. Otherwise, or while the command waits for input, the process exits at once.
 *
 * <p>The signal's thread sets {@code requested}. The command's thread writes all other fields.
 */
final class Interruption {
    private static final long PATIENCE_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long LOOK_MS = 20;

    private final CountDownLatch over = new CountDownLatch(1);
    private final CountDownLatch requested = new CountDownLatch(1);
    private volatile boolean isHeld;
    private volatile boolean isExpected;
    private volatile long patienceNs = PATIENCE_NS;

    /** Returns true if a signal has asked the command to stop. */
    boolean isRequested() {
        return requested.getCount() == 0;
    }

    /** Waits up to the given time for a signal. Returns true if the command should stop. */
    boolean awaitRequest(final long timeoutNs) {
        try {
            return requested.await(timeoutNs, TimeUnit.NANOSECONDS);
        } catch (final InterruptedException ex) {
            // Ignore the thread interrupt, because only a signal stops the command.
            return isRequested();
        }
    }

    /**
     * Sets whether a signal must wait for the command to finish. Pass true while a data directory or cluster connection is open, except while waiting
     * for input.
     */
    void hold(final boolean value) {
        isHeld = value;
    }

    /** Marks the command as one that runs until signalled, so that a signal waits for it to finish, and a clean stop counts as success. */
    void expect() {
        isExpected = true;
    }

    /** Gives the command more time to stop after a signal. */
    void extend(final long byNs) {
        patienceNs += Math.min(byNs, Long.MAX_VALUE - patienceNs);
    }

    /** Returns true if the command is meant to run until signalled. */
    boolean isExpected() {
        return isExpected;
    }

    boolean isOver() {
        return over.getCount() == 0;
    }

    long patienceSeconds() {
        return TimeUnit.NANOSECONDS.toSeconds(patienceNs);
    }

    /** Records that the command has finished, successfully or not. */
    void over() {
        over.countDown();
    }

    /** Asks the command to stop, and waits for a limited time if it has work to finish. Returns false if the command had already finished. */
    boolean request() {
        if (isOver()) {
            return false;
        }
        requested.countDown();
        final long startNs = System.nanoTime();
        try {
            boolean isOver = false;
            while (!isOver && System.nanoTime() - startNs < patienceNs) {
                // Read the flag before waiting, so that a command that has just released its hold gets one more interval to finish.
                final boolean wasHeld = isHeld || isExpected;
                isOver = over.await(LOOK_MS, TimeUnit.MILLISECONDS) || !wasHeld;
            }
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        }
        return true;
    }
}

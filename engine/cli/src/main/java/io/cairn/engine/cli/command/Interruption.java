package io.cairn.engine.cli.command;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Coordinates the shutdown of a command on SIGINT or SIGTERM. While a data directory or cluster connection is open, the command's thread gets time to
 * finish its requests and close it. Otherwise, or while the command waits for input, the process exits at once.
 *
 * <p>The signal's thread sets {@code requested}. The command's thread writes all other fields.
 */
public final class Interruption {
    private static final long STOP_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long POLL_MS = 20;
    /** How long a command gets to print its last message, once it has closed what the signal waited for. */
    private static final long REPORT_MS = 2_000;

    private final CountDownLatch finished = new CountDownLatch(1);
    private final CountDownLatch requested = new CountDownLatch(1);
    private volatile boolean isExitDeferred;
    private volatile boolean isSignalExpected;
    private volatile long stopTimeoutNs = STOP_TIMEOUT_NS;
    private volatile Integer exitCode;

    /** Returns true if a signal has asked the command to stop. */
    public boolean isRequested() {
        return requested.getCount() == 0;
    }

    /** Waits up to the given time for a signal. Returns true if the command should stop. */
    public boolean awaitRequest(final long timeoutNs) {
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
    public void deferExit(final boolean value) {
        isExitDeferred = value;
    }

    /** Marks the command as one that runs until signalled, so that a signal waits for it to finish, and a clean stop counts as success. */
    public void expectSignal() {
        isSignalExpected = true;
    }

    /** Gives the command more time to stop after a signal. */
    public void extendTimeout(final long byNs) {
        stopTimeoutNs += Math.min(byNs, Long.MAX_VALUE - stopTimeoutNs);
    }

    /** Returns true if the command is meant to run until signalled. */
    public boolean isSignalExpected() {
        return isSignalExpected;
    }

    /** Makes the process exit with this code after a signal, instead of the signal's. */
    public void exitWith(final int code) {
        exitCode = code;
    }

    /** Returns the code given to {@link #exitWith}, or null. */
    public Integer exitCode() {
        return exitCode;
    }

    public boolean isFinished() {
        return finished.getCount() == 0;
    }

    public long stopTimeoutSeconds() {
        return TimeUnit.NANOSECONDS.toSeconds(stopTimeoutNs);
    }

    /** Records that the command has finished, successfully or not. */
    public void markFinished() {
        finished.countDown();
    }

    /** Asks the command to stop, and waits for a limited time if it has work to finish. Returns false if the command had already finished. */
    public boolean request() {
        if (isFinished()) {
            return false;
        }
        requested.countDown();
        final long startNs = System.nanoTime();
        try {
            boolean hasWaited = false;
            while (!isFinished() && System.nanoTime() - startNs < stopTimeoutNs) {
                if (!isExitDeferred && !isSignalExpected) {
                    finished.await(hasWaited ? REPORT_MS : POLL_MS, TimeUnit.MILLISECONDS);
                    break;
                }
                hasWaited = true;
                finished.await(POLL_MS, TimeUnit.MILLISECONDS);
            }
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        }
        return true;
    }
}

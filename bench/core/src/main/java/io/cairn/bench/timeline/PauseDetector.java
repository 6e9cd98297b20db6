package io.cairn.bench.timeline;

import jdk.jfr.Event;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A thread that sleeps for a millisecond at a time and emits a JFR event when it wakes late, as jHiccup does. It cannot tell who delayed it:
 * {@link Pauses} subtracts the JVM's own pauses. Its events also relate JFR's clock to {@link System#nanoTime}, so it emits one at least every
 * 100 ms. Allocates nothing in steady state.
 */
final class PauseDetector implements AutoCloseable {
    static final String EVENT_NAME = "io.cairn.bench.Wakeup";
    /** A shorter delay is the timer's usual error. */
    static final long LATE_NS_MIN = 500_000;

    private static final long SLEEP_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long EVENT_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long JOIN_TIMEOUT_MS = 10_000;

    private final Wakeup wakeup = new Wakeup();
    private final Thread thread = new Thread(this::run, "pause-detector");
    private volatile boolean isRunning = true;

    /** All fields are values of {@link System#nanoTime}. */
    @Name(EVENT_NAME)
    @StackTrace(false)
    static final class Wakeup extends Event {
        long dueNs;
        long wokeNs;
        /** Read between the event's start and end, so the event's duration bounds the error between the clocks. */
        long clockNs;
    }

    void start() {
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        long previousNs = System.nanoTime();
        long emittedNs = previousNs - EVENT_INTERVAL_NS;
        boolean isLast = false;
        while (!isLast) {
            isLast = !isRunning;
            LockSupport.parkNanos(SLEEP_NS);
            final long nowNs = System.nanoTime();
            if (isLast || nowNs - previousNs - SLEEP_NS >= LATE_NS_MIN || nowNs - emittedNs >= EVENT_INTERVAL_NS) {
                wakeup.dueNs = previousNs + SLEEP_NS;
                wakeup.wokeNs = nowNs;
                wakeup.begin();
                wakeup.clockNs = System.nanoTime();
                wakeup.end();
                wakeup.commit();
                emittedNs = nowNs;
            }
            previousNs = nowNs;
        }
    }

    /** Returns once the last pause has been emitted. */
    @Override
    public void close() {
        isRunning = false;
        try {
            thread.join(JOIN_TIMEOUT_MS);
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        }
    }
}

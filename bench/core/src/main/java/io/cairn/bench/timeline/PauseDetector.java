package io.cairn.bench.timeline;

import io.cairn.bench.process.Threads;
import jdk.jfr.Event;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Detects process pauses as jHiccup does: a thread sleeps for 1 ms at a time and emits a JFR event if it wakes late. {@link Pauses} later subtracts
 * the JVM's own pauses to find those of the host. The events also map JFR's clock to {@link System#nanoTime}, so one is emitted at least every 100
 * ms. Does not allocate in steady state.
 */
final class PauseDetector implements AutoCloseable {
    static final String EVENT_NAME = "io.cairn.bench.Wakeup";
    /** Minimum wake-up delay that counts as a pause. Shorter delays are normal timer inaccuracy. */
    static final long LATE_NS_MIN = 500_000;

    private static final long SLEEP_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long EVENT_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Wakeup wakeup = new Wakeup();
    private volatile boolean isRunning = true;
    /** Comes last, because it reads the other fields at once. */
    private final Thread thread = Threads.startDaemon("pause-detector", this::run);

    /** The JFR event for one wake-up of the detector thread. All fields are {@link System#nanoTime} values. */
    @Name(EVENT_NAME)
    @StackTrace(false)
    static final class Wakeup extends Event {
        long dueNs;
        long wokeNs;
        /** Read between the event's begin and end, so the event's duration bounds the error of the clock mapping. */
        long clockNs;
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

    /** Stops the detector thread and waits until it has emitted its last event. */
    @Override
    public void close() {
        isRunning = false;
        Threads.join(thread, TimeUnit.MINUTES.toNanos(1));
    }
}

package io.cairn.bench.timeline;

import io.cairn.bench.process.Threads;
import jdk.jfr.Event;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Emits a JFR event every 100 ms that maps JFR's clock to {@link System#nanoTime}. Does not allocate in steady state. */
final class ClockMarks implements AutoCloseable {
    static final String EVENT_NAME = "io.cairn.bench.ClockMark";

    private static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
    /** An event that is interrupted maps the clocks badly, and the first ones are slow. */
    private static final int FIRST_MARKS = 16;

    private final Mark mark = new Mark();
    private volatile boolean isRunning = true;
    /** Comes last, because it reads the other fields at once. */
    private final Thread thread = Threads.startDaemon("clock-marks", this::run);

    /** One reading of both clocks. */
    @Name(EVENT_NAME)
    @StackTrace(false)
    static final class Mark extends Event {
        /** Read between the event's begin and end, so the event's duration bounds the error of the mapping. */
        long clockNs;
    }

    private void run() {
        for (long count = 0; isRunning || count < FIRST_MARKS; count++) {
            mark.begin();
            mark.clockNs = System.nanoTime();
            mark.end();
            mark.commit();
            LockSupport.parkNanos(count < FIRST_MARKS ? 0 : INTERVAL_NS);
        }
    }

    /** Stops the thread and waits until it has emitted its last event. */
    @Override
    public void close() {
        isRunning = false;
        LockSupport.unpark(thread);
        Threads.join(thread, TimeUnit.MINUTES.toNanos(1));
    }
}

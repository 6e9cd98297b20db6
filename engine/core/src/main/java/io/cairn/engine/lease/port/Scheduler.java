package io.cairn.engine.lease.port;

import java.util.concurrent.Future;

/** The only source of time, random numbers and threads for leases, locks and caches. Thread-safe. */
public interface Scheduler {
    long nanoTime();

    long epochMicros();

    /** Returns 64 bits that no other process draws. */
    long randomLong();

    /** Pauses the calling thread. It may return early, and does so if the thread is interrupted. */
    void park(long timeoutNs);

    /** Schedules a task that sends asynchronous requests. Such tasks run one at a time. */
    Future<?> send(Runnable task, long delayNs);

    /** Schedules a task that calls listeners. Such tasks run one at a time, and never wait for those that {@link #send}. */
    Future<?> report(Runnable task, long delayNs);

    /** Runs a task on a new thread. Returns an action that interrupts the thread and waits briefly for its end. */
    Runnable start(Runnable task, String name);
}

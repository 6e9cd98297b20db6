package io.cairn.engine.sim;

import java.util.ArrayDeque;
import java.util.Deque;

/** Holds a simulation's virtual time, its recent events, and a trace hash of everything that happened. Single-threaded. */
final class Timeline {
    static final long MS = 1_000_000L;
    /** The maximum simulated duration of one step. */
    static final int QUANTUM_NS = 40_000;

    private static final long NEVER = -1;
    /**
     * The time limit for a blocking call. It exceeds several election timeouts on the slowest clock, so anything that a close waits for has ended by
     * then.
     */
    private static final long BLOCKED_MAX_NS = 300_000 * MS;
    private static final int EVENTS_KEPT = 40;

    private final Deque<String> events = new ArrayDeque<>();
    private long nowNs;
    private long blockedSinceNs = NEVER;
    private long steps;
    private long trace;

    /** Advances virtual time by one step, and returns the step's number, starting at 1. */
    long step(final long durationNs) {
        nowNs += durationNs;
        return ++steps;
    }

    /** Advances virtual time without a step. */
    void skip(final long durationNs) {
        nowNs += durationNs;
    }

    long nowNs() {
        return nowNs;
    }

    long stepCount() {
        return steps;
    }

    /** Returns the virtual time for engines and clients. During a blocking call, each read advances it so that timeouts can expire. */
    long readClock() {
        if (blockedSinceNs != NEVER) {
            nowNs += QUANTUM_NS;
            checkBlockedTime();
        }
        return nowNs;
    }

    /**
     * Runs a blocking call, such as a close or the start of a single node, with a time limit. The limit is checked again afterwards, because the
     * engine may have caught the error that the clock threw.
     */
    void runBlocking(final Runnable call) {
        blockedSinceNs = nowNs;
        call.run();
        checkBlockedTime();
        blockedSinceNs = NEVER;
    }

    private void checkBlockedTime() {
        if (nowNs - blockedSinceNs > BLOCKED_MAX_NS) {
            throw new AssertionError("a close, or the start of a single node, does not come to an end");
        }
    }

    /** Records an event for failure reports and adds it to the trace hash. */
    void event(final String text) {
        if (events.size() == EVENTS_KEPT) {
            events.removeFirst();
        }
        events.addLast(nowNs / MS + " ms: " + text);
        record(text.hashCode());
    }

    void record(final long value) {
        trace = trace * 31 + value;
    }

    long trace() {
        return trace;
    }

    Iterable<String> lastEvents() {
        return events;
    }
}

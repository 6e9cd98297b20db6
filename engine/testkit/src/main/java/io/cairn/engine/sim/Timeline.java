package io.cairn.engine.sim;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The virtual time of a simulation, and a trace of what happened in it.
 *
 * <p>Owner: one thread.
 */
final class Timeline {
    static final long MS = 1_000_000L;
    /** The longest step. */
    static final int QUANTUM_NS = 40_000;

    private static final long NEVER = -1;
    /** Longer than the slowest clock takes for several election timeouts: whatever a close waits for is decided by then. */
    private static final long BLOCKED_MAX_NS = 300_000 * MS;
    private static final int EVENTS_KEPT = 40;

    private final Deque<String> events = new ArrayDeque<>();
    private long nowNs;
    private long blockedSinceNs = NEVER;
    private long steps;
    private long trace;

    /** @return the number of this step, from 1. */
    long step(final long durationNs) {
        nowNs += durationNs;
        return ++steps;
    }

    long nowNs() {
        return nowNs;
    }

    long stepCount() {
        return steps;
    }

    /** The clock of engines and clients. During a blocking call, time passes with each reading. */
    long readClock() {
        if (blockedSinceNs != NEVER) {
            nowNs += QUANTUM_NS;
            checkBlockedTime();
        }
        return nowNs;
    }

    /** Runs a close, or the start of a single node. Checks its duration again at the end, since the engine may have caught the clock's error. */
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

    /** Adds a line to the report of a failure, and to the trace. */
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

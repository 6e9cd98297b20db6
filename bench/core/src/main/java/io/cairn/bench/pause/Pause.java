package io.cairn.bench.pause;

/** A time in which a CPU quota kept the process from running. Times are those of {@link System#nanoTime}. */
public record Pause(long startNs, long endNs) {
    /** The backlog behind a pause takes this many times as long to drain, if the store is three quarters busy. */
    public static final int BACKLOG_FACTOR = 3;
    /** A call that is due this long before a pause may still be running when it begins. */
    static final long LEAD_NS = 10_000_000;

    long lengthNs() {
        return endNs - startNs;
    }

    /** Returns the first due time of a call that this pause may have delayed. */
    long reachStartNs() {
        return startNs - LEAD_NS;
    }

    /** Returns the due time from which calls no longer meet this pause's backlog. */
    long reachEndNs() {
        return endNs + BACKLOG_FACTOR * lengthNs();
    }
}

package io.cairn.engine.sim;

/**
 * Hides a custom machine's timers from the engines while the simulator waits for all members to reach one index. Otherwise a timer that repeats would
 * keep the log growing. The members of a run share one gate. Single-threaded.
 */
final class TimerGate {
    private long newestIndex;
    private boolean hasTimers;
    private boolean isClosed;

    /** Records what a machine has reported after applying this entry, and returns what its engine is told. */
    boolean filter(final long index, final boolean isSet) {
        if (index >= newestIndex) {
            newestIndex = index;
            hasTimers = isSet;
        }
        return isSet && !isClosed;
    }

    /** Returns true if the newest state has timers. */
    boolean hasTimers() {
        return hasTimers;
    }

    boolean isClosed() {
        return isClosed;
    }

    void isClosed(final boolean value) {
        isClosed = value;
    }
}

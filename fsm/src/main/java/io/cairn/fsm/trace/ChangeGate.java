package io.cairn.fsm.trace;

/**
 * Lets the engine notice timers that a machine changes outside a log entry, and a second {@code Timers} on one state. It is consulted before
 * a change, so a refusal leaves the state intact. Owned by the writer of the tables.
 */
public final class ChangeGate {
    public static final String TIMERS_TABLE = "$cairn.timers";
    public static final String TWO_TIMERS =
        "the state machine has two Timers, which would fire each other's timers: create one in open(), and give each service its own range of ids";

    private Runnable watcher;
    private boolean isReadOnly;
    private long timersCreatedCount;
    private long timerChangeCount;

    /** Sets what runs before a timer changes, or nothing if null. */
    public void watcher(final Runnable value) {
        watcher = value;
    }

    /** Sets whether changes are refused, as they are during a query. */
    public void readOnly(final boolean value) {
        isReadOnly = value;
    }

    /** Returns the {@link #timerChangeCount}. */
    public long onTimersCreated() {
        timersCreatedCount++;
        return timerChangeCount;
    }

    public long timersCreatedCount() {
        return timersCreatedCount;
    }

    /** Returns the new {@link #timerChangeCount}, or throws {@link IllegalStateException} during a query. */
    public long beforeTimerChange() {
        if (isReadOnly) {
            throw new IllegalStateException("a query tried to change a timer, which no other member or replay would: send a command");
        }
        if (watcher != null) {
            watcher.run();
        }
        return ++timerChangeCount;
    }

    public long timerChangeCount() {
        return timerChangeCount;
    }
}

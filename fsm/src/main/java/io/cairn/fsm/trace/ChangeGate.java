package io.cairn.fsm.trace;

import java.util.function.Consumer;

/**
 * Lets the engine notice changes that a custom machine makes outside a log entry, and a second {@code Timers} on one state. It is consulted before
 * a change, so a refusal leaves the state intact. Owned by the writer of the tables.
 */
public final class ChangeGate {
    public static final String TIMERS_TABLE = "$cairn.timers";
    public static final String TWO_TIMERS =
        "the state machine has two Timers, which would fire each other's timers: create one in open(), and give each service its own range of ids";

    private Consumer<String> watcher;
    private boolean isReadOnly;
    private long timersCreatedCount;
    private long timerChangeCount;

    /** Sets who is given the name of a table before its rows change, or nobody if null. */
    public void watcher(final Consumer<String> value) {
        watcher = value;
    }

    /** Sets whether changes are refused, as they are during a query. */
    public void readOnly(final boolean value) {
        isReadOnly = value;
    }

    /** Returns true if changes must be announced to {@link #beforeChange}. */
    public boolean isGuarded() {
        return isReadOnly || watcher != null;
    }

    /** @throws IllegalStateException if the state may only be read now. */
    public void beforeChange(final String table) {
        if (isReadOnly) {
            throw new IllegalStateException("a query tried to change the table " + table + ", which no other member or replay would: send a command");
        }
        if (watcher != null) {
            watcher.accept(table);
        }
    }

    /** Returns the {@link #timerChangeCount}. */
    public long onTimersCreated() {
        timersCreatedCount++;
        return timerChangeCount;
    }

    public long timersCreatedCount() {
        return timersCreatedCount;
    }

    /** Like {@link #beforeChange}, for a timer. Returns the new {@link #timerChangeCount}. */
    public long beforeTimerChange() {
        beforeChange(TIMERS_TABLE);
        return ++timerChangeCount;
    }

    public long timerChangeCount() {
        return timerChangeCount;
    }
}

package io.cairn.fsm;

/**
 * A state machine with {@link Timers}. Create them in {@link #open}, schedule and cancel them while applying entries, and implement
 * {@link #onTimer}. The default methods connect them to the timer hooks of {@link StateMachine}.
 *
 * <p>Timers fire in entries without a command. The leader logs one as soon as a timer is due, but a command may precede it. So where the exact moment
 * matters, {@link #apply} must compare the deadline with the entry's time. On a full disk or state, timers run late once their callbacks add data.
 */
public interface TimedStateMachine extends StateMachine {

    /** Returns the timers that {@link #open} created. */
    Timers timers();

    /**
     * Handles a timer that is due and has just been removed. Like {@link #apply}, this method may change the state and its timers and must be
     * deterministic, and an exception stops the node.
     *
     * @param entry an entry without a payload, whose time is at least {@code deadlineMs}. Several timers may share it, but at least half of
     *     its room for events is left.
     */
    void onTimer(LogEntry entry, long timerId, long deadlineMs);

    /** Fires the timers that are due. An override must call this method. */
    @Override
    default void tick(final LogEntry entry) {
        timers().fire(entry, this);
    }

    @Override
    default boolean hasTimers() {
        return timers().count() > 0;
    }

    @Override
    default long nextTimerMs() {
        return timers().nextTickMs();
    }

    @Override
    default int ticksDue(final long logTimeMs, final int limit) {
        return timers().ticksDue(logTimeMs, limit);
    }

    /** Covers callbacks that change or remove a few rows each. If they write more, add the pages for one tick, which runs up to 32. */
    @Override
    default long timerPagesBound() {
        return timers().pagesBound();
    }
}

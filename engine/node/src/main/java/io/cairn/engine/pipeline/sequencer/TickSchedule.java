package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.signal.Position;
import io.cairn.fsm.state.StateAdmission;

/**
 * Decides when a leader logs ticks. Each entry expires a fixed number of keys, which is the same in every release, so expiry can keep up only through
 * more entries:
 * <ul>
 * <li>While keys are due to expire, a command that sets many timers is followed by enough ticks to expire as many keys. So the number of stored keys
 * with a time to live grows only while none is known to be due.</li>
 * <li>A backlog is cleared in bursts of ticks. Each burst starts after the previous one is applied, so a command waits for at most one.</li>
 * <li>A custom machine may fire its timers only in ticks, so it gets them even while commands arrive.</li>
 * </ul>
 * All times are log time. Owner: the Sequencer.
 *
 * <p>For the key-value machine, a burst has up to 16 ticks, and a batch is followed by one tick for every 64 of its puts with a time to live. Ticks
 * also drive the sweep of the expiry index after a range delete or a dropped table.
 */
final class TickSchedule {
    /** The least time between ticks for expiry. Keys that expire close together share a tick; otherwise an idle node would write constantly. */
    private static final long SPACING_MS = 50;
    /** While a {@code TimedStateMachine} has a backlog, a tick follows this many commands. */
    private static final int COMMANDS_PER_TICK = 8;

    private final PipelinePositions positions;
    private final StateAdmission admission;
    private final Waiting waiting;
    private final Position leaseCount;
    private final long intervalMs;
    /** True for a {@code TimedStateMachine}, whose deadlines are exact. Those of other machines are only lower bounds. */
    private final boolean isTimed;
    /** The index, term and time of the last tick that {@link #isTickDue} asked for; 0 if there was none. */
    private long tickIndex;
    private long tickTerm;
    private long tickMs;
    /** The commands logged during a backlog since a tick followed one; less than {@link #COMMANDS_PER_TICK}. */
    private int backlogCommands;
    /** The last entry and the term of the latest burst of ticks; 0 if there was none. */
    private long burstIndex;
    private long burstTerm;

    TickSchedule(final CommandPath path, final Waiting waiting, final Position leaseCount, final long intervalMs, final boolean isTimed) {
        this.waiting = waiting;
        this.isTimed = isTimed;
        this.leaseCount = leaseCount;
        this.intervalMs = intervalMs;
        positions = path.positions();
        admission = path.admission();
    }

    long intervalMs() {
        return intervalMs;
    }

    boolean isTimerDue(final long nowMs) {
        return positions.nextTimerMs.get() <= nowMs;
    }

    /** Returns true if a timer needs a tick, which the caller must report to {@link #onTick}. */
    boolean isTickDue(final long nowMs, final long lastEntryMs, final long lastIndex, final long term) {
        if (areRenewalsBlocked()) {
            return false;
        }
        return isIdleTickDue(nowMs, lastEntryMs, lastIndex) || isCustomTickDue(nowMs, term);
    }

    void onTick(final long index, final long term, final long nowMs) {
        tickIndex = index;
        tickTerm = term;
        tickMs = nowMs;
    }

    /**
     * At most one such tick is unapplied, so a stalled Applier gets no more. Only an exact deadline that no tick has reached skips the spacing, so a
     * timer that stays due cannot flood the log. A tick of an earlier term does not count, because it may have been truncated.
     */
    private boolean isCustomTickDue(final long nowMs, final long term) {
        if (term != tickTerm) {
            onTick(0, term, 0);
        }
        if (positions.applied.get() < tickIndex || positions.isClosing) {
            return false;
        }
        final long timerMs = positions.customTimerMs.get();
        if (timerMs > nowMs) {
            return timerMs == PipelinePositions.UNKNOWN_TIMER && nowMs - tickMs >= intervalMs;
        }
        final boolean isNewDeadline = isTimed && timerMs > tickMs;
        return isNewDeadline || nowMs - tickMs >= Math.min(SPACING_MS, intervalMs);
    }

    /** Returns true if an exact deadline falls due in the next millisecond. */
    boolean isDeadlineNext(final long nowMs) {
        return isTimed && positions.customTimerMs.get() == nowMs + 1;
    }

    /** Returns the longest time for which a leader may park without delaying an exact deadline. */
    long parkMaxMs(final long nowMs) {
        return isTimed ? Math.max(nowMs, positions.customTimerMs.get()) - nowMs : Long.MAX_VALUE;
    }

    /**
     * Returns the number of ticks to log after a command. Bursts alone fire a fixed number of timers per commit, and pipelined commands can set more.
     *
     * @param ticksBound the ticks that the machine asks for.
     */
    int ticksAfterCommand(final int ticksBound) {
        final boolean hasBacklog = isTimed && admission.ticksDue() > 0;
        if (!hasBacklog || ++backlogCommands < COMMANDS_PER_TICK) {
            return ticksBound;
        }
        backlogCommands = 0;
        return Math.max(1, ticksBound);
    }

    /** While any timer is set, a tick is also logged at every interval, because restarting members learn log time from entries. */
    private boolean isIdleTickDue(final long nowMs, final long lastEntryMs, final long lastIndex) {
        final long sinceMs = nowMs - lastEntryMs;
        final long spacingMs = waiting.verdict() == Verdict.AWAIT_FREE_PAGES ? 1 : SPACING_MS;
        final long timerMs = positions.nextTimerMs.get();
        // An entry that is logged but not yet applied will fire the timer. More ticks would only add to the backlog of a slow Applier,
        // and advance lease time while nothing commits.
        final boolean isCovered = timerMs <= lastEntryMs && positions.applied.get() < lastIndex;
        final boolean isExpiryDue = sinceMs >= spacingMs && timerMs <= nowMs;
        return timerMs != PipelinePositions.NO_TIMER && !isCovered && (sinceMs >= intervalMs || isExpiryDue);
    }

    /** While a command blocks the others, renewals wait behind it. Ticks would then expire the leases of live clients. */
    private boolean areRenewalsBlocked() {
        return leaseCount.get() > 0 && waiting.hasBlockedLately();
    }

    /**
     * Returns the number of ticks to log now for the expiry backlog. A burst from an earlier term is not awaited, because it may have been truncated.
     */
    int expiryTicksDue(final long term) {
        if (isTimed && positions.isClosing) {
            return 0;
        }
        return admission.ticksDue() == 0 || term == burstTerm && positions.applied.get() < burstIndex ? 0 : admission.ticksDue();
    }

    void onBurst(final long lastIndex, final long term) {
        burstIndex = lastIndex;
        burstTerm = term;
    }
}

package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.ring.EntryDescriptor;
import io.cairn.engine.pipeline.space.EntryCost;
import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.engine.raft.RaftCore;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.fsm.state.StateAdmission;
import io.cairn.wal.layout.RecordDescriptor;

/**
 * Appends the ticks that {@link TickSchedule} asks for. One that may fire a custom machine's timers reserves room like a command that adds data.
 *
 * <p>Only running a callback shows whether it needs room or frees some. So without room, ticks are logged one at a time, as trials, until together
 * they have added a small part of what is reserved for deletes, at most 1 MiB. That cap rises by a sixteenth whenever the shortage has lasted twice
 * as long. Otherwise recurring timers would use it up at once, and a later one that frees room would never fire.
 *
 * <p>Nothing here is stored, and members apply whatever was logged. So each term has its own cap, which is 0 once half of the room for deletes is
 * gone. Owner: the Sequencer.
 */
final class TickAdmission {
    private static final long ASK_INTERVAL_MS = 1_000;
    private static final int DOUBLINGS_PER_CAP = 16;

    private final RaftCore core;
    private final LogTail tail;
    private final PipelinePositions positions;
    private final SpaceLedger ledger;
    private final StateAdmission state;
    private final WriteGate gate;
    private final CommandNeeds needs;
    private final EntryCost cost;
    /** The term to which all later fields belong, and its last tick or 0. */
    private long term;
    private long tickIndex;
    /** True if the tick that was just admitted reserves its {@link #needs} once it is logged. */
    private boolean isReserving;
    /** True from a tick that found no room, at the log time {@link #shortSinceMs}, until one finds room. */
    private boolean isShort;
    private long shortSinceMs;
    /** The ledger's {@code tickGrowthPages} when that shortage began. */
    private long basePages;
    /** True if the last tick was withheld because ticks grow the state. */
    private boolean isPaused;
    /** The log time before which the Snapshotter, having refused, is not asked for room again. Commands wait behind each such request. */
    private long askMs;

    TickAdmission(final RaftCore core, final LogTail tail, final CommandPath path, final WriteGate gate, final EntryCost cost) {
        this.core = core;
        this.tail = tail;
        this.gate = gate;
        this.cost = cost;
        positions = path.positions();
        ledger = positions.space;
        state = path.admission();
        needs = new CommandNeeds(state, cost);
    }

    /** Appends and publishes one tick, or returns false. */
    boolean tryAppend() {
        if (!admits(1) || tail.appendControl(RecordDescriptor.TICK, 0) == 0) {
            return false;
        }
        onLogged();
        return true;
    }

    /** Appends up to {@code count} ticks, and returns their number. They are published with this cycle's commands. */
    int append(final int count) {
        int appended = 0;
        while (appended < count && admits(appended + 1) && tail.appendTicks(1) > 0) {
            onLogged();
            appended++;
        }
        return appended;
    }

    /** While timers wait, advances log time for queries and sessions with a tick that fires none. Returns the number of entries appended. */
    int appendTimeIfDue(final long intervalMs) {
        final boolean isDue = isPaused && tail.timestampMs() - tail.lastEntryMs() >= intervalMs && positions.applied.get() == tail.lastIndex();
        final boolean isSupported = positions.stateFeatureLevel.get() >= FeatureLevel.ADMITTED_TIMERS;
        return isDue && isSupported ? tail.appendControl(RecordDescriptor.TICK, EntryDescriptor.FLAG_TIME_ONLY) : 0;
    }

    /** Publishes for how long timers have waited for room. */
    void publish() {
        final boolean isWaiting = isPaused && term == core.term() && core.acceptsCommands() && mayFire();
        final long waitedMs = isWaiting ? Math.max(1, tail.timestampMs() - shortSinceMs) : 0;
        if (waitedMs != ledger.demands.timersWaitedMs) {
            ledger.demands.timersWaitedMs = waitedMs;
        }
    }

    /** Returns false for the key-value machine, whose ticks only remove rows. */
    private boolean mayFire() {
        final long timerMs = positions.customTimerMs.get();
        if (timerMs == PipelinePositions.NO_TIMER) {
            return false;
        }
        return timerMs <= tail.timestampMs() || timerMs == PipelinePositions.UNKNOWN_TIMER || state.ticksDue() > 0;
    }

    /** @param number counts the ticks of a burst, from 1. */
    private boolean admits(final int number) {
        isReserving = false;
        if (!mayFire()) {
            return true;
        }
        if (term != core.term()) {
            term = core.term();
            tickIndex = 0;
            endShortage();
        }
        needs.ofTick(number);
        if (hasRoom()) {
            isReserving = true;
            endShortage();
            return true;
        }
        // The Applier publishes what a tick has added before its index.
        return positions.applied.get() >= tickIndex && admitsTrial(tail.timestampMs());
    }

    private void endShortage() {
        isShort = false;
        isPaused = false;
        askMs = 0;
    }

    /** Only ticks that are known to need room ask the Snapshotter for it. */
    private boolean hasRoom() {
        if (gate.holdsBack(needs)) {
            return false;
        }
        final Verdict verdict = gate.check(needs);
        final boolean asks = verdict.cause != null && isPaused && tail.timestampMs() >= askMs;
        final long outcome = asks ? gate.admit(needs, null, 0) : WriteGate.ADMITTED;
        if (outcome == WriteGate.WAIT) {
            return false;
        }
        gate.waiting.end(needs.id);
        askMs = outcome == WriteGate.ADMITTED ? askMs : tail.timestampMs() + ASK_INTERVAL_MS;
        return verdict == Verdict.FITS;
    }

    private boolean admitsTrial(final long nowMs) {
        final long grownPages = ledger.charges.tickGrowthPages;
        if (!isShort) {
            isShort = true;
            shortSinceMs = nowMs;
            basePages = grownPages;
        }
        final long capPages = Math.min(cost.trialPagesMax(), state.headroomPages() / 8);
        final int doublings = Long.SIZE - Long.numberOfLeadingZeros(Math.max(0, nowMs - shortSinceMs) / 1_000);
        final boolean hasMargin = ledger.grants.hasMargin && state.hasRoomForTicks(-state.headroomPages() / 4);
        isPaused = grownPages - basePages > (hasMargin ? capPages + capPages * doublings / DOUBLINGS_PER_CAP : 0);
        return !isPaused;
    }

    private void onLogged() {
        tickIndex = tail.lastIndex();
        if (isReserving) {
            gate.onLogged(needs);
        }
    }
}

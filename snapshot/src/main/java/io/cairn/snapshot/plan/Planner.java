package io.cairn.snapshot.plan;

import static io.cairn.snapshot.plan.SnapshotRooms.REPLAY_DUE;
import static io.cairn.snapshot.plan.SnapshotRooms.REPLAY_THROTTLE;

/**
 * Decides what the Snapshotter does next and why, and how fast writers may write. It leaves disk space to its {@link DiskBudget}, and speed to its
 * {@link SnapshotPace}. It does no I/O and allocates nothing. Owned by the Snapshotter.
 */
public final class Planner {
    private static final long UNLIMITED_NS = 1L << 61;
    /** A replay of this length is worth a snapshot whatever the limit, and so is one of a quarter of the limit. */
    private static final long WORTHWHILE_REPLAY_NS = 2_000_000_000L;
    private static final long HORIZON_MIN_NS = 20_000_000L;
    /**
     * Sets the minimum write rate. Past the replay limit, writers may still do the work of the throttling range once in this time, or in sixteen
     * horizons if that is longer.
     */
    private static final long MIN_RATE_PERIOD_NS = 4_000_000_000L;
    /** Writers are throttled up to this fraction of the replay limit. The remainder allows for the minimum write rate. */
    private static final double REPLAY_STOP = 0.95;
    private static final int IDLE_WASTE_UNITS = 4;
    /** Beside a fallback, a snapshot starts once the new log is this many times as large as a copy of the state, else a little later. */
    private static final double NEW_LOG_PER_COPY_MAX = 1.35;
    /** When writes have ended, a state of up to this many units is written whole if one page in so many has changed. */
    private static final int REWRITTEN_UNITS_MAX = 256;
    private static final int REWRITTEN_PAGES_PER_CHANGED = 8;

    /** The input, together with the budget's {@link DiskUse}. */
    public final Measurements input = new Measurements();
    /** The output, together with the budget's state. */
    public final Plan plan = new Plan();
    public final DiskBudget budget;
    public final SnapshotHistory history;

    private final PlanLimits limits;
    private final WriteLimit writeLimit;
    private final DiskUse use;
    private final SpaceTerms space;
    private final SpaceTriggers triggers;
    private final SnapshotPace pace;
    /** True while a snapshot waits for a user's code, and until the replay is within its limit again. Writers are not slowed for that. */
    private boolean isDelayedByMachine;

    public Planner(final PlanLimits limits, final WriteLimit writeLimit) {
        this.limits = limits;
        this.writeLimit = writeLimit;
        budget = new DiskBudget(limits, input, plan);
        use = budget.use;
        space = budget.terms;
        triggers = new SpaceTriggers(space, use, input);
        pace = new SnapshotPace(limits, input, budget, plan);
        history = new SnapshotHistory(limits, input);
    }

    /**
     * Returns true if enough log, dirty pages or replay time have accumulated. All count, because a short log can dirty many pages of a large state,
     * which a replay would read from disk, and because a short entry can take long without changing any.
     */
    public boolean isWorthASnapshot(final long logBytes, final long dirtyBytes, final long replayNs) {
        final long worthNs = limits.replayNs() == 0 ? WORTHWHILE_REPLAY_NS : Math.min(WORTHWHILE_REPLAY_NS, limits.replayNs() / 4);
        return logBytes >= limits.unitBytes() || dirtyBytes >= limits.unitBytes() || replayNs >= Math.max(limits.unitNs(), worthNs);
    }

    /** Returns the time from the last plan until a snapshot is due by its age, or {@link Long#MAX_VALUE} if waiting makes none due. */
    public long untilIntervalNs() {
        return input.ageNs < limits.intervalNs() ? limits.intervalNs() - input.ageNs : Long.MAX_VALUE;
    }

    /** Completes the measurements, and computes the plan and the budget. {@code index} is the one that a snapshot would have now. */
    public void plan(final long index, final long logPosition, final long nowNs) {
        history.measure(index, logPosition, nowNs, budget.state().refusesGrowth(), use.usableBytes(plan.excessBytes) >= use.snapshotBytes());
        plan();
    }

    void plan() {
        space.derive(budget.state());
        final Reason snapshot = snapshotReason();
        final Reason compaction = compactionReason();
        plan.action = action(snapshot, compaction);
        plan.reason = reasonFor(plan.action, snapshot, compaction);
        budget.decide(plan.action != Plan.Action.NONE);
        plan.continuesCompaction = input.isIdle || triggers.needsCompactionFinished();
        plan.isFullSnapshot = prefersFullSnapshot();
        final boolean slowsWriters = limitReplay();
        pace.decide(slowsWriters);
    }

    private Plan.Action action(final Reason snapshot, final Reason compaction) {
        if (input.isWriting) {
            return Plan.Action.NONE;
        }
        if (triggers.wantsFallbackDropped()) {
            // Wait while files are still being deleted, because that may free enough space.
            return space.isFreeing ? Plan.Action.NONE : Plan.Action.DROP_FALLBACK;
        }
        // Start a compaction for space before any snapshot, because snapshots advance a compaction once it is running.
        final boolean isCompactionFirst = compaction == Reason.SPACE && !input.isCompacting;
        if (snapshot != Reason.NONE && !isCompactionFirst) {
            return Plan.Action.SNAPSHOT;
        }
        if (compaction != Reason.NONE) {
            return Plan.Action.COMPACT;
        }
        return use.isFallbackDropped && !space.isShort && triggers.fitsFallback() ? Plan.Action.KEEP_FALLBACK : Plan.Action.NONE;
    }

    private static Reason reasonFor(final Plan.Action action, final Reason snapshot, final Reason compaction) {
        return switch (action) {
            case SNAPSHOT -> snapshot;
            case COMPACT -> compaction;
            case DROP_FALLBACK -> Reason.SPACE;
            case NONE, KEEP_FALLBACK -> Reason.NONE;
        };
    }

    /** Once writes have ended, none would pay for cleaning the pages that an incremental snapshot replaces. */
    private boolean prefersFullSnapshot() {
        final boolean haveWritesEnded = input.isIdle || input.isClosing;
        final long changedBytesMin = Math.max(IDLE_WASTE_UNITS * limits.unitBytes(), use.liveBytes / REWRITTEN_PAGES_PER_CHANGED);
        final boolean isSmall = use.liveBytes <= REWRITTEN_UNITS_MAX * limits.unitBytes();
        return haveWritesEnded && isSmall && input.dirtyBytes >= changedBytesMin && triggers.fitsFallback();
    }

    private Reason snapshotReason() {
        if (input.entries <= 0) {
            return Reason.NONE;
        }
        if (input.isRequested) {
            return Reason.ON_DEMAND;
        }
        final boolean mayPostpone = triggers.isSnapshotTooSmall() && !input.isCacheDirty && !input.isFailing;
        if (input.isBackingOff || mayPostpone) {
            return Reason.NONE;
        }
        final Reason configured = configuredTrigger();
        if (configured != Reason.NONE) {
            return configured;
        }
        // With a mandatory fallback, only a compaction frees log space, and ordinary snapshots would use up the space that it needs.
        if (use.isLogFull && !space.isFreeing && !space.model.copiesFreeNothing()) {
            return Reason.LOG_FULL;
        }
        if (input.isCacheDirty) {
            return Reason.DIRTY;
        }
        if (triggers.wantsSnapshot(budget.state().refusesGrowth())) {
            return Reason.SPACE;
        }
        final boolean isWorthIt = isWorthASnapshot(input.logBytes, input.dirtyBytes, input.replayNs);
        // Also check whether the state has shrunk, because one small entry can delete a whole range or table.
        if (input.isIdle && (isWorthIt || use.shrunkBytes() >= Math.max(limits.unitBytes(), use.liveBytes / 4))) {
            return Reason.IDLE;
        }
        // A snapshot during startup replay would compete with the replay for the disk, and would be outdated when the replay ends.
        if (isWorthIt && !input.isStarting && limits.replayNs() > 0 && input.replayNs >= REPLAY_DUE * limits.replayNs()) {
            return Reason.REPLAY;
        }
        if (input.hasNearlyEmptySegment && !use.hasUnapplied) {
            return Reason.TERMS;
        }
        // A member whose snapshots fail cannot be leader, so it retries even if no trigger fires.
        return input.isFailing ? Reason.RETRY : Reason.NONE;
    }

    private Reason configuredTrigger() {
        if (limits.entries() > 0 && input.entries >= limits.entries()) {
            return Reason.ENTRIES;
        }
        if (limits.logBytes() > 0 && input.logBytes >= limits.logBytes()) {
            return Reason.BYTES;
        }
        // A fallback keeps the log for two snapshots instead of one.
        final double copyBytes = use.liveStoredBytes * (1 + (double)use.grownBytes() / Math.max(1, use.liveBytes));
        final double copies = space.keepsFallback() ? NEW_LOG_PER_COPY_MAX : CleaningPace.LOG_PER_COPY_MAX;
        final boolean exceedsCopy = limits.boundsLogByCopy() && input.logBytes >= copies * copyBytes;
        final boolean exceedsRatio = exceedsCopy || input.logBytes >= input.chainBytes / 100.0 * limits.ratioPercent();
        if (limits.ratioPercent() > 0 && input.logBytes >= limits.ratioBytesMin() && exceedsRatio) {
            return Reason.RATIO;
        }
        return limits.intervalNs() > 0 && input.ageNs >= limits.intervalNs() ? Reason.TIME : Reason.NONE;
    }

    private Reason compactionReason() {
        if (input.isClosing || input.isCompactionBlocked || space.isPinned() || !space.canCompact) {
            return Reason.NONE;
        }
        if (triggers.wantsCompaction(budget.state().refusesGrowth())) {
            return Reason.SPACE;
        }
        final boolean restoresFallback = space.keepsFallback() && use.lacksFallback && triggers.fitsFallback();
        final boolean isWorthIt = input.isCompacting || restoresFallback ||
            use.wasteBytes >= Math.max(use.liveStoredBytes, IDLE_WASTE_UNITS * limits.unitBytes());
        return input.isIdle && isWorthIt ? Reason.IDLE : Reason.NONE;
    }

    /**
     * Sets the write throttle, and returns true if writers have reached it. The remaining replay time is converted into the Applier's work, at their
     * ratio since the newest snapshot. What may have been a pause of the process starts a snapshot, but does not count against writers.
     *
     * <p>After a recovery the estimate may already be at the limit, before any snapshot could start. So the recovered log does not count against
     * writers, however slow its replay was. In a loop of crashes that can happen only twice; then at most one limit of it is left out. So the log
     * stays within three limits.
     */
    private boolean limitReplay() {
        final boolean isWellUnderWay = input.isWriting && input.progress > SnapshotPace.LATE_SHARE;
        final double leftNs = isWellUnderWay ? input.writingNs * (1 - input.progress) / input.progress : input.durationNs;
        writeLimit.horizonNs = HORIZON_MIN_NS + (long)leftNs;
        // Only a leader enforces the limit: throttling a follower would leave it more to replay. Throttling is also useless while snapshots fail, and
        // during startup replay or shutdown.
        final boolean boundsReplay = input.isLeading && !input.isFailing && !input.isStarting && !input.isClosing && limits.replayNs() > 0;
        final long runningNs = input.replayNs - input.pausedNs;
        final double workPerNs = (double)input.workNs / runningNs;
        final long countedNs = runningNs - (input.mayBeCrashLoop ? Math.min(input.recoveredNs, limits.replayNs()) : input.recoveredNs);
        isDelayedByMachine = input.awaitsMachine || (isDelayedByMachine && countedNs >= REPLAY_THROTTLE * limits.replayNs());
        final boolean isWorthIt = runningNs > 0 && isWorthASnapshot(input.logBytes, input.dirtyBytes, runningNs);
        final boolean isLimited = boundsReplay && !isDelayedByMachine && isWorthIt;
        final double afterNs = isLimited ? (REPLAY_THROTTLE * limits.replayNs() - countedNs) * workPerNs : UNLIMITED_NS;
        final double untilNs = isLimited ? (REPLAY_STOP * limits.replayNs() - countedNs) * workPerNs : UNLIMITED_NS;
        // Assume that an overdue snapshot needs as much time again as it has already taken.
        final long periodNs = Math.max(MIN_RATE_PERIOD_NS, 16 * Math.max(writeLimit.horizonNs, input.isWriting ? input.writingNs : 0));
        writeLimit.allowanceNsMin = (long)Math.max(1, (untilNs - afterNs) * writeLimit.horizonNs / periodNs);
        writeLimit.untilNs = input.workPositionNs + (long)Math.min(UNLIMITED_NS, Math.max(0, untilNs));
        writeLimit.fromNs = input.workPositionNs + (long)Math.min(UNLIMITED_NS, Math.max(0, afterNs));
        return afterNs < 1;
    }
}

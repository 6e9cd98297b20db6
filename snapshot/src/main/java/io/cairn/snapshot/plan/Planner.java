package io.cairn.snapshot.plan;

/**
 * Decides what the Snapshotter does next, why and how fast, and how fast writers may write. What concerns disk space it leaves to its
 * {@link DiskBudget}. It does no I/O and allocates nothing. Owned by the Snapshotter.
 */
public final class Planner {
    private static final long HORIZON_MIN_NS = 20_000_000L;
    /**
     * Sets the minimum write rate. Past the replay limit, writers may still log the size of the throttling range once in this time, or in sixteen
     * horizons if that is longer.
     */
    private static final long MIN_RATE_PERIOD_NS = 4_000_000_000L;
    /** A snapshot starts at this fraction of the replay limit. Starting earlier would throttle writers less, but write much more. */
    private static final double REPLAY_DUE = 0.65;
    /** Writers are throttled between these fractions of the replay limit. The remainder allows for the minimum write rate. */
    private static final double REPLAY_THROTTLE = 0.85;
    private static final double REPLAY_STOP = 0.95;
    /** A snapshot ignores its rate limit if the used fraction of the next snapshot's trigger exceeds HEAD_START + COMPLETION_TARGET * progress. */
    private static final double COMPLETION_TARGET = 0.7;
    private static final double HEAD_START = 0.1;
    private static final int IDLE_WASTE_UNITS = 4;
    /** Beside a fallback, a snapshot starts once the new log is this many times as large as a copy of the state. */
    private static final double LOG_PER_COPY_MAX = 1.35;
    /** When writes have ended, a state of up to this many units is written whole if one page in so many has changed. */
    private static final int REWRITTEN_UNITS_MAX = 256;
    private static final int REWRITTEN_PAGES_PER_CHANGED = 8;

    /** The input, together with the budget's {@link DiskUse}. */
    public final Measurements now = new Measurements();
    /** The output, together with the budget's state and {@link Grants}. */
    public final Plan plan = new Plan();
    public final DiskBudget budget;

    private final PlanLimits limits;
    private final DiskUse use;

    public Planner(final PlanLimits limits) {
        this.limits = limits;
        budget = new DiskBudget(limits, now);
        use = budget.use;
    }

    /** Returns true if an idle store should compact, which requires that it frees at least the size of the state. */
    public static boolean isWorthCompacting(final long wasteBytes, final long liveStoredBytes, final long wasteBytesMin) {
        return wasteBytes >= Math.max(liveStoredBytes, wasteBytesMin);
    }

    /**
     * Returns true if enough log or enough dirty pages have accumulated. Both count, because a short log can dirty many pages of a large state, and a
     * replay would read each from disk.
     */
    public boolean isWorthASnapshot(final long logBytes, final long dirtyBytes) {
        return logBytes >= limits.unitBytes() || dirtyBytes >= limits.unitBytes();
    }

    /** Computes the plan and the budget for the current measurements. */
    public void plan() {
        budget.assess();
        chooseAction();
        budget.settle(plan.action != Plan.Action.NONE);
        plan.continuesCompaction = now.isIdle || budget.needsCompactionFinished();
        // No further writes would pay for cleaning the pages that this snapshot replaces.
        plan.isFull = (now.isIdle || now.isClosing) && use.liveBytes <= REWRITTEN_UNITS_MAX * limits.unitBytes() && budget.fitsFallback() &&
            now.dirtyBytes >= Math.max(IDLE_WASTE_UNITS * limits.unitBytes(), use.liveBytes / REWRITTEN_PAGES_PER_CHANGED);
        limitReplay();
        final boolean areWritersWaiting = now.isCacheDirty || now.hasTooManyCopies || plan.throttleAfterBytes == 0 || isLate();
        plan.isUnthrottled = now.isClosing || budget.isShort() || now.isWriting && areWritersWaiting;
    }

    private void chooseAction() {
        plan.action = Plan.Action.NONE;
        plan.reason = Reason.NONE;
        if (now.isWriting) {
            return;
        }
        if (budget.wantsFallbackDropped()) {
            // Wait while files are still being deleted, because that may free enough space.
            plan.action = use.isFreeing ? Plan.Action.NONE : Plan.Action.DROP_FALLBACK;
            plan.reason = Reason.SPACE;
            return;
        }
        final Reason snapshot = snapshotReason();
        final Reason compaction = compactionReason();
        // Start a compaction for space before any snapshot, because snapshots advance a compaction once it is running.
        final boolean isCompactionFirst = snapshot == Reason.NONE || compaction == Reason.SPACE && !now.isCompacting;
        if (compaction != Reason.NONE && isCompactionFirst) {
            plan.action = Plan.Action.COMPACT;
            plan.reason = compaction;
        } else if (snapshot != Reason.NONE) {
            plan.action = Plan.Action.SNAPSHOT;
            plan.reason = snapshot;
        } else if (use.isFallbackDropped && !budget.isShort() && budget.fitsFallback()) {
            plan.action = Plan.Action.KEEP_FALLBACK;
        }
    }

    private Reason snapshotReason() {
        if (now.entries <= 0) {
            return Reason.NONE;
        }
        if (now.isRequested) {
            return Reason.ON_DEMAND;
        }
        final boolean mayPostpone = budget.isSnapshotTooSmall() && !now.isCacheDirty && !now.isFailing;
        if (now.isBackingOff || mayPostpone) {
            return Reason.NONE;
        }
        final Reason configured = configuredTrigger();
        if (configured != Reason.NONE) {
            return configured;
        }
        // With a mandatory fallback, only a compaction frees log space, and ordinary snapshots would use up the space that it needs.
        if (use.isLogFull && !use.isFreeing && !budget.copiesFreeNothing()) {
            return Reason.LOG_FULL;
        }
        if (now.isCacheDirty) {
            return Reason.DIRTY;
        }
        if (budget.wantsSnapshot()) {
            return Reason.SPACE;
        }
        final boolean isWorthIt = isWorthASnapshot(now.logBytes, now.dirtyBytes);
        // Also check whether the state has shrunk, because one small entry can delete a whole range or table.
        if (now.isIdle && (isWorthIt || use.shrunkBytes >= Math.max(limits.unitBytes(), use.liveBytes / 4))) {
            return Reason.IDLE;
        }
        // A snapshot during startup replay would compete with the replay for the disk, and would be outdated when the replay ends.
        if (isWorthIt && !now.isStarting && limits.replayNs() > 0 && now.replayNs >= REPLAY_DUE * limits.replayNs()) {
            return Reason.REPLAY;
        }
        if (now.hasNearlyEmptySegment && !use.hasUnapplied) {
            return Reason.TERMS;
        }
        // A member whose snapshots fail cannot be leader, so it retries even if no trigger fires.
        return now.isFailing ? Reason.RETRY : Reason.NONE;
    }

    private Reason configuredTrigger() {
        if (limits.entries() > 0 && now.entries >= limits.entries()) {
            return Reason.ENTRIES;
        }
        if (limits.logBytes() > 0 && now.logBytes >= limits.logBytes()) {
            return Reason.BYTES;
        }
        // A fallback keeps the log for two snapshots instead of one.
        final double copyBytes = use.liveStoredBytes * (1 + (double)use.grownBytes / Math.max(1, use.liveBytes));
        final boolean exceedsCopy = limits.boundsFallbackLog() && budget.keepsFallback() && now.logBytes >= LOG_PER_COPY_MAX * copyBytes;
        final boolean exceedsRatio = exceedsCopy || now.logBytes >= now.chainBytes / 100.0 * limits.ratioPercent();
        if (limits.ratioPercent() > 0 && now.logBytes >= limits.ratioBytesMin() && exceedsRatio) {
            return Reason.RATIO;
        }
        return limits.intervalNs() > 0 && now.ageNs >= limits.intervalNs() ? Reason.TIME : Reason.NONE;
    }

    private Reason compactionReason() {
        if (now.isClosing || now.isCompactionBlocked || budget.isPinned() || !budget.canCompact()) {
            return Reason.NONE;
        }
        if (budget.wantsCompaction()) {
            return Reason.SPACE;
        }
        final boolean isWorthIt = now.isCompacting || use.lacksFallback && budget.fitsFallback() ||
            isWorthCompacting(use.wasteBytes, use.liveStoredBytes, IDLE_WASTE_UNITS * limits.unitBytes());
        return now.isIdle && isWorthIt ? Reason.IDLE : Reason.NONE;
    }

    /** Sets the write throttle. The remaining replay time is converted into bytes of log, at the cost per byte since the newest snapshot. */
    private void limitReplay() {
        plan.throttleAfterBytes = Long.MAX_VALUE / 4;
        plan.throttleUntilBytes = Long.MAX_VALUE / 4;
        plan.allowanceBytesMin = 1;
        final double leftNs = now.isWriting && now.progress > HEAD_START ? now.writingNs * (1 - now.progress) / now.progress : now.durationNs;
        plan.horizonNs = HORIZON_MIN_NS + (long)leftNs;
        // Only a leader enforces the limit: throttling a follower would leave it more to replay. Throttling is also useless while snapshots fail, and
        // during startup replay or shutdown.
        final boolean boundsReplay = now.isLeading && !now.isFailing && !now.isStarting && !now.isClosing && limits.replayNs() > 0;
        if (!boundsReplay || now.replayNs <= 0 || !isWorthASnapshot(now.logBytes, now.dirtyBytes)) {
            return;
        }
        final double bytesPerNs = (double)now.logBytes / now.replayNs;
        final double afterBytes = (REPLAY_THROTTLE * limits.replayNs() - now.replayNs) * bytesPerNs;
        final double untilBytes = (REPLAY_STOP * limits.replayNs() - now.replayNs) * bytesPerNs;
        plan.throttleAfterBytes = (long)Math.min(Long.MAX_VALUE / 4, Math.max(0, afterBytes));
        plan.throttleUntilBytes = (long)Math.min(Long.MAX_VALUE / 4, Math.max(0, untilBytes));
        // Assume that an overdue snapshot needs as much time again as it has already taken.
        final long waitNs = Math.max(plan.horizonNs, now.isWriting ? now.writingNs : 0);
        plan.allowanceBytesMin = (long)Math.max(1, (untilBytes - afterBytes) * plan.horizonNs / Math.max(MIN_RATE_PERIOD_NS, 16 * waitNs));
    }

    /** Returns true if the log approaches the next snapshot's trigger faster than the current snapshot is being written. */
    private boolean isLate() {
        // The part of the replay limit that was still unused when this snapshot started.
        final double roomNs = REPLAY_THROTTLE * limits.replayNs() - Math.max(0, now.replayNs - now.nextReplayNs);
        final double used = Math.max(
            limits.replayNs() == 0 ? 0 : now.nextReplayNs / Math.max(1, roomNs),
            limits.logBytes() == 0 ? 0 : (double)now.nextLogBytes / limits.logBytes());
        return now.nextLogBytes >= limits.unitBytes() && used > HEAD_START + COMPLETION_TARGET * now.progress;
    }
}

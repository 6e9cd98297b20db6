package io.cairn.snapshot.plan;

/**
 * Decides what the Snapshotter does next, why and how fast, and how fast writers may write. What concerns disk space it leaves to its
 * {@link DiskBudget}. The caller reports how each snapshot begins and ends, and supplies all times. It does no I/O and allocates nothing. Owned by
 * the Snapshotter.
 */
public final class Planner {
    private static final long UNLIMITED_BYTES = 1L << 61;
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
    private static final long NS_PER_MS = 1_000_000L;
    /** Caps the backoff while writes are being rejected because the cache or the volume is full, so that a recovered disk is noticed quickly. */
    private static final long URGENT_BACKOFF_MAX_NS = 4_000 * NS_PER_MS;
    /** Room that returns within this time of a failure is taken for that of the failed snapshot's own files. */
    private static final long FAILED_FILES_FREED_NS = 100 * NS_PER_MS;
    /** Beside a fallback, a snapshot starts once the new log is this many times as large as a copy of the state. */
    private static final double NEW_LOG_PER_COPY_MAX = 1.35;
    /** When writes have ended, a state of up to this many units is written whole if one page in so many has changed. */
    private static final int REWRITTEN_UNITS_MAX = 256;
    private static final int REWRITTEN_PAGES_PER_CHANGED = 8;

    /** The input, together with the budget's {@link DiskUse}. */
    public final Measurements input = new Measurements();
    /** The output, together with the budget's state. */
    public final Plan plan = new Plan();
    public final DiskBudget budget;

    private final PlanLimits limits;
    private final WriteLimit writeLimit;
    private final DiskUse use;
    /** The newest snapshot's index, the log position of its capture, and the time from which its age counts. */
    private long snapshotIndex;
    private long snapshotLogPosition;
    private long snapshotNs;
    /** The number of consecutive failed snapshots, and when the last one failed. */
    private int failures;
    private long failedNs;
    /** True if a snapshot did not fit at some time during this backoff, which then ends once one does. Otherwise the log would take that room. */
    private boolean hasLackedRoom;

    public Planner(final PlanLimits limits, final WriteLimit writeLimit) {
        this.limits = limits;
        this.writeLimit = writeLimit;
        budget = new DiskBudget(limits, input, plan);
        use = budget.use;
    }

    /**
     * Returns true if enough log or enough dirty pages have accumulated. Both count, because a short log can dirty many pages of a large state, and a
     * replay would read each from disk.
     */
    public boolean isWorthASnapshot(final long logBytes, final long dirtyBytes) {
        return logBytes >= limits.unitBytes() || dirtyBytes >= limits.unitBytes();
    }

    /** Records that the state was restored from a snapshot, or is empty. {@code logPosition} counts bytes of log and never decreases. */
    public void onRestored(final long index, final long logPosition, final long chainBytes, final long nowNs) {
        snapshotIndex = index;
        snapshotLogPosition = logPosition;
        snapshotNs = nowNs;
        input.chainBytes = chainBytes;
    }

    /**
     * Backdates the snapshot's age to before this start. Otherwise a node that restarts more often than the interval would never take a snapshot. The
     * wall clock may have been changed, so a time in the future counts as a full interval.
     */
    public void backdate(final long sinceMs, final long epochMs, final long nowNs) {
        final boolean isWithin = sinceMs <= epochMs && epochMs - sinceMs < limits.intervalNs() / NS_PER_MS;
        snapshotNs = nowNs - (isWithin ? (epochMs - sinceMs) * NS_PER_MS : limits.intervalNs());
    }

    /** Lowers the newest snapshot's index after a snapshot was found damaged, so that the entries it covered count towards the triggers again. */
    public void lowerNewestIndex(final long index) {
        snapshotIndex = Math.min(snapshotIndex, index);
    }

    /** Requests a snapshot, ignoring any backoff. The request is dropped if nothing was applied since the last snapshot. */
    public void requestSnapshot() {
        input.isRequested = true;
    }

    /** Records that a snapshot has started, which satisfies all requests so far. */
    public void onStarted() {
        input.isWriting = true;
        input.isRequested = false;
    }

    public void onPublished(final long index, final long logPosition, final long chainBytes, final long nowNs) {
        onRestored(index, logPosition, chainBytes, nowNs);
        input.isWriting = false;
        failures = 0;
    }

    public void onFailed(final long nowNs) {
        input.isWriting = false;
        failures++;
        failedNs = nowNs;
        hasLackedRoom = false;
    }

    /** Records that the snapshot was cancelled, which causes no backoff. */
    public void onCancelled() {
        input.isWriting = false;
    }

    public int failures() {
        return failures;
    }

    /** Completes the measurements, and computes the plan and the budget. {@code index} is the one that a snapshot would have now. */
    public void plan(final long index, final long logPosition, final long nowNs) {
        input.entries = index - snapshotIndex;
        input.isRequested &= input.isWriting || input.entries > 0;
        input.logPosition = logPosition;
        input.logBytes = Math.max(0, logPosition - snapshotLogPosition);
        input.ageNs = nowNs - snapshotNs;
        final long urgentMaxNs = input.isCacheDirty || budget.state().refusesGrowth() ? URGENT_BACKOFF_MAX_NS : Long.MAX_VALUE;
        final double backoffNs = Math.min(Math.scalb((double)limits.backoffMinNs(), failures - 1), Math.min(limits.backoffMaxNs(), urgentMaxNs));
        final boolean hasRoom = use.freeBytes >= use.snapshotBytes();
        hasLackedRoom |= !hasRoom && nowNs - failedNs >= FAILED_FILES_FREED_NS;
        input.isBackingOff = failures > 0 && nowNs - failedNs < backoffNs && !(hasLackedRoom && hasRoom);
        plan();
    }

    void plan() {
        budget.assess();
        chooseAction();
        budget.settle(plan.action != Plan.Action.NONE);
        plan.continuesCompaction = input.isIdle || budget.needsCompactionFinished();
        // No further writes would pay for cleaning the pages that this snapshot replaces.
        plan.isFull = (input.isIdle || input.isClosing) && use.liveBytes <= REWRITTEN_UNITS_MAX * limits.unitBytes() && budget.fitsFallback() &&
            input.dirtyBytes >= Math.max(IDLE_WASTE_UNITS * limits.unitBytes(), use.liveBytes / REWRITTEN_PAGES_PER_CHANGED);
        final boolean isThrottling = limitReplay();
        final boolean areWritersWaiting = isThrottling || input.isCacheDirty || input.hasTooManyCopies || isLate();
        plan.isUnthrottled = input.isClosing || budget.isShort() || input.isWriting && areWritersWaiting;
    }

    private void chooseAction() {
        plan.action = Plan.Action.NONE;
        plan.reason = Reason.NONE;
        if (input.isWriting) {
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
        final boolean isCompactionFirst = snapshot == Reason.NONE || compaction == Reason.SPACE && !input.isCompacting;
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
        if (input.entries <= 0) {
            return Reason.NONE;
        }
        if (input.isRequested) {
            return Reason.ON_DEMAND;
        }
        final boolean mayPostpone = budget.isSnapshotTooSmall() && !input.isCacheDirty && !input.isFailing;
        if (input.isBackingOff || mayPostpone) {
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
        if (input.isCacheDirty) {
            return Reason.DIRTY;
        }
        if (budget.wantsSnapshot()) {
            return Reason.SPACE;
        }
        final boolean isWorthIt = isWorthASnapshot(input.logBytes, input.dirtyBytes);
        // Also check whether the state has shrunk, because one small entry can delete a whole range or table.
        if (input.isIdle && (isWorthIt || use.shrunkBytes >= Math.max(limits.unitBytes(), use.liveBytes / 4))) {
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
        final double copyBytes = use.liveStoredBytes * (1 + (double)use.grownBytes / Math.max(1, use.liveBytes));
        final boolean exceedsCopy = limits.boundsFallbackLog() && budget.keepsFallback() && input.logBytes >= NEW_LOG_PER_COPY_MAX * copyBytes;
        final boolean exceedsRatio = exceedsCopy || input.logBytes >= input.chainBytes / 100.0 * limits.ratioPercent();
        if (limits.ratioPercent() > 0 && input.logBytes >= limits.ratioBytesMin() && exceedsRatio) {
            return Reason.RATIO;
        }
        return limits.intervalNs() > 0 && input.ageNs >= limits.intervalNs() ? Reason.TIME : Reason.NONE;
    }

    private Reason compactionReason() {
        if (input.isClosing || input.isCompactionBlocked || budget.isPinned() || !budget.canCompact()) {
            return Reason.NONE;
        }
        if (budget.wantsCompaction()) {
            return Reason.SPACE;
        }
        final boolean isWorthIt = input.isCompacting || use.lacksFallback && budget.fitsFallback() ||
            use.wasteBytes >= Math.max(use.liveStoredBytes, IDLE_WASTE_UNITS * limits.unitBytes());
        return input.isIdle && isWorthIt ? Reason.IDLE : Reason.NONE;
    }

    /**
     * Sets the write throttle, and returns true if writers have reached it. The remaining replay time is converted into bytes of log, at the cost per
     * byte since the newest snapshot.
     *
     * <p>After a recovery the estimate may already be at the limit, before any snapshot could start. So the recovered log does not count against
     * writers, however slow its replay was. In a loop of crashes that can happen only twice; then at most one limit of it is left out. So the log
     * stays within three limits.
     */
    private boolean limitReplay() {
        final boolean isWellUnderWay = input.isWriting && input.progress > HEAD_START;
        final double leftNs = isWellUnderWay ? input.writingNs * (1 - input.progress) / input.progress : input.durationNs;
        writeLimit.horizonNs = HORIZON_MIN_NS + (long)leftNs;
        // Only a leader enforces the limit: throttling a follower would leave it more to replay. Throttling is also useless while snapshots fail, and
        // during startup replay or shutdown.
        final boolean boundsReplay = input.isLeading && !input.isFailing && !input.isStarting && !input.isClosing && limits.replayNs() > 0;
        final boolean isLimited = boundsReplay && input.replayNs > 0 && isWorthASnapshot(input.logBytes, input.dirtyBytes);
        final double bytesPerNs = (double)input.logBytes / input.replayNs;
        final long countedNs = input.replayNs - (input.mayBeCrashLoop ? Math.min(input.recoveredNs, limits.replayNs()) : input.recoveredNs);
        final double afterBytes = isLimited ? (REPLAY_THROTTLE * limits.replayNs() - countedNs) * bytesPerNs : UNLIMITED_BYTES;
        final double untilBytes = isLimited ? (REPLAY_STOP * limits.replayNs() - countedNs) * bytesPerNs : UNLIMITED_BYTES;
        // Assume that an overdue snapshot needs as much time again as it has already taken.
        final long periodNs = Math.max(MIN_RATE_PERIOD_NS, 16 * Math.max(writeLimit.horizonNs, input.isWriting ? input.writingNs : 0));
        writeLimit.allowanceBytesMin = (long)Math.max(1, (untilBytes - afterBytes) * writeLimit.horizonNs / periodNs);
        writeLimit.untilBytes = input.logPosition + (long)Math.min(UNLIMITED_BYTES, Math.max(0, untilBytes));
        writeLimit.fromBytes = input.logPosition + (long)Math.min(UNLIMITED_BYTES, Math.max(0, afterBytes));
        return afterBytes < 1;
    }

    /** Returns true if the log approaches the next snapshot's trigger faster than the current snapshot is being written. */
    private boolean isLate() {
        // The part of the replay limit that was still unused when this snapshot started.
        final double roomNs = REPLAY_THROTTLE * limits.replayNs() - Math.max(0, input.replayNs - input.nextReplayNs);
        final double used = Math.max(
            limits.replayNs() == 0 ? 0 : input.nextReplayNs / Math.max(1, roomNs),
            limits.logBytes() == 0 ? 0 : (double)input.nextLogBytes / limits.logBytes());
        return input.nextLogBytes >= limits.unitBytes() && used > HEAD_START + COMPLETION_TARGET * input.progress;
    }
}

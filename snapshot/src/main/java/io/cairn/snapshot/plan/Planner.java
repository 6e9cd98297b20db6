package io.cairn.snapshot.plan;

/**
 * Decides what the Snapshotter does next, why and how fast, and how much writers may write. It is a pure function from measurements to a
 * plan, and allocates nothing.
 *
 * <p>As a volume fills, the planner escalates in this order: take snapshots early, drop the fallback, clean continuously, make writers wait,
 * and finally reject commands that could grow the state.
 */
public final class Planner {
    /** A byte of log adds at most this many bytes to the stored state: a key with a time to live is stored twice. */
    public static final int STORED_PER_LOG_BYTE_MAX = 2;

    /** On a volume that is short of space, cleaning divides the state into about this many files. */
    public static final int FILES_PER_CHAIN = 32;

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
    /** Cleaning a full volume copies at most this many bytes per byte freed, unless the node is idle or a writer waits. */
    private static final int COPIED_PER_FREED_MAX = 16;
    private static final int IDLE_WASTE_UNITS = 4;

    /**
     * The interval between snapshots on a full volume, because the space that deletes free is known only after a snapshot. A waiting command or entry
     * triggers one sooner.
     */
    private static final long FULL_INTERVAL_NS = 500_000_000L;

    private Planner() {
    }

    /** Returns true if an idle store should compact, which requires that it frees at least the size of the state. */
    public static boolean isWorthCompacting(final long wasteBytes, final long liveStoredBytes, final long wasteBytesMin) {
        return wasteBytes >= Math.max(liveStoredBytes, wasteBytesMin);
    }

    /**
     * Returns true if enough log or enough dirty pages have accumulated. Both count, because a short log can dirty many pages of a large state, and a
     * replay would read each from disk.
     */
    public static boolean isWorthASnapshot(final long unitBytes, final long logBytes, final long dirtyBytes) {
        return logBytes >= unitBytes || dirtyBytes >= unitBytes;
    }

    /** Computes the plan for the given measurements, overwriting every field of {@code plan}. */
    public static void plan(final PlanLimits limits, final Measurements now, final Plan plan) {
        final long neededBytes = Headroom.neededBytes(limits, now);
        final long margin = Headroom.marginBytes(limits, now.freeBytes + now.usedBytes);
        final long spareBytes = now.freeBytes - neededBytes - Grants.ungrantedBytes(margin);
        final long takenBytes = neededBytes + Grants.ungrantedBytes(margin) + Grants.divide(limits, now, spareBytes, margin, plan);
        plan.temporaryBytesMax = Math.max(0, now.freeBytes - takenBytes - margin / 4);
        plan.scratchBytesMax = now.freeBytes - takenBytes + neededBytes - Headroom.snapshotBytes(now);
        plan.deleteReserveBytes = now.largestDeleteBytes + Math.max(limits.unitBytes(), margin / 2);

        final long potentialBytes = Headroom.spareAfterReclaimBytes(limits, now);
        final long capacityLeft = potentialBytes - Headroom.unusableBytes(now, margin);
        final boolean isSettled = !now.isWriting && now.writingBytes == 0 && !now.isFreeing && !now.isLargestDeleteGuessed;
        final boolean isAtCapacity = capacityLeft < 0 && (now.isFull || isSettled);

        long headroom = now.freeBytes - neededBytes - margin;
        long tighterMargin = margin;
        final long logMargin = Headroom.marginBytes(limits, now.logFreeBytes + now.logUsedBytes);
        if (now.isLogOnOtherVolume && (double)(now.logFreeBytes - logMargin) / logMargin < (double)headroom / margin) {
            tighterMargin = logMargin;
            headroom = now.logFreeBytes - logMargin;
        }
        plan.headroomBytes = now.isLogFull ? Math.min(0, headroom) : headroom;
        plan.growthHeadroomBytes = Math.min(headroom, capacityLeft);

        // The stored size of new pages is known only after a snapshot. Until then, stop growth once their uncompressed size exceeds the capacity that
        // is left.
        final boolean mayGrow = headroom > 0 && capacityLeft >= 0 && now.grownBytes <= capacityLeft + margin / 8;
        plan.growthGrantBytes = mayGrow ? plan.growthGrantBytes : 0;
        final boolean neverFits = neverFits(limits, now, potentialBytes, margin, plan);
        final boolean isCommandWaiting = !neverFits && !fitsGrant(now, plan);
        final boolean isAwaited = isCommandWaiting || now.entryBytes > plan.applyGrantBytes;
        plan.isShortOfSpace = isAwaited || capacityLeft < 0 || plan.headroomBytes < Headroom.lowWaterBytes(tighterMargin);
        plan.isPinnedByViews = plan.isShortOfSpace && now.pinnedBytes >= Math.max(margin / 8, now.deadBytes / 2);
        final boolean isLow = headroom < tighterMargin / 4;
        plan.cleaningBytesMax = plan.isPinnedByViews || isLow && now.hasUnfreedFiles ? 0 : plan.cleaningBytesMax;
        chooseAction(limits, now, tighterMargin, isAwaited, plan);

        final boolean isReclaiming = isReclaiming(now, plan);
        final boolean staysLow = isLow && (now.isFull || !isReclaiming);
        final boolean isStalled = isAwaited && !isReclaiming;
        plan.isFull = isAtCapacity || staysLow;
        plan.isExhausted = isLow || now.isLogFull || isStalled;
        if (plan.isExhausted && !isReclaiming) {
            Grants.grantFromReserve(now, margin, plan);
        }
        final boolean mustWait = now.commandBytes > 0 && (now.isLogFull || !fitsGrant(now, plan));
        final boolean isWaitUseless = !isReclaiming || neverFits && isSettled;
        plan.refusesCommand = mustWait && isWaitUseless;
        plan.reservedBytes = Grants.logReserveBytes(now, takenBytes, margin, isReclaiming, plan);

        // With a mandatory fallback, a half-finished cleaning cycle has used space and freed none, so it must continue.
        final boolean isCycleNeeded = Headroom.mustKeepFallback(limits) && headroom < 2 * now.liveStoredBytes + Headroom.lowWaterBytes(tighterMargin);
        plan.continuesCompaction = now.isIdle || plan.isShortOfSpace || isCycleNeeded;
        limitReplay(limits, now, plan);
        plan.isUnthrottled = now.isClosing || plan.isShortOfSpace || isRunningSnapshotUrgent(limits, now, plan);
    }

    /** Returns true if a snapshot is being written, and writers are waiting for it or soon will be. */
    private static boolean isRunningSnapshotUrgent(final PlanLimits limits, final Measurements now, final Plan plan) {
        if (!now.isWriting) {
            return false;
        }
        return now.isCacheDirty || now.hasTooManyCopies || plan.throttleAfterBytes == 0 || isLate(limits, now);
    }

    private static boolean fitsGrant(final Measurements now, final Plan plan) {
        return now.commandBytes <= (now.isCommandGrowth ? plan.growthGrantBytes : plan.deleteGrantBytes);
    }

    /** Returns true if the waiting command would not fit even after everything is reclaimed. */
    private static boolean neverFits(final PlanLimits limits, final Measurements now, final long potentialBytes, final long margin, final Plan plan) {
        final boolean isReserved = !now.isCommandGrowth && now.commandBytes <= plan.deleteReserveBytes;
        return !isReserved && Grants.commandBytes(limits, now, margin) > potentialBytes - Grants.ungrantedBytes(margin);
    }

    /** Returns true if work that frees space is running or about to start. Trailing log and spare segments go when a volume becomes short. */
    private static boolean isReclaiming(final Measurements now, final Plan plan) {
        if (now.isFailing) {
            return false;
        }
        final boolean isCleaning = now.writingBytes > 0 || now.isCompacting && plan.cleaningBytesMax > 0;
        final boolean hasBecomeShort = plan.isShortOfSpace && !now.wasShortOfSpace;
        return now.isWriting || now.isFreeing || isCleaning || hasBecomeShort || plan.action != Plan.Action.NONE;
    }

    /** @param isAwaited true if a command or an entry waits for space. */
    private static void chooseAction(final PlanLimits limits, final Measurements now, final long margin, final boolean isAwaited, final Plan plan) {
        plan.action = Plan.Action.NONE;
        plan.reason = Reason.NONE;
        if (now.isWriting) {
            return;
        }
        final boolean mayDropFallback = limits.mayDropFallback() && !now.isFallbackDropped && !now.isFallbackNeeded;
        if (mayDropFallback && (isAwaited || plan.headroomBytes < Headroom.lowWaterBytes(margin) / 2)) {
            // Wait while files are still being deleted, because that may free enough space.
            plan.action = now.isFreeing ? Plan.Action.NONE : Plan.Action.DROP_FALLBACK;
            plan.reason = Reason.SPACE;
            return;
        }
        final Reason snapshot = snapshotReason(limits, now, margin, isAwaited, plan);
        final Reason compaction = compactionReason(limits, now, margin, isAwaited, plan);
        // Start a compaction for space before any snapshot, because snapshots advance a compaction once it is running.
        final boolean isCompactionFirst = snapshot == Reason.NONE || compaction == Reason.SPACE && !now.isCompacting;
        if (compaction != Reason.NONE && isCompactionFirst) {
            plan.action = Plan.Action.COMPACT;
            plan.reason = compaction;
        } else if (snapshot != Reason.NONE) {
            plan.action = Plan.Action.SNAPSHOT;
            plan.reason = snapshot;
        } else if (now.isFallbackDropped && !plan.isShortOfSpace && Headroom.fitsFallback(limits, now)) {
            plan.action = Plan.Action.KEEP_FALLBACK;
        }
    }

    private static Reason snapshotReason(
        final PlanLimits limits, final Measurements now, final long margin, final boolean isAwaited, final Plan plan) {
        if (now.entries <= 0) {
            return Reason.NONE;
        }
        if (now.isRequested) {
            return Reason.ON_DEMAND;
        }
        // Every snapshot has a fixed overhead. Without headroom, skip a tiny snapshot if more entries are about to be applied.
        final long contentBytes = now.nextDirtyBytes + now.logBytes + (plan.isPinnedByViews ? 0 : now.shrunkBytes);
        final boolean isTooSmall = plan.headroomBytes < 0 && now.hasUnapplied && contentBytes < margin / 8;
        final boolean mayPostpone = isTooSmall && !now.isCacheDirty && !now.isFailing;
        if (now.isBackingOff || mayPostpone) {
            return Reason.NONE;
        }
        final Reason configured = configuredTrigger(limits, now);
        if (configured != Reason.NONE) {
            return configured;
        }
        // With a mandatory fallback, only a compaction frees log space, and ordinary snapshots would use up the space that it needs.
        if (now.isLogFull && !now.isFreeing && !Headroom.copiesFreeNothing(limits, now)) {
            return Reason.LOG_FULL;
        }
        if (now.isCacheDirty) {
            return Reason.DIRTY;
        }
        final boolean isUrgent = isAwaited || now.isFull && now.ageNs >= FULL_INTERVAL_NS;
        final long dueBytes = Math.max(margin / 8, isUrgent ? 0 : (plan.headroomBytes + (now.isFull ? margin : 0)) / 2);
        if (plan.isShortOfSpace && contentBytes >= dueBytes) {
            return Reason.SPACE;
        }
        final boolean isWorthIt = isWorthASnapshot(limits.unitBytes(), now.logBytes, now.dirtyBytes);
        // Also check whether the state has shrunk, because one small entry can delete a whole range or table.
        if (now.isIdle && (isWorthIt || now.shrunkBytes >= Math.max(limits.unitBytes(), now.liveBytes / 4))) {
            return Reason.IDLE;
        }
        // A snapshot during startup replay would compete with the replay for the disk, and would be outdated when the replay ends.
        if (isWorthIt && !now.isStarting && limits.replayNs() > 0 && now.replayNs >= REPLAY_DUE * limits.replayNs()) {
            return Reason.REPLAY;
        }
        if (now.hasNearlyEmptySegment && !now.hasUnapplied) {
            return Reason.TERMS;
        }
        // A member whose snapshots fail cannot be leader, so it retries even if no trigger fires.
        return now.isFailing ? Reason.RETRY : Reason.NONE;
    }

    private static Reason configuredTrigger(final PlanLimits limits, final Measurements now) {
        if (limits.entries() > 0 && now.entries >= limits.entries()) {
            return Reason.ENTRIES;
        }
        if (limits.logBytes() > 0 && now.logBytes >= limits.logBytes()) {
            return Reason.BYTES;
        }
        if (limits.ratioPercent() > 0 && now.logBytes >= limits.ratioBytesMin() && now.logBytes >= now.chainBytes / 100.0 * limits.ratioPercent()) {
            return Reason.RATIO;
        }
        return limits.intervalNs() > 0 && now.ageNs >= limits.intervalNs() ? Reason.TIME : Reason.NONE;
    }

    private static Reason compactionReason(
        final PlanLimits limits, final Measurements now, final long margin, final boolean isAwaited, final Plan plan) {
        if (now.isClosing || now.isCompactionBlocked || plan.isPinnedByViews || !Headroom.canCompact(limits, now)) {
            return Reason.NONE;
        }
        if (plan.isShortOfSpace) {
            // The more headroom is left, the more a cleaning cycle must free to be worthwhile. An optional fallback is dropped first, because it
            // doubles the cycles needed.
            final boolean isIdleAndFull = now.isFull && now.isIdle;
            final boolean isLastResort = isAwaited || isIdleAndFull || plan.headroomBytes < margin / 4;
            final long worthBytes = Math.max(now.liveStoredBytes / COPIED_PER_FREED_MAX, Math.min(plan.headroomBytes, now.liveStoredBytes / 2));
            final long wanted = Math.max(margin / 8 + now.overheadBytes, isLastResort ? 0 : worthBytes);
            final boolean hasFallback = limits.hasFallback() && !now.isFallbackDropped;
            final long gainBytes = (hasFallback ? now.wasteBytes : now.deadBytes + Headroom.excessReserveBytes(limits, now)) - now.pinnedBytes;
            final boolean dropsFallbackFirst = hasFallback && limits.mayDropFallback();
            if (!dropsFallbackFirst && (now.isCompacting || gainBytes >= wanted)) {
                return Reason.SPACE;
            }
        }
        final boolean wantsFallback = now.lacksFallback && Headroom.fitsFallback(limits, now);
        final boolean isWorthIt = now.isCompacting || wantsFallback ||
            isWorthCompacting(now.wasteBytes, now.liveStoredBytes, IDLE_WASTE_UNITS * limits.unitBytes());
        return now.isIdle && isWorthIt ? Reason.IDLE : Reason.NONE;
    }

    /** Sets the write throttle. The remaining replay time is converted into bytes of log, at the cost per byte since the newest snapshot. */
    private static void limitReplay(final PlanLimits limits, final Measurements now, final Plan plan) {
        plan.throttleAfterBytes = Long.MAX_VALUE / 4;
        plan.throttleUntilBytes = Long.MAX_VALUE / 4;
        plan.allowanceBytesMin = 1;
        final double leftNs = now.isWriting && now.progress > HEAD_START ? now.writingNs * (1 - now.progress) / now.progress : now.durationNs;
        plan.horizonNs = HORIZON_MIN_NS + (long)leftNs;
        // Only a leader enforces the limit: throttling a follower would leave it more to replay. Throttling is also useless while snapshots fail, and
        // during startup replay or shutdown.
        final boolean boundsReplay = now.isLeading && !now.isFailing && !now.isStarting && !now.isClosing && limits.replayNs() > 0;
        if (!boundsReplay || now.replayNs <= 0 || !isWorthASnapshot(limits.unitBytes(), now.logBytes, now.dirtyBytes)) {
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
    private static boolean isLate(final PlanLimits limits, final Measurements now) {
        // The part of the replay limit that was still unused when this snapshot started.
        final double roomNs = REPLAY_THROTTLE * limits.replayNs() - Math.max(0, now.replayNs - now.nextReplayNs);
        final double used = Math.max(
            limits.replayNs() == 0 ? 0 : now.nextReplayNs / Math.max(1, roomNs),
            limits.logBytes() == 0 ? 0 : (double)now.nextLogBytes / limits.logBytes());
        return now.nextLogBytes >= limits.unitBytes() && used > HEAD_START + COMPLETION_TARGET * now.progress;
    }
}

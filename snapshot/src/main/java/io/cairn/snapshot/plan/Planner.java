package io.cairn.snapshot.plan;

/**
 * Decides what the Snapshotter does next, how fast, and why, and how far writers must be held back meanwhile. One pure function from measurements
 * to a plan; it allocates nothing.
 *
 * <p>As a volume fills, the steps are: early snapshots; giving up the fallback; continuous cleaning; slowing writers; and, once too little is
 * left to reclaim, refusing commands that may add to the state.
 */
public final class Planner {
    private static final long HORIZON_MIN_NS = 20_000_000L;
    /** Beyond a limit, writers get the range in which they were slowed once more in this time, or in sixteen horizons if that is longer. */
    private static final long REPLAY_FLOOR_NS = 4_000_000_000L;
    private static final long SPACE_FLOOR_NS = 600_000_000_000L;
    /** A snapshot begins at this share of the replay bound. An earlier one would spare writers some waiting, and write much more. */
    private static final double REPLAY_DUE = 0.65;
    /** Writers are slowed between these shares of the replay bound. The rest is for the least pace that they always get. */
    private static final double REPLAY_SLOW = 0.85;
    private static final double REPLAY_STOP = 0.95;
    /** A snapshot exceeds its rate if the next one's trigger is used up by more than the head start plus this share of its progress. */
    private static final double COMPLETION_TARGET = 0.7;
    private static final double HEAD_START = 0.1;
    /** On a short volume a byte of log is assumed to take at least so many bytes of headroom: itself, its page, and the cleaning of that. */
    private static final double HEADROOM_PER_LOG_BYTE_MIN = 3;
    /** Cleaning on a full volume copies at most so many bytes for each that it frees, unless the node is idle or deletes use up the margin. */
    private static final int COPIED_PER_FREED_MAX = 16;
    private static final int IDLE_WASTE_UNITS = 4;

    private Planner() {
    }

    /** Whether an idle store should compact: that must free as much as the state takes. */
    public static boolean isWorthCompacting(final long wasteBytes, final long liveStoredBytes, final long wasteBytesMin) {
        return wasteBytes >= Math.max(liveStoredBytes, wasteBytesMin);
    }

    /** Little log can change many pages of a large state, and a replay would have to read each from the disk. */
    public static boolean isWorthASnapshot(final long unitBytes, final long logBytes, final long dirtyBytes) {
        return logBytes >= unitBytes || dirtyBytes >= unitBytes;
    }

    /** Overwrites every field of the plan. */
    public static void plan(final PlanLimits limits, final Measurements now, final Plan plan) {
        final long neededBytes = Headroom.neededBytes(limits, now);
        long margin = Headroom.marginBytes(limits, now.freeBytes + now.usedBytes);
        long headroom = now.freeBytes - neededBytes - margin;
        plan.cleaningBytesMax = Headroom.cleaningBytesMax(limits, now, headroom);
        plan.temporaryBytesMax = Math.max(0, headroom + margin / 2);
        final boolean keepsMoreThanItMust = limits.mayDropFallback() && !now.isFallbackDropped;
        final boolean isSettled = !now.isWriting && now.writingBytes == 0 && !keepsMoreThanItMust;
        final long capacityLeft = Headroom.capacityLeftBytes(limits, now, margin);
        final boolean isAtCapacity = now.isFull ? capacityLeft < margin / 2 : isSettled && capacityLeft < 0;
        final long logMargin = Headroom.marginBytes(limits, now.logFreeBytes + now.logUsedBytes);
        if (now.isLogApart && (double)(now.logFreeBytes - logMargin) / logMargin < (double)headroom / margin) {
            margin = logMargin;
            headroom = now.logFreeBytes - logMargin;
        }
        plan.headroomBytes = now.isLogFull ? Math.min(0, headroom) : headroom;
        plan.isShortOfSpace = isAtCapacity || plan.headroomBytes < Headroom.lowWaterBytes(margin);

        chooseAction(limits, now, margin, plan);
        final boolean isReclaiming = !now.isFailing && (now.isWriting || now.isFreeing || plan.action != Plan.Action.NONE);
        final boolean isExhausted = headroom <= 0 && !isReclaiming || headroom < -margin && !now.isFreeing;
        plan.isFull = isAtCapacity || (now.isFull ? headroom < margin / 4 : isExhausted);
        // Half a cycle beside a fallback has taken room and freed none.
        final boolean isCycleNeeded = Headroom.mustKeepFallback(limits) && headroom < 2 * now.liveStoredBytes + Headroom.lowWaterBytes(margin);
        plan.continuesCompaction = now.isIdle || plan.isShortOfSpace || isCycleNeeded;
        plan.reservedBytes = Headroom.reservedBytes(limits, now, isReclaiming);
        limitWriters(limits, now, margin, isReclaiming, plan);
        plan.isUnthrottled = now.isClosing || plan.isShortOfSpace ||
            now.isWriting && (now.isCacheDirty || now.hasTooManyCopies || plan.slowAfterBytes == 0 || isLate(limits, now));
    }

    private static void chooseAction(final PlanLimits limits, final Measurements now, final long margin, final Plan plan) {
        final long lowWater = Headroom.lowWaterBytes(margin);
        plan.action = Plan.Action.NONE;
        plan.reason = Reason.NONE;
        if (now.isWriting) {
            return;
        }
        if (limits.mayDropFallback() && !now.isFallbackDropped && !now.isFallbackNeeded && plan.headroomBytes < lowWater / 2) {
            // What the last snapshot has released may be enough.
            plan.action = now.isFreeing ? Plan.Action.NONE : Plan.Action.DROP_FALLBACK;
            plan.reason = Reason.SPACE;
            return;
        }
        final Reason snapshot = snapshotReason(limits, now, margin, plan);
        final Reason compaction = compactionReason(limits, now, margin, plan);
        // Snapshots take the steps of a compaction once it has begun, so that comes first.
        if (compaction != Reason.NONE && (snapshot == Reason.NONE || compaction == Reason.SPACE && !now.isCompacting)) {
            plan.action = Plan.Action.COMPACT;
            plan.reason = compaction;
        } else if (snapshot != Reason.NONE) {
            plan.action = Plan.Action.SNAPSHOT;
            plan.reason = snapshot;
        } else if (now.isFallbackDropped && !plan.isShortOfSpace && Headroom.fitsFallback(limits, now)) {
            plan.action = Plan.Action.KEEP_FALLBACK;
        }
    }

    private static Reason snapshotReason(final PlanLimits limits, final Measurements now, final long margin, final Plan plan) {
        if (now.entries <= 0) {
            return Reason.NONE;
        }
        if (now.isDemanded) {
            return Reason.ON_DEMAND;
        }
        // Each snapshot takes room of its own. Without headroom, one of a few entries is not worth that while more are about to be applied.
        final long contentBytes = now.nextDirtyBytes + now.logBytes + now.shrunkBytes;
        final boolean isTooSmall = plan.headroomBytes < 0 && now.unappliedBytes > 0 && contentBytes < margin / 8;
        if (now.isBackingOff || isTooSmall && !now.isCacheDirty && !now.isFailing) {
            return Reason.NONE;
        }
        final Reason configured = configuredTrigger(limits, now);
        if (configured != Reason.NONE) {
            return configured;
        }
        // Beside a fallback that must stay, only a compaction frees log, and other snapshots would use up its room.
        if (now.isLogFull && !now.isFreeing && !Headroom.copiesFreeNothing(limits, now)) {
            return Reason.LOG_FULL;
        }
        if (now.isCacheDirty) {
            return Reason.DIRTY;
        }
        final long dueBytes = Math.max(margin / 8, now.isFull ? 0 : plan.headroomBytes / 2);
        if (plan.isShortOfSpace && contentBytes >= dueBytes) {
            return Reason.SPACE;
        }
        final boolean isWorthIt = isWorthASnapshot(limits.unitBytes(), now.logBytes, now.dirtyBytes);
        // One small entry can delete a whole range or table.
        if (now.isIdle && (isWorthIt || now.shrunkBytes >= Math.max(limits.unitBytes(), now.liveBytes / 4))) {
            return Reason.IDLE;
        }
        // A snapshot during the replay of a start would compete with it for the disk, and be outdated at its end.
        if (isWorthIt && !now.isStarting && limits.replayNs() > 0 && now.replayNs >= REPLAY_DUE * limits.replayNs()) {
            return Reason.REPLAY;
        }
        // A member whose snapshots fail does not lead, so it tries again even if no trigger fires.
        return now.isFailing ? Reason.RETRY : Reason.NONE;
    }

    private static Reason configuredTrigger(final PlanLimits limits, final Measurements now) {
        if (limits.entries() > 0 && now.entries >= limits.entries()) {
            return Reason.ENTRIES;
        }
        if (limits.logBytes() > 0 && now.logBytes >= limits.logBytes()) {
            return Reason.BYTES;
        }
        if (limits.ratioPercent() > 0 && now.logBytes >= limits.ratioFloorBytes() && now.logBytes >= now.chainBytes / 100.0 * limits.ratioPercent()) {
            return Reason.RATIO;
        }
        return limits.intervalNs() > 0 && now.ageNs >= limits.intervalNs() ? Reason.TIME : Reason.NONE;
    }

    private static Reason compactionReason(final PlanLimits limits, final Measurements now, final long margin, final Plan plan) {
        if (now.isClosing || now.isCompactionBarred || !Headroom.canCompact(limits, now)) {
            return Reason.NONE;
        }
        if (plan.isShortOfSpace) {
            // The more headroom is left, the more a cycle must free. With a fallback it would take two, so that is given up first.
            final boolean isLastResort = now.isFull && now.isIdle || now.isLogFull || plan.headroomBytes < -margin / 3;
            final long shareMin = isLastResort ? 0 : now.liveStoredBytes / COPIED_PER_FREED_MAX;
            final long wanted = Math.max(margin / 8 + now.overheadBytes, Math.max(shareMin, Math.min(plan.headroomBytes, now.liveStoredBytes / 2)));
            final boolean hasFallback = limits.hasFallback() && !now.isFallbackDropped;
            if ((!hasFallback || !limits.mayDropFallback()) && (now.isCompacting || (hasFallback ? now.wasteBytes : now.deadBytes) >= wanted)) {
                return Reason.SPACE;
            }
        }
        final boolean isWorthIt = now.isCompacting || now.lacksFallback && Headroom.fitsFallback(limits, now) ||
            isWorthCompacting(now.wasteBytes, now.liveStoredBytes, IDLE_WASTE_UNITS * limits.unitBytes());
        return now.isIdle && isWorthIt ? Reason.IDLE : Reason.NONE;
    }

    /** Converts what is left of the replay bound and of the headroom into bytes of log, at the cost per byte since the newest snapshot. */
    private static void limitWriters(
        final PlanLimits limits, final Measurements now, final long margin, final boolean isReclaiming, final Plan plan) {
        plan.slowReason = Reason.NONE;
        plan.slowAfterBytes = Long.MAX_VALUE / 4;
        plan.slowUntilBytes = Long.MAX_VALUE / 4;
        plan.slowRoomBytesMin = 1;
        final double leftNs = now.isWriting && now.progress > HEAD_START ? now.writingNs * (1 - now.progress) / now.progress : now.durationNs;
        plan.horizonNs = HORIZON_MIN_NS + (long)leftNs;
        // Nobody waits for the replay of a follower.
        if (now.isStarting && !now.isFollowing || now.isClosing) {
            return;
        }
        // A follower that applied more slowly would only have more to replay, and waiting is of no use while snapshots fail.
        final boolean boundsReplay = now.isLeading && !now.isFailing;
        if (boundsReplay && limits.replayNs() > 0 && now.replayNs > 0 && isWorthASnapshot(limits.unitBytes(), now.logBytes, now.dirtyBytes)) {
            final double bytesPerNs = (double)now.logBytes / now.replayNs;
            final double afterBytes = (REPLAY_SLOW * limits.replayNs() - now.replayNs) * bytesPerNs;
            limit(now, plan, Reason.REPLAY, afterBytes, (REPLAY_STOP * limits.replayNs() - now.replayNs) * bytesPerNs);
        }
        final double sampleBytes = limits.unitBytes() / 16.0;
        final double dirtyPerByte = now.isWriting && now.nextLogBytes > sampleBytes ? (double)now.nextDirtyBytes / now.nextLogBytes :
            now.dirtyBytes / Math.max(now.logBytes, Math.max(1, sampleBytes));
        final double costPerByte = Math.max(HEADROOM_PER_LOG_BYTE_MIN, 1 + 2 * dirtyPerByte);
        // A full volume takes only deletes, which may use most of the margin.
        final long lowest = plan.isFull ? -margin / 4 * 3 : -margin / 4;
        // While nothing is reclaimed, waiting gains nothing: committed entries keep their log until they are applied and in a snapshot.
        final boolean mayGoOn = !isReclaiming && !now.isFailing && now.freeBytes > Headroom.snapshotBytes(now) + margin / 4;
        final long roomBytes = Math.max(plan.headroomBytes - lowest, mayGoOn ? margin / 8 : Long.MIN_VALUE);
        limit(now, plan, Reason.SPACE, (roomBytes - 2 * margin) / costPerByte, roomBytes / costPerByte);
    }

    private static void limit(final Measurements now, final Plan plan, final Reason reason, final double afterBytes, final double untilBytes) {
        if (afterBytes <= 0 && plan.slowAfterBytes == 0 ? untilBytes < plan.slowUntilBytes : afterBytes < plan.slowAfterBytes) {
            plan.slowReason = reason;
            plan.slowAfterBytes = (long)Math.max(0, afterBytes);
            plan.slowUntilBytes = (long)Math.max(0, untilBytes);
            final long floorNs = reason == Reason.SPACE ? SPACE_FLOOR_NS : REPLAY_FLOOR_NS;
            // A snapshot that is overdue may take as long again.
            final long waitNs = Math.max(plan.horizonNs, now.isWriting ? now.writingNs : 0);
            plan.slowRoomBytesMin = (long)Math.max(1, (untilBytes - afterBytes) * plan.horizonNs / Math.max(floorNs, 16 * waitNs));
        }
    }

    /** Whether the log grows towards the next snapshot faster than this one is written. */
    private static boolean isLate(final PlanLimits limits, final Measurements now) {
        // What was left of the replay bound when the snapshot began.
        final double roomNs = REPLAY_SLOW * limits.replayNs() - Math.max(0, now.replayNs - now.nextReplayNs);
        final double used = Math.max(
            limits.replayNs() == 0 ? 0 : now.nextReplayNs / Math.max(1, roomNs),
            limits.logBytes() == 0 ? 0 : (double)now.nextLogBytes / limits.logBytes());
        return now.nextLogBytes >= limits.unitBytes() && used > HEAD_START + COMPLETION_TARGET * now.progress;
    }
}

package io.cairn.snapshot.plan;

/**
 * Decides what the Snapshotter does next, why and how fast, and how much writers must be throttled. It is a pure function from measurements to a
 * plan, and allocates nothing.
 *
 * <p>As a volume fills, the planner escalates in this order: take snapshots early, drop the fallback, clean continuously, throttle writers, and
 * finally reject commands that could grow the state.
 */
public final class Planner {
    private static final long HORIZON_MIN_NS = 20_000_000L;
    /**
     * These set the minimum write rate. Past a limit, writers may still log the size of the throttling range once in this time, or in sixteen
     * horizons if that is longer.
     */
    private static final long REPLAY_FLOOR_NS = 4_000_000_000L;
    private static final long SPACE_FLOOR_NS = 600_000_000_000L;
    /** A snapshot starts at this fraction of the replay limit. Starting earlier would throttle writers less, but write much more. */
    private static final double REPLAY_DUE = 0.65;
    /** Writers are throttled between these fractions of the replay limit. The remainder allows for the minimum write rate. */
    private static final double REPLAY_SLOW = 0.85;
    private static final double REPLAY_STOP = 0.95;
    /** A snapshot ignores its rate limit if the used fraction of the next snapshot's trigger exceeds HEAD_START + COMPLETION_TARGET * progress. */
    private static final double COMPLETION_TARGET = 0.7;
    private static final double HEAD_START = 0.1;
    /**
     * When space is short, a byte of log is assumed to use at least this much headroom: one byte each for the log, the dirtied page, and cleaning
     * that page.
     */
    private static final double HEADROOM_PER_LOG_BYTE_MIN = 3;
    /** Cleaning a full volume copies at most this many bytes per byte freed, unless the node is idle or deletes are using up the margin. */
    private static final int COPIED_PER_FREED_MAX = 16;
    private static final int IDLE_WASTE_UNITS = 4;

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
        // With a mandatory fallback, a half-finished cleaning cycle has used space and freed none, so it must continue.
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
            // Wait while files are still being deleted, because that may free enough space.
            plan.action = now.isFreeing ? Plan.Action.NONE : Plan.Action.DROP_FALLBACK;
            plan.reason = Reason.SPACE;
            return;
        }
        final Reason snapshot = snapshotReason(limits, now, margin, plan);
        final Reason compaction = compactionReason(limits, now, margin, plan);
        // Start a compaction for space before any snapshot, because snapshots advance a compaction once it is running.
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
        // Every snapshot has a fixed overhead. Without headroom, skip a tiny snapshot if more entries are about to be applied.
        final long contentBytes = now.nextDirtyBytes + now.logBytes + now.shrunkBytes;
        final boolean isTooSmall = plan.headroomBytes < 0 && now.unappliedBytes > 0 && contentBytes < margin / 8;
        if (now.isBackingOff || isTooSmall && !now.isCacheDirty && !now.isFailing) {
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
        final long dueBytes = Math.max(margin / 8, now.isFull ? 0 : plan.headroomBytes / 2);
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
            // The more headroom is left, the more a cleaning cycle must free to be worthwhile. An optional fallback is dropped first, because it
            // doubles the cycles needed.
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

    /**
     * Sets the write throttle. The remaining replay time and headroom are converted into bytes of log, using the cost per byte observed since the
     * newest snapshot.
     */
    private static void limitWriters(
        final PlanLimits limits, final Measurements now, final long margin, final boolean isReclaiming, final Plan plan) {
        plan.slowReason = Reason.NONE;
        plan.slowAfterBytes = Long.MAX_VALUE / 4;
        plan.slowUntilBytes = Long.MAX_VALUE / 4;
        plan.slowRoomBytesMin = 1;
        final double leftNs = now.isWriting && now.progress > HEAD_START ? now.writingNs * (1 - now.progress) / now.progress : now.durationNs;
        plan.horizonNs = HORIZON_MIN_NS + (long)leftNs;
        // Do not throttle during startup replay or shutdown. A follower's replay may be throttled, because no client waits for it.
        if (now.isStarting && !now.isFollowing || now.isClosing) {
            return;
        }
        // Only a leader enforces the replay limit: throttling a follower would leave it more to replay. Throttling is also useless while snapshots
        // fail.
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
        // A full volume accepts only deletes, which may use most of the margin.
        final long lowest = plan.isFull ? -margin / 4 * 3 : -margin / 4;
        // If nothing is being reclaimed, stalling gains nothing: committed entries occupy the log until they are applied and included in a snapshot.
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
            // Assume that an overdue snapshot needs as much time again as it has already taken.
            final long waitNs = Math.max(plan.horizonNs, now.isWriting ? now.writingNs : 0);
            plan.slowRoomBytesMin = (long)Math.max(1, (untilBytes - afterBytes) * plan.horizonNs / Math.max(floorNs, 16 * waitNs));
        }
    }

    /** Returns true if the log approaches the next snapshot's trigger faster than the current snapshot is being written. */
    private static boolean isLate(final PlanLimits limits, final Measurements now) {
        // The part of the replay limit that was still unused when this snapshot started.
        final double roomNs = REPLAY_SLOW * limits.replayNs() - Math.max(0, now.replayNs - now.nextReplayNs);
        final double used = Math.max(
            limits.replayNs() == 0 ? 0 : now.nextReplayNs / Math.max(1, roomNs),
            limits.logBytes() == 0 ? 0 : (double)now.nextLogBytes / limits.logBytes());
        return now.nextLogBytes >= limits.unitBytes() && used > HEAD_START + COMPLETION_TARGET * now.progress;
    }
}

package io.cairn.snapshot.plan;

/**
 * The arithmetic of a volume. <i>Headroom</i> is the free space less what the next snapshot and the cleaning after it need, and less a margin for
 * deletes and for commands that are already admitted. So while it is not far below zero, dead bytes can always be reclaimed. Pure.
 */
final class Headroom {
    private static final int MARGINS_PER_VOLUME = 32;
    private static final int MARGIN_UNITS_MIN = 2;
    private static final int MARGIN_UNITS_MAX = 64;
    private static final int MARGINS_PER_LOW_WATER = 4;
    private static final int FILES_PER_CHAIN = 32;
    private static final int LIVE_BYTES_PER_SLACK_BYTE = 8;

    private Headroom() {
    }

    static long marginBytes(final PlanLimits limits, final long capacityBytes) {
        final long minimum = Math.min(MARGIN_UNITS_MIN * limits.unitBytes(), capacityBytes / 8);
        return Math.max(minimum, Math.min(MARGIN_UNITS_MAX * limits.unitBytes(), capacityBytes / MARGINS_PER_VOLUME));
    }

    /** Below this headroom the volume is short of space. */
    static long lowWaterBytes(final long marginBytes) {
        return MARGINS_PER_LOW_WATER * marginBytes;
    }

    /** Each new file must be cleaned some day, which takes its size again. A fallback that must stay frees nothing before a cycle has ended. */
    static long cleaningBytes(final PlanLimits limits, final Measurements now) {
        if (mustKeepFallback(limits)) {
            return now.cycleRoomBytes + Math.max(now.writingBytes - now.copyingBytes, now.nextDirtyBytes);
        }
        return Math.max(Math.max(now.cleaningRoomBytes, stepBytesMin(limits, now)), Math.max(now.writingBytes, now.nextDirtyBytes));
    }

    /**
     * What a snapshot may copy, so that its own file does not need more room to be cleaned than there is. As the headroom shrinks, so do the files,
     * and with them the reserve.
     */
    static long cleaningBytesMax(final PlanLimits limits, final Measurements now, final long headroomBytes) {
        final long leastBytes = stepBytesMin(limits, now);
        final long fileBytes = Math.max(leastBytes, now.cleaningRoomBytes / 2) + Math.max(0, headroomBytes) / 2;
        if (now.isWriting && copiesFreeNothing(limits, now)) {
            return Math.max(0, headroomBytes) / 2;
        }
        final long fittingBytes = mustKeepFallback(limits) ? Math.max(0, copyRoomBytes(now) - now.nextDirtyBytes) : Long.MAX_VALUE;
        return canCompact(limits, now) ? Math.min(fittingBytes, Math.max(leastBytes / 2, fileBytes - now.nextDirtyBytes)) : 0;
    }

    /** Smaller files would make the chain too long. */
    private static long stepBytesMin(final PlanLimits limits, final Measurements now) {
        return Math.min(now.liveStoredBytes, Math.max(marginBytes(limits, now.freeBytes + now.usedBytes), now.liveStoredBytes / FILES_PER_CHAIN));
    }

    /** The headroom once every dead byte and the log are reclaimed, less the slack without which cleaning would copy too much for what it frees. */
    static long capacityLeftBytes(final PlanLimits limits, final Measurements now, final long marginBytes) {
        final long reclaimableBytes =
            now.wasteBytes + now.cleanedBytes + (now.isLogApart ? 0 : now.logUsedBytes) + Math.min(now.shrunkBytes, now.liveStoredBytes);
        final long reserveBytes = mustKeepFallback(limits) ? now.liveStoredBytes : Math.max(now.cleaningRoomBytes, stepBytesMin(limits, now));
        return now.freeBytes + reclaimableBytes - reserveBytes - marginBytes - now.liveStoredBytes / LIVE_BYTES_PER_SLACK_BYTE;
    }

    static boolean mustKeepFallback(final PlanLimits limits) {
        return limits.hasFallback() && !limits.mayDropFallback();
    }

    /** A fallback that must stay keeps the old files, and only a compaction is sure to go on until they are freed. */
    static boolean copiesFreeNothing(final PlanLimits limits, final Measurements now) {
        return mustKeepFallback(limits) && !now.isCompacting;
    }

    /** What must stay free on the volume of the snapshots. */
    static long neededBytes(final PlanLimits limits, final Measurements now) {
        final long creditBytes = copiesFreeNothing(limits, now) ? 0 : now.copyingBytes;
        return snapshotBytes(now) + now.overheadBytes + Math.max(0, cleaningBytes(limits, now) - creditBytes);
    }

    /** What must be free to finish the snapshot in progress and to write the next one. */
    static long snapshotBytes(final Measurements now) {
        return now.unwrittenBytes + now.nextDirtyBytes + now.machineBytes + now.overheadBytes;
    }

    /**
     * What the log must leave free. It would never get that room back, so it waits also while a failed snapshot backs off. It takes the room for
     * cleaning only if it is full and nothing else will help it, and the rest only if no snapshot fits: deletes may then make one fit.
     * A follower cannot refuse growth, so it falls behind instead.
     */
    static long reservedBytes(final PlanLimits limits, final Measurements now, final boolean isReclaiming) {
        if (now.isLogApart || !now.isFollowing && now.isFailing && now.freeBytes < snapshotBytes(now)) {
            return 0;
        }
        final boolean isStuck = !now.isFollowing && now.isLogFull && !isReclaiming && !now.isFailing && now.unappliedBytes == 0;
        return isStuck ? snapshotBytes(now) : neededBytes(limits, now) + now.unappliedBytes;
    }

    /** Whether each volume has so much room that a fallback would not have to be given up again soon. */
    static boolean fitsFallback(final PlanLimits limits, final Measurements now) {
        final long lowWater = lowWaterBytes(marginBytes(limits, now.freeBytes + now.usedBytes));
        final long logCapacity = now.logFreeBytes + now.logUsedBytes;
        final long logWanted = 2 * lowWaterBytes(marginBytes(limits, logCapacity)) + Math.min(2 * now.liveStoredBytes, logCapacity / 2);
        return !now.isLogFull && now.freeBytes - neededBytes(limits, now) > 2 * lowWater + 4 * (now.liveStoredBytes + now.machineBytes) &&
            (!now.isLogApart || now.logFreeBytes > Math.min(logWanted, logCapacity / 4 * 3));
    }

    /** Whether a compaction can finish. */
    static boolean canCompact(final PlanLimits limits, final Measurements now) {
        // Cycles that were begun, perhaps before a restart, go on step by step as long as that leaves the margin to deletes.
        final long stepBytes = Math.max(now.cleaningRoomBytes, stepBytesMin(limits, now)) + marginBytes(limits, now.freeBytes + now.usedBytes);
        final long cycleBytes = now.isFull || now.isCompacting ? Math.min(now.cycleRoomBytes, stepBytes) : now.cycleRoomBytes;
        return copyRoomBytes(now) > (mustKeepFallback(limits) ? Math.min(cycleBytes, now.cycleRoomBytesMin) : now.cleaningRoomBytes);
    }

    private static long copyRoomBytes(final Measurements now) {
        return now.freeBytes - now.unwrittenBytes + now.copyingBytes - now.overheadBytes;
    }
}

package io.cairn.snapshot.plan;

/**
 * Pure functions that calculate the disk space budget of a volume. The next snapshot and one step of cleaning <i>need</i> a part of the free
 * space, and as long as they have it, dead bytes can be reclaimed. The <i>headroom</i> is the rest, minus a margin for deletes.
 */
final class Headroom {
    private static final int MARGINS_PER_VOLUME = 32;
    private static final int MARGIN_UNITS_MIN = 2;
    private static final int MARGIN_UNITS_MAX = 64;
    private static final int MARGINS_PER_LOW_WATER = 4;
    private static final int LIVE_BYTES_PER_SLACK_BYTE = 8;

    private Headroom() {
    }

    static long marginBytes(final PlanLimits limits, final long capacityBytes) {
        final long minimum = Math.min(MARGIN_UNITS_MIN * limits.unitBytes(), capacityBytes / 8);
        return Math.max(minimum, Math.min(MARGIN_UNITS_MAX * limits.unitBytes(), capacityBytes / MARGINS_PER_VOLUME));
    }

    /** Returns the headroom below which the volume counts as short of space. */
    static long lowWaterBytes(final long marginBytes) {
        return MARGINS_PER_LOW_WATER * marginBytes;
    }

    /**
     * Returns the space to reserve for cleaning. A new file must be cleaned too, but the pages that it replaces pay for that, except for what the
     * state has grown. If the fallback is mandatory, nothing is freed until a whole cleaning cycle ends.
     */
    private static long cleaningBytes(final PlanLimits limits, final Measurements now) {
        if (mustKeepFallback(limits)) {
            return now.cycleSpaceBytes + Math.max(now.writingBytes - now.copyingBytes, now.capturedDirtyBytes + now.nextDirtyBytes);
        }
        final long leastBytes = stepBytesMin(limits, now);
        return Math.max(Math.max(now.cleaningSpaceBytes, leastBytes), storedGrowthBytes(now) + leastBytes / 2);
    }

    /** Returns an upper bound on how much the stored state has grown since the newest snapshot. */
    private static long storedGrowthBytes(final Measurements now) {
        return Math.min(now.dirtyBytes, Math.max(now.grownBytes, Planner.STORED_PER_LOG_BYTE_MAX * now.logBytes));
    }

    /**
     * Returns how much a snapshot may copy, out of the cleaning reserve and {@code extraBytes}. Less headroom thus leads to smaller files, which in
     * turn need a smaller reserve.
     */
    static long cleaningBytesMax(final PlanLimits limits, final Measurements now, final long extraBytes) {
        if (now.isWriting && copiesFreeNothing(limits, now)) {
            return extraBytes;
        }
        if (!canCompact(limits, now)) {
            return 0;
        }
        final long leastBytes = stepBytesMin(limits, now);
        final long changedBytes = now.capturedDirtyBytes + now.nextDirtyBytes;
        final long fileBytes = Math.max(leastBytes, now.cleaningSpaceBytes / 2) + extraBytes;
        final long fittingBytes = Math.max(0, copySpaceBytes(now) - changedBytes);
        return Math.min(mustKeepFallback(limits) ? fittingBytes : Long.MAX_VALUE, Math.max(leastBytes / 2, fileBytes - changedBytes));
    }

    /** Returns by how much a compaction would lower the cleaning reserve, because it replaces a large file with smaller ones. */
    static long excessReserveBytes(final PlanLimits limits, final Measurements now) {
        return mustKeepFallback(limits) ? 0 : Math.max(0, now.cleaningSpaceBytes - fileBytesMax(limits, now));
    }

    /** Returns the size up to which a file is not worth dividing. */
    private static long fileBytesMax(final PlanLimits limits, final Measurements now) {
        return Math.min(now.liveStoredBytes, 2 * stepBytesMin(limits, now));
    }

    /** Returns the minimum size of a cleaning step. Smaller files would make the chain too long. */
    private static long stepBytesMin(final PlanLimits limits, final Measurements now) {
        final long marginBytes = marginBytes(limits, now.freeBytes + now.usedBytes);
        return Math.min(now.liveStoredBytes, Math.max(marginBytes, now.liveStoredBytes / Planner.FILES_PER_CHAIN));
    }

    /**
     * Returns the free space beyond what is needed, if all dead bytes and the log were reclaimed. Unless the fallback is mandatory, it depends on the
     * volume and the live data alone. So neither a restart nor the progress of cleaning changes whether the data fits.
     */
    static long spareAfterReclaimBytes(final PlanLimits limits, final Measurements now) {
        final long shrunkBytes = (long)((double)now.liveStoredBytes * Math.min(now.shrunkBytes, now.liveBytes) / Math.max(1, now.liveBytes));
        final long logBytes = now.isLogOnOtherVolume ? 0 : now.logUsedBytes;
        final long keptBytes = Math.min(logBytes, now.logBytesMin) + now.machineBytes + 2 * now.overheadBytes;
        if (mustKeepFallback(limits)) {
            return now.freeBytes + now.wasteBytes + logBytes + shrunkBytes - now.liveStoredBytes - keptBytes;
        }
        final long reserveBytes = fileBytesMax(limits, now);
        return now.freeBytes + now.usedBytes + shrunkBytes - now.liveStoredBytes - now.machineBytes - reserveBytes - keptBytes;
    }

    /**
     * Returns how much of {@link #spareAfterReclaimBytes} the state may never take: room for the largest batch of deletes, and some slack, because
     * cleaning a completely full volume would copy far more than it frees.
     */
    static long unusableBytes(final Measurements now, final long marginBytes) {
        return Math.max(marginBytes + now.liveStoredBytes / LIVE_BYTES_PER_SLACK_BYTE, now.largestDeleteBytes + marginBytes / 2);
    }

    static boolean mustKeepFallback(final PlanLimits limits) {
        return limits.hasFallback() && !limits.mayDropFallback();
    }

    /**
     * Returns true if copying pages would free no space. A mandatory fallback keeps the old files alive, and only a compaction is certain to continue
     * until they are deleted.
     */
    static boolean copiesFreeNothing(final PlanLimits limits, final Measurements now) {
        return mustKeepFallback(limits) && !now.isCompacting;
    }

    /** Returns the space that must stay free on the snapshot volume for the next snapshot and its cleaning. */
    static long neededBytes(final PlanLimits limits, final Measurements now) {
        final long creditBytes = copiesFreeNothing(limits, now) ? 0 : now.copyingBytes;
        final long leastBytes = mustKeepFallback(limits) ? 0 : storedGrowthBytes(now);
        return snapshotBytes(now) + now.overheadBytes + Math.max(leastBytes, cleaningBytes(limits, now) - creditBytes);
    }

    /** Returns the space needed to finish the snapshot in progress and to write the next one. */
    static long snapshotBytes(final Measurements now) {
        return now.unwrittenBytes + now.capturedDirtyBytes + now.nextDirtyBytes + now.machineBytes + now.overheadBytes;
    }

    /** Returns true if every volume has enough space that a new fallback would not soon have to be dropped again. */
    static boolean fitsFallback(final PlanLimits limits, final Measurements now) {
        final long lowWater = lowWaterBytes(marginBytes(limits, now.freeBytes + now.usedBytes));
        final long logCapacity = now.logFreeBytes + now.logUsedBytes;
        final long logWanted = 2 * lowWaterBytes(marginBytes(limits, logCapacity)) + Math.min(2 * now.liveStoredBytes, logCapacity / 2);
        final boolean fitsSnapshots = now.freeBytes - neededBytes(limits, now) > 2 * lowWater + 4 * (now.liveStoredBytes + now.machineBytes);
        final boolean fitsLog = !now.isLogOnOtherVolume || now.logFreeBytes > Math.min(logWanted, logCapacity / 4 * 3);
        return !now.isLogFull && fitsSnapshots && fitsLog;
    }

    /** Returns true if there is enough free space for a compaction to finish. */
    static boolean canCompact(final PlanLimits limits, final Measurements now) {
        // A cleaning cycle that has started, possibly before a restart, continues step by step as long as each step leaves the margin free for
        // deletes.
        final long stepBytes = Math.max(now.cleaningSpaceBytes, stepBytesMin(limits, now)) + marginBytes(limits, now.freeBytes + now.usedBytes);
        final long cycleBytes = now.isFull || now.isCompacting ? Math.min(now.cycleSpaceBytes, stepBytes) : now.cycleSpaceBytes;
        return copySpaceBytes(now) > (mustKeepFallback(limits) ? Math.min(cycleBytes, now.cycleSpaceBytesMin) : now.cleaningSpaceBytes);
    }

    private static long copySpaceBytes(final Measurements now) {
        return now.freeBytes - now.unwrittenBytes + now.copyingBytes - now.overheadBytes;
    }
}

package io.cairn.snapshot.plan;

/**
 * Pure functions that calculate the disk space budget of a volume. The <i>headroom</i> is the free space, minus what the next snapshot and its
 * cleaning need, minus a margin for deletes and already admitted commands. As long as the headroom is not far below zero, dead bytes can still be
 * reclaimed.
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

    /** Returns the headroom below which the volume counts as short of space. */
    static long lowWaterBytes(final long marginBytes) {
        return MARGINS_PER_LOW_WATER * marginBytes;
    }

    /**
     * Returns the space to reserve for cleaning. Every new file must eventually be cleaned, which takes its size again. If the fallback is mandatory,
     * nothing is freed until a whole cleaning cycle ends.
     */
    static long cleaningBytes(final PlanLimits limits, final Measurements now) {
        if (mustKeepFallback(limits)) {
            return now.cycleRoomBytes + Math.max(now.writingBytes - now.copyingBytes, now.nextDirtyBytes);
        }
        return Math.max(Math.max(now.cleaningRoomBytes, stepBytesMin(limits, now)), Math.max(now.writingBytes, now.nextDirtyBytes));
    }

    /**
     * Returns how much a snapshot may copy while leaving enough space to clean its own file later. Less headroom thus leads to smaller files, which
     * in turn need a smaller reserve.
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

    /** Returns the minimum size of a cleaning step. Smaller files would make the chain too long. */
    private static long stepBytesMin(final PlanLimits limits, final Measurements now) {
        return Math.min(now.liveStoredBytes, Math.max(marginBytes(limits, now.freeBytes + now.usedBytes), now.liveStoredBytes / FILES_PER_CHAIN));
    }

    /**
     * Returns the headroom that would remain after reclaiming all dead bytes and the log. It subtracts some slack, because cleaning a completely full
     * volume would copy far more than it frees.
     */
    static long capacityLeftBytes(final PlanLimits limits, final Measurements now, final long marginBytes) {
        final long reclaimableBytes =
            now.wasteBytes + now.cleanedBytes + (now.isLogApart ? 0 : now.logUsedBytes) + Math.min(now.shrunkBytes, now.liveStoredBytes);
        final long reserveBytes = mustKeepFallback(limits) ? now.liveStoredBytes : Math.max(now.cleaningRoomBytes, stepBytesMin(limits, now));
        return now.freeBytes + reclaimableBytes - reserveBytes - marginBytes - now.liveStoredBytes / LIVE_BYTES_PER_SLACK_BYTE;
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
        return snapshotBytes(now) + now.overheadBytes + Math.max(0, cleaningBytes(limits, now) - creditBytes);
    }

    /** Returns the space needed to finish the snapshot in progress and to write the next one. */
    static long snapshotBytes(final Measurements now) {
        return now.unwrittenBytes + now.nextDirtyBytes + now.machineBytes + now.overheadBytes;
    }

    /**
     * Returns the space that the log must leave free. Space taken by the log cannot be recovered without a snapshot, so the reserve also applies
     * while a failed snapshot backs off. The log may use the cleaning reserve only if it is full and nothing is being reclaimed. It may use the rest
     * only if no snapshot fits, so that deletes can shrink the state. A follower cannot reject writes, so it falls behind instead.
     */
    static long reservedBytes(final PlanLimits limits, final Measurements now, final boolean isReclaiming) {
        if (now.isLogApart || !now.isFollowing && now.isFailing && now.freeBytes < snapshotBytes(now)) {
            return 0;
        }
        final boolean isStuck = !now.isFollowing && now.isLogFull && !isReclaiming && !now.isFailing && now.unappliedBytes == 0;
        return isStuck ? snapshotBytes(now) : neededBytes(limits, now) + now.unappliedBytes;
    }

    /** Returns true if every volume has enough space that a new fallback would not soon have to be dropped again. */
    static boolean fitsFallback(final PlanLimits limits, final Measurements now) {
        final long lowWater = lowWaterBytes(marginBytes(limits, now.freeBytes + now.usedBytes));
        final long logCapacity = now.logFreeBytes + now.logUsedBytes;
        final long logWanted = 2 * lowWaterBytes(marginBytes(limits, logCapacity)) + Math.min(2 * now.liveStoredBytes, logCapacity / 2);
        return !now.isLogFull && now.freeBytes - neededBytes(limits, now) > 2 * lowWater + 4 * (now.liveStoredBytes + now.machineBytes) &&
            (!now.isLogApart || now.logFreeBytes > Math.min(logWanted, logCapacity / 4 * 3));
    }

    /** Returns true if there is enough free space for a compaction to finish. */
    static boolean canCompact(final PlanLimits limits, final Measurements now) {
        // A cleaning cycle that has started, possibly before a restart, continues step by step as long as each step leaves the margin free for
        // deletes.
        final long stepBytes = Math.max(now.cleaningRoomBytes, stepBytesMin(limits, now)) + marginBytes(limits, now.freeBytes + now.usedBytes);
        final long cycleBytes = now.isFull || now.isCompacting ? Math.min(now.cycleRoomBytes, stepBytes) : now.cycleRoomBytes;
        return copyRoomBytes(now) > (mustKeepFallback(limits) ? Math.min(cycleBytes, now.cycleRoomBytesMin) : now.cleaningRoomBytes);
    }

    private static long copyRoomBytes(final Measurements now) {
        return now.freeBytes - now.unwrittenBytes + now.copyingBytes - now.overheadBytes;
    }
}

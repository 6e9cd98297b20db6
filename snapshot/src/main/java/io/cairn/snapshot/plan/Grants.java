package io.cairn.snapshot.plan;

/**
 * Pure functions that divide the <i>spare</i> space: the free space beyond what the next snapshot and its cleaning need. A command or entry that
 * waits gets its cost first. Of the rest, writers get half, cleaning may use a quarter of the headroom, and the log gets what remains. The three run
 * on different threads and see a plan late, so their shares must not overlap.
 */
final class Grants {
    /** This fraction of the margin is given to nobody. It covers the file system's own blocks, and the overhead of small snapshots. */
    private static final int UNGRANTED_MARGIN_DIVISOR = 8;

    private Grants() {
    }

    static long ungrantedBytes(final long marginBytes) {
        return marginBytes / UNGRANTED_MARGIN_DIVISOR;
    }

    /** Returns the bytes of free space that each written byte needs. With a mandatory fallback, it is copied once more before anything is freed. */
    static int spaceFactor(final PlanLimits limits) {
        return Headroom.mustKeepFallback(limits) ? 2 : 1;
    }

    /** Returns the spare space that the waiting command needs, or 0 if none waits. A command that adds data must also leave the margin free. */
    static long commandBytes(final PlanLimits limits, final Measurements now, final long marginBytes) {
        final long keptBytes = now.isCommandGrowth ? marginBytes - ungrantedBytes(marginBytes) : 0;
        return now.commandBytes == 0 ? 0 : spaceFactor(limits) * now.commandBytes + keptBytes;
    }

    /** Sets the grants to writers and the limit of cleaning, and returns the bytes that they may take together. */
    static long divide(final PlanLimits limits, final Measurements now, final long spareBytes, final long marginBytes, final Plan plan) {
        final int weight = spaceFactor(limits);
        final long headroomBytes = spareBytes + ungrantedBytes(marginBytes) - marginBytes;
        final long commandBytes = commandBytes(limits, now, marginBytes) <= spareBytes ? weight * now.commandBytes : 0;
        final long awaitedBytes = Math.max(commandBytes, weight * now.entryBytes <= spareBytes ? weight * now.entryBytes : 0);
        final long grantBytes = Math.max(0, (spareBytes + awaitedBytes + 1) / 2);
        final long extraCleaningBytes = Math.max(0, headroomBytes - awaitedBytes) / 4;
        plan.applyGrantBytes = grantBytes / weight;
        plan.deleteGrantBytes = plan.applyGrantBytes;
        plan.growthGrantBytes = Math.max(0, (headroomBytes + (now.isCommandGrowth ? commandBytes : 0) + 1) / 2) / weight;
        plan.cleaningBytesMax = Headroom.cleaningBytesMax(limits, now, extraCleaningBytes);
        return grantBytes + extraCleaningBytes;
    }

    /**
     * Lets deletes and committed entries use the reserved space, when the volume is exhausted and nothing is left to reclaim. That happens only if
     * another program filled the volume, or a leader with a larger volume logged more than fits here. Stalling would not help: only deletes shrink
     * the state, and committed entries stay in the log until they are applied and included in a snapshot.
     *
     * <p>If the cause may be temporary (an open view, or a failed snapshot that would fit), deletes get nothing extra and a follower stops applying.
     * Any other node keeps applying, because it cannot wait that long.
     */
    static void grantFromReserve(final Measurements now, final long marginBytes, final Plan plan) {
        final boolean mayPass = plan.isPinnedByViews || now.isFailing && now.freeBytes >= Headroom.snapshotBytes(now);
        if (!mayPass) {
            final long commandBytes = now.isCommandGrowth || now.commandBytes > plan.deleteReserveBytes ? 0 : now.commandBytes;
            plan.deleteGrantBytes = Math.max(plan.deleteGrantBytes, Math.max(commandBytes, ungrantedBytes(marginBytes)));
        }
        if (!mayPass || !now.isFollowing) {
            plan.applyGrantBytes = Math.max(plan.deleteGrantBytes, Math.max(now.entryBytes, ungrantedBytes(marginBytes)));
        }
    }

    /**
     * Returns the free space that the log must not use. Normally this is {@code takenBytes}: the space reserved for the next snapshot and its
     * cleaning, and the space granted to writers. It also holds while a failed snapshot backs off, because only a snapshot frees log space again.
     *
     * <p>If the log is full and nothing is being reclaimed, it must leave only the space for the next snapshot. If not even that snapshot fits, it
     * may use everything, so that deletes can be logged. A follower cannot reject writes, so it falls behind instead: it also leaves half of the
     * margin for the entries that it has yet to apply.
     */
    static long logReserveBytes(final Measurements now, final long takenBytes, final long marginBytes, final boolean isReclaiming, final Plan plan) {
        final boolean needsDeletesFirst = !now.isFollowing && now.isFailing && now.freeBytes < Headroom.snapshotBytes(now);
        if (now.isLogOnOtherVolume || needsDeletesFirst) {
            return 0;
        }
        if (now.isFollowing) {
            return now.hasUnapplied && now.logUsedBytes >= now.logBytesMin ? takenBytes + marginBytes / 2 : takenBytes;
        }
        final boolean isStuck = now.isLogFull && !isReclaiming && !now.isFailing && !now.hasUnapplied && !plan.isPinnedByViews;
        return isStuck ? Headroom.snapshotBytes(now) : takenBytes;
    }
}

package io.cairn.snapshot.plan;

/** Tells the {@link Planner} what work the disk space calls for. It only reads the {@link SpaceTerms}. */
final class SpaceTriggers {
    /** Cleaning a full volume copies at most this many bytes per byte freed, unless the node is idle or a writer waits. */
    private static final int COPIED_PER_FREED_MAX = 16;
    /** The interval between snapshots on a full volume, because the space that deletes free is known only after a snapshot. */
    private static final long FULL_INTERVAL_NS = 500_000_000L;

    private final SpaceTerms terms;
    private final DiskUse use;
    private final Measurements input;

    SpaceTriggers(final SpaceTerms terms, final DiskUse use, final Measurements input) {
        this.terms = terms;
        this.use = use;
        this.input = input;
    }

    boolean wantsFallbackDropped() {
        return terms.hasOptionalFallback() && !use.isFallbackNeeded && terms.isTight;
    }

    /** Returns true if every volume has enough space that a new fallback would not soon have to be dropped again. */
    boolean fitsFallback() {
        final int margins = 2 * SpaceTerms.SHORT_MARGINS;
        final long logCapacity = use.logFreeBytes + use.logUsedBytes;
        final long logWanted = margins * terms.marginOf(logCapacity) + Math.min(2 * use.liveStoredBytes, logCapacity / 2);
        final boolean fitsSnapshots = terms.freeBytes - terms.neededBytes > margins * terms.margin + 4 * (use.liveStoredBytes + use.machineBytes);
        final boolean fitsLog = !use.isLogOnOtherVolume || use.logFreeBytes > Math.min(logWanted, logCapacity / 4 * 3);
        return !use.isLogFull && fitsSnapshots && fitsLog;
    }

    /** Returns true if a snapshot is not worth its fixed overhead, because there is no headroom and more entries are about to be applied. */
    boolean isSnapshotTooSmall() {
        // It would also use up the space of a compaction that waits for those entries to shrink the state.
        final boolean fitsLater = terms.freeBytes >= use.snapshotBytes() + use.entryBytes + terms.ungrantedBytes;
        final boolean mayWait = fitsLater && terms.model.awaitsEntries(terms.canCompact, terms.cleaningBytes);
        return terms.writableHeadroom < 0 && use.hasUnapplied && (mayWait || terms.snapshotContentBytes < terms.tighterMargin / 8);
    }

    boolean wantsSnapshot(final boolean wasFull) {
        // A command that only waits for its grant fits already. A snapshot for it would use up headroom.
        final boolean lacksCapacity = wasFull || terms.neverFits;
        final boolean isAwaited = terms.isAwaited || (use.isEffectAwaited && lacksCapacity && terms.needsMeasuring);
        final boolean isUrgent = isAwaited || (wasFull && input.ageNs >= FULL_INTERVAL_NS);
        final long dueBytes = isUrgent ? 0 : (terms.writableHeadroom + (wasFull ? terms.tighterMargin : 0)) / 2;
        final boolean isWorthIt = terms.snapshotContentBytes >= Math.max(terms.tighterMargin / 8, dueBytes);
        return terms.isShort && (isWorthIt || unblocksDivision());
    }

    /** A compaction leaves the files of the newest index alone, so a large one whose reserve stops writers is divided only after a snapshot. */
    private boolean unblocksDivision() {
        return input.isCompactionBlocked && needsDivision();
    }

    /** Returns true if writers lack space while the reserve is for a larger file than the capacity assumes, and there is room to divide it. */
    private boolean needsDivision() {
        final boolean stopsWriters = use.cleaningSpaceBytes > terms.fileBytesMax && (terms.isLow || terms.isAwaited);
        final boolean canDivide = !terms.keepsFallback() && terms.cleaningBytes > 0 && terms.freeBytes >= terms.neededBytes + use.overheadBytes;
        return stopsWriters && canDivide;
    }

    /** The more headroom is left, the more a compaction must free. An optional fallback is dropped first, because it doubles the cycles needed. */
    boolean wantsCompaction(final boolean wasFull) {
        final boolean isLastResort = terms.isAwaited || (wasFull && input.isIdle) || terms.writableHeadroom < terms.tighterMargin / 4;
        final long worthBytes = Math.max(use.liveStoredBytes / COPIED_PER_FREED_MAX, Math.min(terms.writableHeadroom, use.liveStoredBytes / 2));
        final long wantedBytes = Math.max(terms.tighterMargin / 8 + use.overheadBytes, isLastResort ? 0 : worthBytes);
        // Replacing a large file with smaller ones also lowers the reserve for cleaning, down to one step if there is no headroom.
        final long dividedBytes = needsDivision() ? terms.stepBytes : terms.fileBytesMax;
        final long gainBytes = terms.keepsFallback() ? use.wasteBytes : use.deadBytes + Math.max(0, use.cleaningSpaceBytes - dividedBytes);
        return terms.isShort && !terms.hasOptionalFallback() && (input.isCompacting || gainBytes - use.pinnedBytes >= wantedBytes || isLastChance());
    }

    /**
     * Returns true if one more snapshot could make a follower stop applying to save its room to clean. It must use that room first, whatever the
     * estimated gain: that omits the overhead of its many small snapshots, and no longer grows once it has stopped.
     */
    private boolean isLastChance() {
        final boolean doesFollowerWait = terms.canBeLed() && use.entryBytes > terms.writeBytes;
        final long freeAfterBytes = terms.freeBytes - use.overheadBytes;
        return doesFollowerWait && !terms.keepsFallback() && terms.model.losesRoom(freeAfterBytes, use.entryBytes, terms.ungrantedBytes);
    }

    boolean needsCompactionFinished() {
        return terms.isShort || terms.headroom < terms.model.abandonBytes() + SpaceTerms.SHORT_MARGINS * terms.tighterMargin;
    }
}

package io.cairn.snapshot.plan;

/**
 * The quantities in which the {@link DiskBudget} reasons. {@link #derive} assigns each field once, from the measurements, the previous state and the
 * fields above it. They are fields so that planning allocates nothing. Owned by the Snapshotter.
 *
 * <pre>
 * needed   = next snapshot + cleaning
 * spare    = free - needed - ungranted
 * headroom = free - needed - margin
 *
 * writers        = awaited + (spare - awaited) / 2
 * growth         = awaited growth + (headroom - awaited growth) / 2
 * extra cleaning = (headroom - awaited) / 4
 * spills         = extra cleaning / 2
 *
 * capacity left  = free once everything is reclaimed - max(room to clean, room to delete)
 * </pre>
 *
 * <ul>
 * <li><i>Free</i> is the volume's free space, and at most what {@code disk.max} or a quota leaves. The <i>capacity</i> is that plus what the node
 * takes. Snapshot files count with their parity.
 * <li><i>Needed</i> covers one step of cleaning, or a whole cycle with {@code snapshot.fallback=true}. That setting also raises the <i>weight</i> of
 * a written byte from 1 to 2, because it is copied before anything is freed.
 * <li><i>Growth</i> is the part of the writers' grant for commands that may add data. The <i>margin</i> is what it leaves for deletes: 1/32 of the
 * capacity, between 8 and 256 MiB, and at most an eighth of it.
 * <li>Space is <i>awaited</i> if a command or an entry waits for space that reclaiming could provide.
 * <li>A node is <i>at capacity</i> if, even with everything reclaimed, the state would not leave room for deletes and an eighth of its size.
 * <li>It is <i>short</i> below 4 margins of headroom, or if it is tight or at capacity. Every state but {@code AMPLE} is short.
 * <li>It is <i>tight</i> below 2 margins, if the log is full, or if space is awaited. It is <i>low</i> below a quarter of a margin.
 * <li>It is <i>exhausted</i> if it is low, the log is full, or space is awaited while nothing is being reclaimed.
 * <li>It is <i>full</i> if it is at capacity, or low with nothing left to reclaim.
 * <li>The counter {@code volume-headroom} is what writers may add before the node is low or at capacity.
 * </ul>
 */
final class SpaceTerms {
    /** A volume is short below this many margins of headroom, and tight below half as many. */
    static final int SHORT_MARGINS = 4;

    private static final int MARGINS_PER_VOLUME = 32;
    private static final int MARGIN_UNITS_MIN = 2;
    private static final int MARGIN_UNITS_MAX = 64;
    /** On a tiny volume, this bound on the margin overrides its minimum. */
    private static final int MARGINS_PER_VOLUME_MIN = 8;
    private static final int MARGIN_BYTES_PER_UNGRANTED_BYTE = 8;
    private static final int LIVE_BYTES_PER_SLACK_BYTE = 8;
    /** A stored byte counts against the capacity at most this often: in the state, its fallback, a machine's own files, and the room to copy each. */
    private static final int COPIES_MAX = 6;

    final CleaningModel model;

    /** True if space is about to become free without further writing. */
    boolean isFreeing;
    /** What growth leaves for deletes, and the part of that which nobody gets, for the file system's own blocks and small snapshots. */
    long margin;
    long ungrantedBytes;
    /** The smallest step of cleaning, which keeps the chain short enough, and the size up to which a file is not worth dividing. */
    long stepBytes;
    long fileBytesMax;
    /** The reserve for the next snapshot and its cleaning. */
    long neededBytes;
    /** By how much {@code disk.max} may be exceeded, and the space that the volume and that limit both leave. */
    long excessBytes;
    long freeBytes;
    boolean canCompact;

    /** The headroom and the margin of the volume that has less headroom, and that headroom again, but at most 0 while the log is full. */
    long headroom;
    long tighterMargin;
    long writableHeadroom;
    /** By how much the state could grow if everything were reclaimed. */
    long capacityLeft;
    /** A delete of up to this cost is accepted on a full volume. */
    long deleteReserveBytes;
    /** True if the waiting command would not fit even then. */
    boolean neverFits;
    /** What the capacity lacks for the state to grow and for that command; at most 0 if it lacks nothing. */
    private long lackingBytes;

    /** The shares of the spare space: for all writers, for those of them that add data, for cleaning beyond its reserve, and for spill files. */
    long writeBytes;
    long growthBytes;
    long extraCleaningBytes;
    long spillBytes;
    /** The reserve and all shares. The rest is the log's. */
    long takenBytes;

    /** True if a command or an entry waits for space that reclaiming could provide. */
    boolean isAwaited;
    /** The degrees of shortage. Each implies the one before. */
    boolean isShort;
    boolean isTight;
    boolean isLow;
    /** Whether cleaning is pointless because of open views or of hard links, and the most that one snapshot may copy. */
    boolean isPinnedByViews;
    boolean isPinnedByLinks;
    long cleaningBytes;
    /** The most that the next snapshot writes or frees. */
    long snapshotContentBytes;
    /** True if a snapshot is worth its overhead, and could show that the capacity suffices. Only a snapshot tells what changed pages take on disk. */
    boolean needsMeasuring;

    private final PlanLimits limits;
    private final DiskUse use;
    private final Measurements input;
    private final LimitExcess excess;

    SpaceTerms(final PlanLimits limits, final DiskUse use, final Measurements input) {
        this.limits = limits;
        this.use = use;
        this.input = input;
        model = limits.mustKeepFallback() ? new MandatoryFallback(use, input) : new FileByFileCleaning(use, input);
        excess = new LimitExcess(use);
    }

    void derive(final DiskBudget.State previous) {
        isFreeing = use.isFreeing || use.isFreeingPinned || isBeingGivenUp(previous);
        deriveNeeded();
        deriveFree(previous);
        deriveHeadroom();
        deriveCapacity();
        deriveShares();
        deriveShortage(previous);
        deriveUnmeasured();
    }

    /** Returns true if something still takes space that the node gives up in this state. */
    private boolean isBeingGivenUp(final DiskBudget.State state) {
        final boolean awaitsSurplus = state.isShort() && use.isSurplusLeft;
        final boolean awaitsTransfers = state.isExhausted() && use.isHeldByTransfers;
        return awaitsSurplus || awaitsTransfers || awaitsBackups(state);
    }

    boolean awaitsBackups(final DiskBudget.State state) {
        return use.isHeldByBackups && (state.isExhausted() || use.commandBytes > 0 || use.entryBytes > 0);
    }

    private void deriveNeeded() {
        margin = marginOf(Math.max(0, use.roomBytes() + use.usedBytes));
        ungrantedBytes = margin / MARGIN_BYTES_PER_UNGRANTED_BYTE;
        stepBytes = Math.min(use.liveStoredBytes, Math.max(margin, use.liveStoredBytes / DiskBudget.FILES_PER_CHAIN));
        fileBytesMax = Math.min(use.liveStoredBytes, 2 * stepBytes);
        neededBytes = use.snapshotBytes() + use.overheadBytes + model.reserveBytes(stepBytes);
    }

    private void deriveFree(final DiskBudget.State previous) {
        final long compactionBytes = model.compactionBytes(stepBytes, margin, previous.refusesGrowth());
        final boolean hasDeletedAll = previous.isShort() && !isFreeing && !isWriting() && !hasOptionalFallback();
        final boolean isStuckAtLimit = hasDeletedAll && use.limitRoomBytes < roomToRecoverBytes(compactionBytes);
        excessBytes = excess.update(isStuckAtLimit, neededBytes, margin);
        freeBytes = use.usableBytes(excessBytes);
        canCompact = copySpaceBytes() > compactionBytes;
    }

    /** Returns the room under {@code disk.max} with which a node does without exceeding that limit. */
    private long roomToRecoverBytes(final long compactionBytes) {
        final long workBytes = use.snapshotBytes() + compactionBytes;
        if (hasLargeFile()) {
            // Dividing the file takes two steps, each with its own overhead.
            return workBytes + 2 * use.overheadBytes;
        }
        // A follower that has filled up within its limit stops up to one overhead short, which is no reason to exceed the limit.
        return input.hasPeers ? workBytes - use.overheadBytes : workBytes;
    }

    private long snapshotHeadroom() {
        return freeBytes - neededBytes - margin;
    }

    private void deriveHeadroom() {
        final long logMargin = marginOf(use.logFreeBytes + use.logUsedBytes);
        final long logHeadroom = use.logFreeBytes - logMargin;
        final boolean isLogTighter = use.isLogOnOtherVolume && (double)logHeadroom / logMargin < (double)snapshotHeadroom() / margin;
        headroom = isLogTighter ? logHeadroom : snapshotHeadroom();
        tighterMargin = isLogTighter ? logMargin : margin;
        writableHeadroom = use.isLogFull ? Math.min(0, headroom) : headroom;
    }

    private void deriveCapacity() {
        final long potentialBytes = use.roomWithoutSpillBytes() + model.reusableBytes(fileBytesMax) - use.keptBytes();
        // Without slack, cleaning would copy far more than it frees.
        final long roomToCleanBytes = margin + use.liveStoredBytes / LIVE_BYTES_PER_SLACK_BYTE;
        final long roomToDeleteBytes = use.largestDeleteBytes + margin / 2;
        capacityLeft = potentialBytes - Math.max(roomToCleanBytes, roomToDeleteBytes);
        deleteReserveBytes = use.largestDeleteBytes + Math.max(limits.unitBytes(), margin / 2);
        neverFits = !isReservedDelete() && commandSpaceBytes() > potentialBytes - ungrantedBytes;
        lackingBytes = Math.max(-capacityLeft, neverFits ? commandSpaceBytes() - potentialBytes + ungrantedBytes : 0);
    }

    private void deriveShares() {
        final int weight = model.weight();
        final long spareBytes = freeBytes - neededBytes - ungrantedBytes;
        final long commandBytes = commandSpaceBytes() <= spareBytes ? weight * use.commandBytes : 0;
        final long entryBytes = weight * use.entryBytes <= spareBytes ? weight * use.entryBytes : 0;
        final long awaitedBytes = Math.max(commandBytes, entryBytes);
        final long awaitedGrowthBytes = use.isCommandGrowth ? commandBytes : 0;
        final long writersBytes = awaitedAndHalfOfRest(awaitedBytes, spareBytes);
        // The stored size of new pages is known only after a snapshot. Until then, their uncompressed size counts against the capacity.
        final boolean isWithinCapacity = capacityLeft >= 0 && use.grownBytes() <= capacityLeft + margin / 8;
        final boolean mayGrow = !excess.isExceeding() && headroom > 0 && isWithinCapacity;

        writeBytes = writersBytes / weight;
        growthBytes = mayGrow ? awaitedAndHalfOfRest(awaitedGrowthBytes, snapshotHeadroom()) / weight : 0;
        extraCleaningBytes = Math.max(0, snapshotHeadroom() - awaitedBytes) / 4;
        spillBytes = excess.isExceeding() ? 0 : extraCleaningBytes / 2;
        takenBytes = neededBytes + ungrantedBytes + writersBytes + extraCleaningBytes + (use.spilledBytes > 0 ? spillBytes : 0);
    }

    private static long awaitedAndHalfOfRest(final long awaitedBytes, final long availableBytes) {
        return Math.max(0, (awaitedBytes + availableBytes + 1) / 2);
    }

    private void deriveShortage(final DiskBudget.State previous) {
        final boolean doesCommandWait = !neverFits && !fitsCommand(writeBytes);
        isAwaited = doesCommandWait || use.entryBytes > writeBytes;
        isShort = isAwaited || capacityLeft < 0 || writableHeadroom < SHORT_MARGINS * tighterMargin;
        isTight = isAwaited || writableHeadroom < SHORT_MARGINS * tighterMargin / 2;
        isLow = headroom < tighterMargin / 4;
        isPinnedByViews = isShort && use.pinnedBytes > 0 && use.pinnedBytes >= Math.max(margin / 8, use.deadBytes / 2);
        isPinnedByLinks = isShort && Math.min(use.unfreeableBytes(), use.liveStoredBytes) > Math.max(0, headroom);

        // While a reader, or a fallback that is about to be dropped, keeps files that cleaning has emptied, further cleaning would only take space.
        final boolean isHeldByReaders = use.isFreeingPinned || use.isHeldByBackups || (previous.isShort() && use.isHeldByTransfers);
        final boolean hasUnfreedFiles = isHeldByReaders || (input.isCompacting && hasOptionalFallback());
        final boolean isCleaningPaused = isPinned() || (isLow && hasUnfreedFiles);
        cleaningBytes = isCleaningPaused ? 0 : copyBytes();
    }

    private void deriveUnmeasured() {
        snapshotContentBytes = use.machineDeadBytes + use.nextDirtyBytes + input.logBytes + (isPinnedByViews ? 0 : use.shrunkBytes());
        final long unmeasuredBytes = use.machineDeadBytes + Math.min(use.liveBytes, input.dirtyBytes + use.shrunkBytes());
        final boolean isWorthIt = Math.max(snapshotContentBytes, input.isWriting ? input.dirtyBytes : 0) >= tighterMargin / 8;
        final boolean maySnapshot = isShort && input.entries > 0 && !input.isBackingOff;
        needsMeasuring = maySnapshot && isWorthIt && COPIES_MAX * unmeasuredBytes >= lackingBytes;
    }

    /** Returns how much a snapshot may copy. Less headroom gives smaller files, and so a smaller reserve. Copies that free nothing get no reserve. */
    private long copyBytes() {
        if (input.isWriting && model.copiesFreeNothing()) {
            return extraCleaningBytes;
        }
        if (!canCompact) {
            return 0;
        }
        // Each step has its own overhead, and a file frees nothing until its last step.
        final boolean fitsTwoSteps = copySpaceBytes() - use.overheadBytes > use.cleaningSpaceBytes;
        final long partOfFileBytes = fitsTwoSteps ? use.cleaningSpaceBytes / 2 : use.cleaningSpaceBytes;
        final long newFileBytes = Math.max(stepBytes, partOfFileBytes) + extraCleaningBytes;
        final long wantedBytes = Math.max(stepBytes / 2, newFileBytes - use.changedBytes());
        final long bytes = Math.min(wantedBytes, model.copyBytesMax(copySpaceBytes()));
        return use.unfreeableBytes() > 0 ? Math.min(bytes, extraCleaningBytes) : bytes;
    }

    /** Returns the space that copies of old pages may take, including those of the snapshot in progress. */
    private long copySpaceBytes() {
        return freeBytes - use.unwrittenBytes + use.copyingBytes - use.overheadBytes;
    }

    /** Returns the spare space that the waiting command needs, or 0 if none waits. A command that adds data must also leave the margin free. */
    private long commandSpaceBytes() {
        final long leftForDeletesBytes = use.isCommandGrowth ? margin - ungrantedBytes : 0;
        return use.commandBytes == 0 ? 0 : model.weight() * use.commandBytes + leftForDeletesBytes;
    }

    long marginOf(final long capacityBytes) {
        final long minimum = Math.min(MARGIN_UNITS_MIN * limits.unitBytes(), capacityBytes / MARGINS_PER_VOLUME_MIN);
        return Math.max(minimum, Math.min(MARGIN_UNITS_MAX * limits.unitBytes(), capacityBytes / MARGINS_PER_VOLUME));
    }

    /** Returns how much writers may add until one of the limits that refuse growth is reached. */
    long growthHeadroom() {
        final long bytes = Math.min(writableHeadroom - tighterMargin / 4, capacityLeft - use.grownBytes());
        return excess.isExceeding() ? Math.min(0, bytes) : bytes;
    }

    /** Returns true if no command waits, or its grant covers it. */
    boolean fitsCommand(final long deleteBytes) {
        return use.commandBytes <= (use.isCommandGrowth ? growthBytes : deleteBytes);
    }

    private boolean hasLargeFile() {
        return use.cleaningSpaceBytes > fileBytesMax + margin;
    }

    boolean isReservedDelete() {
        return !use.isCommandGrowth && use.commandBytes <= deleteReserveBytes;
    }

    boolean isPinned() {
        return isPinnedByViews || isPinnedByLinks;
    }

    /** Returns true during a snapshot or a step of a compaction. */
    boolean isWriting() {
        return input.isWriting || use.writingBytes > 0;
    }

    boolean canBeLed() {
        return input.isFollowing || (input.hasPeers && !input.isLeading);
    }

    boolean keepsFallback() {
        return limits.fallback().isRenewed() && !use.isFallbackDropped;
    }

    boolean hasOptionalFallback() {
        return keepsFallback() && limits.fallback() == FallbackMode.OPTIONAL;
    }
}

package io.cairn.snapshot.plan;

/**
 * Decides how a node's disk space is spent. It does no I/O and allocates nothing. Owned by the Snapshotter.
 *
 * <p>The next snapshot and one step of cleaning <i>need</i> a part of the free space, and as long as they have it, dead bytes can be reclaimed. The
 * rest is <i>spare</i>, and the <i>headroom</i> is the spare space minus a <i>margin</i> for deletes. A command or entry that waits gets its cost
 * first. Of the rest, writers get half, cleaning may use a quarter of the headroom, spill files an eighth, and the log gets what remains. They run on
 * different threads and see their grants late, so the shares must not overlap.
 */
public final class DiskBudget {
    /** How short of space the node is. These are the rows of the table in docs/decisions/disk-space.md. */
    public enum State {
        AMPLE,
        /** Snapshots are early and unthrottled. The trailing log, spare segments and older snapshots are deleted. */
        SHORT,
        /** An optional fallback is dropped too. */
        TIGHT,
        /** Damaged snapshots, and what is kept for a member that receives a snapshot, are deleted too. */
        EXHAUSTED,
        /** Exhausted, and commands that could grow the state are refused. */
        FULL,
        /** There is headroom, but the state may not grow, because it would not fit even if everything were reclaimed. */
        AT_CAPACITY;

        public boolean isShort() {
            return this != AMPLE;
        }

        public boolean isExhausted() {
            return this == EXHAUSTED || this == FULL;
        }

        public boolean refusesGrowth() {
            return this == FULL || this == AT_CAPACITY;
        }
    }

    /** A byte of log adds at most this many bytes to the stored state: a key with a time to live is stored twice. */
    public static final int STORED_PER_LOG_BYTE_MAX = 2;
    /** On a volume that is short of space, cleaning divides the state into about this many files. */
    public static final int FILES_PER_CHAIN = 32;

    private static final int MARGINS_PER_VOLUME = 32;
    private static final int MARGIN_UNITS_MIN = 2;
    private static final int MARGIN_UNITS_MAX = 64;
    /** The state is SHORT below this many margins of headroom, and TIGHT below half as many. */
    private static final int SHORT_MARGINS = 4;
    private static final int LIVE_BYTES_PER_SLACK_BYTE = 8;
    /** Cleaning a full volume copies at most this many bytes per byte freed, unless the node is idle or a writer waits. */
    private static final int COPIED_PER_FREED_MAX = 16;
    /** The interval between snapshots on a full volume, because the space that deletes free is known only after a snapshot. */
    private static final long FULL_INTERVAL_NS = 500_000_000L;

    public final DiskUse use = new DiskUse();
    /** With a mandatory fallback, nothing is freed until a whole cleaning cycle ends, so each written byte needs {@link #weight} = 2 free ones. */
    public final boolean mustKeepFallback;

    private final PlanLimits limits;
    private final Measurements input;
    private final Plan plan;
    private final int weight;
    /** Set by {@link #settle}. Until then it is the outcome of the previous plan. */
    private State state = State.AMPLE;

    /** The remaining fields are set by {@link #assess}. The margins are of the snapshot volume, and of the volume that has less headroom. */
    private long margin;
    private long tighterMargin;
    /** The part of the margin that is given to nobody. It covers the file system's own blocks, and the overhead of small snapshots. */
    private long ungrantedBytes;
    /** The needed space, and what is granted to writers and to cleaning. */
    private long takenBytes;
    /** The headroom of the tighter volume, even if the log is full, and by how much the state could grow if everything were reclaimed. */
    private long headroom;
    private long capacityLeft;
    /** Whether the waiting command would not fit even after everything is reclaimed, and whether anything else waits for space. */
    private boolean neverFits;
    private boolean isAwaited;

    DiskBudget(final PlanLimits limits, final Measurements input, final Plan plan) {
        this.limits = limits;
        this.input = input;
        this.plan = plan;
        mustKeepFallback = limits.hasFallback() && !limits.mayDropFallback();
        weight = mustKeepFallback ? 2 : 1;
    }

    public State state() {
        return state;
    }

    public boolean keepsFallback() {
        return limits.hasFallback() && !use.isFallbackDropped;
    }

    /** The first half of a plan: divides the free space. The planner then chooses its action, and calls {@link #settle}. */
    void assess() {
        margin = marginBytes(use.freeBytes + use.usedBytes);
        ungrantedBytes = margin / 8;
        final long neededBytes = neededBytes();
        takenBytes = neededBytes + ungrantedBytes + divide(use.freeBytes - neededBytes - ungrantedBytes);
        plan.temporaryBytes = Math.max(0, use.freeBytes - takenBytes - margin / 4);
        plan.incomingBytes = use.freeBytes - use.snapshotBytes() - use.cleaningSpaceBytes;
        plan.scratchBytes = use.freeBytes - takenBytes + neededBytes - use.snapshotBytes();
        plan.deleteReserveBytes = use.largestDeleteBytes + Math.max(limits.unitBytes(), margin / 2);

        // The state must leave room for the largest batch of deletes, and slack, because cleaning a full volume copies far more than it frees.
        final long potentialBytes = spareAfterReclaimBytes();
        capacityLeft = potentialBytes - Math.max(margin + use.liveStoredBytes / LIVE_BYTES_PER_SLACK_BYTE, use.largestDeleteBytes + margin / 2);
        headroom = use.freeBytes - neededBytes - margin;
        tighterMargin = margin;
        final long logMargin = marginBytes(use.logFreeBytes + use.logUsedBytes);
        if (use.isLogOnOtherVolume && (double)(use.logFreeBytes - logMargin) / logMargin < (double)headroom / margin) {
            tighterMargin = logMargin;
            headroom = use.logFreeBytes - logMargin;
        }
        plan.headroomBytes = use.isLogFull ? Math.min(0, headroom) : headroom;
        plan.growthHeadroomBytes = Math.min(headroom, capacityLeft);

        // The stored size of new pages is known only after a snapshot. Until then, their uncompressed size counts against the capacity.
        final boolean mayGrow = headroom > 0 && capacityLeft >= 0 && use.grownBytes <= capacityLeft + margin / 8;
        plan.growthBytes = mayGrow ? plan.growthBytes : 0;
        final boolean isReservedDelete = !use.isCommandGrowth && use.commandBytes <= plan.deleteReserveBytes;
        neverFits = !isReservedDelete && commandSpaceBytes() > potentialBytes - ungrantedBytes;
        isAwaited = !neverFits && !fitsGrant() || use.entryBytes > plan.applyBytes;
        plan.isPinnedByViews = isShort() && use.pinnedBytes >= Math.max(margin / 8, use.deadBytes / 2);
        plan.isPinnedByLinks = isShort() && Math.min(use.linkedBytes, use.liveStoredBytes) > Math.max(0, headroom);
        plan.cleaningBytes = isPinned() || isLow() && use.hasUnfreedFiles ? 0 : plan.cleaningBytes;
    }

    /** The second half of a plan: sets the state, and decides who may use the reserve. */
    void settle(final boolean hasAction) {
        // The trailing log and spare segments are deleted when a volume becomes short.
        final boolean hasBecomeShort = isShort() && !state.isShort();
        final boolean isCleaning = use.writingBytes > 0 || input.isCompacting && plan.cleaningBytes > 0;
        final boolean isReclaiming = !input.isFailing && (input.isWriting || use.isFreeing || isCleaning || hasBecomeShort || hasAction);
        final boolean isSettled = !input.isWriting && use.writingBytes == 0 && !use.isFreeing && !use.isLargestDeleteGuessed;
        final boolean wasFull = state.refusesGrowth();
        final boolean isFull = capacityLeft < 0 && (wasFull || isSettled) || isLow() && (wasFull || !isReclaiming);
        if (isLow() || use.isLogFull || isAwaited && !isReclaiming) {
            state = isFull ? State.FULL : State.EXHAUSTED;
        } else {
            state = isFull ? State.AT_CAPACITY : isTight() ? State.TIGHT : isShort() ? State.SHORT : State.AMPLE;
        }
        if (state.isExhausted() && !isReclaiming) {
            grantFromReserve();
        }
        final boolean mustWait = use.commandBytes > 0 && (use.isLogFull || !fitsGrant());
        plan.refusesCommand = mustWait && (!isReclaiming || neverFits && isSettled);
        plan.logMustLeaveBytes = logMustLeaveBytes(isReclaiming);
    }

    boolean isShort() {
        return isAwaited || capacityLeft < 0 || plan.headroomBytes < SHORT_MARGINS * tighterMargin;
    }

    boolean isPinned() {
        return plan.isPinnedByViews || plan.isPinnedByLinks;
    }

    private boolean isTight() {
        return isAwaited || plan.headroomBytes < SHORT_MARGINS * tighterMargin / 2;
    }

    private boolean isLow() {
        return headroom < tighterMargin / 4;
    }

    private boolean fitsGrant() {
        return use.commandBytes <= (use.isCommandGrowth ? plan.growthBytes : plan.deleteBytes);
    }

    private long marginBytes(final long capacityBytes) {
        final long minimum = Math.min(MARGIN_UNITS_MIN * limits.unitBytes(), capacityBytes / 8);
        return Math.max(minimum, Math.min(MARGIN_UNITS_MAX * limits.unitBytes(), capacityBytes / MARGINS_PER_VOLUME));
    }

    /**
     * Returns the space that must stay free for the next snapshot and its cleaning. A new file must be cleaned too, but the pages that it replaces
     * pay for that, except for what the state has grown.
     */
    private long neededBytes() {
        final long creditBytes = copiesFreeNothing() || use.linkedBytes > 0 ? 0 : use.copyingBytes;
        final long grownBytes = Math.min(input.dirtyBytes, Math.max(use.grownBytes, STORED_PER_LOG_BYTE_MAX * input.logBytes));
        final long cleaningBytes = mustKeepFallback ?
            use.cycleSpaceBytes + Math.max(use.writingBytes - use.copyingBytes, use.capturedDirtyBytes + use.nextDirtyBytes) :
            Math.max(Math.max(use.cleaningSpaceBytes, stepBytesMin()), grownBytes + stepBytesMin() / 2);
        return use.snapshotBytes() + use.overheadBytes + Math.max(mustKeepFallback ? 0 : grownBytes, cleaningBytes - creditBytes);
    }

    /** Returns true if a mandatory fallback keeps cleaned files alive. Only a compaction is certain to continue until they are deleted. */
    boolean copiesFreeNothing() {
        return mustKeepFallback && !input.isCompacting;
    }

    /** Returns the minimum size of a cleaning step. Smaller files would make the chain too long. */
    private long stepBytesMin() {
        return Math.min(use.liveStoredBytes, Math.max(margin, use.liveStoredBytes / FILES_PER_CHAIN));
    }

    /** Returns the size up to which a file is not worth dividing. */
    private long fileBytesMax() {
        return Math.min(use.liveStoredBytes, 2 * stepBytesMin());
    }

    /**
     * Returns the spare space if all dead bytes and the log were reclaimed. Unless the fallback is mandatory, it depends on the volume and the live
     * data alone. So neither a restart nor the progress of cleaning changes whether the data fits.
     */
    private long spareAfterReclaimBytes() {
        final long shrunkBytes = (long)((double)use.liveStoredBytes * Math.min(use.shrunkBytes, use.liveBytes) / Math.max(1, use.liveBytes));
        final long logBytes = use.isLogOnOtherVolume ? 0 : use.logUsedBytes;
        final long keptBytes = use.liveStoredBytes - shrunkBytes + Math.min(logBytes, use.logBytesMin) + use.machineBytes + 2 * use.overheadBytes;
        return use.freeBytes - keptBytes + (mustKeepFallback ? use.wasteBytes + logBytes : use.usedBytes - use.machineBytes - fileBytesMax());
    }

    /** Returns the spare space that the waiting command needs, or 0 if none waits. A command that adds data must also leave the margin free. */
    private long commandSpaceBytes() {
        return use.commandBytes == 0 ? 0 : weight * use.commandBytes + (use.isCommandGrowth ? margin - ungrantedBytes : 0);
    }

    /** Sets the grants to writers and to cleaning, and returns the bytes that they may take together. */
    private long divide(final long spareBytes) {
        final long headroomBytes = spareBytes + ungrantedBytes - margin;
        final long commandBytes = commandSpaceBytes() <= spareBytes ? weight * use.commandBytes : 0;
        final long awaitedBytes = Math.max(commandBytes, weight * use.entryBytes <= spareBytes ? weight * use.entryBytes : 0);
        final long writersBytes = Math.max(0, (spareBytes + awaitedBytes + 1) / 2);
        final long extraCleaningBytes = Math.max(0, headroomBytes - awaitedBytes) / 4;
        plan.applyBytes = writersBytes / weight;
        plan.deleteBytes = plan.applyBytes;
        plan.growthBytes = Math.max(0, (headroomBytes + (use.isCommandGrowth ? commandBytes : 0) + 1) / 2) / weight;
        plan.cleaningBytes = input.isWriting && copiesFreeNothing() ? extraCleaningBytes : canCompact() ? cleaningBytes(extraCleaningBytes) : 0;
        // Cleaning a linked file frees nothing, so it must not borrow the reserve.
        plan.cleaningBytes = use.linkedBytes > 0 ? Math.min(plan.cleaningBytes, extraCleaningBytes) : plan.cleaningBytes;
        plan.spillBytes = extraCleaningBytes / 2;
        return writersBytes + extraCleaningBytes + (use.isSpilling ? plan.spillBytes : 0);
    }

    /** Returns how much a snapshot may copy, out of the reserve and {@code extraBytes}. Less headroom gives smaller files, and a smaller reserve. */
    private long cleaningBytes(final long extraBytes) {
        final long changedBytes = use.capturedDirtyBytes + use.nextDirtyBytes;
        // Each step has its own overhead, and a file frees nothing until its last step.
        final boolean fitsTwoSteps = use.copySpaceBytes() - use.overheadBytes > use.cleaningSpaceBytes;
        final long fileBytes = Math.max(stepBytesMin(), use.cleaningSpaceBytes / (fitsTwoSteps ? 2 : 1)) + extraBytes;
        final long fittingBytes = mustKeepFallback ? Math.max(0, use.copySpaceBytes() - changedBytes) : Long.MAX_VALUE;
        return Math.min(fittingBytes, Math.max(stepBytesMin() / 2, fileBytes - changedBytes));
    }

    /** Returns true if there is enough free space for a compaction to finish. */
    boolean canCompact() {
        // A cleaning cycle that has started, possibly before a restart, continues as long as each step leaves the margin free for deletes.
        final long stepBytes = Math.max(use.cleaningSpaceBytes, stepBytesMin()) + margin;
        final long cycleBytes = state.refusesGrowth() || input.isCompacting ? Math.min(use.cycleSpaceBytes, stepBytes) : use.cycleSpaceBytes;
        return use.copySpaceBytes() > (mustKeepFallback ? Math.min(cycleBytes, use.cycleSpaceBytesMin) : use.cleaningSpaceBytes);
    }

    /**
     * Lets deletes and committed entries use the reserved space, when the volume is exhausted and nothing is left to reclaim. That happens only if
     * another program filled the volume, or a leader with a larger volume logged more than fits here. Stalling would not help: only deletes shrink
     * the state, and committed entries stay in the log until they are applied and included in a snapshot.
     *
     * <p>If the cause may be temporary (a view, a checkpoint, or a failed snapshot that would fit), deletes get nothing extra and a follower stops
     * applying. Any other node keeps applying, because it cannot wait that long.
     */
    private void grantFromReserve() {
        final boolean mayPass = isPinned() || input.isFailing && use.freeBytes >= use.snapshotBytes();
        if (!mayPass) {
            final long commandBytes = use.isCommandGrowth || use.commandBytes > plan.deleteReserveBytes ? 0 : use.commandBytes;
            plan.deleteBytes = Math.max(plan.deleteBytes, Math.max(commandBytes, ungrantedBytes));
        }
        final long applyBytes = Math.max(plan.deleteBytes, Math.max(use.entryBytes, ungrantedBytes));
        // A member that others can lead waits before it loses the room to clean or, beside a mandatory fallback, that for its next snapshot.
        final boolean isAtLimit = plan.incomingBytes < ungrantedBytes && -plan.incomingBytes <= Math.min(use.overheadBytes, use.cleaningSpaceBytes);
        final boolean losesRoom = mustKeepFallback ? use.freeBytes < use.snapshotBytes() + applyBytes : isAtLimit;
        final boolean waits = input.isFollowing ? losesRoom || mayPass : losesRoom && input.hasPeers && !input.isLeading;
        plan.applyBytes = waits ? plan.applyBytes : applyBytes;
    }

    /**
     * Returns the free space that the log must not use. Normally this is {@link #takenBytes}, also while a failed snapshot backs off, because only a
     * snapshot frees log space again.
     *
     * <p>If the log is full and nothing is being reclaimed, it must leave only the space for the next snapshot. If not even that snapshot fits, it
     * may use everything, so that deletes can be logged. A follower cannot reject writes, so it falls behind instead: it also leaves half of the
     * margin for the entries that it has yet to apply.
     */
    private long logMustLeaveBytes(final boolean isReclaiming) {
        final boolean needsDeletesFirst = !input.isFollowing && input.isFailing && use.freeBytes < use.snapshotBytes();
        if (use.isLogOnOtherVolume || needsDeletesFirst) {
            return 0;
        }
        if (input.isFollowing) {
            return use.hasUnapplied && use.logUsedBytes >= use.logBytesMin ? takenBytes + margin / 2 : takenBytes;
        }
        final boolean isStuck = use.isLogFull && !isReclaiming && !input.isFailing && !use.hasUnapplied && !isPinned();
        return isStuck ? use.snapshotBytes() : takenBytes;
    }

    boolean wantsFallbackDropped() {
        return limits.mayDropFallback() && !use.isFallbackDropped && !use.isFallbackNeeded && isTight();
    }

    /** Returns true if every volume has enough space that a new fallback would not soon have to be dropped again. */
    boolean fitsFallback() {
        final long logCapacity = use.logFreeBytes + use.logUsedBytes;
        final long logWanted = 2 * SHORT_MARGINS * marginBytes(logCapacity) + Math.min(2 * use.liveStoredBytes, logCapacity / 2);
        final boolean fitsSnapshots = use.freeBytes - neededBytes() > 2 * SHORT_MARGINS * margin + 4 * (use.liveStoredBytes + use.machineBytes);
        final boolean fitsLog = !use.isLogOnOtherVolume || use.logFreeBytes > Math.min(logWanted, logCapacity / 4 * 3);
        return !use.isLogFull && fitsSnapshots && fitsLog;
    }

    /** Returns true if a snapshot is not worth its fixed overhead, because there is no headroom and more entries are about to be applied. */
    boolean isSnapshotTooSmall() {
        // It would also use up the space of a compaction that waits for those entries to shrink the state. A member's may never be committed.
        final boolean isCleaningStuck = mustKeepFallback ? plan.cleaningBytes == 0 : !input.hasPeers && !canCompact();
        final boolean mayWait = isCleaningStuck && use.freeBytes >= use.snapshotBytes() + use.entryBytes + margin / 8;
        return plan.headroomBytes < 0 && use.hasUnapplied && (mayWait || snapshotContentBytes() < tighterMargin / 8);
    }

    boolean wantsSnapshot() {
        final boolean isUrgent = isAwaited || state.refusesGrowth() && input.ageNs >= FULL_INTERVAL_NS;
        final long dueBytes = isUrgent ? 0 : (plan.headroomBytes + (state.refusesGrowth() ? tighterMargin : 0)) / 2;
        return isShort() && snapshotContentBytes() >= Math.max(tighterMargin / 8, dueBytes);
    }

    private long snapshotContentBytes() {
        return use.nextDirtyBytes + input.logBytes + (plan.isPinnedByViews ? 0 : use.shrunkBytes);
    }

    /** The more headroom is left, the more a compaction must free. An optional fallback is dropped first, because it doubles the cycles needed. */
    boolean wantsCompaction() {
        final boolean isLastResort = isAwaited || state.refusesGrowth() && input.isIdle || plan.headroomBytes < tighterMargin / 4;
        final long worthBytes = Math.max(use.liveStoredBytes / COPIED_PER_FREED_MAX, Math.min(plan.headroomBytes, use.liveStoredBytes / 2));
        final long wantedBytes = Math.max(tighterMargin / 8 + use.overheadBytes, isLastResort ? 0 : worthBytes);
        // Replacing a large file with smaller ones also lowers the reserve for cleaning.
        final long gainBytes = keepsFallback() ? use.wasteBytes : use.deadBytes + Math.max(0, use.cleaningSpaceBytes - fileBytesMax());
        final boolean dropsFallbackFirst = keepsFallback() && limits.mayDropFallback();
        return isShort() && !dropsFallbackFirst && (input.isCompacting || gainBytes - use.pinnedBytes >= wantedBytes);
    }

    /** Returns true if a running compaction must continue. With a mandatory fallback, a half-finished cycle has used space and freed none. */
    boolean needsCompactionFinished() {
        return isShort() || mustKeepFallback && headroom < 2 * use.liveStoredBytes + SHORT_MARGINS * tighterMargin;
    }
}

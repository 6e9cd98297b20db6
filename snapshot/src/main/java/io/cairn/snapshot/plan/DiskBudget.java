package io.cairn.snapshot.plan;

/**
 * Decides how a node's disk space is spent. It does no I/O and allocates nothing. Owned by the Snapshotter.
 *
 * <p>The invariant is that the next snapshot and its cleaning fit, even if everybody uses up their grant:
 *
 * <pre>
 * free   = min(free on the volume, left of disk.max + excess)
 * needed = next snapshot + cleaning
 *
 * weight * writers + extra cleaning + spills + log &lt;= max(0, free - needed)
 * weight * growth                                  &lt;= max(0, free - needed - margin)
 * </pre>
 *
 * <p>A command or entry that waits gets its cost first. Of the rest, writers get half, cleaning a quarter of the headroom, spill files an eighth,
 * and the log what remains. They run on different threads and see their grants late, so the shares must not overlap. The first inequality has one
 * exception: when nothing is left to reclaim, deletes, committed entries and their log may use the reserve. The second has none.
 *
 * <p>A plan has three stages, and none changes a result of an earlier one: {@link SpaceTerms} derives the quantities, the {@link Planner} chooses its
 * action, and {@link #decide} sets each output once.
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

    /** On a volume that is short of space, cleaning divides the state into about this many files. */
    public static final int FILES_PER_CHAIN = 32;

    /** Spill files take at most one part in this many of the space by which the state can grow, so that their rows fit beside them. */
    private static final int GROWTH_BYTES_PER_SPILL_BYTE = 3;

    public final DiskUse use = new DiskUse();

    final SpaceTerms terms;

    private final Measurements input;
    private final Plan plan;
    private State state = State.AMPLE;
    /** True from when a snapshot must measure the state until the files that it replaces are freed. The capacity is understated meanwhile. */
    private boolean isMeasuring;

    DiskBudget(final PlanLimits limits, final Measurements input, final Plan plan) {
        this.input = input;
        this.plan = plan;
        terms = new SpaceTerms(limits, use, input);
    }

    /** Returns the outcome of the last complete plan. */
    public State state() {
        return state;
    }

    /** Sets the state and the plan's grants, given whether the planner has found something to do. */
    void decide(final boolean hasAction) {
        final boolean isReclaiming = isReclaiming(hasAction);
        final boolean isSettled = !terms.isWriting() && !terms.isFreeing && !use.isLargestDeleteGuessed;
        state = nextState(isReclaiming, isSettled);
        final boolean opensReserve = state.isExhausted() && !isReclaiming;

        plan.growthBytes = terms.growthBytes;
        plan.deleteBytes = opensReserve ? deleteBytesWithReserve() : terms.writeBytes;
        plan.applyBytes = opensReserve ? applyBytesWithReserve() : terms.writeBytes;
        plan.deleteReserveBytes = terms.deleteReserveBytes;
        final boolean mustWait = use.commandBytes > 0 && (use.isLogFull || !terms.fitsCommand(plan.deleteBytes));
        final boolean isHopeless = !isReclaiming || (terms.neverFits && isSettled);
        plan.isApplierStuck = use.entryBytes > plan.applyBytes && !isReclaiming;
        isMeasuring = terms.needsMeasuring || (isMeasuring && (terms.isWriting() || terms.isFreeing));
        final boolean isSizeUnknown = !input.isFailing && !plan.isApplierStuck && (use.isEffectPending || isMeasuring);
        plan.refusesCommand = mustWait && isHopeless && !(use.isEffectAwaited && isSizeUnknown);
        // Cleaning cannot raise the capacity, so a state that is too large does not wait for it.
        plan.mayGainRoom = state.refusesGrowth() && (isSizeUnknown || (isReclaiming && terms.capacityLeft >= 0));

        plan.cleaningBytes = terms.cleaningBytes;
        plan.isPinnedByViews = terms.isPinnedByViews;
        plan.isPinnedByLinks = terms.isPinnedByLinks;
        plan.logMustLeaveBytes = logMustLeaveBytes(isReclaiming);
        plan.scratchBytes = terms.freeBytes - terms.takenBytes + terms.neededBytes - use.snapshotBytes();
        plan.temporaryBytes = Math.max(0, terms.freeBytes - terms.takenBytes - terms.margin / 4);
        plan.incomingBytes = terms.freeBytes - use.snapshotBytes() - use.cleaningSpaceBytes;
        plan.spillBytes = terms.spillBytes;
        plan.spilledBytesMax = Math.max(0, terms.capacityLeft - use.grownBytes() + use.spilledBytes) / GROWTH_BYTES_PER_SPILL_BYTE;

        plan.excessBytes = terms.excessBytes;
        plan.freeBytes = terms.freeBytes;
        plan.headroomBytes = terms.writableHeadroom;
        plan.growthHeadroomBytes = Math.min(terms.growthHeadroom(), state.refusesGrowth() ? 0 : Long.MAX_VALUE);
        plan.hasMargin = terms.headroom > -terms.tighterMargin / 2;
        plan.awaitsFreeing = terms.isFreeing;
        plan.awaitsBackups = terms.awaitsBackups(state);
    }

    /** Returns true if waiting may bring more space. */
    private boolean isReclaiming(final boolean hasAction) {
        // The trailing log and spare segments are deleted when a volume becomes short.
        final boolean hasBecomeShort = terms.isShort && !state.isShort();
        final boolean isCompacting = input.isCompacting && terms.cleaningBytes > 0;
        return !input.isFailing && (terms.isWriting() || terms.isFreeing || isCompacting || hasBecomeShort || hasAction);
    }

    /** A node becomes full only once that is certain, and then stays full for as long as the cause lasts. */
    private State nextState(final boolean isReclaiming, final boolean isSettled) {
        final boolean wasFull = state.refusesGrowth();
        final boolean isAtCapacity = terms.capacityLeft < 0 && (wasFull || isSettled);
        final boolean isOutOfHeadroom = terms.isLow && (wasFull || !isReclaiming);
        final boolean isFull = isAtCapacity || isOutOfHeadroom;
        final boolean isAwaitedInVain = terms.isAwaited && !isReclaiming;
        if (terms.isLow || use.isLogFull || isAwaitedInVain) {
            return isFull ? State.FULL : State.EXHAUSTED;
        }
        if (isFull) {
            return State.AT_CAPACITY;
        }
        if (terms.isTight) {
            return State.TIGHT;
        }
        return terms.isShort ? State.SHORT : State.AMPLE;
    }

    /** Returns true if the shortage may pass by itself: its cause is a view, a checkpoint, or a failed snapshot that would fit. */
    private boolean mayPass() {
        return terms.isPinned() || (awaitsRetry() && terms.freeBytes >= use.snapshotBytes());
    }

    /** A snapshot that met a damaged page backs off too, although the disk does not count as failing. */
    private boolean awaitsRetry() {
        return input.isFailing || input.isBackingOff;
    }

    /**
     * The reserve is needed only if another program filled the volume, or a leader with a larger volume logged more than fits here. Stalling would
     * not help then, because only deletes shrink the state.
     */
    private long deleteBytesWithReserve() {
        final long wantedBytes = Math.max(terms.isReservedDelete() ? use.commandBytes : 0, terms.ungrantedBytes);
        return mayPass() ? terms.writeBytes : Math.max(terms.writeBytes, wantedBytes);
    }

    /** Committed entries stay in the log until they are applied and in a snapshot. Only a member that others can lead can afford to wait. */
    private long applyBytesWithReserve() {
        final long wantedBytes = Math.max(deleteBytesWithReserve(), Math.max(use.entryBytes, terms.ungrantedBytes));
        final boolean savesRoom = terms.canBeLed() && terms.model.losesRoom(terms.freeBytes, wantedBytes, terms.ungrantedBytes);
        final boolean waits = savesRoom || (input.isFollowing && mayPass());
        return waits ? terms.writeBytes : wantedBytes;
    }

    /**
     * Returns the free space that the log must not use. Normally this is all that is taken, also while a failed snapshot backs off, because only a
     * snapshot frees log space again.
     *
     * <p>If the log is full and nothing is being reclaimed, it must leave only the space for the next snapshot. If not even that snapshot fits, it
     * may use everything, so that deletes can be logged. A follower cannot reject writes, so it falls behind instead: it also leaves half of the
     * margin for the entries that it has yet to apply. If none of those is committed, a full log may take that too, because a new leader
     * commits nothing until a quorum has its whole log.
     */
    private long logMustLeaveBytes(final boolean isReclaiming) {
        final boolean needsDeletesFirst = !input.isFollowing && input.isFailing && terms.freeBytes < use.snapshotBytes();
        if (use.isLogOnOtherVolume || needsDeletesFirst) {
            return 0;
        }
        if (input.isFollowing) {
            final boolean holdsUpCommit = use.isLogFull && use.awaitsCommit && !isReclaiming;
            final boolean leavesMargin = use.hasUnapplied && use.logUsedBytes >= use.logBytesMin && !holdsUpCommit;
            return leavesMargin ? terms.takenBytes + terms.margin / 2 : terms.takenBytes;
        }
        final boolean isStuck = use.isLogFull && !isReclaiming && !awaitsRetry() && !use.hasUnapplied && !terms.isPinned();
        return isStuck ? use.snapshotBytes() : terms.takenBytes;
    }
}

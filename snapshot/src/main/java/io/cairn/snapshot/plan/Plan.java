package io.cairn.snapshot.plan;

/** The output of the {@link Planner}. It is mutable so that planning allocates nothing. Owned by the Snapshotter. */
public final class Plan {
    /** The work that the Snapshotter should start or continue. */
    public enum Action {
        NONE,
        SNAPSHOT,
        /** Rewrite the whole chain and its fallback to remove dead pages, regardless of the write volume. */
        COMPACT,
        /** Verify the newest snapshot, then delete all older ones to free space. */
        DROP_FALLBACK,
        /** Resume keeping a fallback snapshot, because there is enough space again. */
        KEEP_FALLBACK
    }

    public Action action = Action.NONE;
    public Reason reason = Reason.NONE;
    /** True if the running snapshot or compaction should ignore {@code snapshot.rate}. */
    public boolean isUnthrottled;
    /** True if a compaction that the planner started should continue. */
    public boolean continuesCompaction;
    /** The maximum number of bytes that one snapshot may copy from older files. */
    public long cleaningBytesMax;

    /**
     * To bound the replay time, write throttling starts after {@code throttleAfterBytes} more bytes of log. The bytes remaining up to
     * {@code throttleUntilBytes} are then spread over {@code horizonNs}.
     */
    public long throttleAfterBytes;
    public long throttleUntilBytes;
    /** The minimum bytes of log allowed per {@code horizonNs}, so that writers never stall completely. */
    public long allowanceBytesMin;
    public long horizonNs;

    /** True if the trailing log and spare segments should be deleted to free space. */
    public boolean isShortOfSpace;
    /** True if damaged snapshots, and the log that is kept for a member that receives a snapshot, should be deleted too. */
    public boolean isExhausted;

    /** True if commands that could grow the state must be rejected. */
    public boolean isFull;
    /** The cost that may be added from now on: by commands that may add data, by other commands, and by applying committed entries. */
    public long growthGrantBytes;
    public long deleteGrantBytes;
    public long applyGrantBytes;

    /** A delete of up to this cost is accepted on a full volume. */
    public long deleteReserveBytes;

    /** True if the waiting command does not fit, and waiting would not help. */
    public boolean refusesCommand;

    /** True if cleaning would free little, because open views need most of the dead pages. */
    public boolean isPinnedByViews;

    /** The part of the free space that commands which add data may take; negative on a full volume. */
    public long growthHeadroomBytes;

    /** The space that the log must leave free on its volume. */
    public long reservedBytes;
    /** The space that the pages of views may take in scratch files, which free deleted snapshots. It includes the cleaning reserve. */
    public long scratchBytesMax;

    /** The space that a temporary file may use on the snapshot volume. */
    public long temporaryBytesMax;
    /** The bytes that can still be written before the volume counts as full, after all reserves. */
    public long headroomBytes;
}

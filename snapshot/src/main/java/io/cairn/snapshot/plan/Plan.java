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
     * Write throttling starts after {@code slowAfterBytes} more bytes of log. The bytes remaining up to {@code slowUntilBytes} are then spread over
     * {@code horizonNs}.
     */
    public long slowAfterBytes;
    public long slowUntilBytes;
    /** The minimum bytes of log allowed per {@code horizonNs}, so that writers never stall completely. */
    public long slowRoomBytesMin;
    public long horizonNs;
    /** The reason for throttling writes, or {@link Reason#NONE} if there is no limit. */
    public Reason slowReason = Reason.NONE;

    /** True if the trailing log and spare segments should be deleted to free space. */
    public boolean isShortOfSpace;
    /** True if commands that could grow the state must be rejected. */
    public boolean isFull;
    /** The space that the log must leave free on its volume. */
    public long reservedBytes;
    /** The space that a temporary file may use on the snapshot volume. */
    public long temporaryBytesMax;
    /** The bytes that can still be written before the volume counts as full, after all reserves. */
    public long headroomBytes;
}

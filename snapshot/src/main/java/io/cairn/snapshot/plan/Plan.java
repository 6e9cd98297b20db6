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
    /** True if a snapshot that starts now should not be incremental. */
    public boolean isFull;
    /** True if the running snapshot or compaction should ignore {@code snapshot.rate}. */
    public boolean isUnthrottled;
    /** True if a compaction that the planner started should continue. */
    public boolean continuesCompaction;

    /**
     * To bound the replay time, write throttling starts after {@code throttleAfterBytes} more bytes of log. The bytes remaining up to
     * {@code throttleUntilBytes} are then spread over {@code horizonNs}.
     */
    public long throttleAfterBytes;
    public long throttleUntilBytes;
    /** The minimum bytes of log allowed per {@code horizonNs}, so that writers never stall completely. */
    public long allowanceBytesMin;
    public long horizonNs;
}

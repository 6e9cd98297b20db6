package io.cairn.snapshot.plan;

/** What to do, and what the {@link DiskBudget} grants until the next plan. It is mutable so that planning allocates nothing. Owner: Snapshotter. */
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
    public boolean isFullSnapshot;
    /** True if the running snapshot or compaction should ignore {@code snapshot.rate}. */
    public boolean isUnthrottled;
    /** True if the running snapshot is behind, and so should not pause for the log's fsyncs. Its rate and its limit still apply. */
    public boolean isBehind;
    /** The running snapshot waits once it has written more than this fraction of its pages. */
    public double progressMax;
    /** The time over which the blocks of deleted files may be freed, or 0 if that is urgent. */
    public long freeWithinNs;
    /** True if a compaction that the planner started should continue. */
    public boolean continuesCompaction;

    /** The cost that may be added from now on: by commands that may add data, by other commands, and by applying committed entries. */
    public long growthBytes;
    public long deleteBytes;
    public long applyBytes;
    /** A delete of up to this cost is accepted on a full volume. */
    public long deleteReserveBytes;
    /** True if the waiting command does not fit, and waiting would not help. */
    public boolean refusesCommand;
    /** True if growth is refused for now, but what was deleted so far may end that. */
    public boolean mayGainRoom;
    /** True if a committed entry does not fit, and waiting would not help. No later delete takes effect then. */
    public boolean isApplierStuck;

    /** The most that one snapshot may copy from older files, and whether that is nothing because of open views, or of hard links. */
    public long cleaningBytes;
    public boolean isPinnedByViews;
    public boolean isPinnedByLinks;
    /** The space that the log must leave free on its volume. */
    public long logMustLeaveBytes;
    /** The space for scratch files with the pages of views, which free deleted snapshots. It includes the cleaning reserve. */
    public long scratchBytes;
    /** The space for the temporary file of a transfer to a peer, and for the file and the pages of an incremental snapshot from one. */
    public long temporaryBytes;
    public long incomingBytes;
    /** The bytes that may be added to spill files now, and the total beyond which waiting would not help. */
    public long spillBytes;
    public long spilledBytesMax;
    /** Whether space is about to become free without further writing, and whether writers wait for deleted files that a backup holds. */
    public boolean awaitsFreeing;
    public boolean awaitsBackups;

    /** By how much the node may exceed {@code disk.max} in order to get below it, and the space that it can then use on the snapshot volume. */
    public long excessBytes;
    public long freeBytes;
    /** The free space beyond all reserves, and what commands may still add. The latter is at most 0 while they are refused. */
    public long headroomBytes;
    public long growthHeadroomBytes;
    /** True while over half of the margin for deletes is left. */
    public boolean hasMargin;
}

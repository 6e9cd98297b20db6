package io.cairn.snapshot.plan;

/** What the {@link Planner} has decided. Mutable, so that planning allocates nothing. Owner: the Snapshotter. */
public final class Plan {
    /** What to begin, or to go on with. */
    public enum Action {
        NONE,
        SNAPSHOT,
        /** Clean the whole chain and its fallback, without waiting for writes. */
        COMPACT,
        /** Verify the newest snapshot, then keep nothing older. */
        DROP_FALLBACK,
        /** Keep a fallback again. */
        KEEP_FALLBACK
    }

    public Action action = Action.NONE;
    public Reason reason = Reason.NONE;
    /** Whether what is in progress ignores {@code snapshot.rate}. */
    public boolean isUnthrottled;
    /** Whether a compaction that the planner has begun is still wanted. */
    public boolean continuesCompaction;
    /** The most that one snapshot may copy from older files. */
    public long cleaningBytesMax;

    /** Writers are slowed after so many more bytes of log, such that the bytes up to the second value last for the horizon. */
    public long slowAfterBytes;
    public long slowUntilBytes;
    /** So many bytes are allowed for each horizon whatever happens, so that writers never stop entirely. */
    public long slowRoomBytesMin;
    public long horizonNs;
    /** {@link Reason#NONE} if writers are not limited. */
    public Reason slowReason = Reason.NONE;

    /** Whether to give back the trailing log and spare segments. */
    public boolean isShortOfSpace;
    /** Whether commands that may add to the state are refused. */
    public boolean isFull;
    /** What the log must leave free on its volume. */
    public long reservedBytes;
    /** What a temporary file may take on the volume of the snapshots. */
    public long temporaryBytesMax;
    /** The bytes that can be written before the volume is full, after everything that is reserved. */
    public long headroomBytes;
}

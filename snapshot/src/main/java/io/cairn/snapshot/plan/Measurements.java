package io.cairn.snapshot.plan;

/** The input of the {@link Planner}. It is mutable so that planning allocates nothing. Owned by the Snapshotter. */
public final class Measurements {
    /** The entries and bytes of log applied since the newest snapshot was captured. */
    public long entries;
    public long logBytes;
    /** The time since the newest snapshot was published. */
    public long ageNs;
    /** The estimated time to replay the log after a crash. */
    public long replayNs;
    /** The uncompressed size of the pages that are in no snapshot yet. */
    public long dirtyBytes;
    /** How much the state has shrunk or grown since the newest snapshot, uncompressed. */
    public long shrunkBytes;
    public long grownBytes;

    /** The sizes of the newest snapshot: its live pages uncompressed, its live pages as stored, and its whole chain. */
    public long liveBytes;
    public long liveStoredBytes;
    public long chainBytes;
    /** The bytes that a compaction would free in the newest chain, and in total including the fallback and the log. */
    public long deadBytes;
    public long wasteBytes;
    /** How long the last snapshot took to write. */
    public long durationNs;

    public boolean isRequested;

    /** True if the log since the newest snapshot has a sealed segment that is nearly empty, and that its bytes therefore do not show. */
    public boolean hasNearlyEmptySegment;
    /** Whether the last snapshot failed, and whether the backoff after that failure is still running. */
    public boolean isFailing;
    public boolean isBackingOff;
    /** True if dirty pages have filled their share of the page cache. */
    public boolean isCacheDirty;
    public boolean isIdle;
    /** True while the node is replaying its log after a restart. */
    public boolean isStarting;
    public boolean isLeading;
    /** True if another member is known to be the leader. */
    public boolean isFollowing;
    public boolean isClosing;
    /** Whether a compaction is running, and whether starting one now would be pointless or conflict with a requested one. */
    public boolean isCompacting;
    public boolean isCompactionBlocked;

    /** True if a snapshot is in progress. The fields from here to {@link #hasTooManyCopies} describe that snapshot. */
    public boolean isWriting;
    /** The fraction of the snapshot that has been written, from 0 to 1. */
    public double progress;
    public long writingNs;
    /** The bytes of log applied since the snapshot in progress was captured, and their estimated replay time. */
    public long nextLogBytes;
    public long nextReplayNs;
    /** True if the old page versions that copy-on-write keeps for the snapshot use too much memory. */
    public boolean hasTooManyCopies;

    /** The free space on the snapshot volume, and the space that this node uses there, including an unfinished snapshot. */
    public long freeBytes = Long.MAX_VALUE / 4;
    public long usedBytes;
    /** Whether the log is on a separate volume, the free space there, and the space that the log uses. */
    public boolean isLogOnOtherVolume;
    public long logFreeBytes;
    public long logUsedBytes;
    /** True if there is no space for another log segment. */
    public boolean isLogFull;
    /** An upper bound on the space for changed pages in the next snapshot, not counting one in progress. */
    public long nextDirtyBytes;

    /** An upper bound on the space for changed pages in the snapshot in progress. It applies until that snapshot has chosen its pages. */
    public long capturedDirtyBytes;
    /** True if the log has entries that are not applied yet. */
    public boolean hasUnapplied;

    /** The space that the log keeps after it has been compacted completely. */
    public long logBytesMin;

    /** The cost of the command that waits to be logged, or 0, and whether it may add data. */
    public long commandBytes;
    public boolean isCommandGrowth;

    /** The cost of the committed entry that waits to be applied, or 0. */
    public long entryBytes;

    /** The cost of the largest batch of deletes, and whether it is still a loose guess. */
    public long largestDeleteBytes;
    public boolean isLargestDeleteGuessed;

    /** The stored size of the dead pages that open views still need. */
    public long pinnedBytes;
    /** The free space that any snapshot needs beyond its contents. */
    public long overheadBytes;
    /** For the running snapshot or compaction step: the most bytes still to write, the bytes copied from old files, and the total size. */
    public long unwrittenBytes;
    public long copyingBytes;
    public long writingBytes;
    /** The free space needed to clean the whole chain without keeping a fallback. */
    public long cleaningSpaceBytes;
    /**
     * The free space needed to compact while keeping a fallback: the remainder of both cleaning cycles, minus the old fallback that the first one
     * frees.
     */
    public long cycleSpaceBytes;
    /** The peak free space that a compaction with a fallback needs, up to the point where it has freed more than it wrote. */
    public long cycleSpaceBytesMin = Long.MAX_VALUE / 4;
    /** The size of the state machine's own files, which every snapshot writes again. */
    public long machineBytes;
    /** True if the log has been compacted and no fallback snapshot remains from which it can be replayed. */
    public boolean lacksFallback;
    /** True if recently deleted files may still be occupying disk space. */
    public boolean isFreeing;
    /** True while a view or a transfer keeps files on disk that cleaning has emptied, so that further cleaning would only take space. */
    public boolean hasUnfreedFiles;
    /** True if the fallback must not be dropped right now, for example because the newest snapshot cannot be verified. */
    public boolean isFallbackNeeded;
    /** The outcome of earlier plans: whether the fallback is currently dropped, and whether the volume counts as short of space, or as full. */
    public boolean isFallbackDropped;
    public boolean wasShortOfSpace;
    public boolean isFull;
}

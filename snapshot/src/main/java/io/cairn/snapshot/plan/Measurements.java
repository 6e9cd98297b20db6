package io.cairn.snapshot.plan;

/** The input of the {@link Planner}, apart from the {@link DiskUse}. It is mutable so that planning allocates nothing. Owned by the Snapshotter. */
public final class Measurements {
    /** The entries and bytes of log since the newest snapshot was captured. */
    long entries;
    long logBytes;
    /** The time since the newest snapshot would have been published without the pace, and since the first plan. */
    long ageNs;
    long uptimeNs;
    /** The estimated time to replay the log after a crash. */
    public long replayNs;
    /** The part of {@link #replayNs} that is due to log from before this start. */
    public long recoveredNs;
    /** The part of {@link #replayNs} that may be due to pauses of the process. */
    public long pausedNs;
    /** The Applier's {@linkplain WriteLimit#workNs work} since the start, and since the newest snapshot was captured. */
    public long workPositionNs;
    public long workNs;
    /** True if earlier starts may have added to that log without completing a snapshot. */
    public boolean mayBeCrashLoop;
    /** The uncompressed size of the pages that are in no snapshot yet. */
    public long dirtyBytes;
    /** The size of the newest snapshot's chain. */
    long chainBytes;
    /** How long the last snapshot took to write, without the time for which it was held back. */
    public long durationNs;

    boolean isRequested;
    /** True if the log since the newest snapshot has a sealed segment that is nearly empty, and that its bytes therefore do not show. */
    public boolean hasNearlyEmptySegment;
    /** Whether the last snapshot failed, and whether the backoff after that failure is still running. */
    public boolean isFailing;
    boolean isBackingOff;
    /** True if dirty pages have filled their share of the page cache. */
    public boolean isCacheDirty;
    public boolean isIdle;
    /** True while the node is replaying its log after a restart. */
    public boolean isStarting;
    public boolean hasPeers;
    public boolean isLeading;
    /** True if another member is known to be the leader. */
    public boolean isFollowing;
    public boolean isClosing;
    /** Whether a compaction is running, and whether starting one now would be pointless or conflict with a requested one. */
    public boolean isCompacting;
    public boolean isCompactionBlocked;

    /** True if something waits for the snapshot in progress to end, or for deleted files to be freed. */
    public boolean isAwaited;
    /** True if something waits for the snapshot in progress, and its rate limit protects no client. */
    public boolean isRateNeedless;
    /** True if a snapshot may exceed its rate limit to free old page versions. */
    public boolean exceedsRateForMemory;
    /** The fraction of the cache that cannot be evicted. */
    public double unevictableFraction;
    /** True if the state and its old page versions have taken most of the pages that writers may use. */
    public boolean isStateNearlyFull;

    /** True if a snapshot is in progress. The remaining fields describe that snapshot. */
    public boolean isWriting;
    /** The fraction of the snapshot that has been written, from 0 to 1. */
    public double progress;
    /** The time since it began, and the part of that in which it was not held back by {@link Plan#progressMax}. */
    public long elapsedNs;
    public long writingNs;
    /** True while the state machine's own code writes its files. */
    public boolean awaitsMachine;
    /** The bytes of log applied since the snapshot in progress was captured, and the work that they took. */
    public long nextLogBytes;
    public long nextWorkNs;
    /** The memory of the old page versions that copy-on-write keeps for the snapshot. */
    public long oldVersionBytes;
    /** True once a write has waited for the pages of those old versions. */
    public boolean lacksPages;
}

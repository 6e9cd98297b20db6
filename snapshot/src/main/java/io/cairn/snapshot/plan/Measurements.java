package io.cairn.snapshot.plan;

/** What the {@link Planner} is told. Mutable, so that planning allocates nothing. Owner: the Snapshotter. */
public final class Measurements {
    /** What was applied since the newest snapshot was frozen. */
    public long entries;
    public long logBytes;
    /** Since it was published. */
    public long ageNs;
    /** The estimated replay of it after a crash. */
    public long replayNs;
    /** Pages that no snapshot holds, at their size in memory. */
    public long dirtyBytes;
    /** By how much the state is smaller than in the newest snapshot. */
    public long shrunkBytes;

    /** The newest snapshot: its pages in memory and as stored, and its whole chain. */
    public long liveBytes;
    public long liveStoredBytes;
    public long chainBytes;
    /** What a compaction would free in the newest chain, and in all. */
    public long deadBytes;
    public long wasteBytes;
    /** Without a fallback: files outside the newest chain, which are about to be removed. */
    public long cleanedBytes;
    /** How long the last snapshot took. */
    public long durationNs;

    public boolean isDemanded;
    /** Whether the last snapshot has failed, and whether its backoff still runs. */
    public boolean isFailing;
    public boolean isBackingOff;
    /** Whether changed pages fill their share of the cache. */
    public boolean isCacheDirty;
    public boolean isIdle;
    /** Whether the log of an earlier run is being replayed. */
    public boolean isStarting;
    public boolean isLeading;
    /** Whether another member is known to lead. */
    public boolean isFollowing;
    public boolean isClosing;
    /** Whether a compaction is under way, and whether another would be in vain or in the way now. */
    public boolean isCompacting;
    public boolean isCompactionBarred;

    /** Whether a snapshot is in progress. The values up to {@link #hasTooManyCopies} describe that one. */
    public boolean isWriting;
    /** From 0 to 1. */
    public double progress;
    public long writingNs;
    /** What was applied since it was frozen. */
    public long nextLogBytes;
    public long nextReplayNs;
    /** Whether copy-on-write has taken too much memory. */
    public boolean hasTooManyCopies;

    /** Usable bytes on the volume of the snapshots, and what the node has there. */
    public long freeBytes = Long.MAX_VALUE / 4;
    public long usedBytes;
    /** The same for the log, if it has a volume of its own. */
    public boolean isLogApart;
    public long logFreeBytes;
    public long logUsedBytes;
    /** Whether the log cannot get another segment. */
    public boolean isLogFull;
    /** The most that the next snapshot, after any in progress, needs for changed pages. */
    public long nextDirtyBytes;
    /** Log that is not applied yet, and will change about as many bytes of pages. */
    public long unappliedBytes;
    /** What any snapshot needs to be free besides its contents. */
    public long overheadBytes;
    /** Of the snapshot or compaction step in progress: what is not written yet, what it copies from old files, and its whole size. */
    public long unwrittenBytes;
    public long copyingBytes;
    public long writingBytes;
    /** The room that cleaning the whole chain needs. */
    public long cleaningRoomBytes;
    /** The same while a fallback is kept: the rest of two cycles, less the old fallback that the first one frees. */
    public long cycleRoomBytes;
    /** The room that a compaction beside the fallback needs until it has freed more than it took. */
    public long cycleRoomBytesMin = Long.MAX_VALUE / 4;
    /** The files of a state machine, which each snapshot writes again. */
    public long machineBytes;
    /** Whether the log has been compacted and no fallback is left that it continues. */
    public boolean lacksFallback;
    /** Whether files that were given up a moment ago may still take room. */
    public boolean isFreeing;
    /** Whether the fallback cannot be given up at this moment, as when the newest snapshot cannot be verified. */
    public boolean isFallbackNeeded;
    /** What the last plan said. */
    public boolean isFallbackDropped;
    public boolean isFull;
}

package io.cairn.engine.pipeline.space;

import io.cairn.engine.pipeline.space.SpaceLedger.Request;

/** The part of the {@link SpaceLedger} that says how much disk space writers may use. Writer: Snapshotter. */
public final class SpaceGrants {
    /** The limits for logging a command that may add data, for logging any other, and for applying an entry. */
    public volatile long growthLimit;
    public volatile long deleteLimit;
    public volatile long applyLimit;
    /** A delete of up to this cost is accepted on a full volume. */
    public volatile long deleteReserveBytes;
    /** True while most of the margin for deletes is left. */
    public volatile boolean hasMargin;

    /**
     * The applied index as of which the volume is full, with nothing left that could change that. It is 0 if the volume has room or may gain some,
     * and {@link Long#MAX_VALUE} if not even the next entry can be applied.
     */
    public volatile long fullAsOfIndex;
    /** The pins that were held then, if they kept the space of deleted rows; otherwise 0. It is published after that index. */
    public volatile int fullWithPins;
    /** The last request that did not fit when nothing was left to reclaim. */
    public volatile Request refusedRequest;
    /** Counts the plans that were made while a command waited, which shows that the Snapshotter does not hang. */
    public volatile long answerCount;
    /** The most that a snapshot from the leader may take, while nothing else can end this follower's wait for space; otherwise 0. */
    public volatile long wantedSnapshotBytesMax;

    /** For messages: the free space, the part of it that growth must leave, and the quota that limits it or 0. */
    public volatile long freeBytes;
    public volatile long reservedBytes;
    public volatile long quotaBytes;
    /** What else helps against a full disk, or null. */
    public volatile String remedy;
}

package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.report.Invariants;
import io.cairn.engine.storage.LogRetention;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.WriteAheadLog;

import java.util.function.LongUnaryOperator;

/** Tells the Syncer how far it may compact the log, whenever a snapshot, a compaction or a transfer changes that. Runs on the Snapshotter. */
final class LogCompaction {
    /** A close leaves a smaller log as it is. */
    private static final long SHRUNK_BYTES_MIN = 16 << 20;

    private final SnapshotStore store;
    private final WriteAheadLog log;
    private final EffectiveConfiguration configuration;
    private final SyncerRequests syncer;
    private final LongUnaryOperator neededFrom;
    private final boolean isTrailingExplicit;
    /** True from the preparation of a requested compaction until its end. The second is true if a user has requested it. */
    private boolean isShrinking;
    private boolean isShrinkingForUser;
    /** The inputs from which {@link #compactableIndex} was computed: the index before which recovery needs no entry, and the latest snapshot's. */
    private long coveredIndex;
    private long newestIndex;
    /** The index below which the log can be compacted without shortening the trailing log. At most {@link #coveredIndex}. */
    private long compactableIndex;
    /** No compaction is requested beyond this index; {@code Long.MAX_VALUE} for no limit. */
    private long retainedIndex = Long.MAX_VALUE;
    /** A peer that needs an entry before this index has been given up for lack of space. It never decreases. */
    private long givenUpIndex;
    /** The free space of the log's volume, as last measured. */
    private long freeBytes = Long.MAX_VALUE;

    /** @param neededFrom gives the lowest index, not below its argument, from which an advancing peer needs the log. */
    LogCompaction(final NodeSettings settings, final NodeStorage storage, final SyncerRequests syncer, final LongUnaryOperator neededFrom) {
        this.syncer = syncer;
        this.neededFrom = neededFrom;
        log = storage.log();
        configuration = settings.configuration();
        isTrailingExplicit = LogRetention.isExplicit(configuration);
        store = storage.snapshots();
    }

    /** Shrinks a large log for the close of a single node, and returns true once that is done. Call it between snapshots. */
    boolean shrinkForClose() {
        if (log.diskBytes() < SHRUNK_BYTES_MIN) {
            return true;
        }
        log.allocator().shrink(true);
        compact(store.newestIndex());
        return isDone() && log.allocator().isTrimmed();
    }

    /** Sets whether a requested compaction runs, for which the log shrinks. Only a user's deletes the recent log too. */
    void shrink(final boolean value, final boolean isForUser) {
        isShrinking = value;
        isShrinkingForUser = isForUser;
        log.allocator().shrink(value);
    }

    void onFreeSpace(final long bytes) {
        freeBytes = bytes;
    }

    /** Sets whether the entries that followers need now are kept, until the next call. */
    void retainForFollowers(final boolean value) {
        retainedIndex = value ? syncer.currentFollowersNeedFrom() : Long.MAX_VALUE;
    }

    /** Returns true if followers need segments that recovery does not. */
    boolean doFollowersNeedOldLog() {
        final long index = syncer.currentFollowersNeedFrom();
        return index < store.releasableIndex() && log.sizeBytesBefore(index) < log.sizeBytesBefore(store.releasableIndex());
    }

    /** Gives up the peers for whose catch-up more than this much log is kept, and returns true if there were any. They will get a snapshot. */
    boolean limitCatchUp(final long bytesMax) {
        final long before = givenUpIndex;
        final long releasableIndex = store.releasableIndex();
        long index = catchUpIndex();
        while (index < releasableIndex && log.sizeBytesBefore(releasableIndex) - log.sizeBytesBefore(index) > bytesMax) {
            givenUpIndex = index + 1;
            index = catchUpIndex();
        }
        return givenUpIndex != before;
    }

    private long catchUpIndex() {
        return neededFrom.applyAsLong(Math.max(givenUpIndex, log.firstIndex()));
    }

    /** Requests the deletion of the trailing log, and returns true if that is more than was requested before. */
    boolean compactTrailing() {
        final long index = Math.min(Math.min(store.releasableIndex(), retainedIndex), catchUpIndex());
        final boolean isMore = compactBelow(index);
        if (index > syncer.compactIfFullBelow()) {
            syncer.requestCompactionIfFull(index);
        }
        return isMore;
    }

    /**
     * Requests log compaction as far as the snapshots allow, which is cheap if nothing has changed. Must not be called while a received snapshot is
     * ahead of the log. The trailing log is measured from a snapshot as soon as it starts, because disk usage peaks before the snapshot ends.
     *
     * @param snapshotIndex the index of the snapshot being written, or else of the newest one.
     */
    void compact(final long snapshotIndex) {
        if (store.releasableIndex() != coveredIndex || snapshotIndex != newestIndex) {
            newestIndex = snapshotIndex;
            coveredIndex = store.releasableIndex();
            compactableIndex = LogRetention.compactableIndex(configuration, log, coveredIndex, newestIndex);
        }
        final long wantedIndex = Math.max(compactableIndex, trimmedIndex());
        if (wantedIndex > syncer.compactBelow()) {
            compactBelow(Math.min(Math.min(wantedIndex, retainedIndex), catchUpIndex()));
        }
    }

    /** Returns true if that is more than was requested before. The Syncer cannot check the index, because a snapshot may be found damaged later. */
    private boolean compactBelow(final long index) {
        Invariants.checkAtMost(index - 1, store.newestIndex(), "the log would be compacted beyond the newest snapshot");
        final boolean isMore = index > syncer.compactBelow();
        if (isMore) {
            syncer.requestCompaction(index);
        }
        return isMore;
    }

    /** Returns the first index that a node keeps while it reclaims space, or 0 if the whole trailing log must be kept. */
    private long trimmedIndex() {
        final boolean isReclaimingSpace = isShrinking || log.allocator().isTrimming();
        if (isTrailingExplicit || coveredIndex == 0 || !isReclaimingSpace) {
            return 0;
        }
        final long index = Math.min(coveredIndex + 1, Math.min(syncer.followersNeedFrom(), log.firstUnreadIndex()));
        return isShrinkingForUser || store.upkeep().isShortOfSpace() ? index : Math.min(index, LogRetention.firstRecentIndex(log, freeBytes));
    }

    /** Returns true if the Syncer has completed all requested log compaction. */
    boolean isDone() {
        return syncer.compactedBelow() >= syncer.compactBelow();
    }
}

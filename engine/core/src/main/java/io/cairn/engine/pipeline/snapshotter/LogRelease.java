package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.node.storage.LogRetention;
import io.cairn.engine.pipeline.link.SyncerRequests;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.wal.WriteAheadLog;

import java.util.function.LongSupplier;

/** Tells the Syncer how much of the log the snapshots cover, whenever a snapshot, a compaction or a transfer changes that. Snapshotter. */
final class LogRelease {
    /** An idle store, or one on a short volume, gives up its trailing log only for this much disk. */
    private static final long TRIMMED_BYTES_MIN = 16 << 20;

    private final EffectiveConfiguration configuration;
    private final WriteAheadLog log;
    private final SnapshotStore store;
    private final SyncerRequests syncer;
    private final LongSupplier neededFrom;
    private final boolean isTrailingExplicit;
    private boolean isCompacting;
    private long coveredIndex;
    private long newestIndex;
    private long releasableIndex;
    private long keptIndex = Long.MAX_VALUE;

    /** @param neededFrom first entry that a member needs after the snapshot that it is being sent. */
    LogRelease(
        final EffectiveConfiguration configuration,
        final WriteAheadLog log,
        final SnapshotStore store,
        final SyncerRequests syncer,
        final LongSupplier neededFrom) {
        this.configuration = configuration;
        this.log = log;
        this.store = store;
        this.syncer = syncer;
        this.neededFrom = neededFrom;
        isTrailingExplicit = LogRetention.isExplicit(configuration);
    }

    /**
     * Has the log end an oversized last segment, so that the compaction's snapshot covers all of it, and gives up the default trailing log.
     *
     * @return true once the snapshot may be taken; call again until then.
     */
    boolean beginCompaction() {
        isCompacting = true;
        log.allocator().shrink(true);
        return log.allocator().isTrimmed();
    }

    void endCompaction() {
        isCompacting = false;
        log.allocator().shrink(false);
    }

    /** The entries from this one on stay until it is called again. */
    void keepFrom(final long index) {
        keptIndex = index;
    }

    /** Cheap where nothing has changed. Not while a received snapshot is ahead of the log. */
    void request() {
        request(store.newestIndex());
    }

    /**
     * The trailing log that a snapshot will release goes when it begins, because the disk use peaks before its end. What recovery needs stays.
     *
     * @param snapshotIndex of the newest snapshot, or of the one that is being written.
     */
    void request(final long snapshotIndex) {
        if (store.releasableIndex() != coveredIndex || snapshotIndex != newestIndex) {
            newestIndex = snapshotIndex;
            coveredIndex = store.releasableIndex();
            releasableIndex = LogRetention.releasableIndex(configuration, log, coveredIndex, newestIndex);
        }
        final long wantedIndex = Math.max(releasableIndex, indexWithoutTrailing());
        if (wantedIndex > syncer.releaseBelow()) {
            final long index = Math.min(Math.min(wantedIndex, keptIndex), neededFrom.getAsLong());
            if (index > syncer.releaseBelow()) {
                syncer.requestRelease(index);
            }
        }
    }

    /** @return the first entry that recovery, a follower or an open cursor needs; 0 if the trailing log stays. */
    private long indexWithoutTrailing() {
        if (isTrailingExplicit || coveredIndex == 0 || !isCompacting && !log.allocator().isTrimming()) {
            return 0;
        }
        final long index = Math.min(coveredIndex + 1, Math.min(syncer.followersNeedFrom(), log.firstUnreadIndex()));
        return isCompacting || log.sizeBytesBefore(index) >= TRIMMED_BYTES_MIN ? index : 0;
    }

    /** Whether the Syncer has done all that was requested. */
    boolean isDone() {
        return syncer.releasedBelow() >= syncer.releaseBelow();
    }
}

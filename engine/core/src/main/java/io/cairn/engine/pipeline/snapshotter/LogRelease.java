package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.node.storage.LogRetention;
import io.cairn.engine.pipeline.link.SyncerRequests;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.wal.WriteAheadLog;

import java.util.function.LongSupplier;

/** Tells the Syncer how much of the log the snapshots cover, whenever a snapshot, a merge or the end of a transfer changes that. Snapshotter. */
final class LogRelease {
    private final EffectiveConfiguration configuration;
    private final WriteAheadLog log;
    private final SnapshotStore store;
    private final SyncerRequests syncer;
    private final LongSupplier neededFrom;
    private long coveredIndex;
    private long newestIndex;
    private long releasableIndex;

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
        if (releasableIndex > syncer.releaseBelow()) {
            final long index = Math.min(releasableIndex, neededFrom.getAsLong());
            if (index > syncer.releaseBelow()) {
                syncer.requestRelease(index);
            }
        }
    }

    /** Whether the Syncer has done all that was requested. */
    boolean isDone() {
        return syncer.releasedBelow() >= syncer.releaseBelow();
    }
}

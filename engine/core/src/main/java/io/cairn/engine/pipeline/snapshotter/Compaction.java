package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.client.CompactionStatus;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.snapshot.plan.SnapshotHistory;

/**
 * Runs a compaction that a user has requested. It takes a snapshot, has the store rewrite that snapshot and its fallback without dead pages, and
 * waits until the old files and log segments are deleted. Requests that arrive during a compaction share the next one. Each step is an ordinary
 * snapshot or deletion, so it is crash-safe.
 *
 * <p>Runs on the Snapshotter, unless a method allows any thread.
 */
final class Compaction {
    private static final CompactionStatus NOT_BEGUN = new CompactionStatus(0, 0, 0, 0);
    private static final long STATUS_STEP_BYTES = 1 << 20;

    final PendingRequests<CompactionStatus> requests = new PendingRequests<>();

    private final NodeStorage storage;
    private final SnapshotStore store;
    private final SnapshotHistory history;
    private final LogCompaction logCompaction;
    /** The applied index when the running compaction began. It ends only after a snapshot includes that entry. */
    private long targetIndex;
    /** With {@link #diskBytesBefore} and {@link #errorsBefore}, the totals when the running compaction began. */
    private long writtenBytesBefore;
    private long diskBytesBefore;
    private long errorsBefore;
    /** True if the snapshots are compacted and the Syncer has compacted the log. Meaningful only while a compaction runs. */
    private boolean isFreeingLog;
    private volatile CompactionStatus status = NOT_BEGUN;

    Compaction(final NodeStorage storage, final SnapshotHistory history, final LogCompaction logCompaction) {
        this.storage = storage;
        this.history = history;
        this.logCompaction = logCompaction;
        store = storage.snapshots();
    }

    /** Returns the progress of the running compaction, or the result of the last one. Any thread may call this. */
    CompactionStatus status() {
        return status;
    }

    boolean isRunning() {
        return requests.isWaiting();
    }

    /** Returns true while the compaction is waiting for compacted log segments to be deleted. */
    boolean isFreeingLog() {
        return isFreeingLog && isRunning();
    }

    /** Advances the compaction by one step. Must not be called while a snapshot is being written or received. */
    int doWork(final long appliedIndex) {
        if (!isRunning()) {
            return !requests.hasQueued() || !logCompaction.beginCompaction() ? 0 : begin(appliedIndex);
        }
        if (store.errorCount() != errorsBefore) {
            fail(new SnapshotException("the compaction failed, and no data was lost: " + store.lastError()));
            return 1;
        }
        if (store.newestIndex() < targetIndex) {
            history.request();
            return 0;
        }
        if (targetIndex > 0 && !store.upkeep().isCompacted()) {
            return 0;
        }
        store.removeExpendable();
        logCompaction.request();
        isFreeingLog = logCompaction.isDone();
        if (!isFreeingLog || storage.snapshotRemoval().isFreeing() || !storage.log().allocator().isTrimmed()) {
            return 0;
        }
        final long writtenBytes = store.upkeep().writtenBytes() - writtenBytesBefore;
        status = new CompactionStatus(writtenBytes, writtenBytes, diskBytesBefore, diskBytes());
        store.upkeep().compact(0);
        logCompaction.endCompaction();
        requests.complete(status);
        return 1;
    }

    private int begin(final long appliedIndex) {
        requests.accept();
        targetIndex = appliedIndex;
        isFreeingLog = false;
        writtenBytesBefore = store.upkeep().writtenBytes();
        diskBytesBefore = diskBytes();
        errorsBefore = store.errorCount();
        store.upkeep().compact(targetIndex);
        status = new CompactionStatus(0, store.upkeep().compactionBytesLeft(), diskBytesBefore, diskBytesBefore);
        return 1;
    }

    /** Publishes the progress after each MiB written. Called in every duty cycle. */
    void updateStatus() {
        final long writtenBytes = store.upkeep().writtenBytes() - writtenBytesBefore;
        if (isRunning() && writtenBytes - status.writtenBytes() >= STATUS_STEP_BYTES) {
            status = new CompactionStatus(writtenBytes, writtenBytes + store.upkeep().compactionBytesLeft(), diskBytesBefore, diskBytes());
        }
    }

    private long diskBytes() {
        return store.allBytes() + storage.log().diskBytes();
    }

    /** Aborts the running compaction, if any, and fails its futures. */
    void fail(final SnapshotException cause) {
        if (isRunning()) {
            store.upkeep().compact(0);
            logCompaction.endCompaction();
            requests.fail(cause);
        }
    }
}

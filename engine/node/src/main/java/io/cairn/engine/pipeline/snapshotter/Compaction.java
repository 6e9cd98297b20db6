package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.client.CompactionStatus;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.plan.SnapshotHistory;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.WriteAheadLog;

import java.util.concurrent.TimeUnit;

/**
 * Drives the compactions of snapshots. The store performs their steps, which are ordinary snapshots or deletions, and so crash-safe.
 *
 * <p>A compaction that a user requests takes over from a planned one. It first takes a snapshot, and ends only when the old files and log segments
 * are deleted. Requests that arrive meanwhile share the next one. Runs on the Snapshotter.
 */
final class Compaction {
    private enum State {
        IDLE, PLANNED, REQUESTED,
        /** A requested compaction waits for the log segments that the Syncer has released to be deleted. */
        FREEING_LOG
    }

    private static final long STATUS_STEP_BYTES = 1 << 20;
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(5);
    /** A state that has lost this much and half of its size is compacted even under load, once it has stopped shrinking for this long. */
    private static final long SHRINK_BYTES_MIN = 32 << 20;
    private static final long SHRINK_SETTLED_NS = TimeUnit.SECONDS.toNanos(1);

    final LogCompaction ofLog;
    final PendingRequests<CompactionStatus> requests = new PendingRequests<>();
    /** The progress of the requested compaction, or the result of the last one. Any thread may read it. */
    volatile CompactionStatus status = new CompactionStatus(0, 0, 0, 0);

    private final NodeStorage storage;
    private final SnapshotStore store;
    private final WriteAheadLog log;
    private final long shrinkBytesMin;
    private State state = State.IDLE;
    /** The running compaction replaces every file older than this index. */
    private long targetIndex;
    /** The store's totals when the running compaction began. */
    private long writtenBytesBefore;
    private long errorsBefore;
    private long failedStepsBefore;
    /** Planning a compaction of this index again would have no effect. */
    private long completedIndex;
    /** The newest snapshot's index and the time when a planned compaction last failed. The index is -1 once it may be retried. */
    private long failedIndex = -1;
    private long failedNs;
    /** True from the shrinking of the state until its compaction begins. That runs like a user's, but nobody waits for it. */
    private boolean isDue;
    /** Whether a compaction must begin to remove a damaged file, and whether the running one does so. Such a compaction is never withdrawn. */
    private boolean isDueForDamage;
    private boolean isForDamage;
    /** The state's largest size since it was last compacted for shrinking, and its size and the time when it was last seen to shrink fast. */
    private long peakStateBytes;
    private long settledStateBytes;
    private long settledNs;

    Compaction(final NodeSettings settings, final NodeStorage storage, final LogCompaction ofLog) {
        this.storage = storage;
        this.ofLog = ofLog;
        log = storage.log();
        store = storage.snapshots();
        shrinkBytesMin = settings.hooks().scaled(SHRINK_BYTES_MIN);
    }

    boolean isRunning() {
        return state != State.IDLE;
    }

    boolean isRequested() {
        return state == State.REQUESTED || state == State.FREEING_LOG;
    }

    /** Returns true if a compaction is running, or waits to begin. */
    boolean isPending() {
        return isRunning() || isDue || isDueForDamage || requests.hasQueued();
    }

    boolean isFreeingLog() {
        return state == State.FREEING_LOG;
    }

    /** Returns true if planning a compaction would be pointless, or conflict with a requested one. */
    boolean isBlocked() {
        return isRequested() || failedIndex >= 0 || (state == State.IDLE && store.newestIndex() == completedIndex);
    }

    /**
     * Requests a compaction once the state has shrunk. Deleted data would otherwise keep its space until the node is idle or has written as much.
     *
     * @param isUnwanted true to withdraw that request: the node is closing, or short of space, in which case the budget takes over.
     */
    void requestIfShrunk(final long stateBytes, final long nowNs, final boolean mayRequest, final boolean isUnwanted) {
        if (Math.abs(stateBytes - settledStateBytes) >= shrinkBytesMin / 8) {
            settledStateBytes = stateBytes;
            settledNs = nowNs;
        }
        final boolean hasShrunk = peakStateBytes - stateBytes >= Math.max(shrinkBytesMin, stateBytes) && nowNs - settledNs >= SHRINK_SETTLED_NS;
        final boolean isRequesting = hasShrunk && mayRequest && !isUnwanted && !isRequested();
        peakStateBytes = isRequesting || isUnwanted ? stateBytes : Math.max(peakStateBytes, stateBytes);
        isDue |= isRequesting;
        final boolean mayWithdraw = (isDue || isRequested()) && !requests.isWaiting() && !isForDamage;
        if (isUnwanted && mayWithdraw) {
            isDue = false;
            end();
        }
    }

    /** Requests a compaction that removes a file whose dead pages are damaged. */
    void requestForDamage() {
        isDueForDamage = true;
    }

    /** Must not be called while a compaction is running. */
    void beginPlanned() {
        begin(State.PLANNED, store.newestIndex());
    }

    private void begin(final State next, final long index) {
        state = next;
        targetIndex = index;
        writtenBytesBefore = store.upkeep().writtenBytes();
        errorsBefore = store.errorCount();
        failedStepsBefore = store.damage().failedMergeCount();
        store.upkeep().compact(index);
    }

    private void end() {
        store.upkeep().compact(0);
        ofLog.shrink(false, false);
        isForDamage = false;
        state = State.IDLE;
    }

    /** Publishes a requested compaction's progress, and ends a planned one that is complete, has failed or is not wanted. Call it in every cycle. */
    void update(final long nowNs, final boolean isWanted) {
        final long writtenBytes = store.upkeep().writtenBytes() - writtenBytesBefore;
        if (isRequested() && writtenBytes - status.writtenBytes() >= STATUS_STEP_BYTES) {
            status = new CompactionStatus(writtenBytes, writtenBytes + store.upkeep().compactionBytesLeft(), status.diskBytesBefore(), diskBytes());
        } else if (state == State.PLANNED && !store.upkeep().isRewriting()) {
            failedIndex = store.damage().failedMergeCount() == failedStepsBefore ? -1 : store.newestIndex();
            failedNs = nowNs;
            final boolean isComplete = store.upkeep().isCompacted();
            if (isComplete) {
                completedIndex = targetIndex;
            }
            if (isComplete || failedIndex >= 0 || !isWanted || store.newestIndex() < targetIndex) {
                end();
            }
        }
        // Retry after a delay, or as soon as there is a new snapshot, because further snapshots would use up the space for the retry.
        if (nowNs - failedNs >= RETRY_NS || store.newestIndex() != failedIndex) {
            failedIndex = -1;
        }
    }

    /** Once the fallback has been dropped or re-enabled, the same chain needs another compaction. */
    void onFallbackChanged() {
        completedIndex = 0;
    }

    /** Advances a requested compaction by one step. Must not be called while a snapshot is being written or received. */
    int serveRequests(final long appliedIndex, final SnapshotHistory history) {
        if (!isRequested()) {
            if (!isDue && !isDueForDamage && !requests.hasQueued()) {
                return 0;
            }
            // An oversized active segment is rolled first, so that the snapshot covers all of it.
            ofLog.shrink(true, false);
            if (!log.allocator().isTrimmed()) {
                return 0;
            }
            isDue = false;
            isForDamage = isDueForDamage;
            isDueForDamage = false;
            requests.accept();
            ofLog.shrink(true, requests.isWaiting());
            begin(State.REQUESTED, appliedIndex);
            status = new CompactionStatus(0, store.upkeep().compactionBytesLeft(), diskBytes(), diskBytes());
            return 1;
        }
        if (store.errorCount() != errorsBefore) {
            fail(new SnapshotException("the compaction failed: " + store.lastError()));
            return 1;
        }
        if (store.newestIndex() < targetIndex) {
            history.requestSnapshot();
            return 0;
        }
        if (targetIndex > 0 && !store.upkeep().isCompacted()) {
            return 0;
        }
        store.removeExpendable();
        ofLog.compact(store.newestIndex());
        state = ofLog.isDone() ? State.FREEING_LOG : State.REQUESTED;
        if (!isFreeingLog() || storage.snapshotRemoval().isFreeing() || !log.allocator().isTrimmed()) {
            return 0;
        }
        final long writtenBytes = store.upkeep().writtenBytes() - writtenBytesBefore;
        status = new CompactionStatus(writtenBytes, writtenBytes, status.diskBytesBefore(), diskBytes());
        end();
        requests.complete(status);
        return 1;
    }

    private long diskBytes() {
        return store.allBytes() + log.diskBytes();
    }

    /** Aborts a requested compaction, if any, and fails its futures. */
    void fail(final SnapshotException cause) {
        if (isRequested()) {
            end();
            requests.fail(cause);
        }
    }
}

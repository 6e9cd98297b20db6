package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.client.CompactionStatus;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.snapshot.plan.SnapshotHistory;

import java.util.concurrent.TimeUnit;

/**
 * Starts and ends all compactions. The store performs their steps, each of which is an ordinary snapshot or deletion, and so crash-safe.
 *
 * <p>A compaction that a user requests takes over from a planned one. It first takes a snapshot, and ends only when the old files and log segments
 * are deleted. Requests that arrive meanwhile share the next one. Runs on the Snapshotter, unless a method allows any thread.
 */
final class Compaction {
    private enum State {
        IDLE, PLANNED, REQUESTED,
        /** A requested compaction waits for the log segments that the Syncer has released to be deleted. */
        FREEING_LOG
    }

    private static final long STATUS_STEP_BYTES = 1 << 20;
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(5);

    final PendingRequests<CompactionStatus> requests = new PendingRequests<>();

    private final NodeStorage storage;
    private final SnapshotStore store;
    private final LogCompaction logCompaction;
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
    private boolean wasFallbackDropped;
    /** True from {@link #requestInBackground} until that compaction begins. */
    private boolean isDue;
    private volatile CompactionStatus status = new CompactionStatus(0, 0, 0, 0);

    Compaction(final NodeStorage storage, final LogCompaction logCompaction) {
        this.storage = storage;
        this.logCompaction = logCompaction;
        store = storage.snapshots();
    }

    /** Returns the progress of the requested compaction, or the result of the last one. Any thread may call this. */
    CompactionStatus status() {
        return status;
    }

    boolean isRunning() {
        return state != State.IDLE;
    }

    boolean isRequested() {
        return state == State.REQUESTED || state == State.FREEING_LOG;
    }

    boolean isFreeingLog() {
        return state == State.FREEING_LOG;
    }

    /** Returns true if planning a compaction would be pointless, or conflict with a requested one. */
    boolean isBlocked() {
        return isRequested() || failedIndex >= 0 || state == State.IDLE && store.newestIndex() == completedIndex;
    }

    /** Requests a compaction as a user does, but nobody waits for it. */
    void requestInBackground() {
        isDue = true;
    }

    /** Withdraws {@link #requestInBackground}. */
    void cancelBackground() {
        if ((isDue || isRequested()) && !requests.isWaiting()) {
            isDue = false;
            end();
        }
    }

    /** Starts a planned compaction, and returns false if one is running already. */
    boolean beginPlanned() {
        if (isRunning()) {
            return false;
        }
        begin(State.PLANNED, store.newestIndex());
        return true;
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
        logCompaction.endCompaction();
        state = State.IDLE;
    }

    /** Publishes a requested compaction's progress, and ends a planned one that is complete, has failed or is not wanted. Call it in every cycle. */
    void update(final long nowNs, final boolean isWanted, final boolean isFallbackDropped) {
        final long writtenBytes = store.upkeep().writtenBytes() - writtenBytesBefore;
        if (isRequested() && writtenBytes - status.writtenBytes() >= STATUS_STEP_BYTES) {
            status = new CompactionStatus(writtenBytes, writtenBytes + store.upkeep().compactionBytesLeft(), status.diskBytesBefore(), diskBytes());
        } else if (state == State.PLANNED && !store.upkeep().isRewriting()) {
            failedIndex = store.damage().failedMergeCount() == failedStepsBefore ? -1 : store.newestIndex();
            failedNs = nowNs;
            final boolean isComplete = store.upkeep().isCompacted();
            completedIndex = isComplete ? targetIndex : completedIndex;
            if (isComplete || failedIndex >= 0 || !isWanted || store.newestIndex() < targetIndex) {
                end();
            }
        }
        // If the fallback has been dropped or re-enabled, the same chain needs another compaction.
        completedIndex = isFallbackDropped == wasFallbackDropped ? completedIndex : 0;
        wasFallbackDropped = isFallbackDropped;
        // Retry after a delay, or as soon as there is a new snapshot, because further snapshots would use up the space for the retry.
        failedIndex = nowNs - failedNs < RETRY_NS && store.newestIndex() == failedIndex ? failedIndex : -1;
    }

    /** Advances a requested compaction by one step. Must not be called while a snapshot is being written or received. */
    int serveRequests(final long appliedIndex, final SnapshotHistory history) {
        if (!isRequested()) {
            if (!isDue && !requests.hasQueued() || !logCompaction.beginCompaction()) {
                return 0;
            }
            isDue = false;
            requests.accept();
            begin(State.REQUESTED, appliedIndex);
            status = new CompactionStatus(0, store.upkeep().compactionBytesLeft(), diskBytes(), diskBytes());
            return 1;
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
        state = logCompaction.isDone() ? State.FREEING_LOG : State.REQUESTED;
        if (!isFreeingLog() || storage.snapshotRemoval().isFreeing() || !storage.log().allocator().isTrimmed()) {
            return 0;
        }
        final long writtenBytes = store.upkeep().writtenBytes() - writtenBytesBefore;
        status = new CompactionStatus(writtenBytes, writtenBytes, status.diskBytesBefore(), diskBytes());
        end();
        requests.complete(status);
        return 1;
    }

    private long diskBytes() {
        return store.allBytes() + storage.log().diskBytes();
    }

    /** Aborts a requested compaction, if any, and fails its futures. */
    void fail(final SnapshotException cause) {
        if (isRequested()) {
            end();
            requests.fail(cause);
        }
    }
}

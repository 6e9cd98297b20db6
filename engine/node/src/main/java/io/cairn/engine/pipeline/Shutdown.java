package io.cairn.engine.pipeline;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.ReplyPublisher;
import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.pipeline.snapshotter.SnapshotterAgent;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.WriteAheadLog;
import org.agrona.concurrent.MessageHandler;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;

/**
 * The steps of an orderly close, in order: drain the requests, take a last snapshot, and refuse late requests after the agents have stopped. Created
 * with the pipeline, because a full heap could not load this class. Owner: the thread that closes the engine.
 *
 * <p>Crash safety: a close adds no step of its own to the disk, and only removes the pauses between the usual ones.
 * <ol>
 * <li>A running snapshot is finished and published. A crash leaves the previous snapshot, and the log after it.</li>
 * <li>The last snapshot is written and published. A crash, a failure or the timeout leaves the snapshot of step 1, and the log after it.</li>
 * <li>Older snapshots, and segments that a published snapshot covers, are deleted. A crash leaves files that recovery does not need. Blocks are freed
 * only after their file has lost its name, so recovery never reads a file that is partly freed.</li>
 * </ol>
 *
 * <p>Step 1 is not skipped even if step 2 replaces its snapshot: a close that then ran out of time would leave neither.
 *
 * @param timeoutNs how long to wait for the last snapshot; 0 to take none.
 * @param dutyCycle runs the engine in invoker mode, and otherwise returns 0.
 */
record Shutdown(
    CommandPath path, WriteAheadLog log, SnapshotterAgent snapshotter, EngineFailure failure, boolean isMember, long timeoutNs,
    IntSupplier dutyCycle) {
    /** A close waits this long for a log of at least this size to shrink. */
    private static final long SHRINK_MAX_NS = 2_000_000_000L;
    private static final long SHRUNK_LOG_BYTES_MIN = 16 << 20;
    /** A state that exists only in this process is given up after this many snapshots have failed, or nothing was written for this long. */
    private static final int SAVE_ATTEMPTS = 2;
    private static final long SAVE_STALL_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(1);

    /**
     * Whether all accepted requests are answered. Positions are read in pipeline order, so a request that moves to the next stage is not missed. Only
     * a leader waits for its log to be applied, because a follower's tail may never commit. A leader without a quorum soon steps down, unless a
     * membership change is blocked. It can then neither commit nor confirm a read, so it waits for no request.
     */
    boolean isDrained(final boolean isLeader, final boolean isChangeBlocked) {
        final boolean isDone = isChangeBlocked || needsPeers() || hasFinishedRequests(isLeader);
        return isDone && (path.remote() == null || path.remote().isStopped());
    }

    private boolean hasFinishedRequests(final boolean isLeader) {
        if (!path.areRequestsDrained()) {
            return false;
        }
        final boolean isFollower = isMember && !isLeader;
        return path.isEverythingApplied() || isFollower;
    }

    /** A member that is rebuilding its state, or needs a snapshot to fill a gap before its log, could wait for other members indefinitely. */
    private boolean needsPeers() {
        return isMember && (path.positions().rebuiltIndex.get() >= 0 || path.positions().applied.get() < log.firstIndex() - 1);
    }

    /** Takes a snapshot to shorten the next startup, and frees the log before it. If that fails or times out, the startup replays the log instead. */
    void takeLastSnapshot() {
        if (!isMember) {
            // No commit waits for this disk any more. A member's fsyncs may still be needed for its leader's commits.
            log.allocator().unthrottle();
        }
        if (!failure.isFailed()) {
            saveState();
        }
        awaitLastSnapshot();
        if (!failure.isFailed() && path.positions().hasPeers.get() == 0) {
            // That snapshot's cleaning may have found damage.
            saveState();
        }
        final long startNs = System.nanoTime();
        final long waitNs = isMember || log.diskBytes() < SHRUNK_LOG_BYTES_MIN ? 0 : Math.min(timeoutNs, SHRINK_MAX_NS);
        while (System.nanoTime() - startNs < waitNs && !failure.isFailed() && !snapshotter.shrinkLog()) {
            if (dutyCycle.getAsInt() == 0) {
                LockSupport.parkNanos(POLL_NS);
            }
        }
    }

    /** Replaces deleted or damaged snapshots that the log cannot make up for. The timeout does not apply, because the close would lose the data. */
    private void saveState() {
        String problem = awaitWhileWriting(snapshotter.checkFiles());
        boolean isUnsaved = problem != null || snapshotter.isStateUnsaved();
        for (int attempt = 0; isUnsaved && attempt < SAVE_ATTEMPTS && !failure.isFailed() && !needsPeers(); attempt++) {
            problem = awaitWhileWriting(snapshotter.requestFinal());
            isUnsaved = snapshotter.isStateUnsaved() || !snapshotter.checkFiles().isDone();
        }
        if (isUnsaved && !failure.isFailed() && path.positions().hasPeers.get() == 0) {
            throw new EngineException("log or snapshot files are deleted or damaged, and the close could not write them again" +
                (problem == null ? "" : " (" + problem + ")") + ": bring them back, or restore a backup");
        }
    }

    /** Waits for the Snapshotter as long as it makes progress. Returns null if the work has succeeded, or else what went wrong. */
    private String awaitWhileWriting(final CompletableFuture<?> work) {
        long progressBytes = snapshotter.progressBytes();
        long progressNs = System.nanoTime();
        while (!work.isDone() && !failure.isFailed() && System.nanoTime() - progressNs < Math.max(timeoutNs, SAVE_STALL_NS)) {
            if (dutyCycle.getAsInt() == 0) {
                LockSupport.parkNanos(POLL_NS);
            }
            if (snapshotter.progressBytes() != progressBytes) {
                progressBytes = snapshotter.progressBytes();
                progressNs = System.nanoTime();
            }
        }
        return work.handle((result, cause) -> cause == null ? null : cause.getMessage()).getNow("writing has stalled");
    }

    private void awaitLastSnapshot() {
        if (timeoutNs == 0 || failure.isFailed() || !snapshotter.isWorthASnapshot()) {
            return;
        }
        final long startNs = System.nanoTime();
        final CompletableFuture<SnapshotManifest> taken = snapshotter.requestFinal();
        while (!taken.isDone() && snapshotter.isWorthASnapshot() && !failure.isFailed() && System.nanoTime() - startNs < timeoutNs) {
            if (dutyCycle.getAsInt() == 0) {
                LockSupport.parkNanos(POLL_NS);
            }
        }
    }

    /** Refuses the requests that arrived after the Sequencer's last cycle. The agents have stopped, so this thread may read the ring. */
    void refuseLateRequests() {
        final ReplyPublisher replies = new ReplyPublisher(path.clients());
        final MessageHandler refusal = (typeId, buffer, offset, length) -> replies.refuse(
            IngressDescriptor.clientId(buffer, offset), IngressDescriptor.correlationId(buffer, offset), ReplyStatus.CLOSED);
        path.ingress().read(refusal);
        // Read twice, because one read stops where the ring wraps.
        path.ingress().read(refusal);
    }
}

package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.cluster.transfer.IncrementalFiles;
import io.cairn.engine.cluster.transfer.IncrementalWriter;
import io.cairn.engine.cluster.transfer.TransferMessage;
import io.cairn.engine.cluster.transfer.TransferOutlet;
import io.cairn.engine.cluster.transfer.TransferSettings;
import io.cairn.engine.cluster.transfer.TransferSource;
import io.cairn.engine.pipeline.mailbox.ApplierRequests;
import io.cairn.engine.pipeline.mailbox.SnapshotHandover;
import io.cairn.engine.pipeline.mailbox.SnapshotHandover.FrozenState;
import io.cairn.engine.pipeline.mailbox.TransferMailbox;
import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.store.SnapshotStore;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Prepares an incremental snapshot on the leader, for one peer at a time. It asks the peer which snapshot it has, has the Applier capture the state
 * if the changes since then are known, and writes those changes to a file. If any step fails, or the peer has rejected an incremental snapshot, a
 * full snapshot is sent instead.
 *
 * <pre>
 *   IDLE ──► ASKING ──reply──► CAPTURING ──changes known──► WRITING ──file ready──► IDLE
 *               │                  │                           │
 *               └─no base or reply─┴─changes unknown───────────┴─larger than full──► send a full snapshot
 * </pre>
 *
 * <p>The base must be a snapshot that the peer holds, not just its applied index, because the peer builds the new state from that snapshot. Both the
 * base and the target index are committed, so they belong to one history regardless of leader changes. The digest comparison is only a safeguard
 * against bugs. Runs on the Snapshotter.
 */
final class IncrementalSnapshotPreparer {
    private enum Step {
        IDLE, ASKING, CAPTURING, WRITING
    }

    private final TransferSettings settings;
    private final TransferOutlet outlet;
    private final TransferMailbox mailbox;
    private final SnapshotStore store;
    private final SnapshotHandover handover;
    private final Wakeup applierWakeup;
    private final NodeStorage storage;
    private final EngineStatistics statistics;
    private final boolean isEnabled;
    private final IncrementalFiles files;
    /** For each peer, true if preparing an incremental snapshot has failed since its last transfer ended. */
    private final boolean[] needsFullNext = new boolean[Membership.MEMBERS_MAX];
    /** For each peer, true from its rejection of an incremental snapshot until it accepts or rejects a full one. */
    private final boolean[] hasRejected = new boolean[Membership.MEMBERS_MAX];
    private final TransferMessage outgoing = new TransferMessage();
    private final UnsafeBuffer noData = new UnsafeBuffer(0, 0);

    private Step step = Step.IDLE;
    /** With {@link #transferId}, identifies the current or the last preparation. */
    private int peer;
    private long transferId;
    /** When the peer was last asked for its base. Valid only if {@link #isBaseRequested} is true. */
    private long baseRequestedNs;
    /** When the peer last replied, or else when the preparation began. */
    private long lastReplyNs;
    /** True once the current preparation has sent its question to the peer. */
    private boolean isBaseRequested;
    private long fileBytesMax = Long.MAX_VALUE;
    /** Not null exactly in the step WRITING. */
    private IncrementalWriter writer;
    /** The finished file until {@link #takeReady}, or null. No new preparation begins while it is set. */
    private TransferSource readySource;

    /**
     * @param isEnabled false to always send full snapshots.
     * @param mailbox tells which peers need a snapshot.
     */
    IncrementalSnapshotPreparer(
        final TransferSettings settings,
        final boolean isEnabled,
        final NodeStorage storage,
        final IncrementalFiles files,
        final TransferOutlet outlet,
        final TransferMailbox mailbox,
        final ApplierRequests applier,
        final EngineStatistics statistics) {
        this.settings = settings;
        this.isEnabled = isEnabled;
        this.storage = storage;
        this.files = files;
        this.outlet = outlet;
        this.mailbox = mailbox;
        this.statistics = statistics;
        handover = applier.incremental();
        applierWakeup = applier.wakeup();
        store = storage.snapshots();
    }

    /** Returns true if an incremental snapshot should be tried for this peer before a full one. */
    boolean isWorthTrying(final int member) {
        return isEnabled && !needsFullNext[member] && !hasRejected[member];
    }

    /** Starts preparing an incremental snapshot for a peer, unless one is already being prepared for any peer. */
    int prepare(final int member, final long id, final long nowNs) {
        if (step != Step.IDLE || readySource != null) {
            return 0;
        }
        peer = member;
        transferId = id;
        isBaseRequested = false;
        lastReplyNs = nowNs;
        step = Step.ASKING;
        return 1;
    }

    /** Limits the size of the temporary file. If the changes exceed it, a full snapshot is sent, which needs no extra disk space on the sender. */
    void limitFile(final long bytesMax) {
        fileBytesMax = bytesMax;
    }

    boolean isIdle() {
        return step == Step.IDLE && readySource == null;
    }

    /** Performs one step, and returns the amount of work done. */
    int doWork(final long nowNs) {
        if (step == Step.IDLE) {
            return 0;
        }
        if (!mailbox.isLeading() || (mailbox.snapshotDueMask() & 1L << peer) == 0) {
            if (step != Step.CAPTURING || handover.isCaptured() || handover.isFailed()) {
                close();
            }
            return 1;
        }
        return switch (step) {
            case ASKING -> requestBase(nowNs);
            case CAPTURING -> awaitCapture();
            default -> write(nowNs);
        };
    }

    private int requestBase(final long nowNs) {
        if (nowNs - lastReplyNs > settings.silenceTimeoutNs()) {
            fallBackToFull();
            return 1;
        }
        if (isBaseRequested && nowNs - baseRequestedNs < settings.retryIntervalNs()) {
            return 0;
        }
        outgoing.begin(TransferMessage.BASE_REQUEST, settings.selfId(), peer, mailbox.term(), transferId);
        if (!outlet.send(outgoing, noData, 0, 0)) {
            return 0;
        }
        isBaseRequested = true;
        baseRequestedNs = nowNs;
        return 1;
    }

    /** Handles the peer's reply, which gives the index of its newest snapshot. */
    void onBase(final TransferMessage message, final long nowNs) {
        if (step != Step.ASKING || message.from != peer || message.transferId != transferId) {
            return;
        }
        lastReplyNs = nowNs;
        if (message.reason == TransferMessage.BUSY) {
            return;
        }
        if (message.index == 0) {
            fallBackToFull();
            return;
        }
        handover.request(message.index);
        applierWakeup.signal();
        step = Step.CAPTURING;
    }

    private int awaitCapture() {
        if (handover.isFailed()) {
            handover.finish();
            fallBackToFull();
            return 1;
        }
        if (!handover.isCaptured()) {
            return 0;
        }
        final FrozenState frozen = handover.captured();
        final IncrementalWriter.Request request = new IncrementalWriter.Request();
        request.tables = storage.state().tables();
        request.pin = frozen.pin();
        request.baseEpoch = handover.baseEpoch();
        request.baseIndex = handover.baseIndex();
        request.index = frozen.index();
        request.term = frozen.term();
        request.timestampMs = frozen.timestampMs();
        request.walChain = frozen.chain();
        request.configuration = frozen.configuration();
        request.machineName = storage.machineName();
        request.lengthMax = Math.min(fileBytesMax, store.newest().map(store::chainBytes).orElse(Long.MAX_VALUE));
        final boolean isPaged = frozen.machineSnapshot().inTables();
        frozen.machineSnapshot().close();
        handover.finish();
        if (!isPaged) {
            request.pin.release();
            fallBackToFull();
            return 1;
        }
        try {
            writer = new IncrementalWriter(files, request, settings.bytesPerSecond());
            step = Step.WRITING;
        } catch (final RuntimeException ex) {
            request.pin.release();
            onFailed(ex);
        }
        return 1;
    }

    private int write(final long nowNs) {
        try {
            final int work = writer.doWork(nowNs);
            if (!writer.isDone()) {
                return work;
            }
        } catch (final RuntimeException ex) {
            onFailed(ex);
            return 1;
        }
        readySource = writer.takeResult();
        if (readySource == null) {
            fallBackToFull();
        } else {
            closeWriter();
            step = Step.IDLE;
        }
        return 1;
    }

    private void onFailed(final RuntimeException cause) {
        statistics.onSnapshotFailure(cause);
        fallBackToFull();
    }

    private void fallBackToFull() {
        needsFullNext[peer] = true;
        close();
    }

    /** Returns the finished incremental snapshot for {@link #peer()}, or null if none is ready. The caller takes ownership. */
    TransferSource takeReady() {
        final TransferSource source = readySource;
        readySource = null;
        return source;
    }

    /** Returns the id of the peer for which the incremental snapshot is being prepared. */
    int peer() {
        return peer;
    }

    /**
     * Records the end of a transfer. The next one tries an incremental snapshot again, because the peer may have a snapshot or be reachable by then.
     * After a rejection, however, the other kind is sent, since either may be the only one for which the peer has room.
     */
    void onTransferEnded(final int member, final boolean isDone, final boolean wasRejected, final boolean wasIncremental) {
        hasRejected[member] = wasRejected ? wasIncremental : hasRejected[member] && !isDone;
        needsFullNext[member] = false;
    }

    /** Returns the first log index that the peer will need after the snapshot being prepared, or {@link Long#MAX_VALUE} if there is none. */
    long logNeededFrom() {
        final long written = writer == null ? Long.MAX_VALUE : writer.index() + 1;
        return readySource == null ? written : Math.min(written, readySource.index() + 1);
    }

    private void closeWriter() {
        CloseHelper.close(writer);
        writer = null;
    }

    void close() {
        closeWriter();
        if (readySource != null) {
            readySource.close();
            readySource = null;
        }
        if (step == Step.CAPTURING) {
            releaseCapture(handover);
        }
        step = Step.IDLE;
    }

    /** Releases a captured state that is no longer needed, and resets the handover. */
    static void releaseCapture(final SnapshotHandover handover) {
        if (handover.isCaptured()) {
            handover.captured().pin().release();
            handover.captured().machineSnapshot().close();
            handover.finish();
        } else if (handover.isFailed()) {
            handover.finish();
        }
    }
}

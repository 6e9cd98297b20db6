package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.cluster.transfer.IncrementFiles;
import io.cairn.engine.cluster.transfer.IncrementWriter;
import io.cairn.engine.cluster.transfer.TransferMessage;
import io.cairn.engine.cluster.transfer.TransferOutlet;
import io.cairn.engine.cluster.transfer.TransferSettings;
import io.cairn.engine.cluster.transfer.TransferSource;
import io.cairn.engine.pipeline.link.ApplierRequests;
import io.cairn.engine.pipeline.link.EngineStatistics;
import io.cairn.engine.pipeline.link.SnapshotHandover;
import io.cairn.engine.pipeline.link.TransferMailbox;
import io.cairn.engine.pipeline.link.Wakeup;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotStore;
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
final class IncrementPreparer {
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
    private final boolean isOn;
    private final IncrementFiles files;
    /** For each peer, true if preparing an incremental snapshot has failed since its last transfer ended. */
    private final boolean[] wholeNext = new boolean[Membership.MEMBERS_MAX];
    /** For each peer, true from its rejection of an incremental snapshot until a transfer to it succeeds. */
    private final boolean[] refused = new boolean[Membership.MEMBERS_MAX];
    private final TransferMessage out = new TransferMessage();
    private final UnsafeBuffer none = new UnsafeBuffer(0, 0);

    private Step step = Step.IDLE;
    /** With {@link #transferId}, identifies the current or the last preparation. */
    private int peer;
    private long transferId;
    /** When the peer was last asked for its base. Valid only if {@link #asked} is true. */
    private long askedNs;
    /** When the peer last replied, or else when the preparation began. */
    private long heardNs;
    /** True once the current preparation has sent its question to the peer. */
    private boolean asked;
    private long fileBytesMax = Long.MAX_VALUE;
    /** Not null exactly in the step WRITING. */
    private IncrementWriter writer;
    /** The finished file until {@link #takeReady}, or null. No new preparation begins while it is set. */
    private TransferSource ready;

    /**
     * @param isOn false to always send full snapshots.
     * @param mailbox tells which peers need a snapshot.
     */
    IncrementPreparer(
        final TransferSettings settings,
        final boolean isOn,
        final NodeStorage storage,
        final IncrementFiles files,
        final TransferOutlet outlet,
        final TransferMailbox mailbox,
        final ApplierRequests applier,
        final EngineStatistics statistics) {
        this.settings = settings;
        this.isOn = isOn;
        this.storage = storage;
        this.files = files;
        this.outlet = outlet;
        this.mailbox = mailbox;
        this.statistics = statistics;
        handover = applier.increment();
        applierWakeup = applier.wakeup();
        store = storage.snapshots();
    }

    /** Returns true if an incremental snapshot should be tried for this peer before a full one. */
    boolean isFor(final int member) {
        return isOn && !wholeNext[member] && !refused[member];
    }

    /** Starts preparing an incremental snapshot for a peer, unless one is already being prepared for any peer. */
    int prepare(final int member, final long id, final long nowNs) {
        if (step != Step.IDLE || ready != null) {
            return 0;
        }
        peer = member;
        transferId = id;
        asked = false;
        heardNs = nowNs;
        step = Step.ASKING;
        return 1;
    }

    /** Limits the size of the temporary file. If the changes exceed it, a full snapshot is sent, which needs no extra disk space on the sender. */
    void limitFile(final long bytesMax) {
        fileBytesMax = bytesMax;
    }

    boolean isIdle() {
        return step == Step.IDLE && ready == null;
    }

    /** Performs one step, and returns the amount of work done. */
    int doWork(final long nowNs) {
        if (step == Step.IDLE) {
            return 0;
        }
        if (!mailbox.isLeading() || (mailbox.due() & 1L << peer) == 0) {
            if (step != Step.CAPTURING || handover.isCaptured() || handover.isFailed()) {
                close();
            }
            return 1;
        }
        return switch (step) {
            case ASKING -> ask(nowNs);
            case CAPTURING -> awaitCapture();
            default -> write(nowNs);
        };
    }

    private int ask(final long nowNs) {
        if (nowNs - heardNs > settings.silenceNs()) {
            sendWhole();
            return 1;
        }
        if (asked && nowNs - askedNs < settings.repeatNs()) {
            return 0;
        }
        out.blank();
        out.type = TransferMessage.ASK;
        out.from = settings.selfId();
        out.to = peer;
        out.term = mailbox.term();
        out.transferId = transferId;
        if (!outlet.send(out, none, 0, 0)) {
            return 0;
        }
        asked = true;
        askedNs = nowNs;
        return 1;
    }

    /** Handles the peer's reply, which gives the index of its newest snapshot. */
    void onBase(final TransferMessage message, final long nowNs) {
        if (step != Step.ASKING || message.from != peer || message.transferId != transferId) {
            return;
        }
        heardNs = nowNs;
        if (message.reason == TransferMessage.BUSY) {
            return;
        }
        if (message.index == 0) {
            sendWhole();
            return;
        }
        handover.request(message.index);
        applierWakeup.signal();
        step = Step.CAPTURING;
    }

    private int awaitCapture() {
        if (handover.isFailed()) {
            handover.done();
            sendWhole();
            return 1;
        }
        if (!handover.isCaptured()) {
            return 0;
        }
        final IncrementWriter.Request request = new IncrementWriter.Request();
        request.tables = storage.state().tables();
        request.pin = handover.pin();
        request.baseEpoch = handover.baseEpoch();
        request.baseIndex = handover.baseIndex();
        request.index = handover.index();
        request.term = handover.term();
        request.timestampMs = handover.timestampMs();
        request.walChain = handover.chain();
        request.configuration = handover.configuration();
        request.machineName = storage.machineName();
        request.lengthMax = Math.min(fileBytesMax, store.newest().map(store::chainBytes).orElse(Long.MAX_VALUE));
        final boolean isPaged = handover.machineSnapshot().inTables();
        handover.machineSnapshot().close();
        handover.done();
        if (!isPaged) {
            request.pin.release();
            sendWhole();
            return 1;
        }
        try {
            writer = new IncrementWriter(files, request, settings.bytesPerSecond());
            step = Step.WRITING;
        } catch (final RuntimeException ex) {
            request.pin.release();
            failed(ex);
        }
        return 1;
    }

    private int write(final long nowNs) {
        try {
            final int work = writer.doWork(nowNs);
            if (!writer.isOver()) {
                return work;
            }
        } catch (final RuntimeException ex) {
            failed(ex);
            return 1;
        }
        ready = writer.take();
        if (ready == null) {
            sendWhole();
        } else {
            closeWriter();
            step = Step.IDLE;
        }
        return 1;
    }

    private void failed(final RuntimeException cause) {
        statistics.onSnapshotFailure(cause);
        sendWhole();
    }

    private void sendWhole() {
        wholeNext[peer] = true;
        close();
    }

    /** Returns the finished incremental snapshot for {@link #peer()}, or null if none is ready. The caller takes ownership. */
    TransferSource takeReady() {
        final TransferSource source = ready;
        ready = null;
        return source;
    }

    /** Returns the id of the peer for which the incremental snapshot is being prepared. */
    int peer() {
        return peer;
    }

    /**
     * Records the end of a transfer. The next one tries an incremental snapshot again, because the peer may have a snapshot or be reachable by then.
     * After a rejection, however, only full snapshots are sent until one succeeds.
     */
    void ended(final int member, final boolean isDone, final boolean isRefusedIncrement) {
        refused[member] = !isDone && (refused[member] || isRefusedIncrement);
        wholeNext[member] = false;
    }

    /** Returns the first log index that the peer will need after the snapshot being prepared, or {@link Long#MAX_VALUE} if there is none. */
    long logNeededFrom() {
        final long written = writer == null ? Long.MAX_VALUE : writer.index() + 1;
        return ready == null ? written : Math.min(written, ready.index() + 1);
    }

    private void closeWriter() {
        if (writer != null) {
            writer.close();
            writer = null;
        }
    }

    void close() {
        closeWriter();
        if (ready != null) {
            ready.close();
            ready = null;
        }
        if (step == Step.CAPTURING) {
            release(handover);
        }
        step = Step.IDLE;
    }

    /** Releases a captured state that is no longer needed, and resets the handover. */
    static void release(final SnapshotHandover handover) {
        if (handover.isCaptured()) {
            handover.pin().release();
            handover.machineSnapshot().close();
            handover.done();
        } else if (handover.isFailed()) {
            handover.done();
        }
    }
}

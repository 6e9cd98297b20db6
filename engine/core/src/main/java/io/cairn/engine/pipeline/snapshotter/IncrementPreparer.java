package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.cluster.transfer.IncrementFiles;
import io.cairn.engine.cluster.transfer.IncrementWriter;
import io.cairn.engine.cluster.transfer.TransferMessage;
import io.cairn.engine.cluster.transfer.TransferOutlet;
import io.cairn.engine.cluster.transfer.TransferSettings;
import io.cairn.engine.cluster.transfer.TransferSource;
import io.cairn.engine.node.storage.NodeStorage;
import io.cairn.engine.pipeline.link.ApplierRequests;
import io.cairn.engine.pipeline.link.EngineStatistics;
import io.cairn.engine.pipeline.link.SnapshotHandover;
import io.cairn.engine.pipeline.link.TransferMailbox;
import io.cairn.engine.pipeline.link.Wakeup;
import io.cairn.engine.raft.Membership;
import io.cairn.snapshot.SnapshotStore;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * The sender's part before an increment is sent: asks the member on which of its states one could be built, has the Applier freeze the state if
 * it knows what has changed since, and writes that to a file. For one member at a time. Where anything stands in the way the whole snapshot is
 * sent instead, and where one was refused the next one is whole.
 *
 * <pre>
 *   IDLE ──► ASKING ──BASE──► CAPTURING ──known here──► WRITING ──► the cargo is handed over ──► IDLE
 *               └─no base, no answer──────└──not known────────└──longer than the whole──► the member gets the whole
 * </pre>
 *
 * <p>What is asked for is a snapshot that the member holds, not only its last applied entry: its state is built from that beside the one in use.
 * An entry that was applied is committed, and so is everything up to the index that the increment leads to, so both are of one history whoever
 * led in between; the digest at the end is there for what nobody thought of.
 *
 * <p>Owner: the Snapshotter.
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
    private final boolean[] wholeNext = new boolean[Membership.MEMBERS_MAX];
    private final boolean[] refused = new boolean[Membership.MEMBERS_MAX];
    private final TransferMessage out = new TransferMessage();
    private final UnsafeBuffer none = new UnsafeBuffer(0, 0);

    private Step step = Step.IDLE;
    private int peer;
    private long transferId;
    private long askedNs;
    private long heardNs;
    private boolean asked;
    private long fileBytesMax = Long.MAX_VALUE;
    private IncrementWriter writer;
    private TransferSource ready;

    /**
     * @param settings   of transfers.
     * @param isOn       false where every member is sent the whole.
     * @param storage    of this member.
     * @param files      where increments are written.
     * @param outlet     towards the other members.
     * @param mailbox       says who is due.
     * @param applier    freezes the state.
     * @param statistics hear of what fails.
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

    /** @return true when an increment is to be tried for a member before the whole. */
    boolean isFor(final int member) {
        return isOn && !wholeNext[member] && !refused[member];
    }

    /** Begin, unless it is under way for this or another member. */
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

    /** Instead of a longer increment the whole snapshot is sent, which takes no room here. */
    void limitFile(final long bytesMax) {
        fileBytesMax = bytesMax;
    }

    boolean isIdle() {
        return step == Step.IDLE && ready == null;
    }

    /** @return amount of work done. */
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

    /** The member says what it has. */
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

    /** @return what is to be sent to {@link #peer()} now, or null; the caller's from then on. */
    TransferSource takeReady() {
        final TransferSource source = ready;
        ready = null;
        return source;
    }

    /** @return for whom. */
    int peer() {
        return peer;
    }

    /**
     * A transfer ended. What spoke for the whole is looked at again the next time, since the member may have a snapshot then, or be back at all; but
     * an increment that was refused is not tried again before the whole has come through.
     */
    void ended(final int member, final boolean isDone, final boolean isRefusedIncrement) {
        refused[member] = !isDone && (refused[member] || isRefusedIncrement);
        wholeNext[member] = false;
    }

    /** @return lowest entry of the log that is needed behind what is being written. */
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

    /** What was captured is not needed. */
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

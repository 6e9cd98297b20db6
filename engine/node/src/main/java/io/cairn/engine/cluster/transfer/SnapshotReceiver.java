package io.cairn.engine.cluster.transfer;

import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.layout.Crc32c;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Receives one transfer at a time: a snapshot chain into the snapshot store, or an incremental snapshot into a temporary file. The manifest comes
 * first, and every chunk is checksummed. A transfer resumes after a lost connection, or from a new leader that offers the same snapshot, but not
 * after a restart.
 *
 * <pre>
 *  IDLE ──OFFER──► RECEIVING ──complete, and no local snapshot is being written──► published
 *  published ──► IDLE to await the chain's next snapshot, or after the last one: INSTALLING ──► IDLE
 *  RECEIVING ──ABORT, invalid data, timeout, or an offer of a later term──► IDLE; partial data is deleted
 * </pre>
 *
 * <p>Owned by the Snapshotter's thread, which passes in the time.
 */
public final class SnapshotReceiver implements AutoCloseable {
    /** The receiver's view of the node, and its callbacks into the node. */
    public interface Host {
        /** Returns the last log index that the node's state includes. */
        long stateIndex();

        /** Returns the node's current Raft term. */
        long term();

        /** Returns false while a received snapshot must wait to be published, for example because a local snapshot is being written. */
        boolean mayPublish();

        /** Called in each duty cycle in which a received snapshot is complete, so that the host can end what delays it. */
        default void onReadyToPublish() {
            // The snapshot waits.
        }

        /** Called before each received snapshot of a chain is published. Once it is published, recovery after a restart can find it. */
        void beforePublish(SnapshotManifest manifest);

        /** Called after the last snapshot of a chain is published. The host must install it, then call {@link SnapshotReceiver#onInstalled}. */
        void onReceived(SnapshotManifest manifest);

        /**
         * Called when an incremental snapshot has arrived. The host must build and install the new state, then call
         * {@link SnapshotReceiver#onInstalled}.
         *
         * @param file contains the records. The receiver closes and deletes it after the installation.
         */
        void onIncremental(IncrementalHeader header, StorageFile file);

        /** Returns the disk space that the file of an incremental snapshot may take. */
        default long incrementalBytesMax() {
            return Long.MAX_VALUE;
        }

        /** Called when the received data was unusable and has been discarded. */
        void onFailed(RuntimeException cause);

        /** Returns true if no snapshot will fit before {@link #makeRoom} is called. The bases of the next chain are then skipped. */
        default boolean needsRoom() {
            return false;
        }

        /**
         * Called with the last snapshot of that chain, and the bytes of the chain that this node lacks. The transfer is then refused, and the sender
         * begins another. Returns true if the host discards its log.
         */
        default boolean makeRoom(final SnapshotManifest offered, final long missingBytes) {
            return false;
        }
    }

    private enum State {
        IDLE, RECEIVING, INSTALLING
    }

    private static final int ACKS_PER_WINDOW = 8;
    private static final int ACKS_PER_RETRY_INTERVAL = 10;
    /** How long a partial transfer is kept for resumption, as a multiple of the transfer's silence timeout. */
    private static final int RESUME_TIMEOUT_FACTOR = 6;

    private final TransferSettings settings;
    private final SnapshotStore store;
    private final IncrementalFiles files;
    private final TransferOutlet outlet;
    private final Host host;
    private final TransferMessage offer = new TransferMessage();
    private final TransferMessage outgoing = new TransferMessage();
    private final UnsafeBuffer noData = new UnsafeBuffer(0, 0);
    private final UnsafeBuffer manifestBuffer = new UnsafeBuffer(0, 0);

    private State state = State.IDLE;
    private byte[] manifestText;
    private TransferSink sink;
    /** The size of the chain's snapshots that were offered so far, without those that the store has. */
    private long missingBytes;
    private long received;
    private long ackedPosition;
    private long ackedNs;
    private long lastMessageNs;
    private boolean isAckDue;
    private boolean isLossReportDue;
    private long lossPosition = -1;
    private boolean isDoneDue;
    private long doneTransferId;
    private int doneFrom = -1;
    private int doneItem = -1;
    private volatile long receivedBytes;
    private volatile long incrementalBytes;

    public SnapshotReceiver(
        final TransferSettings settings, final SnapshotStore store, final IncrementalFiles files, final TransferOutlet outlet, final Host host) {
        this.settings = settings;
        this.store = store;
        this.files = files;
        this.outlet = outlet;
        this.host = host;
    }

    /** Returns true while a snapshot is being received or installed. */
    public boolean isActive() {
        return state != State.IDLE;
    }

    /**
     * Returns true if a transfer is making progress; otherwise a member that needs a snapshot must request one. A sender that has fallen silent does
     * not count, because it may have aborted and the message been lost. Its partial data is kept.
     */
    public boolean isProgressing(final long nowNs) {
        if (state == State.RECEIVING) {
            return received == offer.limit || nowNs - lastMessageNs <= settings.silenceTimeoutNs();
        }
        return state == State.INSTALLING;
    }

    /** Returns the total bytes of full snapshots received, excluding duplicates. */
    public long receivedBytes() {
        return receivedBytes;
    }

    /** Returns the total bytes of incremental snapshots received, excluding duplicates. */
    public long incrementalBytes() {
        return incrementalBytes;
    }

    /**
     * Handles a sender's {@link TransferMessage#OFFER}, {@link TransferMessage#CHUNK} or {@link TransferMessage#ABORT}.
     *
     * @param data the message's payload, which must be off-heap.
     */
    public void onMessage(final TransferMessage message, final DirectBuffer data, final int offset, final int length, final long nowNs) {
        switch (message.type) {
            case TransferMessage.OFFER -> onOffer(message, nowNs);
            case TransferMessage.CHUNK -> {
                if (belongsToTransfer(message) && message.item == offer.item && state == State.RECEIVING) {
                    onChunk(message, data, offset, length, nowNs);
                }
            }
            case TransferMessage.ABORT -> {
                if (belongsToTransfer(message) && state == State.RECEIVING) {
                    end();
                }
            }
            default -> {
                // The other message types are not addressed to a receiver.
            }
        }
    }

    private boolean belongsToTransfer(final TransferMessage message) {
        return state != State.IDLE && message.from == offer.from && message.transferId == offer.transferId;
    }

    private void onOffer(final TransferMessage message, final long nowNs) {
        if (message.term < host.term()) {
            abort(message, TransferMessage.OLD_TERM);
        } else if (message.index <= host.stateIndex() || isAlreadyReceived(message)) {
            sendReply(message, TransferMessage.DONE);
        } else if (state != State.IDLE && isSameSnapshot(message)) {
            offer.from = message.from;
            offer.transferId = message.transferId;
            offer.term = message.term;
            lastMessageNs = nowNs;
            isAckDue = true;
        } else if (mayReplaceTransfer(message, nowNs)) {
            end();
            begin(message, nowNs);
        } else {
            abort(message, TransferMessage.BUSY);
        }
    }

    private boolean isAlreadyReceived(final TransferMessage message) {
        return message.from == doneFrom && message.transferId == doneTransferId && message.item <= doneItem;
    }

    /** Returns true if an offer is for the snapshot already being received, possibly from another member. The transfer then resumes. */
    private boolean isSameSnapshot(final TransferMessage message) {
        final boolean isSameItem = message.index == offer.index && message.item == offer.item && message.itemCount == offer.itemCount;
        final boolean isSameManifest = message.manifestLength == offer.manifestLength && message.manifestCrc == offer.manifestCrc;
        return isSameItem && isSameManifest && message.limit == offer.limit && message.reason == offer.reason;
    }

    private boolean mayReplaceTransfer(final TransferMessage message, final long nowNs) {
        return switch (state) {
            case IDLE -> true;
            case RECEIVING -> message.from == offer.from || message.term > offer.term || nowNs - lastMessageNs > settings.silenceTimeoutNs();
            default -> false;
        };
    }

    private void begin(final TransferMessage message, final long nowNs) {
        offer.copy(message);
        manifestText = new byte[message.manifestLength];
        manifestBuffer.wrap(manifestText);
        lastMessageNs = nowNs;
        ackedNs = nowNs;
        isAckDue = true;
        state = State.RECEIVING;
    }

    private void onChunk(final TransferMessage message, final DirectBuffer data, final int offset, final int length, final long nowNs) {
        lastMessageNs = nowNs;
        final long before = received;
        if (message.position > received || Crc32c.compute(data, offset, length) != message.dataCrc) {
            // Report each gap only once, because the chunks already in flight after it will all arrive out of order too.
            isLossReportDue |= lossPosition != received;
            lossPosition = received;
        } else if (!isDoneDue && message.position + length > received) {
            try {
                storeChunk(message, data, offset, length);
            } catch (final SnapshotException ex) {
                refuse(ex);
                return;
            }
        }
        if (isIncremental()) {
            incrementalBytes += received - before;
        } else {
            receivedBytes += received - before;
        }
        if (received - ackedPosition >= settings.windowBytes() / ACKS_PER_WINDOW || received == offer.limit) {
            isAckDue = true;
        }
        if (isDoneDue || isAckDue || isLossReportDue) {
            sendAckOrDone(nowNs);
        }
    }

    private void storeChunk(final TransferMessage message, final DirectBuffer data, final int offset, final int length) {
        if (message.position + length > offer.limit) {
            throw new SnapshotException("a chunk reaches beyond the end of what was announced");
        }
        if (message.position < offer.manifestLength) {
            if (message.position + length > offer.manifestLength) {
                throw new SnapshotException("a chunk reaches beyond the manifest");
            }
            manifestBuffer.putBytes((int)message.position, data, offset, length);
            received = message.position + length;
            if (received == offer.manifestLength) {
                onManifest();
            }
            return;
        }
        if (sink != null && sink.onChunk(message.position - offer.manifestLength, data, offset, length)) {
            received = message.position + length;
        }
    }

    /**
     * Returns how long a stalled transfer is kept. A partial transfer blocks snapshot cleaning and retention, so it is dropped sooner once the node's
     * state has passed its index.
     */
    private long resumeTimeoutNs() {
        return (offer.index <= host.stateIndex() ? 1 : RESUME_TIMEOUT_FACTOR) * settings.silenceTimeoutNs();
    }

    private boolean isIncremental() {
        return offer.reason == TransferMessage.INCREMENTAL;
    }

    private void onManifest() {
        if (Crc32c.compute(manifestBuffer, 0, offer.manifestLength) != offer.manifestCrc) {
            throw new SnapshotException("the manifest that was received is not the one that was announced");
        }
        if (isIncremental()) {
            onHeader(IncrementalHeader.decode(manifestText));
            return;
        }
        final SnapshotManifest manifest = SnapshotStore.parse(manifestText);
        if (manifest.lengthBytes() != offer.limit - offer.manifestLength || isLastItem() && manifest.index() != offer.index) {
            throw new SnapshotException("the received manifest does not match what was announced");
        }
        missingBytes = (offer.item == 0 ? 0 : missingBytes) + (store.contains(manifest) ? 0 : manifest.lengthBytes());
        if (!isLastItem() && (store.contains(manifest) || host.needsRoom())) {
            isDoneDue = true;
            return;
        }
        if (host.needsRoom()) {
            final boolean discardsLog = host.makeRoom(manifest, missingBytes);
            throw new SnapshotException("the snapshot " + manifest.name() + " found no room for " + missingBytes + " bytes, and is received again; " +
                (discardsLog ? "log segments that it replaces are deleted first" : "add space if this repeats"));
        }
        sink = new SnapshotTransferSink(manifest, store.install(manifest, offer.index, isLastItem()));
    }

    private void onHeader(final IncrementalHeader header) {
        if (header.lengthBytes() != offer.limit - offer.manifestLength || !isLastItem() || header.index() != offer.index) {
            throw new SnapshotException("the received incremental snapshot does not match what was announced");
        }
        if (header.lengthBytes() > host.incrementalBytesMax()) {
            throw new SnapshotException("the incremental snapshot up to entry " + header.index() + " found no room for " + header.lengthBytes() +
                " bytes; add space if this repeats");
        }
        try {
            sink = new IncrementalSink(files, header);
        } catch (final StorageException ex) {
            throw new SnapshotException("the incremental snapshot up to entry " + header.index() + " cannot be received: " + ex.getMessage(), ex);
        }
    }

    private boolean isLastItem() {
        return offer.item == offer.itemCount - 1;
    }

    /** Publishes a completed snapshot, expires a stalled transfer, and sends acknowledgements. Returns the amount of work done. */
    public int doWork(final long nowNs) {
        if (state == State.IDLE) {
            return 0;
        }
        int work = 0;
        if (state == State.RECEIVING) {
            final boolean isComplete = received == offer.limit && sink != null;
            if (isComplete) {
                host.onReadyToPublish();
            }
            if (isComplete && host.mayPublish()) {
                publish();
                work++;
            } else if (nowNs - lastMessageNs > resumeTimeoutNs()) {
                end();
                return 1;
            }
        }
        if (nowNs - ackedNs > settings.retryIntervalNs() ||
            received > ackedPosition && nowNs - ackedNs > settings.retryIntervalNs() / ACKS_PER_RETRY_INTERVAL) {
            isAckDue = true;
        }
        if (isDoneDue || isAckDue || isLossReportDue) {
            work += sendAckOrDone(nowNs);
        }
        return work;
    }

    /**
     * Sends keep-alive acknowledgements while the Snapshotter is busy verifying or restoring a received snapshot, so that the sender does not time
     * out.
     */
    public void sendKeepAlive(final long nowNs) {
        if (state != State.IDLE && !isDoneDue && nowNs - ackedNs > settings.retryIntervalNs()) {
            sendAckOrDone(nowNs);
        }
    }

    private void publish() {
        if (sink instanceof IncrementalSink increment) {
            state = State.INSTALLING;
            host.onIncremental(increment.header(), increment.complete());
            return;
        }
        final SnapshotTransferSink snapshot = (SnapshotTransferSink)sink;
        try {
            // Notify the host for every snapshot of the chain. Until the last one arrives, an earlier one is the newest on disk, and the log may end
            // before it.
            host.beforePublish(snapshot.manifest());
            snapshot.complete();
        } catch (final RuntimeException ex) {
            refuse(ex);
            return;
        }
        sink = null;
        if (isLastItem()) {
            state = State.INSTALLING;
            host.onReceived(snapshot.manifest());
        } else {
            isDoneDue = true;
        }
    }

    /** Reports that the received snapshot has been installed, or turned out not to be needed. */
    public void onInstalled() {
        isDoneDue = true;
    }

    /** Reports that the received snapshot could not be installed, and aborts the transfer. */
    public void onInstallFailed(final RuntimeException cause) {
        refuse(cause);
    }

    private void refuse(final RuntimeException cause) {
        abort(offer, TransferMessage.REFUSED);
        end();
        host.onFailed(cause);
    }

    private int sendAckOrDone(final long nowNs) {
        if (isDoneDue) {
            return sendDone(nowNs);
        }
        prepareReply(offer, TransferMessage.ACK);
        outgoing.position = received;
        outgoing.limit = received + settings.windowBytes();
        outgoing.reason = isLossReportDue ? TransferMessage.LOST : 0;
        if (!outlet.send(outgoing, noData, 0, 0)) {
            return 0;
        }
        isAckDue = false;
        isLossReportDue = false;
        ackedPosition = received;
        ackedNs = nowNs;
        return 1;
    }

    /**
     * Sends DONE and ends the transfer. If DONE cannot be sent, the transfer still ends after the silence timeout, because the sender may never
     * return. A sender that does return repeats its offer, and receives DONE then.
     */
    private int sendDone(final long nowNs) {
        if (!sendReply(offer, TransferMessage.DONE) && nowNs - lastMessageNs <= settings.silenceTimeoutNs()) {
            return 0;
        }
        doneFrom = offer.from;
        doneTransferId = offer.transferId;
        doneItem = offer.item;
        end();
        return 1;
    }

    private void abort(final TransferMessage about, final int reason) {
        prepareReply(about, TransferMessage.ABORT);
        outgoing.reason = reason;
        outlet.send(outgoing, noData, 0, 0);
    }

    private boolean sendReply(final TransferMessage about, final int type) {
        prepareReply(about, type);
        return outlet.send(outgoing, noData, 0, 0);
    }

    private void prepareReply(final TransferMessage about, final int type) {
        outgoing.begin(type, settings.selfId(), about.from, host.term(), about.transferId);
        outgoing.index = about.index;
        outgoing.item = about.item;
        outgoing.itemCount = about.itemCount;
    }

    private void end() {
        if (sink != null) {
            sink.cancel();
            sink = null;
        }
        state = State.IDLE;
        manifestText = null;
        manifestBuffer.wrap(0, 0);
        received = 0;
        ackedPosition = 0;
        isAckDue = false;
        isLossReportDue = false;
        lossPosition = -1;
        isDoneDue = false;
    }

    @Override
    public void close() {
        end();
    }
}

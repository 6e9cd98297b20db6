package io.cairn.engine.cluster.transfer;

import io.cairn.snapshot.pace.Pacer;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.layout.Crc32c;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Sends a snapshot chain or an incremental snapshot to one member. Each snapshot is offered in turn, and then sent from the position that the
 * receiver reports, within the receiver's window and the rate limit. After a loss the sender goes back and retransmits.
 *
 * <pre>
 *  OFFERING ──ACK──► SENDING ──no progress──► OFFERING
 *  SENDING ──DONE──► OFFERING the next snapshot, or DONE after the last
 *  any state ──ABORT, timeout, or an unreadable file──► FAILED
 * </pre>
 *
 * <p>After a lost connection the offer is repeated, and the transfer resumes at the acknowledged position. Owned by the Snapshotter's thread, which
 * passes in the time.
 *
 * <p>The messages are defined in {@code transfer-messages.xml}. Before the first OFFER, the leader asks for the base of an incremental snapshot (ASK,
 * BASE). Each snapshot is then streamed (CHUNK) within the receiver's window (ACK), until the receiver has published it (DONE). The sender keeps to
 * {@code cluster.snapshot.rate}, and the receiver restores at four times that rate.
 */
public final class SnapshotSender implements AutoCloseable {
    /** The phase of an outgoing transfer. */
    public enum State {
        /** Waiting for the receiver to answer an offer. */
        OFFERING,
        /** Sending chunks within the receiver's window. */
        SENDING,
        /** The receiver has installed the snapshot. */
        DONE,
        /** The transfer was aborted or timed out. */
        FAILED
    }

    private static final int CHUNKS_PER_CYCLE = 16;
    /** The number of retry intervals without progress before the offer is repeated. It allows for a receiver that is blocked in an fsync. */
    private static final int STALL_RETRY_INTERVALS = 5;

    private final TransferSettings settings;
    private final TransferSource source;
    private final TransferOutlet outlet;
    private final int peer;
    private final long term;
    private final long transferId;
    private final Pacer rate;
    private final TransferMessage outgoing = new TransferMessage();
    private final UnsafeBuffer chunk;
    private final UnsafeBuffer manifestBuffer = new UnsafeBuffer(0, 0);

    private State state = State.OFFERING;
    private TransferStream stream;
    private int itemIndex;
    private long ackedPosition;
    private long sentPosition;
    /** The start of the furthest chunk sent since the receiver last reported a gap. */
    private long furthestPosition;
    private long limit;
    private int chunkLength;
    private int chunkCrc;
    private long chunkPosition = -1;
    private long lastReplyNs;
    private long progressNs;
    private long offeredNs;
    private long sentBytes;
    private boolean isOffered;
    private boolean isRefused;
    private boolean isUnreadable;
    private String failure;

    /**
     * @param source the data to send; closed together with this sender.
     * @param transferId must not have been used before by this member.
     */
    public SnapshotSender(
        final TransferSettings settings,
        final TransferSource source,
        final TransferOutlet outlet,
        final int peer,
        final long term,
        final long transferId,
        final long nowNs) {
        this.settings = settings;
        this.source = source;
        this.outlet = outlet;
        this.peer = peer;
        this.term = term;
        this.transferId = transferId;
        rate = new Pacer(settings.bytesPerSecond(), null, System::nanoTime);
        chunk = new UnsafeBuffer(BufferUtil.allocateDirectAligned(settings.chunkBytes(), 64));
        lastReplyNs = nowNs;
        stream = source.open(0);
    }

    /** Sends the pending offer or the next few chunks, and checks for timeouts. Returns the amount of work done. */
    public int doWork(final long nowNs) {
        if (isFinished()) {
            return 0;
        }
        if (nowNs - lastReplyNs > settings.silenceTimeoutNs()) {
            fail("member " + peer + " has not answered for " + settings.silenceTimeoutNs() / 1_000_000 + " ms");
            return 1;
        }
        if (state == State.OFFERING) {
            return offer(nowNs);
        }
        final long stallTimeoutNs = STALL_RETRY_INTERVALS * settings.retryIntervalNs();
        if (nowNs - lastReplyNs > stallTimeoutNs || ackedPosition < sentPosition && nowNs - progressNs > stallTimeoutNs) {
            // If the last chunks were lost, the receiver sees no gap to report. Repeat the offer, whose answer gives the position to resume from.
            state = State.OFFERING;
            return offer(nowNs);
        }
        return sendChunks(nowNs);
    }

    private int offer(final long nowNs) {
        if (isOffered && nowNs - offeredNs < settings.retryIntervalNs()) {
            return 0;
        }
        prepareMessage(TransferMessage.OFFER);
        outgoing.manifestLength = stream.manifestText().length;
        manifestBuffer.wrap(stream.manifestText());
        outgoing.manifestCrc = Crc32c.compute(manifestBuffer, 0, outgoing.manifestLength);
        outgoing.limit = stream.lengthBytes();
        outgoing.reason = source.isIncremental() ? TransferMessage.INCREMENTAL : 0;
        if (!outlet.send(outgoing, chunk, 0, 0)) {
            return 0;
        }
        isOffered = true;
        offeredNs = nowNs;
        return 1;
    }

    private void prepareMessage(final int type) {
        outgoing.begin(type, settings.selfId(), peer, term, transferId);
        outgoing.index = source.index();
        outgoing.item = itemIndex;
        outgoing.itemCount = source.itemCount();
    }

    private int sendChunks(final long nowNs) {
        int work = 0;
        final long end = Math.min(stream.lengthBytes(), Math.min(limit, ackedPosition + settings.windowBytes()));
        while (work < CHUNKS_PER_CYCLE && sentPosition < end && rate.allows(nowNs)) {
            if (!read()) {
                return work + 1;
            }
            prepareMessage(TransferMessage.CHUNK);
            outgoing.position = sentPosition;
            outgoing.dataCrc = chunkCrc;
            if (!outlet.send(outgoing, chunk, 0, chunkLength)) {
                return work;
            }
            if (ackedPosition == sentPosition) {
                progressNs = nowNs;
            }
            // After a stall, repeat only the first and the last unacknowledged chunk, because those between may just be slow. If they are lost, the
            // receiver sees a new gap and reports it.
            furthestPosition = Math.max(furthestPosition, sentPosition);
            sentPosition = Math.max(sentPosition + chunkLength, furthestPosition);
            sentBytes += chunkLength;
            rate.recordBytesWithCredit(chunkLength, nowNs);
            work++;
        }
        return work;
    }

    /** Reads the next chunk, unless the buffer still holds it from a failed send. Aborts the transfer and returns false on a read error. */
    private boolean read() {
        if (chunkPosition == sentPosition) {
            return true;
        }
        try {
            chunkLength = stream.read(sentPosition, chunk, 0, settings.chunkBytes());
        } catch (final StorageException ex) {
            isUnreadable = true;
            abort("a file of the " + source.name() + " cannot be read: " + ex.getMessage());
            return false;
        }
        chunkCrc = Crc32c.compute(chunk, 0, chunkLength);
        chunkPosition = sentPosition;
        return true;
    }

    /** Handles an ACK, DONE or ABORT from the receiving peer. Messages of other transfers are ignored. */
    public void onMessage(final TransferMessage message, final long nowNs) {
        if (isFinished() || message.transferId != transferId) {
            return;
        }
        lastReplyNs = nowNs;
        switch (message.type) {
            case TransferMessage.ACK -> {
                if (message.item == itemIndex && message.position <= stream.lengthBytes()) {
                    onAck(message, nowNs);
                }
            }
            case TransferMessage.DONE -> {
                if (message.item == itemIndex) {
                    nextItem();
                }
            }
            case TransferMessage.ABORT -> {
                isRefused = message.reason == TransferMessage.REFUSED;
                fail("member " + peer + " takes no snapshot now: reason " + message.reason);
            }
            default -> {
                // The other message types are not addressed to a sender.
            }
        }
    }

    private void onAck(final TransferMessage message, final long nowNs) {
        limit = Math.max(limit, message.limit);
        if (state == State.OFFERING) {
            state = State.SENDING;
            furthestPosition = message.position < ackedPosition ? 0 : furthestPosition;
            ackedPosition = message.position;
            sentPosition = ackedPosition;
            progressNs = nowNs;
        } else if (message.position > ackedPosition) {
            ackedPosition = message.position;
            sentPosition = Math.max(sentPosition, ackedPosition);
            progressNs = nowNs;
        }
        if (message.reason == TransferMessage.LOST && message.position == ackedPosition) {
            sentPosition = ackedPosition;
            furthestPosition = ackedPosition;
        }
    }

    private void nextItem() {
        stream.close();
        itemIndex++;
        if (itemIndex == source.itemCount()) {
            state = State.DONE;
            source.close();
            return;
        }
        stream = source.open(itemIndex);
        state = State.OFFERING;
        isOffered = false;
        ackedPosition = 0;
        sentPosition = 0;
        furthestPosition = 0;
        limit = 0;
        chunkPosition = -1;
    }

    private void fail(final String why) {
        failure = why;
        state = State.FAILED;
        close();
    }

    /**
     * Aborts the transfer and sends the receiver a single ABORT, without retries.
     *
     * @param why the reason that {@link #failure()} will return.
     */
    public void abort(final String why) {
        if (!isFinished()) {
            prepareMessage(TransferMessage.ABORT);
            outgoing.reason = TransferMessage.CANCELLED;
            outlet.send(outgoing, chunk, 0, 0);
            fail(why);
        }
    }

    /** Returns true once the transfer has completed or failed. */
    public boolean isFinished() {
        return state == State.DONE || state == State.FAILED;
    }

    public State state() {
        return state;
    }

    /** Returns true for an incremental snapshot, and false for a full one. */
    public boolean isIncremental() {
        return source.isIncremental();
    }

    /** Returns true if the receiver rejected the data as unusable. */
    public boolean isRefused() {
        return isRefused;
    }

    /** Returns true if the local snapshot may be damaged, because it could not be read or the receiver rejected it. */
    public boolean mayBeDamaged() {
        return isUnreadable || isRefused;
    }

    /** Returns the reason that the transfer failed, or null if it has not failed. */
    public String failure() {
        return failure;
    }

    /** Returns the number of snapshot bytes sent, including retransmissions. */
    public long sentBytes() {
        return sentBytes;
    }

    /** Returns the last log index that the transferred snapshot includes. */
    public long index() {
        return source.index();
    }

    @Override
    public void close() {
        stream.close();
        source.close();
    }
}

package io.cairn.engine.cluster.transfer;

import io.cairn.snapshot.RateLimit;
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
    private static final int STALL_REPEATS = 5;

    private final TransferSettings settings;
    private final TransferSource source;
    private final TransferOutlet outlet;
    private final int peer;
    private final long term;
    private final long transferId;
    private final RateLimit rate;
    private final TransferMessage out = new TransferMessage();
    private final UnsafeBuffer chunk;
    private final UnsafeBuffer manifestBuffer = new UnsafeBuffer(0, 0);

    private State state = State.OFFERING;
    private TransferStream stream;
    private int item;
    private long acked;
    private long sent;
    private long limit;
    private int chunkLength;
    private int chunkCrc;
    private long chunkPosition = -1;
    private long heardNs;
    private long progressNs;
    private long offeredNs;
    private long sentBytes;
    private boolean offered;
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
        rate = new RateLimit(settings.bytesPerSecond());
        chunk = new UnsafeBuffer(BufferUtil.allocateDirectAligned(settings.chunkBytes(), 64));
        heardNs = nowNs;
        stream = source.open(0);
    }

    /** Sends the pending offer or the next few chunks, and checks for timeouts. Returns the amount of work done. */
    public int doWork(final long nowNs) {
        if (isOver()) {
            return 0;
        }
        if (nowNs - heardNs > settings.silenceNs()) {
            fail("member " + peer + " has not answered for " + settings.silenceNs() / 1_000_000 + " ms");
            return 1;
        }
        if (state == State.OFFERING) {
            return offer(nowNs);
        }
        final long patienceNs = STALL_REPEATS * settings.repeatNs();
        if (nowNs - heardNs > patienceNs || acked < sent && nowNs - progressNs > patienceNs) {
            // If the last chunks were lost, the receiver sees no gap to report. Repeat the offer, whose answer gives the position to resume from.
            state = State.OFFERING;
            return offer(nowNs);
        }
        return sendChunks(nowNs);
    }

    private int offer(final long nowNs) {
        if (offered && nowNs - offeredNs < settings.repeatNs()) {
            return 0;
        }
        blank(TransferMessage.OFFER);
        out.manifestLength = stream.manifestText().length;
        manifestBuffer.wrap(stream.manifestText());
        out.manifestCrc = Crc32c.compute(manifestBuffer, 0, out.manifestLength);
        out.limit = stream.lengthBytes();
        out.reason = source.isIncrement() ? TransferMessage.INCREMENT : 0;
        if (!outlet.send(out, chunk, 0, 0)) {
            return 0;
        }
        offered = true;
        offeredNs = nowNs;
        return 1;
    }

    private void blank(final int type) {
        out.blank();
        out.type = type;
        out.from = settings.selfId();
        out.to = peer;
        out.term = term;
        out.transferId = transferId;
        out.index = source.index();
        out.item = item;
        out.itemCount = source.itemCount();
    }

    private int sendChunks(final long nowNs) {
        int work = 0;
        final long end = Math.min(stream.lengthBytes(), Math.min(limit, acked + settings.windowBytes()));
        while (work < CHUNKS_PER_CYCLE && sent < end && rate.allows(nowNs)) {
            if (!read()) {
                return work + 1;
            }
            blank(TransferMessage.CHUNK);
            out.position = sent;
            out.dataCrc = chunkCrc;
            if (!outlet.send(out, chunk, 0, chunkLength)) {
                return work;
            }
            if (acked == sent) {
                progressNs = nowNs;
            }
            sent += chunkLength;
            sentBytes += chunkLength;
            rate.spent(chunkLength, nowNs);
            work++;
        }
        return work;
    }

    /** Reads the next chunk, unless the buffer still holds it from a failed send. Aborts the transfer and returns false on a read error. */
    private boolean read() {
        if (chunkPosition == sent) {
            return true;
        }
        try {
            chunkLength = stream.read(sent, chunk, 0, settings.chunkBytes());
        } catch (final StorageException ex) {
            isUnreadable = true;
            abort("a file of the " + source.name() + " cannot be read: " + ex.getMessage());
            return false;
        }
        chunkCrc = Crc32c.compute(chunk, 0, chunkLength);
        chunkPosition = sent;
        return true;
    }

    /** Handles an ACK, DONE or ABORT from the receiving peer. Messages of other transfers are ignored. */
    public void onMessage(final TransferMessage message, final long nowNs) {
        if (isOver() || message.transferId != transferId) {
            return;
        }
        heardNs = nowNs;
        switch (message.type) {
            case TransferMessage.ACK -> {
                if (message.item == item && message.position <= stream.lengthBytes()) {
                    onAck(message, nowNs);
                }
            }
            case TransferMessage.DONE -> {
                if (message.item == item) {
                    next();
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
            acked = message.position;
            sent = acked;
            progressNs = nowNs;
        } else if (message.position > acked) {
            acked = message.position;
            sent = Math.max(sent, acked);
            progressNs = nowNs;
        }
        if (message.reason == TransferMessage.LOST && message.position < sent && message.position >= acked) {
            sent = message.position;
        }
    }

    private void next() {
        stream.close();
        item++;
        if (item == source.itemCount()) {
            state = State.DONE;
            source.close();
            return;
        }
        stream = source.open(item);
        state = State.OFFERING;
        offered = false;
        acked = 0;
        sent = 0;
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
        if (!isOver()) {
            blank(TransferMessage.ABORT);
            out.reason = TransferMessage.GIVEN_UP;
            outlet.send(out, chunk, 0, 0);
            fail(why);
        }
    }

    /** Returns true once the transfer has completed or failed. */
    public boolean isOver() {
        return state == State.DONE || state == State.FAILED;
    }

    public State state() {
        return state;
    }

    /** Returns true for an incremental snapshot, and false for a full one. */
    public boolean isIncrement() {
        return source.isIncrement();
    }

    /** Returns true if the receiver rejected the data as unusable. */
    public boolean isRefused() {
        return isRefused;
    }

    /** Returns true if the local snapshot may be damaged, because it could not be read or the receiver rejected it. */
    public boolean isDoubtful() {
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

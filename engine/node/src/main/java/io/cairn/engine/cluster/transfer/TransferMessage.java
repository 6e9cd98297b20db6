package io.cairn.engine.cluster.transfer;

/**
 * A snapshot transfer message as plain fields, filled in by its sender or by {@link TransferCodec#decode}. Fields that a type does not use are zero.
 *
 * <pre>
 *  receiver                                        sender
 *     │ ─── REQUEST(index) ───────────────────────────►│   from a member that needs a snapshot and has no offer
 *     │ ◄── ASK ───────────────────────────────────────│   asks for the base of an incremental snapshot; repeated until answered
 *     │ ─── BASE(index) ──────────────────────────────►│   0: no base; BUSY: not known yet
 *     │ ◄── OFFER(transfer, item 0 of n, lengths) ─────│   repeated until answered
 *     │ ─── ACK(position, limit) ─────────────────────►│   position: the bytes already received
 *     │ ◄── CHUNK(position, bytes, CRC) … up to limit ─│   the manifest, then the files of the snapshot
 *     │ ─── ACK(position, limit) ─────────────────────►│   periodically; with LOST: resend from position
 *     │ ─── DONE(item) ───────────────────────────────►│   published; the next snapshot of the chain is offered
 *     │ ◄─► ABORT(reason) ─────────────────────────────│   from either side
 * </pre>
 */
public final class TransferMessage {
    /** The sender offers a snapshot, and announces its length and the checksum of its manifest. */
    public static final int OFFER = 1;
    /** Carries the snapshot's bytes from {@link #position} on. */
    public static final int CHUNK = 2;
    /** The receiver reports how many bytes it has, and up to which position the sender may continue. */
    public static final int ACK = 3;
    /** The receiver has published the snapshot and, if it was the last of the transfer, installed it. */
    public static final int DONE = 4;
    /** Either side ends the transfer early, for the given {@link #reason}. */
    public static final int ABORT = 5;
    /** Asks a member to send a snapshot that includes at least the entries up to {@link #index}, and takes at most {@link #limit} unless 0. */
    public static final int REQUEST = 6;
    /** The sender asks which of the receiver's snapshots an incremental snapshot can be based on. */
    public static final int BASE_REQUEST = 7;
    /** Answers an {@link #BASE_REQUEST} with the index of the receiver's base snapshot, or 0 if it has none. */
    public static final int BASE = 8;
    static final int TYPE_MAX = BASE;

    /** Reason in an {@link #ACK}: a chunk was lost or damaged, so the sender must resend from the acknowledged position. */
    public static final int LOST = 1;
    /**
     * Reason in an {@link #ABORT}: another snapshot is being received. In a {@link #BASE}: the base is not known yet, so the sender should ask again.
     */
    public static final int BUSY = 2;
    /** Reason in an {@link #ABORT}: the sender's Raft term is stale. */
    public static final int OLD_TERM = 3;
    /** Reason in an {@link #ABORT}: the received data does not match the offer, or cannot be stored. */
    public static final int REFUSED = 4;
    /** Reason in an {@link #ABORT}: the sender cannot continue, or the transfer is no longer needed. */
    public static final int CANCELLED = 5;
    /** Reason in an {@link #ABORT}: the transfer id is unknown. */
    public static final int UNKNOWN = 6;
    /** Reason in an {@link #OFFER}: the offered snapshot is incremental, based on a state that the receiver has. */
    public static final int INCREMENTAL = 7;
    static final int REASON_MAX = INCREMENTAL;

    private static final TransferMessage EMPTY = new TransferMessage();

    public int type;
    public int from;
    public int to;
    /** The Raft term of the member that sends this message. */
    public long term;
    /** Identifies the transfer among those started by the same sending member. */
    public long transferId;
    /** The last log index that the complete transfer includes. In a {@link #BASE}, the last index of the receiver's base snapshot. */
    public long index;
    /** The byte position in the stream of the current snapshot. */
    public long position;
    /** In an {@link #OFFER}, the length of the stream in bytes. In an {@link #ACK}, the end of the receiver's window. */
    public long limit;
    /** The length in bytes of the manifest at the start of the stream. */
    public int manifestLength;
    /** The CRC32C of the snapshot's manifest. */
    public int manifestCrc;
    /** The CRC32C of a chunk's payload. */
    public int dataCrc;
    /** The position of the current snapshot within its chain, starting at 0. */
    public int item;
    /** The number of snapshots in the chain. */
    public int itemCount;
    /** One of the reason constants, such as {@link #LOST}, or 0 for none. */
    public int reason;

    /** Starts a new message with the given fields, and all others zero. */
    public void begin(final int newType, final int sender, final int receiver, final long senderTerm, final long transfer) {
        copy(EMPTY);
        type = newType;
        from = sender;
        to = receiver;
        term = senderTerm;
        transferId = transfer;
    }

    void copy(final TransferMessage other) {
        type = other.type;
        from = other.from;
        to = other.to;
        term = other.term;
        transferId = other.transferId;
        index = other.index;
        position = other.position;
        limit = other.limit;
        manifestLength = other.manifestLength;
        manifestCrc = other.manifestCrc;
        dataCrc = other.dataCrc;
        item = other.item;
        itemCount = other.itemCount;
        reason = other.reason;
    }
}

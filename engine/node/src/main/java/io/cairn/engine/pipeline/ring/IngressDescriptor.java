package io.cairn.engine.pipeline.ring;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * The layout of a request in the ingress ring, from a client thread to the Sequencer. It is little-endian and never stored.
 *
 * <pre>
 *   0        8        12           16      20       24
 *   +--------+--------+------------+-------+--------+----------------
 *   | correl | client | payloadCrc | flags | next   | payload ...
 *   +--------+--------+------------+-------+--------+----------------
 * </pre>
 *
 * <p>A command's payload becomes the payload of its log record unchanged. The client computes the CRC, so it protects the payload end to end.
 */
public final class IngressDescriptor {
    /** A command for the state machine. */
    public static final int COMMAND = 1;
    /** A linearizable query of the state machine. */
    public static final int QUERY = 2;
    public static final int OPEN_SESSION = 3;
    public static final int CLOSE_SESSION = 4;
    /** Renews an idle session, so that it does not expire. */
    public static final int KEEP_ALIVE_SESSION = 5;
    /** A command that waits among the {@link LongMessages}. The payload is its i64 id, and the CRC is that of the command. */
    public static final int LONG_COMMAND = 6;

    /** The payload starts with a session header (see {@code EntryDescriptor}). Also a flag of the log record. */
    public static final int FLAG_SESSION = 1;
    /** Marks a query that reads the locally applied state without confirming leadership, so its result may be stale. */
    public static final int FLAG_LOCAL = 2;
    /** Marks a linearizable query that need not wait for its client's unanswered commands, because other threads sent them. */
    public static final int FLAG_UNORDERED = 4;

    public static final int HEADER_LENGTH = 24;

    private static final int CORRELATION_ID_OFFSET = 0;
    private static final int CLIENT_ID_OFFSET = 8;
    private static final int PAYLOAD_CRC_OFFSET = 12;
    private static final int FLAGS_OFFSET = 16;
    private static final int NEXT_OFFSET = 20;

    private IngressDescriptor() {
    }

    /**
     * Writes the header of a request.
     *
     * @param correlationId is echoed in the reply.
     * @param clientId selects the reply ring.
     * @param payloadCrc the CRC32C of the payload.
     * @param flags {@link #FLAG_SESSION}, {@link #FLAG_LOCAL}, {@link #FLAG_UNORDERED} or 0.
     */
    public static void encodeHeader(
        final MutableDirectBuffer buffer,
        final int offset,
        final long correlationId,
        final int clientId,
        final int payloadCrc,
        final int flags) {
        buffer.putLong(offset + CORRELATION_ID_OFFSET, correlationId);
        buffer.putInt(offset + CLIENT_ID_OFFSET, clientId);
        buffer.putInt(offset + PAYLOAD_CRC_OFFSET, payloadCrc);
        buffer.putInt(offset + FLAGS_OFFSET, flags);
        buffer.putInt(offset + NEXT_OFFSET, 0);
    }

    public static long correlationId(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset + CORRELATION_ID_OFFSET);
    }

    public static int clientId(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset + CLIENT_ID_OFFSET);
    }

    public static int payloadCrc(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset + PAYLOAD_CRC_OFFSET);
    }

    /** Returns where the same client's next record is in the ring. The Sequencer sets it while both wait. */
    public static int next(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset + NEXT_OFFSET);
    }

    public static void next(final MutableDirectBuffer buffer, final int offset, final int recordOffset) {
        buffer.putInt(offset + NEXT_OFFSET, recordOffset);
    }

    public static int flags(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset + FLAGS_OFFSET);
    }
}

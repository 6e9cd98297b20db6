package io.cairn.engine.pipeline.ring;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * The layout of a reply in a client's reply ring. It is little-endian and never stored.
 *
 * <pre>
 *   0        8        16       20       24
 *   +--------+--------+--------+--------+------------
 *   | correl | index  | status | unused | body ...
 *   +--------+--------+--------+--------+------------
 * </pre>
 */
public final class ReplyDescriptor {
    /** The type of a reply that holds its body. */
    public static final int REPLY = 1;
    /** The type of a reply whose body waits among the {@link LongMessages}. It holds the i64 id instead. */
    public static final int LONG_REPLY = 2;
    public static final int HEADER_LENGTH = 24;
    /**
     * A reply with a body up to this length always fits, because the ring reserves such a slot for each request in flight. Larger bodies may use only
     * the unreserved space.
     */
    public static final int SMALL_BODY_MAX = 72;

    private ReplyDescriptor() {
    }

    public static void encodeHeader(
        final MutableDirectBuffer buffer, final int offset, final long correlationId, final long index, final int status) {
        buffer.putLong(offset, correlationId);
        buffer.putLong(offset + 8, index);
        buffer.putInt(offset + 16, status);
        buffer.putInt(offset + 20, 0);
    }

    public static long correlationId(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset);
    }

    /** Returns the log index of a command, the applied index at which a query was answered, or -1 for a refusal. */
    public static long index(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset + 8);
    }

    public static int status(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset + 16);
    }
}

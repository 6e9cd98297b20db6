package io.cairn.engine.rpc.protocol;

import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * The layout of one reply in the body of {@link ClientMessage#REPLIES}. It is a record of the client's reply ring with the body length filled in,
 * padded to eight bytes. Little-endian.
 *
 * <pre>
 *   0        8        16       20       24
 *   +--------+--------+--------+--------+---------
 *   | correl | index  | status | length | body ...
 *   +--------+--------+--------+--------+---------
 * </pre>
 */
public final class ReplyEntry {
    /** Length of the header, which is also the offset of the body. */
    public static final int HEADER_LENGTH = 24;

    private static final int ALIGNMENT = 8;

    private ReplyEntry() {
    }

    /** Returns the length of an entry with this body length, including header and padding. */
    public static int alignedLength(final int bodyLength) {
        return BitUtil.align(HEADER_LENGTH + bodyLength, ALIGNMENT);
    }

    /** Returns the longest body whose entry fits in {@code entryBytesMax} bytes. */
    public static int bodyBytesMax(final int entryBytesMax) {
        return (entryBytesMax & -ALIGNMENT) - HEADER_LENGTH;
    }

    /** Copies a reply from the reply ring at {@code replyAt} into an entry, and fills in its body length. */
    public static void copy(final MutableDirectBuffer buffer, final int offset, final DirectBuffer reply, final int replyAt, final int length) {
        buffer.putBytes(offset, reply, replyAt, length);
        buffer.putInt(offset + 20, length - HEADER_LENGTH);
    }

    /** Turns a reply in the ring into an entry, without copying, by filling in its body length. Ring records have the same padding as entries. */
    public static void completeInPlace(final MutableDirectBuffer reply, final int at, final int length) {
        reply.putInt(at + 20, length - HEADER_LENGTH);
    }

    /** Returns true if the entry's header, body and padding all lie within the message body. */
    public static boolean isInBounds(final DirectBuffer body, final int offset) {
        final int available = body.capacity() - offset;
        if (available < HEADER_LENGTH) {
            return false;
        }
        final int length = length(body, offset);
        return length >= 0 && length <= available - HEADER_LENGTH && alignedLength(length) <= available;
    }

    public static int length(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset + 20);
    }
}

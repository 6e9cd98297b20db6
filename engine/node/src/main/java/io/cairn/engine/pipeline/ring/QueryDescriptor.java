package io.cairn.engine.pipeline.ring;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * The layout of a query in the ring from the Sequencer to the Applier. It is little-endian and never stored.
 *
 * <pre>
 *   0           8        16       20       24       32
 *   +-----------+--------+--------+--------+--------+------------
 *   | readIndex | correl | client | unused | ticket | query ...
 *   +-----------+--------+--------+--------+--------+------------
 * </pre>
 *
 * <p>The Applier answers once it has applied {@code readIndex}. If the ticket is not 0, a quorum must also have confirmed leadership for it, and the
 * index of that confirmation must be applied.
 */
public final class QueryDescriptor {
    public static final int HEADER_LENGTH = 32;

    private QueryDescriptor() {
    }

    public static void encode(
        final MutableDirectBuffer buffer,
        final int offset,
        final long readIndex,
        final long ticket,
        final long correlationId,
        final int clientId,
        final DirectBuffer query,
        final int queryOffset,
        final int queryLength) {
        buffer.putLong(offset, readIndex);
        buffer.putLong(offset + 8, correlationId);
        buffer.putInt(offset + 16, clientId);
        buffer.putInt(offset + 20, 0);
        buffer.putLong(offset + 24, ticket);
        buffer.putBytes(offset + HEADER_LENGTH, query, queryOffset, queryLength);
    }

    public static long readIndex(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset);
    }

    public static long ticket(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset + 24);
    }

    public static long correlationId(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset + 8);
    }

    public static int clientId(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset + 16);
    }
}

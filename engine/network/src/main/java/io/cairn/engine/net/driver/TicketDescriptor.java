package io.cairn.engine.net.driver;

import io.aeron.protocol.HeaderFlyweight;
import org.agrona.DirectBuffer;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The layout of the datagram that gives a sender the ticket for its admission tokens. It uses Aeron's extension frame type, and is shorter than the
 * setup frame that it answers, so it cannot amplify a flood.
 *
 * <pre>
 *   0        4         5       6      8        16
 *   +--------+---------+-------+------+--------+
 *   | length | version | flags | type | ticket |
 *   +--------+---------+-------+------+--------+
 * </pre>
 */
final class TicketDescriptor {
    static final int LENGTH = 16;
    /** The ticket value that means that the port currently has no slot for an unauthenticated stream. */
    static final long BUSY = 0;

    private static final int TICKET_OFFSET = 8;
    private static final long HEADER = LENGTH | (long)HeaderFlyweight.HDR_TYPE_EXT << 48;

    private TicketDescriptor() {
    }

    /** Encodes a ticket, and returns the buffer ready to send. */
    static ByteBuffer encode(final ByteBuffer buffer, final long ticket) {
        return buffer.clear().order(ByteOrder.LITTLE_ENDIAN).putLong(HEADER).putLong(ticket).flip();
    }

    static boolean isTicket(final DirectBuffer datagram, final int length) {
        return length == LENGTH && datagram.getLong(0, ByteOrder.LITTLE_ENDIAN) == HEADER;
    }

    static long ticket(final DirectBuffer datagram) {
        return datagram.getLong(TICKET_OFFSET, ByteOrder.LITTLE_ENDIAN);
    }
}

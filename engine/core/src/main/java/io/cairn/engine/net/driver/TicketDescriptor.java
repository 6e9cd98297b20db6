package io.cairn.engine.net.driver;

import io.aeron.protocol.HeaderFlyweight;
import org.agrona.DirectBuffer;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The datagram that gives a sender the ticket for its passes. It is shorter than what it answers, and of the type that Aeron leaves to extensions.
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
    /** In place of a ticket: the port has no slot for an unauthenticated stream now. */
    static final long BUSY = 0;

    private static final int TICKET_OFFSET = 8;
    private static final long HEADER = LENGTH | (long)HeaderFlyweight.HDR_TYPE_EXT << 48;

    private TicketDescriptor() {
    }

    /** @return the buffer, ready to be sent. */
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

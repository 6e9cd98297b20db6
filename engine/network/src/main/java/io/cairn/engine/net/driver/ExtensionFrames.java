package io.cairn.engine.net.driver;

import io.aeron.protocol.HeaderFlyweight;
import org.agrona.DirectBuffer;

/** Recognises the frames that Cairn adds to Aeron's protocol: tickets, and probes with their replies. */
final class ExtensionFrames {
    private ExtensionFrames() {
    }

    static boolean isValid(final DirectBuffer datagram, final int length) {
        return TicketDescriptor.isTicket(datagram, length) ||
            ProbeDescriptor.kind(datagram, length) != 0 && datagram.getByte(HeaderFlyweight.VERSION_FIELD_OFFSET) == HeaderFlyweight.CURRENT_VERSION;
    }
}

package io.cairn.engine.rpc.protocol;

import io.aeron.ExclusivePublication;
import io.aeron.Publication;
import io.cairn.engine.net.tls.PublicationSink;
import io.cairn.engine.net.tls.TlsSession;
import org.agrona.BitUtil;
import org.agrona.BufferUtil;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Encodes and offers the messages of one end of a connection: with a checksum at first, and after the handshake with a MAC or inside a TLS session.
 * Owner: one thread.
 */
public final class MessageWriter {
    private final ClientCodec codec;
    private final UnsafeBuffer prefix = new UnsafeBuffer(BufferUtil.allocateDirectAligned(ClientCodec.PREFIX_LENGTH, 64));
    private final PublicationSink sink = new PublicationSink();
    private AuthenticatedCodec authenticated;
    private TlsSession tls;

    /** @param codec of the owner's thread. */
    public MessageWriter(final ClientCodec codec) {
        this.codec = codec;
    }

    /** @param with encodes all further messages; null to go on without MACs. */
    public void authenticate(final AuthenticatedCodec with) {
        authenticated = with;
    }

    /** @param session carries all further messages. */
    public void encrypt(final TlsSession session) {
        tls = session;
    }

    /** @return the longest body that fits one datagram. */
    public int frameBytesMax(final ExclusivePublication publication) {
        return publication.maxPayloadLength() - ClientCodec.PREFIX_LENGTH - (tls == null ? 0 : BitUtil.align(TlsSession.OVERHEAD, Long.BYTES));
    }

    /** @return the result of {@link Publication#offer}. */
    public long offer(
        final ExclusivePublication publication, final ClientMessage message, final DirectBuffer body, final int offset, final int length) {
        if (publication.isConnected() && publication.availableWindow() <= 0) {
            // A long message is not hashed again in every cycle while it waits.
            return Publication.BACK_PRESSURED;
        }
        if (authenticated == null) {
            codec.encode(message, body, offset, length, prefix, 0);
        } else {
            authenticated.encode(message, body, offset, length, prefix);
        }
        if (tls != null) {
            return offerEncrypted(publication, body, offset, length);
        }
        final long result = length == 0 ? publication.offer(prefix, 0, ClientCodec.PREFIX_LENGTH) :
            publication.offer(prefix, 0, ClientCodec.PREFIX_LENGTH, body, offset, length);
        if (result > 0 && authenticated != null) {
            authenticated.onSent();
        }
        return result;
    }

    /** A message that the session takes counts as sent, even if a part of its ciphertext has to wait. */
    private long offerEncrypted(final ExclusivePublication publication, final DirectBuffer body, final int offset, final int length) {
        if (!publication.isConnected()) {
            return publication.isClosed() ? Publication.CLOSED : Publication.NOT_CONNECTED;
        }
        if (tls.send(sink.wrap(publication), prefix, ClientCodec.PREFIX_LENGTH, body, offset, length)) {
            return 1;
        }
        return sink.result() > 0 ? Publication.BACK_PRESSURED : sink.result();
    }
}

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
 * Encodes and offers the outgoing messages of one end of a connection. They carry a checksum at first. After the handshake they may carry a MAC or
 * travel inside a TLS session. Not thread-safe.
 */
public final class MessageWriter {
    private final ClientCodec codec;
    private final UnsafeBuffer prefix = new UnsafeBuffer(BufferUtil.allocateDirectAligned(ClientCodec.PREFIX_LENGTH, 64));
    private final PublicationSink sink = new PublicationSink();
    private AuthenticatedCodec authenticated;
    private TlsSession tls;

    /** @param codec a codec that belongs to the same thread. */
    public MessageWriter(final ClientCodec codec) {
        this.codec = codec;
    }

    /** Adds MACs to all further messages, unless the codec is null. */
    public void authenticate(final AuthenticatedCodec with) {
        authenticated = with;
    }

    /** Sends all further messages through the TLS session. */
    public void encrypt(final TlsSession session) {
        tls = session;
    }

    /** Returns the length of the longest body that fits in one datagram. */
    public int frameBytesMax(final ExclusivePublication publication) {
        return publication.maxPayloadLength() - ClientCodec.PREFIX_LENGTH - (tls == null ? 0 : BitUtil.align(TlsSession.OVERHEAD, Long.BYTES));
    }

    /** Encodes and offers a message. Returns a positive value on success, otherwise an error code of {@link Publication#offer}. */
    public long offer(
        final ExclusivePublication publication, final ClientMessage message, final DirectBuffer body, final int offset, final int length) {
        final boolean isTlsBusy = tls != null && !tls.maySend();
        if (publication.isConnected() && (isTlsBusy || publication.availableWindow() <= 0)) {
            // Check for back pressure first, so that a long message is not hashed again on every retry.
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

    /** Sends through the TLS session. A message that the session accepts counts as sent, even if some of its ciphertext is still pending. */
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

package io.cairn.engine.net.tls;

import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;

import java.nio.ByteBuffer;
import javax.net.ssl.SSLException;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Carries messages over one TLS session, as a byte stream cut into {@linkplain TlsFrame frames}. No method blocks.
 *
 * <p>TLS numbers its records, so each must be encrypted once and decrypted once. Therefore {@link #send} keeps ciphertext until the sink accepts
 * it, and {@link #poll} keeps a decrypted message until the handler accepts it. A lost or modified frame fails the session, and its owner then opens
 * a new one.
 *
 * <p>Owner: one thread. Until the session is open, the {@link TlsService} borrows the engine for each step of the handshake.
 */
public final class TlsSession {
    /** What a message of one record needs in a frame besides its own bytes: frame header, length, record header, padding and tag. */
    public static final int OVERHEAD = TlsFrame.HEADER_LENGTH + Integer.BYTES + 38;
    /** The longest message that Aeron carries, and therefore the longest that a session needs to. */
    public static final int MESSAGE_BYTES_MAX = 16 << 20;

    /** Bounds the bytes that an unauthenticated peer can make this end store and parse. */
    private static final int HANDSHAKE_BYTES_MAX = 64 << 10;

    /** Takes decrypted messages. */
    @FunctionalInterface
    public interface Handler {
        /**
         * @param buffer off the heap, with the message at offset 0; valid during the call.
         * @return false to get the same message again at the next poll.
         */
        boolean onMessage(DirectBuffer buffer, int length);
    }

    private final TlsService service;
    private final TlsFrame frames;
    private final TlsRecords records;
    private final TlsHandshake handshake;
    private final MessageAssembler message;
    private final ByteBuffer plaintext = ByteBuffer.allocate(TlsRecords.PLAINTEXT_MAX).order(LITTLE_ENDIAN);
    /** Handshake bytes that wait for the next step. */
    private final ExpandableArrayBuffer waiting = new ExpandableArrayBuffer();
    private int waitingLength;
    private int handshakeBytes;
    private boolean needsStep;
    private boolean isOpen;
    private int sentFrames;
    private int receivedFrames;
    private long deliveredCount;

    /**
     * @param messageBytesMax the longest message that the peer may send.
     * @param wakeOwner       run by the service's thread when there is work for {@link #poll}.
     */
    public TlsSession(
        final TlsService service, final TlsEnd end, final TlsPeer peer, final TlsFrame frames, final int messageBytesMax, final Runnable wakeOwner) {
        this.service = service;
        this.frames = frames;
        records = new TlsRecords(service::onKeyUpdate);
        handshake = new TlsHandshake(end, peer, records, wakeOwner);
        message = new MessageAssembler(messageBytesMax);
        needsStep = end.isTlsClient();
    }

    /** Takes a frame from the peer. While the session {@link #isHolding}, the caller must leave frames in their stream. */
    public void receive(final DirectBuffer buffer, final int offset, final int length) {
        final int payloadOffset = offset + TlsFrame.HEADER_LENGTH;
        final int payloadLength = length - TlsFrame.HEADER_LENGTH;
        if (failure() != null) {
            return;
        }
        if (TlsFrame.kind(buffer, offset) == TlsFrame.CLOSE) {
            handshake.onClosedByPeer(TlsCause.of(payloadLength == 0 ? -1 : buffer.getByte(payloadOffset)));
        } else if (TlsFrame.sequence(buffer, offset) != receivedFrames++) {
            handshake.fail(TlsCause.INTERRUPTED, "frames were lost");
        } else if (isOpen) {
            records.append(buffer, payloadOffset, payloadLength);
        } else if (payloadLength > HANDSHAKE_BYTES_MAX - handshakeBytes) {
            handshake.fail(TlsCause.PROTOCOL, "the handshake is longer than 64 KiB");
        } else {
            waiting.putBytes(waitingLength, buffer, payloadOffset, payloadLength);
            waitingLength += payloadLength;
            handshakeBytes += payloadLength;
            needsStep = true;
        }
    }

    /** Advances the handshake, and passes complete messages to the handler. @return amount of work done. */
    public int poll(final Handler handler) {
        int work = isOpen ? 0 : advanceHandshake();
        while (isOpen() && assemble() && handler.onMessage(message.buffer(), message.length())) {
            message.clear();
            deliveredCount++;
            work++;
        }
        return work;
    }

    private int advanceHandshake() {
        if (handshake.isRunning() || failure() != null || !needsStep && !handshake.isFinished()) {
            return 0;
        }
        records.append(waiting, 0, waitingLength);
        waitingLength = 0;
        needsStep = false;
        isOpen = handshake.isFinished();
        if (!isOpen) {
            handshake.submit(service);
        }
        return 1;
    }

    private boolean assemble() {
        try {
            while (!message.isComplete()) {
                final ByteBuffer decrypted = records.decrypt();
                if (!decrypted.hasRemaining()) {
                    return false;
                }
                message.add(decrypted);
            }
            return true;
        } catch (final SSLException | RuntimeException | OutOfMemoryError ex) {
            return fail(ex);
        }
    }

    /**
     * Encrypts one message, given in two parts, and sends as much of it as the sink takes. {@link #flush} sends the rest.
     *
     * @return false if the message was not taken: the session is not open, or ciphertext of an earlier message is still waiting.
     */
    public boolean send(
        final FrameSink sink, final DirectBuffer prefix, final int prefixLength, final DirectBuffer body, final int offset, final int length) {
        flush(sink);
        if (!isOpen() || !isFlushed()) {
            return false;
        }
        try {
            plaintext.clear().putInt(prefixLength + length);
            encrypt(sink, prefix, 0, prefixLength);
            encrypt(sink, body, offset, length);
            records.encrypt(plaintext.flip());
        } catch (final SSLException | RuntimeException | OutOfMemoryError ex) {
            return fail(ex);
        }
        sendFrames(sink, 1);
        return true;
    }

    /** Leaves the last record's plaintext in the buffer. Full frames are sent at once, so the output grows only under back pressure. */
    private void encrypt(final FrameSink sink, final DirectBuffer source, final int offset, final int length) throws SSLException {
        for (int done = 0; done < length;) {
            if (!plaintext.hasRemaining()) {
                records.encrypt(plaintext.flip());
                plaintext.clear();
                sendFrames(sink, sink.frameBytesMax() - TlsFrame.HEADER_LENGTH);
            }
            final int count = Math.min(length - done, plaintext.remaining());
            source.getBytes(offset + done, plaintext.array(), plaintext.position(), count);
            plaintext.position(plaintext.position() + count);
            done += count;
        }
    }

    private boolean fail(final Throwable error) {
        handshake.fail(error instanceof OutOfMemoryError ? TlsCause.OVERLOADED : TlsCause.PROTOCOL, String.valueOf(error.getMessage()));
        return false;
    }

    /**
     * Sends waiting ciphertext. What the last step of the handshake wrote is held until {@link #poll} has opened the session.
     *
     * @return frames sent.
     */
    public int flush(final FrameSink sink) {
        final boolean mayFlush = isOpen || !handshake.isRunning() && !handshake.isFinished();
        return mayFlush && failure() == null ? sendFrames(sink, 1) : 0;
    }

    private int sendFrames(final FrameSink sink, final int lengthMin) {
        int count = 0;
        while (records.unsentLength() >= lengthMin) {
            final int length = Math.min(records.unsentLength(), sink.frameBytesMax() - TlsFrame.HEADER_LENGTH);
            if (!frames.send(sink, TlsFrame.DATA, sentFrames, records.output(), records.unsentOffset(), length)) {
                break;
            }
            records.onSent(length);
            sentFrames++;
            count++;
        }
        return count;
    }

    /** Tells the peer the cause of the {@link #failure}, unless it came from there. @return false if the sink had no room. */
    public boolean sendFailure(final FrameSink sink) {
        return failure().isFromPeer() || frames.sendClose(sink, failure().cause());
    }

    /** @return true if the peer is authenticated and the session has not failed. */
    public boolean isOpen() {
        return isOpen && failure() == null;
    }

    /** @return true while the service works on the handshake, or has yet to be asked to. */
    public boolean isComputing() {
        return failure() == null && (needsStep && !isOpen || handshake.isRunning());
    }

    /** @return true if the sink has taken all ciphertext. Only for a session that was opened. */
    public boolean isFlushed() {
        return records.unsentLength() == 0;
    }

    /** @return true if the handler has declined a message. */
    public boolean isHolding() {
        return isOpen() && message.isComplete();
    }

    /** @return the number of messages that the handler has accepted, which identifies the one that it is given. */
    public long deliveredCount() {
        return deliveredCount;
    }

    /** @return why the session has ended; null while it has not. */
    public TlsFailure failure() {
        return handshake.failure();
    }

    /** @return true if the peer's certificate grants the role. */
    public boolean hasRole(final TlsRole role) {
        return isOpen && handshake.roles().contains(role);
    }

    /** @return the quoted subject of the peer's certificate. Only for a session that was opened. */
    public String peerSubject() {
        return handshake.peerSubject();
    }

    /** Makes the service forget this session. */
    public void close() {
        handshake.abandon();
    }
}

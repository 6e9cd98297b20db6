package io.cairn.engine.net.tls;

import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import javax.net.ssl.SSLException;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Carries messages over one TLS session, as a byte stream split into {@linkplain TlsFrame frames}. No method blocks.
 *
 * <p>TLS numbers its records, so each must be encrypted once and decrypted once. Therefore {@link #send} keeps ciphertext until the sink accepts it,
 * and {@link #poll} keeps a decrypted message until the handler accepts it. A lost or modified frame fails the session, and its owner then opens a
 * new one.
 *
 * <p>Owned by one thread. Until the session is open, the {@link TlsService} borrows the engine for each step of the handshake.
 */
public final class TlsSession implements AutoCloseable {
    /** Bytes that TLS adds to a message that fits in one record: frame header, length prefix, record header, padding and tag. */
    public static final int OVERHEAD = TlsFrame.HEADER_LENGTH + Integer.BYTES + 38;
    /** Maximum message length of a session, the same as Aeron's. */
    public static final int MESSAGE_BYTES_MAX = 16 << 20;

    /** Bounds the bytes that an unauthenticated peer can make this end store and parse. */
    private static final int HANDSHAKE_BYTES_MAX = 64 << 10;
    /** After this much plaintext, encryption waits for the owner's next duty cycle, so that its heartbeats are on time. */
    private static final int CYCLE_BYTES = 64 << 10;
    private static final byte[] NOTHING = {};

    /** Receives decrypted messages. */
    @FunctionalInterface
    public interface Handler {
        /**
         * Handles one message, at offset 0 of an off-heap buffer that is valid only during the call.
         *
         * @return false to have the message redelivered at the next poll.
         */
        boolean onMessage(DirectBuffer buffer, int length);
    }

    private final TlsService service;
    private final TlsFrame frames;
    private final TlsRecords records;
    private final TlsHandshake handshake;
    private final MessageAssembler message;
    private final ByteBuffer plaintext = ByteBuffer.allocate(TlsRecords.PLAINTEXT_MAX).order(LITTLE_ENDIAN);
    /** Received handshake bytes that are waiting for the next handshake step. */
    private final ExpandableArrayBuffer pendingHandshake = new ExpandableArrayBuffer();
    /** The end of a long message, of which the bytes from {@link #remainderOffset} on are not encrypted yet; otherwise empty. */
    private final UnsafeBuffer remainder = new UnsafeBuffer(NOTHING);
    private int remainderOffset;
    /** What is left of {@link #CYCLE_BYTES} until the next {@link #flush}. */
    private int allowanceBytes = CYCLE_BYTES;
    private int pendingLength;
    private int handshakeBytes;
    private boolean needsStep;
    private boolean isOpen;
    private boolean isClosed;
    private boolean isDelivering;
    private boolean hasSentMessage;
    private int sentFrames;
    private int receivedFrames;
    private long deliveredCount;

    /**
     * @param messageBytesMax the longest message that the peer may send.
     * @param wakeOwner called by the service thread when there is work for {@link #poll}.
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

    /** Accepts a frame from the peer. While {@link #hasDeferredMessage} is true, the caller must leave frames in the Aeron stream. */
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
            pendingHandshake.putBytes(pendingLength, buffer, payloadOffset, payloadLength);
            pendingLength += payloadLength;
            handshakeBytes += payloadLength;
            needsStep = true;
        }
    }

    /** Advances the handshake and passes complete messages to the handler. Returns the amount of work done. */
    public int poll(final Handler handler) {
        int work = isOpen ? 0 : advanceHandshake();
        while (isOpen() && !isClosed && assemble() && deliver(handler)) {
            message.clear();
            deliveredCount++;
            work++;
        }
        return work;
    }

    /** The handler may close the session and go on reading its message, so the buffer is freed only afterwards. */
    private boolean deliver(final Handler handler) {
        isDelivering = true;
        try {
            return handler.onMessage(message.buffer(), message.length());
        } finally {
            isDelivering = false;
            if (isClosed) {
                message.free();
            }
        }
    }

    private int advanceHandshake() {
        if (handshake.isRunning() || failure() != null) {
            return 0;
        }
        if (!needsStep && !handshake.isFinished()) {
            return 0;
        }
        records.append(pendingHandshake, 0, pendingLength);
        pendingLength = 0;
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
     * Returns true if {@link #send} would accept a message. Otherwise it takes at least one {@link #flush}. The first message does not wait for what
     * the handshake has left unsent, such as a session ticket, because the owner may hold that back until there is a message.
     */
    public boolean maySend() {
        return isOpen() && (isFlushed() || !hasSentMessage) && allowanceBytes > 0;
    }

    /**
     * Accepts one message, given in two parts. It encrypts as much as this duty cycle allows, and sends as much as the sink accepts. {@link #flush}
     * does the rest.
     *
     * @return false if the message was not accepted; see {@link #maySend}.
     */
    public boolean send(
        final FrameSink sink, final DirectBuffer prefix, final int prefixLength, final DirectBuffer body, final int offset, final int length) {
        if (!maySend()) {
            return false;
        }
        hasSentMessage = true;
        try {
            // Only a long message is worth a copy.
            final int nowLength = length <= 2 * CYCLE_BYTES ? length : allowanceBytes;
            if (nowLength < length) {
                remainder.wrap(new byte[length - nowLength]);
                remainder.putBytes(0, body, offset + nowLength, length - nowLength);
            }
            plaintext.clear().putInt(prefixLength + length);
            encrypt(sink, prefix, 0, prefixLength);
            encrypt(sink, body, offset, nowLength);
            endRecord(sink);
        } catch (final SSLException | RuntimeException | OutOfMemoryError ex) {
            return fail(ex);
        }
        return true;
    }

    private void encryptRemainder(final FrameSink sink) {
        final int length = Math.min(allowanceBytes, remainder.capacity() - remainderOffset);
        try {
            plaintext.clear();
            encrypt(sink, remainder, remainderOffset, length);
            endRecord(sink);
        } catch (final SSLException | RuntimeException | OutOfMemoryError ex) {
            fail(ex);
        }
        remainderOffset += length;
        if (remainderOffset == remainder.capacity()) {
            remainder.wrap(NOTHING);
            remainderOffset = 0;
        }
    }

    private void endRecord(final FrameSink sink) throws SSLException {
        records.encrypt(plaintext.flip());
        sendFrames(sink, 1);
    }

    /**
     * Encrypts the source, except that the last record's plaintext stays buffered. Full frames are sent immediately, so the output buffer grows only
     * under back pressure.
     */
    private void encrypt(final FrameSink sink, final DirectBuffer source, final int offset, final int length) throws SSLException {
        allowanceBytes -= length;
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
     * Sends pending ciphertext, encrypts the next part of a long message, and returns the amount of work done. The owner calls it once in each duty
     * cycle. The output of the final handshake step is held back until {@link #poll} has opened the session.
     */
    public int flush(final FrameSink sink) {
        final boolean mayFlush = isOpen || !handshake.isRunning() && !handshake.isFinished();
        final int work = mayFlush && failure() == null ? sendFrames(sink, 1) : 0;
        final boolean wasHeldBack = allowanceBytes <= 0;
        allowanceBytes = CYCLE_BYTES;
        if (isOpen() && remainder.capacity() > 0 && records.unsentLength() == 0) {
            encryptRemainder(sink);
            return work + 1;
        }
        return wasHeldBack ? work + 1 : work;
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

    /** Sends the cause of the {@link #failure} to the peer, unless the peer reported it. Returns false on back pressure. */
    public boolean sendFailure(final FrameSink sink) {
        return failure().isFromPeer() || frames.sendClose(sink, failure().cause());
    }

    /** Returns true if the peer is authenticated and the session has not failed. */
    public boolean isOpen() {
        return isOpen && failure() == null;
    }

    /** Returns true while a handshake step is running, queued, or about to be queued. */
    public boolean isHandshakeBusy() {
        if (failure() != null) {
            return false;
        }
        final boolean isStepDue = needsStep && !isOpen;
        return isStepDue || handshake.isRunning();
    }

    /** Returns true if the sink has accepted all messages. Valid only after the session has opened. */
    public boolean isFlushed() {
        return records.unsentLength() == 0 && remainder.capacity() == 0;
    }

    /** Returns true if the handler has declined a message, which is waiting to be redelivered. */
    public boolean hasDeferredMessage() {
        return isOpen() && message.isComplete();
    }

    /** Returns how many messages the handler has accepted. The value also identifies the message being delivered. */
    public long deliveredCount() {
        return deliveredCount;
    }

    /** Returns why the session ended, or null if it has not. */
    public TlsFailure failure() {
        return handshake.failure();
    }

    /** Returns true if the peer's certificate grants the role. */
    public boolean hasRole(final TlsRole role) {
        return isOpen && handshake.roles().contains(role);
    }

    /** Returns the quoted subject of the peer's certificate. Valid only after the session has opened. */
    public String peerSubject() {
        return handshake.peerSubject();
    }

    /** Makes the service forget this session, and frees the buffer of received messages. No more are delivered. */
    @Override
    public void close() {
        handshake.abandon();
        isClosed = true;
        if (!isDelivering) {
            message.free();
        }
    }
}

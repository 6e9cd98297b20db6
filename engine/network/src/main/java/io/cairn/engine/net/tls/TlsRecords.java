package io.cairn.engine.net.tls;

import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.Objects;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;

/**
 * An {@link SSLEngine} with its buffers of received and unsent ciphertext. The buffers are on the heap, because the JDK copies direct buffers into
 * new arrays. Not thread-safe.
 */
final class TlsRecords {
    /** Maximum plaintext length of one TLS record (RFC 8446, 5.1). */
    static final int PLAINTEXT_MAX = 1 << 14;

    private static final int RECORD_HEADER_LENGTH = 5;
    private static final int RECORD_LENGTH_OFFSET = 3;
    /** Large enough for the longest TLS record. An engine may ask for more. */
    private static final int BUFFER_LENGTH = PLAINTEXT_MAX + 1_024;
    /** An output buffer that has grown beyond this size is replaced once it is empty. */
    private static final int RETAINED_LENGTH_MAX = 256 << 10;
    /** Bounds the CPU time and memory that a peer can consume by requesting key updates. */
    private static final int UNSENT_KEY_UPDATES_MAX = 64;
    private static final int HANDSHAKE_CALLS_MAX = 1_000;

    private final ByteBuffer empty = ByteBuffer.allocate(0);
    private ByteBuffer plaintext = ByteBuffer.allocate(BUFFER_LENGTH).flip();
    private final UnsafeBuffer outputView = new UnsafeBuffer(0, 0);
    private final Runnable onKeyUpdate;
    private SSLEngine engine;
    /** Received ciphertext. The unread bytes lie between position and limit. */
    private ByteBuffer input = ByteBuffer.allocate(BUFFER_LENGTH).flip();
    /** Outgoing ciphertext. The unsent bytes lie between {@link #sentOffset} and position. */
    private ByteBuffer output;
    private int sentOffset;

    /** The room that the engine requires for one record. */
    private int packetLength = BUFFER_LENGTH;
    private int unsentKeyUpdates;

    TlsRecords(final Runnable onKeyUpdate) {
        this.onKeyUpdate = onKeyUpdate;
        replaceOutput(ByteBuffer.allocate(BUFFER_LENGTH));
    }

    boolean isStarted() {
        return engine != null;
    }

    void start(final SSLEngine newEngine) throws SSLException {
        engine = newEngine;
        fitBuffers();
        engine.beginHandshake();
    }

    /** Adopts the buffer sizes that the engine's session asks for. They may grow during the handshake. Returns true if one has grown. */
    private boolean fitBuffers() {
        final SSLSession session = Objects.requireNonNullElseGet(engine.getHandshakeSession(), engine::getSession);
        final boolean isGrown = session.getPacketBufferSize() > packetLength || session.getApplicationBufferSize() > plaintext.capacity();
        packetLength = Math.max(packetLength, session.getPacketBufferSize());
        if (session.getApplicationBufferSize() > plaintext.capacity()) {
            plaintext = ByteBuffer.allocate(session.getApplicationBufferSize()).flip();
        }
        return isGrown;
    }

    private boolean needsLargerBuffers(final SSLEngineResult result) {
        return result.getStatus() == SSLEngineResult.Status.BUFFER_OVERFLOW && fitBuffers();
    }

    SSLSession session() {
        return engine.getSession();
    }

    /** Runs the handshake until it needs more input. Returns true if it is complete. */
    boolean handshake() throws SSLException {
        for (int i = 0; i < HANDSHAKE_CALLS_MAX; i++) {
            switch (engine.getHandshakeStatus()) {
                case NEED_TASK -> runTasks();
                case NEED_WRAP -> wrap(empty);
                case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
                    if (!hasRecord()) {
                        return false;
                    }
                    unwrap();
                }
                default -> {
                    return true;
                }
            }
        }
        throw new SSLException("the handshake makes no progress");
    }

    private void runTasks() {
        for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
    }

    /** Adds ciphertext from the peer. */
    void append(final DirectBuffer buffer, final int offset, final int length) {
        if (input.capacity() - input.remaining() < length) {
            input = ByteBuffer.allocate(2 * (input.remaining() + length)).put(input).flip();
        } else if (input.capacity() - input.limit() < length || !input.hasRemaining()) {
            input.compact().flip();
        }
        buffer.getBytes(offset, input.array(), input.limit(), length);
        input.limit(input.limit() + length);
    }

    /** Returns decrypted bytes for the caller to consume. The buffer is empty if no complete record has arrived. */
    ByteBuffer decrypt() throws SSLException {
        while (!plaintext.hasRemaining() && hasRecord()) {
            for (HandshakeStatus status = unwrap(); status == HandshakeStatus.NEED_WRAP || status == HandshakeStatus.NEED_TASK;) {
                countKeyUpdate();
                runTasks();
                status = wrap(empty).getHandshakeStatus();
            }
        }
        return plaintext;
    }

    /** Counts a record that the engine wrote unasked. After the handshake, such a record can only be a KeyUpdate. */
    private void countKeyUpdate() throws SSLException {
        if (++unsentKeyUpdates > UNSENT_KEY_UPDATES_MAX) {
            throw new SSLException("too many key updates");
        }
        onKeyUpdate.run();
    }

    /** Returns true if a complete record has arrived. An impossible length also counts, so that the engine rejects the record. */
    private boolean hasRecord() {
        if (input.remaining() < RECORD_HEADER_LENGTH) {
            return false;
        }
        final int length = RECORD_HEADER_LENGTH + (input.getShort(input.position() + RECORD_LENGTH_OFFSET) & 0xFFFF);
        return input.remaining() >= length || length > packetLength;
    }

    private HandshakeStatus unwrap() throws SSLException {
        try {
            final SSLEngineResult result = engine.unwrap(input, plaintext.clear());
            return requireOk(needsLargerBuffers(result) ? engine.unwrap(input, plaintext.clear()) : result).getHandshakeStatus();
        } finally {
            plaintext.flip();
        }
    }

    /** Encrypts all remaining bytes into the output. */
    void encrypt(final ByteBuffer source) throws SSLException {
        while (source.hasRemaining()) {
            if (wrap(source).bytesConsumed() == 0) {
                countKeyUpdate();
            }
        }
    }

    private SSLEngineResult wrap(final ByteBuffer source) throws SSLException {
        if (output.remaining() < packetLength) {
            final int unsent = unsentLength();
            output.flip().position(sentOffset);
            final boolean fits = output.capacity() - unsent >= packetLength;
            replaceOutput(fits ? output.compact() : ByteBuffer.allocate(2 * unsent + packetLength).put(output));
        }
        final SSLEngineResult result = engine.wrap(source, output);
        return needsLargerBuffers(result) ? wrap(source) : requireOk(result);
    }

    private static SSLEngineResult requireOk(final SSLEngineResult result) throws SSLException {
        if (result.getStatus() != SSLEngineResult.Status.OK) {
            throw new SSLException("the TLS engine reports " + result.getStatus());
        }
        return result;
    }

    private void replaceOutput(final ByteBuffer buffer) {
        output = buffer;
        outputView.wrap(buffer.array());
        sentOffset = 0;
    }

    DirectBuffer output() {
        return outputView;
    }

    int unsentOffset() {
        return sentOffset;
    }

    int unsentLength() {
        return output.position() - sentOffset;
    }

    void onSent(final int length) {
        sentOffset += length;
        if (unsentLength() == 0) {
            unsentKeyUpdates = 0;
            replaceOutput(output.capacity() > RETAINED_LENGTH_MAX ? ByteBuffer.allocate(packetLength) : output.clear());
        }
    }
}

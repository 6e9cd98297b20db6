package io.cairn.engine.net.auth;

import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Encodes and verifies the two little-endian messages by which members agree on a session key, and derives that key:
 *
 * <pre>
 *   0            8      9    10      12       16       24        24 + length
 *   +------------+------+----+-------+--------+--------+---------+------+
 *   | ASK/ANSWER | from | to | flags | length | number | body ...| code |
 *   +------------+------+----+-------+--------+--------+---------+------+
 *
 *   ASK     number: the requester's random session id   body: its endpoint   flags: 1 if it cannot verify the responder's MACs
 *   ANSWER  number: copied from the ASK                 body: the responder's 16-byte nonce
 *
 *   session key = HMAC-SHA256(requester's secret, "cairn member session 1", from, to, number, nonce)
 * </pre>
 *
 * <p>The code is the first 16 bytes of the HMAC-SHA256 of all preceding bytes, under the sender's secret. Not thread-safe.
 */
final class HandshakeCodec {
    /** Length of the responder's nonce, in bytes. */
    static final int NONCE_LENGTH = 16;
    /** Set in a request if the requester cannot verify the responder's MACs, so that the responder renews its own send key. */
    static final int FLAG_NEEDS_NEW_KEY = 1;

    private static final int FROM_OFFSET = 8;
    private static final int TO_OFFSET = 9;
    private static final int FLAGS_OFFSET = 10;
    private static final int LENGTH_OFFSET = 12;
    private static final int SESSION_ID_OFFSET = 16;
    private static final int BODY_OFFSET = 24;
    private static final int MAC_LENGTH = 16;
    private static final int BODY_LENGTH_MAX = 512;
    private static final byte[] PURPOSE = "cairn member session 1".getBytes(StandardCharsets.US_ASCII);

    private final MacKey[] secrets;
    private final KeyedHash hash = new KeyedHash();
    private final UnsafeBuffer out = new UnsafeBuffer(new byte[BODY_OFFSET + BODY_LENGTH_MAX + MAC_LENGTH]);

    /** @param secrets this member's own secret, followed by the others that it accepts. */
    HandshakeCodec(final List<byte[]> secrets) {
        this.secrets = secrets.stream().map(secret -> new MacKey(0, secret)).toArray(MacKey[]::new);
    }

    /** Encodes a handshake message into {@link #encoded()} and returns its length. */
    int encode(final long word, final int from, final int to, final int flags, final long sessionId, final byte[] body) {
        out.putLong(0, word);
        out.putByte(FROM_OFFSET, (byte)from);
        out.putByte(TO_OFFSET, (byte)to);
        out.putShort(FLAGS_OFFSET, (short)flags);
        out.putInt(LENGTH_OFFSET, body.length);
        out.putLong(SESSION_ID_OFFSET, sessionId);
        out.putBytes(BODY_OFFSET, body);
        final int codeAt = BODY_OFFSET + body.length;
        hash.begin(secrets[0]).add(out, 0, codeAt).end().putMac(out, codeAt);
        return codeAt + MAC_LENGTH;
    }

    DirectBuffer encoded() {
        return out;
    }

    static boolean isHandshake(final DirectBuffer buffer, final int offset, final int length) {
        if (length < BODY_OFFSET + MAC_LENGTH || length > BODY_OFFSET + BODY_LENGTH_MAX + MAC_LENGTH) {
            return false;
        }
        final long word = buffer.getLong(offset);
        return (word == AuthHeader.KEY_REQUEST || word == AuthHeader.KEY_RESPONSE) && buffer.getInt(
            offset + LENGTH_OFFSET) == length - BODY_OFFSET - MAC_LENGTH;
    }

    /** Returns true if the message's MAC matches an accepted secret. The message must have passed {@link #isHandshake}. */
    boolean hasValidMac(final DirectBuffer buffer, final int offset, final int length) {
        final int codeAt = length - MAC_LENGTH;
        boolean isGenuine = false;
        for (final MacKey secret : secrets) {
            isGenuine |= hash.begin(secret).add(buffer, offset, codeAt).end().matchesMac(buffer, offset + codeAt);
        }
        return isGenuine;
    }

    static boolean isRequest(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset) == AuthHeader.KEY_REQUEST;
    }

    static int from(final DirectBuffer buffer, final int offset) {
        return buffer.getByte(offset + FROM_OFFSET) & 0xFF;
    }

    static int to(final DirectBuffer buffer, final int offset) {
        return buffer.getByte(offset + TO_OFFSET) & 0xFF;
    }

    static boolean needsNewKey(final DirectBuffer buffer, final int offset) {
        return (buffer.getShort(offset + FLAGS_OFFSET) & FLAG_NEEDS_NEW_KEY) != 0;
    }

    static long sessionId(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset + SESSION_ID_OFFSET);
    }

    static byte[] body(final DirectBuffer buffer, final int offset) {
        final byte[] body = new byte[buffer.getInt(offset + LENGTH_OFFSET)];
        buffer.getBytes(offset + BODY_OFFSET, body);
        return body;
    }

    int secretCount() {
        return secrets.length;
    }

    /**
     * Derives a session key.
     *
     * @param secret the index of the requester's secret; 0 is this member's own.
     * @param from the requester, which will sign messages with the key.
     * @param to the responder, which will verify them.
     * @param sessionId the session id from the request.
     * @param nonce the nonce from the response.
     */
    MacKey sessionKey(final int secret, final int from, final int to, final long sessionId, final byte[] nonce) {
        out.putByte(0, (byte)from);
        out.putByte(1, (byte)to);
        out.putLong(2, sessionId);
        return new MacKey(sessionId, hash.begin(secrets[secret]).add(PURPOSE).add(out, 0, 2 + Long.BYTES).add(nonce).end().bytes());
    }
}

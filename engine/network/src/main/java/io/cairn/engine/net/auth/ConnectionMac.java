package io.cairn.engine.net.auth;

import io.cairn.engine.client.Authenticator;
import io.cairn.engine.client.SharedSecret;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;

/**
 * The MACs of one connection between a client and a member, at one end of it.
 *
 * <p>Each direction has its own key, derived from the secret, both sides' nonces, the connection id and the flags that the client asked for. A MAC
 * is the first 16 bytes of HMAC-SHA256 over the message's sequence number and the message. Aeron delivers a stream in order and without gaps, so the
 * sequence number is not sent: a message that is changed, repeated, reordered or left out fails the check.
 *
 * <p>Both ends announce MACs by {@linkplain #markMacSupport marking} their nonce. An end whose {@link Authenticator} is the application's own, such
 * as one that wraps a {@link SharedSecret}, has no keys and sets no mark. The handshake authenticates the nonces, so nobody on the path can
 * remove the mark to make two ends that support MACs go without (as the downgrade sentinel of TLS 1.3, RFC 8446, 4.1.3).
 *
 * <p>Owner: one thread.
 */
public final class ConnectionMac {
    /** Length of a MAC, in bytes. */
    public static final int LENGTH = 16;

    private static final String PURPOSE = "cairn client messages 1";
    private static final byte[] MARK = {'c', 'a', 'i', 'r', 'n', 'm', 'a', 'c'};
    private static final byte FROM_CLIENT = 1;
    private static final byte FROM_MEMBER = 2;

    private final KeyedHash hash = new KeyedHash();
    private final UnsafeBuffer sequence = new UnsafeBuffer(new byte[Long.BYTES]);
    private final MacKey sendKey;
    private final MacKey receiveKey;
    private long sentCount;
    private long receivedCount;

    /**
     * @param secret one of the keys from {@link #deriveKeys}.
     * @param flags the flags in the client's connect request.
     * @param hello the client's nonce.
     * @param challenge the member's nonce.
     */
    public ConnectionMac(
        final byte[] secret, final boolean isClient, final long connectionId, final int flags, final byte[] hello, final byte[] challenge) {
        final byte[] context = ByteBuffer.allocate(Long.BYTES + 2 * Integer.BYTES + hello.length + challenge.length)
            .putLong(connectionId).putInt(flags).putInt(hello.length).put(hello).put(challenge).array();
        final MacKey root = new MacKey(0, secret);
        sendKey = derive(root, isClient ? FROM_CLIENT : FROM_MEMBER, context);
        receiveKey = derive(root, isClient ? FROM_MEMBER : FROM_CLIENT, context);
    }

    private MacKey derive(final MacKey root, final byte direction, final byte[] context) {
        return new MacKey(0, hash.begin(root).add(new byte[] {direction}).add(context).end().bytes());
    }

    /**
     * Derives one key from each secret: first this process's own, then the others that it accepts. Returns an empty list if the authenticator is null
     * or is not a {@link SharedSecret}.
     */
    public static List<byte[]> deriveKeys(final Authenticator authenticator) {
        return authenticator instanceof SharedSecret secret ? secret.keysFor(PURPOSE) : List.of();
    }

    /** Marks a {@link SharedSecret} nonce in place to announce support for MACs, and returns it. 24 of its bytes stay random. */
    public static byte[] markMacSupport(final byte[] nonce) {
        System.arraycopy(MARK, 0, nonce, 0, MARK.length);
        return nonce;
    }

    /** Returns true if the side that generated the nonce supports MACs. */
    public static boolean hasMacSupport(final byte[] nonce) {
        return nonce.length > MARK.length && Arrays.equals(nonce, 0, MARK.length, MARK, 0, MARK.length);
    }

    /**
     * Writes the MAC of the next message after its header. The sequence number advances only in {@link #onSent}, so a failed offer can be retried.
     */
    public void sign(final MutableDirectBuffer header, final int headerLength, final DirectBuffer body, final int offset, final int length) {
        begin(sendKey, sentCount).add(header, 0, headerLength).add(body, offset, length).end().putMac(header, headerLength);
    }

    /** Advances the send sequence number, after the signed message has been sent. */
    public void onSent() {
        sentCount++;
    }

    /** Verifies the next message, laid out as header, MAC and body. If it is authentic, advances the receive sequence number and returns true. */
    public boolean verify(final DirectBuffer buffer, final int offset, final int headerLength, final int length) {
        final int macOffset = offset + headerLength;
        begin(receiveKey, receivedCount).add(buffer, offset, headerLength).add(buffer, macOffset + LENGTH, length - headerLength - LENGTH).end();
        if (!hash.matchesMac(buffer, macOffset)) {
            return false;
        }
        receivedCount++;
        return true;
    }

    private KeyedHash begin(final MacKey key, final long number) {
        sequence.putLong(0, number, ByteOrder.LITTLE_ENDIAN);
        return hash.begin(key).add(sequence.byteArray());
    }
}

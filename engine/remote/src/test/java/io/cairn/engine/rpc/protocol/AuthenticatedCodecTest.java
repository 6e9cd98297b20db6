package io.cairn.engine.rpc.protocol;

import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.net.auth.ConnectionMac;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The other end accepts exactly the messages that were sent, once each and in their order. */
final class AuthenticatedCodecTest {
    private static final long CONNECTION_ID = 77;
    private static final int FLAGS = ClientMessage.FLAG_SHARED_SOCKET;

    private final SharedSecret secret = new SharedSecret("a secret of sufficient length".getBytes(UTF_8));
    private final byte[] hello = ConnectionMac.markMacSupport(secret.hello());
    private final byte[] challenge = ConnectionMac.markMacSupport(secret.challenge());
    private final AuthenticatedCodec client = codec(secret, true, FLAGS, challenge);
    private final AuthenticatedCodec member = codec(secret, false, FLAGS, challenge);
    private final ClientMessage message = new ClientMessage().reset(ClientMessage.REQUESTS, CONNECTION_ID);

    private AuthenticatedCodec codec(final SharedSecret of, final boolean isClient, final int flags, final byte[] nonce) {
        final byte[] key = ConnectionMac.deriveKeys(of).get(0);
        return new AuthenticatedCodec(new ConnectionMac(key, isClient, CONNECTION_ID, flags, hello, nonce), CONNECTION_ID);
    }

    private UnsafeBuffer send(final AuthenticatedCodec from, final String text) {
        final byte[] body = text.getBytes(UTF_8);
        final UnsafeBuffer bytes = new UnsafeBuffer(new byte[ClientCodec.PREFIX_LENGTH + body.length]);
        from.encode(message, new UnsafeBuffer(body), 0, body.length, bytes);
        from.onSent();
        bytes.putBytes(ClientCodec.PREFIX_LENGTH, body);
        return bytes;
    }

    private static boolean accepts(final AuthenticatedCodec to, final UnsafeBuffer bytes) {
        return to.verify(bytes, 0, bytes.capacity());
    }

    @Test
    void shouldCarryEveryField() {
        message.reset(ClientMessage.CONNECTED, CONNECTION_ID);
        message.clusterId = -1;
        message.term = 2;
        message.leaderId = 3;
        message.memberId = 4;
        message.status = 5;
        message.inFlightMax = 6;
        message.requestBytesMax = 7;
        message.partType = 8;
        message.totalLength = 9;
        message.flags = 0xFF;
        final UnsafeBuffer bytes = send(member, "body");
        assertTrue(accepts(client, bytes));
        final ClientMessage in = new ClientMessage();
        client.decode(bytes, 0, bytes.capacity(), in);
        assertEquals("4 77 -1 0 2 3 4 5 6 7 8 9 255 body", "%d %d %d %d %d %d %d %d %d %d %d %d %d %s".formatted(
            in.type, in.connectionId, in.clusterId, in.context, in.term, in.leaderId, in.memberId, in.status, in.inFlightMax, in.requestBytesMax,
            in.partType, in.totalLength, in.flags, in.body.getStringWithoutLengthUtf8(0, in.body.capacity())));
    }

    @Test
    void shouldRefuseEveryChangedBitAndEveryOtherLength() {
        final UnsafeBuffer bytes = send(client, "a request");
        for (int bit = 0; bit < bytes.capacity() * Byte.SIZE; bit++) {
            bytes.byteArray()[bit / Byte.SIZE] ^= (byte)(1 << bit % Byte.SIZE);
            assertFalse(accepts(member, bytes), "bit " + bit);
            bytes.byteArray()[bit / Byte.SIZE] ^= (byte)(1 << bit % Byte.SIZE);
        }
        for (int length = 0; length < bytes.capacity(); length++) {
            assertFalse(member.verify(bytes, 0, length), "length " + length);
        }
        assertTrue(accepts(member, bytes));
    }

    @Test
    void shouldRefuseAMessageThatIsEarlyRepeatedOrReflected() {
        final UnsafeBuffer first = send(client, "first");
        final UnsafeBuffer second = send(client, "second");
        assertFalse(accepts(client, first));
        assertFalse(accepts(member, second));
        assertTrue(accepts(member, first));
        assertFalse(accepts(member, first));
        assertTrue(accepts(member, second));
    }

    @Test
    void shouldRefuseAMessageOfAnotherSecretOrConnectionOrWithOtherFlags() {
        final UnsafeBuffer bytes = send(client, "");
        assertFalse(accepts(codec(new SharedSecret("another secret of that length".getBytes(UTF_8)), false, FLAGS, challenge), bytes));
        assertFalse(accepts(codec(secret, false, FLAGS, ConnectionMac.markMacSupport(secret.challenge())), bytes));
        assertFalse(accepts(codec(secret, false, FLAGS | ClientMessage.FLAG_LOCAL, challenge), bytes));
        assertTrue(accepts(member, bytes));
    }
}

package io.cairn.engine.security;

import io.aeron.protocol.DataHeaderFlyweight;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.RecordingRelay;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.ProtocolVersion;
import io.cairn.engine.net.auth.ConnectionMac;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.rpc.protocol.AuthenticatedCodec;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;
import io.cairn.fsm.KeyValueCommands;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** With a secret, a member executes only what the authenticated client itself has sent. */
@Timeout(240)
@Tag("full")
final class ClientAuthenticationTest {
    private static final SharedSecret SECRET = new SharedSecret("a secret of sufficient length".getBytes(UTF_8));

    @TempDir
    Path dir;

    private final Members members = new Members().cluster(cluster -> cluster.authenticator(SECRET));

    @AfterEach
    void close() {
        members.close();
    }

    private RawClient launchAndOpen() {
        members.launch(dir, true, 1);
        members.leader();
        return new RawClient(dir.resolve("aeron"), 0, 1);
    }

    private static byte[] put(final String key) {
        final UnsafeBuffer bytes = new UnsafeBuffer(key.getBytes(UTF_8));
        final UnsafeBuffer command = new UnsafeBuffer(new byte[256]);
        final int length = new KeyValueCommands().encodePut(
            command, 0, KeyValueCommands.DEFAULT_TABLE, bytes, 0, bytes.capacity(), bytes, 0, bytes.capacity(), NO_EXPIRY);
        return RawClient.request(1, IngressDescriptor.COMMAND, Arrays.copyOf(command.byteArray(), length));
    }

    private byte[] get(final String key) {
        try (KeyValueStore store = members.engine(0).keyValueStore()) {
            return store.get(key.getBytes(UTF_8));
        }
    }

    @Test
    void shouldCloseTheConnectionOnARequestWithoutAMac() {
        try (RawClient client = launchAndOpen()) {
            final byte[] hello = ConnectionMac.markMacSupport(SECRET.hello());
            client.say(ClientMessage.CONNECT, hello);
            final byte[] challenge = client.await(ClientMessage.CHALLENGE).body();
            client.authenticate(ConnectionMac.deriveKeys(SECRET).get(0), hello, challenge);
            client.sayWithMac(ClientMessage.ANSWER, SECRET.answer(hello, challenge));
            assertTrue(client.await(ClientMessage.CONNECTED).hasMac());
            assertEquals(ProtocolVersion.CURRENT, client.await(ClientMessage.CONNECTED).protocolVersion());
            client.sayWithMac(ClientMessage.REQUESTS, put("signed"));
            assertTrue(client.await(ClientMessage.REPLIES).hasMac());
            client.say(ClientMessage.REQUESTS, put("unsigned"));
            assertEquals(CloseReason.VIOLATION, client.await(ClientMessage.CLOSED).status());
        }
        assertArrayEquals("signed".getBytes(UTF_8), get("signed"));
        assertNull(get("unsigned"));
    }

    @Test
    void shouldRefuseAHandshakeFromWhichTheMarkWasRemoved() {
        try (RawClient client = launchAndOpen()) {
            final byte[] unmarked = SECRET.hello();
            client.say(ClientMessage.CONNECT, unmarked);
            final byte[] challenge = client.await(ClientMessage.CHALLENGE).body();
            client.say(ClientMessage.ANSWER, SECRET.answer(ConnectionMac.markMacSupport(unmarked), challenge));
            assertEquals(CloseReason.NOT_AUTHENTICATED, client.await(ClientMessage.CLOSED).status());
        }
    }

    @Test
    void shouldServeAClientWhoseOwnAuthenticatorHasNoMacs() {
        try (RawClient client = launchAndOpen()) {
            final byte[] hello = SECRET.hello();
            client.say(ClientMessage.CONNECT, hello);
            client.say(ClientMessage.ANSWER, SECRET.answer(hello, client.await(ClientMessage.CHALLENGE).body()));
            client.await(ClientMessage.CONNECTED);
            client.say(ClientMessage.REQUESTS, put("own"));
            client.await(ClientMessage.REPLIES);
        }
        assertArrayEquals("own".getBytes(UTF_8), get("own"));
    }

    /** The relay translates addresses and ports. */
    @Test
    void shouldUseMacsByDefault() throws IOException {
        members.launch(dir, false, 1);
        final int port = Endpoints.port(members.endpoint(0));
        try (RecordingRelay relay = new RecordingRelay(List.of(port));
            CairnClient client = CairnClient.connect(new CairnClientContext().cluster(RecordingRelay.ADDRESS + ":" + port).authenticator(SECRET))) {
            assertNull(client.refusal());
            assertTrue(relay.heard().stream().map(RecordingRelay.Heard::bytes).anyMatch(datagram -> AuthenticatedCodec.hasMac(
                new UnsafeBuffer(datagram), DataHeaderFlyweight.HEADER_LENGTH, datagram.length - DataHeaderFlyweight.HEADER_LENGTH)));
        }
    }
}

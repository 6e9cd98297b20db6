package io.cairn.engine.client;

import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.fixture.DistantMember;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.status.EngineCounter;
import io.cairn.fsm.lease.LeaseCommands;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Requests that travel in parts. */
@Tag("full")
@Timeout(120)
final class LongRequestTest {
    @TempDir
    Path dir;

    private static byte[] bytes(final int length) {
        final byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }

    /** The lengths cross the limit of one message. The urgent client keeps the shared connection, and there is no room for another. */
    @Test
    void shouldCarryLongValuesOverTheSharedConnection() {
        final SharedSecret secret = new SharedSecret("a secret of sufficient length".getBytes(UTF_8));
        final List<byte[]> values = IntStream.concat(IntStream.range(0, 24).map(i -> (128 << 10) - 8 * i), IntStream.of(1 << 20, 10, 1_500 << 10))
            .mapToObj(LongRequestTest::bytes).toList();
        try (Members members = new Members().cluster(cluster -> cluster.authenticator(secret))) {
            members.engine(engine -> engine.profile("balanced").set("clients.max", "1")).launch(dir, false, 2);
            try (CairnClient client = CairnClient.connect(members.context().authenticator(secret).bufferLength(16 << 20));
                KeyValueStore store = client.keyValueStore(); MachineClient urgent = EngineAccess.urgentMachineClient(client)) {
                urgent.commandAsync(LeaseCommands.revoke(1)).exceptionally(unknownLease -> null).join();
                IntStream.range(0, values.size()).mapToObj(i -> store.putAsync(bytes(i + 1), values.get(i))).toList()
                    .forEach(CompletableFuture::join);
                IntStream.range(0, values.size()).forEach(i -> assertArrayEquals(values.get(i), store.get(bytes(i + 1))));
                assertEquals(0, members.counter(members.leader(), EngineCounter.CLIENT_CONNECTIONS_REFUSED));
            }
        }
    }

    /** The stream holds less than the value, so its last part is never sent. */
    @Test
    void shouldNotApplyARequestThatTimesOutBetweenItsParts() {
        try (DistantMember member = new DistantMember(dir, engine -> engine.profile("balanced"));
            CairnClient client = CairnClient.connect(member.context().timeout(Duration.ofSeconds(3)).livenessTimeout(Duration.ofSeconds(30)));
            KeyValueStore store = client.keyValueStore()) {
            store.put(bytes(1), bytes(1));
            member.relay.drop(port -> true);
            assertEquals(ReplyStatus.UNAVAILABLE, assertThrows(KeyValueException.class, () -> store.put(bytes(2), bytes(1_500 << 10))).status());
            member.relay.drop(port -> false);
            store.put(bytes(3), bytes(200 << 10));
            assertNull(store.get(bytes(2)));
            assertArrayEquals(bytes(200 << 10), store.get(bytes(3)));
            assertEquals(0, member.members.counter(0, EngineCounter.CLIENT_CONNECTIONS_REFUSED));
        }
    }
}

package io.cairn.engine.client;

import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.fixture.DistantMember;
import io.cairn.engine.fixture.RecordingRelay;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Counts the Aeron sessions that a client asks a member for, because each costs the member its term buffers. */
@Tag("full")
@Timeout(120)
final class SilentMemberTest {
    private static final byte[] KEY = new byte[1];

    @TempDir
    Path dir;

    private static List<SetupFlyweight> setups(final RecordingRelay relay) {
        return relay.heard().stream().map(heard -> new SetupFlyweight(new UnsafeBuffer(heard.bytes())))
            .filter(frame -> frame.headerType() == HeaderFlyweight.HDR_TYPE_SETUP).toList();
    }

    private static long sessions(final RecordingRelay relay) {
        return setups(relay).stream().mapToInt(SetupFlyweight::sessionId).distinct().count();
    }

    private static CairnClientContext context(final DistantMember member, final boolean hasSecret) {
        if (!hasSecret) {
            return member.context();
        }
        final SharedSecret secret = new SharedSecret("a secret of thirty-two bytes ...".getBytes(StandardCharsets.US_ASCII));
        member.members.cluster(cluster -> cluster.member(0, member.endpoint()).authenticator(secret)).restart(0);
        return member.context().authenticator(secret);
    }

    @Test
    void shouldKeepOneSessionWhileAMemberIsDown() {
        try (DistantMember member = new DistantMember(dir, engine -> { })) {
            member.members.stop(0);
            assertThrows(EngineException.class, () -> CairnClient.connect(member.context().timeout(Duration.ofSeconds(4))).close());
            assertEquals(1, sessions(member.relay));
            assertTrue(setups(member.relay).size() < 25);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldResumeOnTheSameConnectionAfterASilence(final boolean hasSecret) {
        try (DistantMember member = new DistantMember(dir, engine -> engine.set("client.timeout", "60s"));
            CairnClient client = CairnClient.connect(context(member, hasSecret));
            KeyValueStore store = client.keyValueStore()) {
            assertEquals(1, store.increment(KEY, 1));
            member.cut(Duration.ofSeconds(12));
            assertEquals(2, store.increment(KEY, 1));
            assertEquals(1, sessions(member.relay));
        }
    }

    /** Both links wait for the member, so the client also wants a standby there. A connection has rings for only two of the three. */
    @Test
    void shouldOpenNoConnectionForAStandbyWhileAStoreAndRenewalsWait() {
        try (DistantMember member = new DistantMember(dir, engine -> engine.set("client.timeout", "60s"));
            CairnClient client = CairnClient.connect(member.context());
            KeyValueStore store = client.keyValueStore(); Leases leases = Leases.of(client)) {
            final Lease lease = leases.grant(Duration.ofSeconds(10));
            IntStream.range(0, 20).forEach(i -> store.increment(KEY, 1));
            member.relay.drop(port -> true);
            final CompletableFuture<Long> write = store.putAsync(KEY, KEY);
            member.cut(Duration.ofSeconds(8));
            write.join();
            lease.close();
            assertEquals(1, sessions(member.relay));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReplaceAConnectionThatARestartedMemberHasLost(final boolean hasSecret) {
        try (DistantMember member = new DistantMember(dir, engine -> { });
            CairnClient client = CairnClient.connect(context(member, hasSecret).livenessTimeout(Duration.ofMinutes(5)));
            KeyValueStore store = client.keyValueStore()) {
            assertEquals(1, store.increment(KEY, 1));
            member.relay.drop(port -> true);
            member.members.restart(0);
            member.relay.drop(port -> false);
            assertEquals(2, store.increment(KEY, 1));
            assertEquals(2, sessions(member.relay));
            assertTrue(setups(member.relay).stream().allMatch(setup -> setup.termOffset() == 0));
        }
    }

    /** The member drops the old stream's datagrams from a new port without an answer. Waiting for that connection would outlast the timeout. */
    @Test
    void shouldReplaceAConnectionWhoseNatMappingHasChanged() {
        try (DistantMember member = new DistantMember(dir, engine -> engine.set("client.timeout", "60s"));
            CairnClient client = CairnClient.connect(context(member, true).timeout(Duration.ofSeconds(9)));
            KeyValueStore store = client.keyValueStore()) {
            assertEquals(1, store.increment(KEY, 1));
            member.relay.remap();
            assertEquals(2, store.increment(KEY, 1));
            assertEquals(2, sessions(member.relay));
        }
    }
}

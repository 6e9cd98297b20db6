package io.cairn.engine.client;

import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;
import io.cairn.engine.Backup;
import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.fixture.DistantMember;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.PrefixCache;
import io.cairn.engine.net.tls.TestCa;
import io.cairn.engine.net.tls.TlsSettings;
import io.cairn.engine.status.EngineCounter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Backups, watches, iterators and caches on a path with delay and gaps. */
@Tag("full")
@Timeout(180)
final class DistantClientTest {
    private static final Duration LIVENESS = Duration.ofMillis(500);
    private static final Duration GAP = Duration.ofMillis(800);

    @TempDir
    Path dir;
    private DistantMember member;

    @AfterEach
    void close() {
        member.close();
    }

    private void launch(final int clientsMax) {
        member = new DistantMember(dir, engine -> engine.set("clients.max", "" + clientsMax).set("snapshot.rate", "0"));
    }

    private static byte[] value(final int row) {
        final byte[] value = new byte[60_000];
        new Random(row).nextBytes(value);
        return value;
    }

    private void fill(final int rows) {
        try (KeyValueStore store = member.members.engine(0).keyValueStore()) {
            IntStream.range(0, rows).forEach(row -> store.put(new byte[] {(byte)row}, value(row)));
        }
    }

    private long requestedConnections() {
        return member.relay.heard().stream().map(heard -> new SetupFlyweight(ByteBuffer.wrap(heard.bytes())))
            .filter(frame -> frame.headerType() == HeaderFlyweight.HDR_TYPE_SETUP).mapToInt(SetupFlyweight::sessionId).distinct().count();
    }

    @Test
    void shouldResumeABackupThatIsCutOffOnItsBulkConnection() {
        launch(16);
        fill(150);
        member.relay.roundTripMs(20);
        final AtomicLong chunks = new AtomicLong();
        final Backup backup = new Backup(dir.resolve("backup")).includeLog(true).progress((name, copied, all) -> {
            if (chunks.incrementAndGet() == 20) {
                assertTrue(requestedConnections() > 1);
                member.cut(GAP);
            }
        });
        try (CairnClient client = CairnClient.connect(member.context().livenessTimeout(LIVENESS)); KeyValueStore store = client.keyValueStore()) {
            // The store keeps the shared connection open.
            store.count();
            backup.take(client);
            fill(30);
            backup.take(client);
        }
        assertTrue(chunks.get() >= 20);
        assertEquals(List.of(), backup.report().gaps());
    }

    @ParameterizedTest
    @ValueSource(ints = {16, 1})
    void shouldWatchOverABulkConnectionIfTheMemberHasRoom(final int clientsMax) {
        launch(clientsMax);
        final TestCa ca = new TestCa("cluster");
        final TlsSettings tls = ca.member().save(dir, "member", ca);
        final TlsSettings own = ca.issue("CN=reader,OU=read").save(dir, "reader", ca);
        member.members.engine(engine -> engine.set("clients.max", "" + clientsMax).set("snapshot.rate", "0").set("cluster.bind", "127.0.0.1")
            .set("tls.mode", "require"));
        member.members.cluster(cluster -> cluster.member(0, member.endpoint()).tls(tls.caFile(), tls.certificateFile(), tls.keyFile())).restart(0);
        member.members.leader();
        fill(60);
        member.relay.roundTripMs(20);
        try (CairnClient client = CairnClient.connect(member.context().tls(own.caFile(), own.certificateFile(), own.keyFile()));
            KeyValueStore store = client.keyValueStore()) {
            assertEquals(60, store.count());
            Members.await(() -> {
                watch(client, 60);
                final long refusals = member.members.counter(0, EngineCounter.CLIENT_CONNECTIONS_REFUSED);
                return clientsMax > 1 ? member.members.remoteClients(0) > 1 : refusals > 0;
            });
            watch(client, 60);
        }
    }

    private static void watch(final CairnClient client, final int rows) {
        final List<KeyValueChange> changes = new ArrayList<>();
        final KeyValueChanges handler = new KeyValueChanges(changes::add);
        try (ChangeStream stream = client.subscribe(1)) {
            Members.await(() -> stream.poll(handler, 100, Duration.ofMillis(100)) >= 0 && changes.size() >= rows);
        }
        IntStream.range(0, changes.size()).forEach(row -> assertArrayEquals(value(row), changes.get(row).value()));
    }

    @Test
    void shouldResumeAnIteratorAtItsVersionButNotAfterARestart() {
        launch(16);
        fill(60);
        try (CairnClient client = CairnClient.connect(member.context().livenessTimeout(LIVENESS)); KeyValueStore store = client.keyValueStore();
            RowIterator rows = store.iterate(KeyRange.all()); RowIterator lost = store.iterate(KeyRange.all())) {
            store.deleteRange(new byte[] {0}, new byte[] {100});
            member.cut(GAP);
            IntStream.range(0, 60).forEach(row -> assertArrayEquals(value(row), rows.next().value()));
            assertFalse(rows.hasNext());

            member.relay.drop(port -> true);
            member.members.restart(0);
            member.relay.drop(port -> false);
            final String message = assertThrows(KeyValueException.class, () -> lost.forEachRemaining(row -> { })).getMessage();
            assertTrue(message.contains("begin again") && message.contains("restarted"), message);
        }
    }

    /** A transaction that waited for its pinned version would not see the later row, and a dead member would stall it for the whole timeout. */
    @Test
    void shouldMoveAnOpenTransactionOnInsteadOfWaitingForItsVersion() {
        member = new DistantMember(dir, engine -> engine.set("client.timeout", "1s"));
        final byte[] later = {1, 1};
        try (CairnClient client = CairnClient.connect(member.context().livenessTimeout(LIVENESS)); KeyValueStore store = client.keyValueStore();
            KeyValueStore local = member.members.engine(0).keyValueStore(); OpenTransaction transaction = store.begin()) {
            IntStream.range(0, 40).forEach(row -> transaction.get(new byte[] {(byte)row}));
            Members.await(() -> member.members.remoteClients(0) > 0);
            // After so many reads, another write makes the transaction pin a version.
            local.put(new byte[2], later);
            assertArrayEquals(later, transaction.get(new byte[2]));
            local.put(later, later);

            member.relay.drop(port -> true);
            CompletableFuture.runAsync(() -> {
                Members.await(() -> member.members.remoteClients(0) == 0);
                member.cut(GAP);
            });
            assertArrayEquals(later, transaction.get(later));
        }
    }

    /** Aeron gives up a stream after 10 s. The secret puts a filter on its port, which has a record of each stream too. */
    @Test
    void shouldKeepASilentClientBeyondTheTimeoutsOfTheDriver() {
        final SharedSecret secret = new SharedSecret(Arrays.copyOf(value(0), 32));
        member = new DistantMember(dir, engine -> engine.set("client.timeout", "14s"));
        member.members.cluster(cluster -> cluster.member(0, member.endpoint()).authenticator(secret));
        member.members.restart(0);
        try (CairnClient client = CairnClient.connect(member.context().authenticator(secret)); ChangeStream watch = client.subscribe(1)) {
            Members.await(() -> watch.poll(new KeyValueChanges(change -> { }), 1) >= 0 && member.members.remoteClients(0) == 1);
            final long heardAfterNs = System.nanoTime();
            client.keyValueStore().count();
            member.relay.drop(port -> true);
            Members.await(() -> member.members.remoteClients(0) == 0);
            assertTrue(System.nanoTime() - heardAfterNs >= Duration.ofMillis(13_900).toNanos());
        }
    }

    @Test
    void shouldGiveUpAVersionAfterTheTimeout() {
        launch(16);
        fill(60);
        Members.await(this::losesAnIterator);
    }

    /** Returns false if the machine was too slow to open the iterator within the short timeout. */
    private boolean losesAnIterator() {
        member.relay.drop(port -> false);
        try (CairnClient client = CairnClient.connect(member.context().timeout(Duration.ofSeconds(2))); KeyValueStore store = client.keyValueStore();
            RowIterator rows = store.iterate(KeyRange.all())) {
            member.relay.drop(port -> true);
            assertEquals(ReplyStatus.UNAVAILABLE, assertThrows(KeyValueException.class, () -> rows.forEachRemaining(row -> { })).status());
            return true;
        } catch (final KeyValueException | EngineException notOpened) {
            return false;
        }
    }

    /** The client's writes are all queued before the moment that the cache confirms, so a query behind them could not have confirmed it. */
    @Test
    void shouldConfirmACacheWhileTheClientsWritesAreQueued() {
        launch(16);
        try (CairnClient client = CairnClient.connect(member.context()); KeyValueStore store = client.keyValueStore();
            PrefixCache cache = PrefixCache.open(client, store.createTable("services"), new byte[0], changed -> { })) {
            final long openedNs = System.nanoTime();
            Members.await(() -> System.nanoTime() - openedNs > cache.staleness().toNanos());
            member.relay.roundTripMs(200);
            // On a busy machine the queue may drain before this thread looks.
            Members.await(() -> isConfirmedAheadOfWrites(cache, store));
            member.relay.roundTripMs(0);
        }
    }

    private static boolean isConfirmedAheadOfWrites(final PrefixCache cache, final KeyValueStore store) {
        final List<CompletableFuture<Long>> puts = IntStream.range(0, 240).mapToObj(row -> store.putAsync(new byte[1], value(row))).toList();
        final long queuedNs = System.nanoTime();
        Members.await(() -> System.nanoTime() - queuedNs > cache.staleness().toNanos());
        return !puts.get(puts.size() - 1).isDone();
    }
}

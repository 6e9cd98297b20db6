package io.cairn.engine.security;

import io.cairn.engine.Backup;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.net.tls.TestCa;
import io.cairn.engine.net.tls.TlsSettings;
import io.cairn.engine.node.events.CollectedEvents;
import io.cairn.engine.status.CounterSample;
import io.cairn.engine.status.CountersView;
import io.cairn.engine.status.EngineCounter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Members and clients with certificates, in this process. */
@Timeout(240)
@Tag("full")
final class TlsClusterTest {
    private static final TestCa CA = new TestCa("ca");
    private static final TestCa OTHER_CA = new TestCa("other");
    private static final byte[] KEY = "key".getBytes(UTF_8);
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    private Path dir;

    private final TlsSettings[] files = new TlsSettings[3];
    private final Members members = new Members().cluster(this::configure);

    @BeforeEach
    void issue() {
        CollectedEvents.clear();
        Arrays.setAll(files, id -> CA.member().save(dir, "member-" + id, CA));
    }

    @AfterEach
    void close() {
        members.close();
    }

    private void configure(final ClusterContext cluster) {
        final TlsSettings own = files[EngineInternals.memberId(cluster)];
        cluster.adminHandler((buffer, offset, length, answer) -> answer.complete(KEY));
        if (own != null) {
            cluster.tls(own.caFile(), own.certificateFile(), own.keyFile());
        }
    }

    private CairnClientContext context(final TestCa.Identity identity, final TestCa trusted) {
        final TlsSettings own = identity.save(dir, "client", trusted);
        return members.context().tls(own.caFile(), own.certificateFile(), own.keyFile());
    }

    private CairnClient connect(final String role) {
        return CairnClient.connect(context(CA.issue("CN=app,OU=" + role), CA));
    }

    private static void awaitLog(final int member, final String text) {
        Members.await(() -> CollectedEvents.lines("member " + member + ": ").stream().anyMatch(line -> line.contains(text)));
    }

    private void assertRefused(final CairnClientContext context, final String told, final String logged) {
        final String message = assertThrows(EngineException.class, () -> CairnClient.connect(context).close()).getMessage();
        assertTrue(message.contains(told), message);
        awaitLog(0, logged);
    }

    @Test
    void shouldNameTheCauseOfARefusalToClientAndMember() {
        members.launch(dir, false, 1);
        final TestCa.Identity writer = CA.issue("CN=app,OU=write");
        assertRefused(members.context(), "requires TLS", "refused the client at 127.0.0.1: member 0 requires TLS");
        assertRefused(context(OTHER_CA.issue("CN=app,OU=admin"), CA), "is not signed by a trusted CA", "(issued by 'CN=other')");
        assertRefused(context(writer, OTHER_CA), "(issued by 'CN=ca')", "refused the certificate 'CN=member,OU=member' of this member");
        assertRefused(context(CA.issue("CN=old,OU=read", TestCa.newKeys("EC"), Duration.ofDays(-1), Duration.ofHours(-1)), CA),
            "has expired", "'CN=old,OU=read' of the client at 127.0.0.1 has expired");
        assertRefused(context(CA.member(), CA), "grants no client role", "grants no client role");
        final TlsSettings own = writer.save(dir, "client", CA);
        assertRefused(
            new CairnClientContext().cluster(members.endpoint(0).replace("127.0.0.1", "localhost")).bufferLength(1 << 20)
                .tls(own.caFile(), own.certificateFile(), own.keyFile()),
            "not valid for the member's host name (localhost)", "not valid for the member's host name");
        assertEquals(2, members.counter(0, EngineCounter.TLS_MODE));
        assertEquals(9, TimeUnit.NANOSECONDS.toDays(members.counter(0, EngineCounter.TLS_EXPIRY)));
    }

    @Test
    void shouldNeverFallBackToClearText() {
        members.launch(dir, false, 1);
        members.stop(0);
        files[0] = null;
        assertTrue(assertThrows(EngineException.class, () -> members.launch(0)).getMessage().contains("required TLS at its last start"));
        members.engine(engine -> engine.set("tls.mode", "off")).launch(0);
        assertRefused(context(CA.issue("CN=app,OU=write"), CA), "does not use TLS", "does not use TLS");
    }

    /** The operations by the lowest role that may run them. */
    private Map<String, Map<String, Runnable>> operations(final CairnClient client, final KeyValueStore store) {
        final Map<String, Runnable> admin = new TreeMap<>(Map.of(
            "backup", () -> new Backup(dir.resolve("backup")).take(client),
            "application", () -> client.admin(members.target(0), KEY)));
        // In the order of their numbers, so an admin's DIGEST follows its MARK.
        final long[] mark = {0};
        IntStream.rangeClosed(AdminRequest.MARK, AdminRequest.COMPACTION + 1).forEach(operation -> admin.put("request " + operation, () -> {
            final AdminRequest request = operation == AdminRequest.DIGEST ? AdminRequest.digest(mark[0]) : AdminRequest.withOperation(operation);
            mark[0] = client.administer(members.target(0), request, PATIENCE).join().index();
        }));
        return Map.of(
            "read", Map.of(
                "get", () -> assertArrayEquals(KEY, store.get(KEY)),
                "scan", () -> assertEquals(1, store.scan(KEY, 10).size()),
                "tables", store::tableNames,
                "digest", () -> client.digest(false),
                "status", () -> client.administer(members.target(0), AdminRequest.withOperation(AdminRequest.STATUS), PATIENCE).join(),
                "iterator", () -> {
                    try (RowIterator rows = store.iterate(KeyRange.all())) {
                        assertTrue(rows.hasNext());
                    }
                },
                "watch", () -> {
                    try (ChangeStream changes = client.subscribe(1)) {
                        assertEquals(1, changes.poll((index, term, time, command, offset, length) -> { }, 1, PATIENCE));
                    }
                }),
            "write", Map.of(
                "put", () -> store.put(KEY, KEY),
                "delete", () -> store.delete(new byte[1]),
                "table", () -> store.createTable("t"),
                "sync", store::sync,
                "session", () -> client.newSessionClient("").close()),
            "admin", admin);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldAllowEachRoleExactlyItsOperations(final boolean isSharedMemory) {
        members.launch(dir, isSharedMemory, 1);
        try (KeyValueStore store = members.engine(members.leader()).keyValueStore()) {
            store.put(KEY, KEY);
        }
        final List<String> roles = List.of("read", "write", "admin");
        for (final String role : roles) {
            try (CairnClient client = connect(role); KeyValueStore store = client.keyValueStore()) {
                final long before = members.status(0).lastIndex();
                operations(client, store).forEach((needed, operations) -> operations.forEach((name, operation) -> {
                    if (roles.indexOf(needed) <= roles.indexOf(role)) {
                        operation.run();
                    } else {
                        final String message = assertThrows(RuntimeException.class, operation::run, role + " " + name).getMessage();
                        assertTrue(message.contains("lacks the role") && message.contains("OU=" + needed), role + " " + name + ": " + message);
                    }
                }));
                assertEquals("read".equals(role), before == members.status(0).lastIndex());
            }
        }
        awaitLog(0, "permission denied: the certificate 'CN=app,OU=read' lacks the role for commands");
        awaitLog(0, "permission denied: the certificate 'CN=app,OU=write' lacks the role for backups");
    }

    @Test
    void shouldIgnoreAMemberUntilItHasAMembersCertificateForItsHost() {
        members.launch(dir, false, 3);
        members.leader();
        final Map<String, TestCa.Identity> refused = Map.of(
            "of member 2 lacks the role member", CA.issue("CN=app,OU=admin", TestCa.names("127.0.0.1")),
            "of member 2 is not valid for the member's host name", CA.issue("CN=m,OU=member", TestCa.names("127.0.0.9")),
            "of member 2 is not signed by a trusted CA", OTHER_CA.member());
        refused.forEach((cause, identity) -> {
            members.stop(2);
            identity.save(dir, "member-2", CA);
            CollectedEvents.clear();
            members.launch(2);
            awaitLog(0, cause);
            awaitLog(2, "member 0 refused the certificate");
            try (CairnClient client = connect("write"); KeyValueStore store = client.keyValueStore()) {
                final long index = store.put(KEY, cause.getBytes(UTF_8));
                assertTrue(members.status(2).lastIndex() < index);
                assertEquals(-1, members.status(2).leader());
            }
        });
        CA.member().save(dir, "member-2", CA);
        members.awaitEqualStates();
    }

    /** The name localhost stands for another host here. Losing the quorum does not make the remaining member doubt its list. */
    @Test
    void shouldRefuseAnotherHostsCertificateForASilentMember() {
        members.launch(dir, false, 2);
        final int current = members.leader();
        final int silent = 1 - current;
        members.awaitEqualStates();
        members.stop(silent);
        final long stoppedNs = System.nanoTime();
        Members.await(() -> System.nanoTime() - stoppedNs > TimeUnit.SECONDS.toNanos(2));
        final long authenticated = members.counter(current, EngineCounter.TLS_HANDSHAKES);

        CA.issue("CN=removed,OU=member", TestCa.names("localhost")).save(dir, "member-" + silent, CA);
        members.cluster(cluster -> configure(cluster.member(silent, members.endpoint(silent).replace("127.0.0.1", "localhost")))).launch(silent);
        awaitLog(current, "of member " + silent + " is not valid for the member's host name");
        // A refused peer tries again every second.
        final long refusedNs = System.nanoTime();
        Members.await(() -> {
            assertEquals(authenticated, members.counter(current, EngineCounter.TLS_HANDSHAKES));
            return System.nanoTime() - refusedNs > TimeUnit.SECONDS.toNanos(3);
        });
    }

    /** Neither side knows the other's address, so the handshakes need temporary links. The new member gets a snapshot. */
    @Test
    void shouldAddAMemberAndCarryTheLongestValues() {
        final int port = Members.freePorts(20);
        final IntFunction<StorageEngine> launch = id -> {
            final ClusterContext cluster = new ClusterContext().memberId(id).bootstrap(id == 0).member(0, "127.0.0.1:" + port)
                .member(id, "127.0.0.1:" + (port + 10 * id));
            configure(cluster);
            return StorageEngine.launch(new EngineContext().dataDirectory(dir.resolve("data-" + id)).cluster(cluster));
        };
        final byte[] value = new byte[1_500_000];
        new Random(1).nextBytes(value);
        final TlsSettings own = CA.issue("CN=app,OU=admin").save(dir, "client", CA);
        try (StorageEngine first = launch.apply(0);
            CairnClient client = CairnClient.connect(
                new CairnClientContext().cluster("127.0.0.1:" + port).tls(own.caFile(), own.certificateFile(), own.keyFile()))) {
            Members.await(first::isLeader);
            try (KeyValueStore store = first.keyValueStore()) {
                IntStream.range(0, 4).forEach(i -> store.put(new byte[] {(byte)i}, value));
            }
            first.compact().join();
            OTHER_CA.member().save(dir, "member-1", CA);
            try (StorageEngine second = launch.apply(1); KeyValueStore store = client.keyValueStore()) {
                final AdminRequest add = AdminRequest.change(List.of(new AdminRequest.Edit(MemberChange.ADD, 1, "127.0.0.1:" + (port + 10))), false);
                Members.await(() -> client.administer("127.0.0.1:" + port, add, PATIENCE).join().text().contains("not signed by a trusted CA"));
                CA.member().save(dir, "member-1", CA);
                Members.await(() -> client.administer("127.0.0.1:" + port, add, PATIENCE).join().code() == AdminReply.OK);
                awaitLog(1, "installed a snapshot");
                store.put(KEY, value);
                assertArrayEquals(value, store.get(KEY));
                Members.await(() -> first.digest(false).value() == second.digest(false).value());
                // The client was never told of the new member, except over its open connection.
                Members.await(() -> remoteClients(dir.resolve("data-1")) > 0);
            }
        }
    }

    private static long remoteClients(final Path directory) {
        try (CountersView view = CountersView.open(directory.resolve("counters.dat"))) {
            return view.samples().stream().filter(sample -> sample.counter() == EngineCounter.REMOTE_CLIENTS).mapToLong(CounterSample::value).sum();
        }
    }

    private CairnClientContext contextOf(final String name, final String role) {
        final TlsSettings own = CA.issue("CN=" + name + ",OU=" + role).save(dir, name, CA);
        return members.context().tls(own.caFile(), own.certificateFile(), own.keyFile());
    }

    /** Opens two connections and waits until both are served. They stay open until the client is closed. */
    private static void holdTwoConnections(final CairnClient client) {
        client.newSessionClient("");
        client.newSessionClient("");
    }

    private static void assertNoRoom(final Supplier<CairnClientContext> context, final String key) {
        // A short timeout may end an attempt before the member has answered, so each attempt gets twice as long as the last.
        final int[] seconds = {1};
        Members.await(() -> {
            seconds[0] *= 2;
            final CairnClientContext attempt = context.get().timeout(Duration.ofSeconds(seconds[0]));
            return assertThrows(EngineException.class, () -> CairnClient.connect(attempt)).getMessage().contains("raise " + key);
        });
    }

    @Test
    void shouldKeepRoomForTheOperatorAndLimitAnIdentityOnRequest() {
        members.engine(engine -> engine.set("clients.max", "4").set("clients.identity.max", "2")).launch(dir, false, 1);
        try (CairnClient first = CairnClient.connect(contextOf("first", "write"))) {
            holdTwoConnections(first);
            assertNoRoom(() -> contextOf("first", "write"), "clients.identity.max");
            try (CairnClient second = CairnClient.connect(contextOf("second", "write"))) {
                holdTwoConnections(second);
                assertNoRoom(() -> contextOf("third", "read"), "clients.max");
                try (CairnClient operator = CairnClient.connect(contextOf("operator", "admin")); KeyValueStore store = operator.keyValueStore()) {
                    assertTrue(store.put(KEY, KEY) > 0);
                }
            }
        }
    }

    /** Member 0 is refused for its certificate, and member 1 alone cannot elect a leader. */
    @Test
    void shouldKeepAWatchWhileOneMemberIsRefusedAndAnotherRestarts() {
        members.launch(dir, false, 3);
        try (CairnClient client = connect("write"); ChangeStream changes = client.subscribe(1); KeyValueStore store = client.keyValueStore()) {
            final ChangeStream.Handler ignored = (index, term, time, command, offset, length) -> { };
            final long before = store.put(KEY, KEY);
            Members.await(() -> changes.poll(ignored, 10) >= 0 && changes.nextIndex() > before);
            members.stop(2);
            members.stop(0);
            OTHER_CA.member().save(dir, "member-0", CA);
            members.launch(0);
            final long polledUntilNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(3);
            Members.await(() -> changes.poll(ignored, 10) >= 0 && client.refusal() != null && System.nanoTime() - polledUntilNs > 0);
            members.launch(2);
            final long after = store.put(KEY, KEY);
            Members.await(() -> changes.poll(ignored, 10) >= 0 && changes.nextIndex() > after);
        }
    }

    @Test
    void shouldServeAClientAgainOnceItsCertificateIsReplaced() {
        final TestCa.Identity member = CA.member();
        member.save(dir, "member-0", CA, OTHER_CA);
        members.launch(dir, false, 1);
        try (CairnClient client = CairnClient.connect(context(OTHER_CA.issue("CN=app,OU=write"), CA)); KeyValueStore store = client.keyValueStore()) {
            store.put(KEY, KEY);
            member.save(dir, "member-0", CA);
            Members.await(() -> client.refusal() != null);
            final CompletableFuture<Long> waiting = store.putAsync(KEY, new byte[1]);
            CA.issue("CN=app,OU=write").save(dir, "client", CA);
            waiting.join();
            assertNull(client.refusal());

            TestCa.write(files[0].keyFile(), "half");
            awaitLog(0, "the previous certificates stay in use");
            Members.await(() -> members.counter(0, EngineCounter.TLS_CERTIFICATE_PROBLEM) == 1);
            connect("read").close();
        }
    }
}

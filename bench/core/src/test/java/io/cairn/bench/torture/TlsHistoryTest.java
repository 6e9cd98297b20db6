package io.cairn.bench.torture;

import io.aeron.driver.Configuration;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.RecordingRelay;
import io.cairn.engine.history.LinearizabilityChecker;
import io.cairn.engine.history.Operation;
import io.cairn.engine.history.Verdict;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.tls.TestCa;
import io.cairn.engine.net.tls.TlsSettings;
import io.cairn.engine.status.EngineCounter;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Clients read and write throughout, while a cluster on a lossy network moves to TLS and changes its CA. */
@Timeout(400)
@Tag("full")
final class TlsHistoryTest {
    private static final int MEMBERS = 3;
    private static final int KEYS = 8;
    private static final SharedSecret SECRET = new SharedSecret("a secret of sufficient length".getBytes(UTF_8));

    @TempDir
    private Path dir;

    private final TestCa oldCa = new TestCa("old");
    private final TestCa newCa = new TestCa("new");
    private final Members members = new Members();
    private final Queue<Operation> history = new ConcurrentLinkedQueue<>();
    private final AtomicLong answered = new AtomicLong();
    private final List<Worker> workers = new ArrayList<>();
    private final TestCa.Identity[] identities = new TestCa.Identity[MEMBERS + 1];
    private final TlsSettings[] files = new TlsSettings[MEMBERS + 1];
    private RecordingRelay relay;

    @AfterEach
    void close() {
        CloseHelper.closeAll(workers);
        CloseHelper.closeAll(members, relay);
    }

    private int port(final int id) {
        return Endpoints.port(members.endpoint(id));
    }

    private String relayed(final int id) {
        return RecordingRelay.ADDRESS + ":" + port(id);
    }

    /** Gives every member, and last the clients, the bundle and, unless the issuer is null, a new certificate. */
    private void distribute(final TestCa issuer, final TestCa... bundle) {
        for (int id = 0; id <= MEMBERS; id++) {
            identities[id] = issuer == null ? identities[id] : id == MEMBERS ? issuer.issue("CN=app,OU=write") : issuer.member();
            files[id] = identities[id].save(dir, "peer-" + id, bundle);
        }
    }

    /** The log's term buffer holds a few values, so a slow follower causes back pressure. */
    private void configure(final String mode, final boolean hasSecret, final long electionMs) {
        final int[] next = {0};
        members.cluster(cluster -> {
            IntStream.range(0, MEMBERS).forEach(id -> cluster.member(id, relayed(id)));
            cluster.authenticator(hasSecret ? SECRET : null);
            final TlsSettings own = files[next[0]++ % MEMBERS];
            if (!"off".equals(mode)) {
                cluster.tls(own.caFile(), own.certificateFile(), own.keyFile());
            }
        });
        members.engine(engine -> engine.set("tls.mode", mode).set("cluster.bind", "127.0.0.1").set("wal.record.max", "24k")
            .set("cluster.log.term", "256k").set("clients.max", "200").set("reply.ring.size", "256k").set("client.inflight.max", "256")
            .set("cluster.election.timeout.min", electionMs + "ms").set("cluster.election.timeout.max", 2 * electionMs + "ms"));
    }

    private void launch() throws IOException {
        members.launch(dir, false, MEMBERS);
        relay = new RecordingRelay(IntStream.range(0, MEMBERS).flatMap(id -> IntStream.range(port(id), port(id) + 4)).boxed().toList());
    }

    private CairnClientContext context(final boolean usesTls) {
        final CairnClientContext context = new CairnClientContext().bufferLength(1 << 20).timeout(Duration.ofSeconds(60))
            .cluster(IntStream.range(0, MEMBERS).mapToObj(this::relayed).collect(Collectors.joining(",")));
        final TlsSettings own = files[MEMBERS];
        return usesTls ? context.tls(own.caFile(), own.certificateFile(), own.keyFile()) : context.authenticator(SECRET);
    }

    private void awaitProgress() {
        final long before = answered.get();
        Members.await(() -> answered.get() > before + 40);
    }

    private void rollingRestart() {
        for (int id = 0; id < MEMBERS; id++) {
            members.restart(id);
            awaitCaughtUp(id);
        }
    }

    private void awaitCaughtUp(final int id) {
        awaitProgress();
        final long index = members.status(members.leader()).commitIndex();
        Members.await(() -> members.status(id).appliedIndex() >= index);
    }

    private long sum(final EngineCounter counter) {
        return IntStream.range(0, MEMBERS).mapToLong(id -> members.counter(id, counter)).sum();
    }

    private void awaitTimeToExpiry(final long days) {
        Members.await(() -> IntStream.range(0, MEMBERS)
            .allMatch(id -> TimeUnit.NANOSECONDS.toDays(members.counter(id, EngineCounter.TLS_EXPIRY)) == days));
    }

    @Test
    void shouldStayLinearizableThroughMigrationLossAndARotationOfTheCa() throws IOException {
        distribute(oldCa, oldCa);
        configure("off", true, 600);
        launch();
        final Random loss = new Random(1);
        relay.drop(port -> loss.nextInt(100) < 2);
        workers.addAll(List.of(new Worker(0, false), new Worker(1, false)));
        awaitProgress();

        configure("accept", true, 600);
        rollingRestart();
        workers.addAll(List.of(new Worker(2, true), new Worker(3, true), new Worker(4, true)));
        awaitProgress();
        assertTrue(sum(EngineCounter.CLEAR_TEXT_PEERS) > 0);
        workers.get(0).close();
        workers.get(1).close();
        Members.await(() -> sum(EngineCounter.CLEAR_TEXT_PEERS) == 0);
        configure("require", false, 600);
        rollingRestart();

        // The leader's log stream to this follower is blocked until its publication is no longer connected.
        final int follower = (members.leader() + 1) % MEMBERS;
        final long handshakes = members.counter(follower, EngineCounter.TLS_HANDSHAKES);
        final long healNs = System.nanoTime() + Configuration.publicationConnectionTimeoutNs() * 5 / 4;
        relay.drop(port -> port == port(follower) + 2 && System.nanoTime() - healNs < 0 || loss.nextInt(100) < 2);
        Members.await(() -> System.nanoTime() - healNs > 0 && members.counter(follower, EngineCounter.TLS_HANDSHAKES) > handshakes);
        awaitCaughtUp(follower);

        final TestCa shortLived = new TestCa("short-lived", newCa, Duration.ofDays(5));
        distribute(null, oldCa, newCa);
        awaitProgress();
        distribute(shortLived, oldCa, newCa);
        awaitTimeToExpiry(4);
        final long handshakesBefore = sum(EngineCounter.TLS_HANDSHAKES);
        distribute(null, newCa);
        Members.await(() -> sum(EngineCounter.TLS_HANDSHAKES) > handshakesBefore + 2 * MEMBERS);
        IntStream.range(0, MEMBERS).forEach(this::awaitCaughtUp);
        Members.await(() -> sum(EngineCounter.TLS_KEY_UPDATES) > 0);
        awaitProgress();

        CloseHelper.closeAll(workers);
        members.awaitEqualStates();
        final Verdict verdict = new LinearizabilityChecker(LinearizabilityChecker.BUDGET_DEFAULT).check(List.copyOf(history));
        assertEquals(Verdict.Answer.LINEARIZABLE, verdict.answer(), verdict::toString);
        assertEquals(answered.get(), history.size(), "every operation is answered");
    }

    /** Each call opens a connection of its own, with a handshake. On a quiet machine, set the property to the default of 300. */
    @Tag("soak")
    @Test
    void shouldHoldNoElectionWhileAHundredClientsReconnect() throws IOException {
        distribute(oldCa, oldCa);
        configure("require", false, Long.getLong("cairn.test.network.election.ms", 2_000));
        launch();
        workers.add(new Worker(0, true));
        awaitProgress();
        final int leader = members.leader();
        final long term = members.status(leader).term();
        final long handshakes = members.counter(leader, EngineCounter.TLS_HANDSHAKES);
        try (CairnClient client = CairnClient.connect(context(true).bufferLength(1 << 16).inFlightMax(16))) {
            for (int round = 0; round < 2; round++) {
                final List<CompletableFuture<AdminReply>> calls = IntStream.range(0, 100)
                    .mapToObj(
                    i -> client.administer(relayed(leader), AdminRequest.withOperation(AdminRequest.STATUS), Duration.ofSeconds(90))).toList();
                calls.forEach(call -> assertEquals(term, call.join().status().term()));
            }
        }
        awaitProgress();
        Members.await(() -> members.counter(leader, EngineCounter.TLS_HANDSHAKES) >= handshakes + 200);
        IntStream.range(0, MEMBERS).forEach(id -> assertEquals(term, members.status(id).term()));
    }

    /** One client, which puts, swaps and gets values of up to 10 KB. The history has only their unique beginnings. */
    private final class Worker implements AutoCloseable {
        private final int id;
        private final Random random;
        private final CairnClient client;
        private final Thread thread = new Thread(this::run);
        private volatile boolean isStopped;

        private Worker(final int id, final boolean usesTls) {
            this.id = id;
            random = new Random(id);
            client = CairnClient.connect(context(usesTls));
            thread.start();
        }

        private void run() {
            try (KeyValueStore store = client.keyValueStore()) {
                final String[] seen = new String[KEYS];
                for (int i = 0; !isStopped; i++) {
                    final int key = random.nextInt(KEYS);
                    final Operation.Kind kind = List.of(Operation.Kind.GET, Operation.Kind.PUT, Operation.Kind.CAS).get(random.nextInt(3));
                    final Operation operation = perform(store, kind, "k" + key, seen[key], kind == Operation.Kind.GET ? null : id + "-" + i);
                    seen[key] = kind == Operation.Kind.GET ? operation.result() : operation.value();
                    history.add(operation);
                    LockSupport.parkNanos(2_000_000);
                }
            }
        }

        private Operation perform(final KeyValueStore store, final Operation.Kind kind, final String key, final String expected, final String value) {
            final long startNs = System.nanoTime();
            String result = null;
            Boolean success = null;
            Operation.Outcome outcome = Operation.Outcome.OK;
            try {
                switch (kind) {
                    case PUT -> store.put(key.getBytes(UTF_8), padded(value));
                    case CAS -> success = store.compareAndSet(key.getBytes(UTF_8), padded(expected), padded(value));
                    default -> {
                        final byte[] found = store.get(key.getBytes(UTF_8));
                        result = found == null ? null : new String(found, UTF_8).strip();
                    }
                }
                answered.incrementAndGet();
            } catch (final KeyValueException ex) {
                outcome = Operation.Outcome.UNKNOWN;
            }
            return new Operation(id, kind, key, expected, value, 0, startNs, System.nanoTime(), outcome, result, success);
        }

        private static byte[] padded(final String value) {
            return value == null ? null : (value + " ".repeat(Math.floorMod(value.hashCode() * 7_919, 10_000))).getBytes(UTF_8);
        }

        @Override
        public void close() {
            isStopped = true;
            Members.await(() -> !thread.isAlive());
            client.close();
        }
    }
}

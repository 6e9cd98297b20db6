package io.cairn.engine.cli;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.net.tls.TestCa;
import io.cairn.engine.net.tls.TlsSettings;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.pipeline.report.TransferCounts;
import io.cairn.fsm.command.RowDigest;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.wal.ReleaseBuild;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

/**
 * Three processes of the previous release are replaced one at a time, while a client of each release writes and another watches. Snapshots travel
 * between the two programs both ways.
 */
@Timeout(600)
final class RollingUpgradeTest {
    static final String PREVIOUS_RELEASE = "ece8f94f";

    private static final int PREVIOUS_LEVEL = FeatureLevel.CHECKED_WRITES;
    private static final int MEMBERS = 3;
    /** This member sends logical increments. The others send their files, which the receiver must be able to read. */
    private static final int SENDER_OF_INCREMENTS = 1;
    private static final int FIRST_WRITES = 400;
    private static final int WRITES_PER_STEP = 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(120);
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(5);

    private final CairnProcess[] processes = new CairnProcess[MEMBERS];
    private final int port = Members.freePorts(10 * MEMBERS);
    private final List<String> endpoints = IntStream.range(0, MEMBERS).mapToObj(id -> "127.0.0.1:" + (port + 10 * id)).toList();
    private final String cluster = String.join(",", endpoints);
    @TempDir
    private Path scratch;
    private CairnClient client;
    private List<String> memberOptions;
    private List<String> clientOptions;
    private CairnProcess releasedWriter;
    private CairnProcess releasedWatcher;
    private final List<CompletableFuture<Void>> writers = new ArrayList<>();
    private final List<CompletableFuture<Void>> watchers = new ArrayList<>();
    /** The kind and the key of each change that the watcher of each release has seen. */
    private final List<String> seenByCurrent = Collections.synchronizedList(new ArrayList<>());
    private final List<String> seenByReleased = Collections.synchronizedList(new ArrayList<>());
    private volatile boolean isWatching = true;
    private volatile boolean isWriting = true;
    private volatile int acknowledged;
    private volatile int acknowledgedToReleased;

    @AfterEach
    void stop() throws InterruptedException {
        isWriting = false;
        isWatching = false;
        if (client != null) {
            client.close();
        }
        for (final CairnProcess process : Stream.concat(Stream.of(releasedWriter, releasedWatcher), Stream.of(processes)).toList()) {
            if (process != null) {
                process.close();
                process.await();
            }
        }
    }

    @Test
    @Tag("full")
    void shouldKeepAndDeliverEveryWriteWithTls() throws IOException, InterruptedException {
        final TestCa authority = new TestCa("authority");
        final TlsSettings admin = authority.issue("CN=operator,OU=admin").save(scratch, "admin", authority);
        memberOptions = options(authority.member().save(scratch, "member", authority));
        clientOptions = options(admin);
        roll(new CairnClientContext().tls(admin.caFile(), admin.certificateFile(), admin.keyFile()));
    }

    @Test
    @Tag("soak")
    void shouldKeepAndDeliverEveryWriteWithASecret() throws IOException, InterruptedException {
        final Path secret = Files.writeString(Files.createTempFile(scratch, "secret", ""), "a secret of sufficient length");
        memberOptions = List.of("--secret-file", secret.toString());
        clientOptions = memberOptions;
        roll(new CairnClientContext().authenticator(SharedSecret.ofFile(secret)));
    }

    private static List<String> options(final TlsSettings tls) {
        return List.of("--cacert", tls.caFile().toString(), "--cert", tls.certificateFile().toString(), "--key", tls.keyFile().toString());
    }

    private void roll(final CairnClientContext context) throws IOException, InterruptedException {
        final String released = ReleaseBuild.classPath(PREVIOUS_RELEASE);
        final String current = System.getProperty("java.class.path");
        for (int id = 0; id < MEMBERS; id++) {
            start(id, released);
        }
        for (final CairnProcess process : processes) {
            assertNotNull(process.readLine(), process.errors());
        }
        client = CairnClient.connect(context.cluster(cluster).timeout(TIMEOUT));
        releasedWriter = CairnProcess.start(scratch, Map.of("CAIRN_CLASSPATH", released), asClient("kv", "batch"));
        releasedWatcher = CairnProcess.start(
            scratch, Map.of("CAIRN_CLASSPATH", released), with(clientOptions, "watch", "--from", "1", "--cluster", cluster));
        writers.addAll(List.of(inThread(this::write), inThread(this::writeAsReleased)));
        watchers.addAll(List.of(inThread(this::watch), inThread(this::watchAsReleased)));
        await("the first writes", () -> acknowledged >= FIRST_WRITES);
        checkQueries();

        assertTrue(restartBehindTheLog(2, current, 0).snapshotsInstalled() > 0, "files from the old program to the new one");
        assertTrue(restartBehindTheLog(1, released, 2).snapshotsInstalled() > 0, "files from the new program to the old one");
        assertTrue(restartBehindTheLog(0, current, SENDER_OF_INCREMENTS).incrementsInstalled() > 0,
            () -> "an increment from the old program" + logs());
        for (int id = 0; id < MEMBERS; id++) {
            snapshot(id);
            assertEquals(PREVIOUS_LEVEL, status(id).configuration().featureLevel(), "the highest level that member 1 knows");
        }
        cli(asClient("cluster", "digest"));

        lead(0);
        checkQueries();
        terminate(1);
        start(1, current);
        assertNotNull(processes[1].readLine(), processes[1].errors());
        for (int id = 0; id < MEMBERS; id++) {
            final int member = id;
            await("the feature level of member " + id, () -> status(member).configuration().featureLevel() == FeatureLevel.CURRENT);
            snapshot(id);
        }
        awaitWrites();
        checkResult();
    }

    private void checkQueries() {
        try (KeyValueStore store = client.keyValueStore()) {
            assertTrue(store.count() > FIRST_WRITES);
            assertArrayEquals(value(1), store.multiGet(List.of(key(0), key(1))).get(1));
            assertArrayEquals(value(1), store.transaction(tx -> tx.multiGet(List.of(key(0), key(1)))).get(1));
            assertTrue(store.sync() > FIRST_WRITES);
            try (RowIterator rows = store.iterate(KeyRange.all().from(key(0))); KeyValueStore pinned = store.pin()) {
                IntStream.range(0, FIRST_WRITES).forEach(i -> assertArrayEquals(value(i), rows.next().value()));
                IntStream.range(0, FIRST_WRITES).parallel().forEach(i -> assertArrayEquals(value(i), pinned.get(key(i))));
            }
        }
    }

    /** Returns a batch that checks the first row, and that there is no row {@code i}. */
    private static WriteBatch checkedByDigests(final int i) {
        final RowDigest digests = new RowDigest().seed(i, -i);
        final UnsafeBuffer first = new UnsafeBuffer(key(0));
        final UnsafeBuffer from = new UnsafeBuffer(key(i));
        final UnsafeBuffer to = new UnsafeBuffer(key(i + 1));
        final byte[] value = value(0);
        return new WriteBatch()
            .ifDigest(0, first, 0, first.capacity(), digests, digests.ofValue(value, 0, value.length), value.length, RowDigest.ANY_EXPIRY)
            .ifRange(0, from, 0, from.capacity(), to, 0, to.capacity(), digests, new RowDigest.Range());
    }

    private void checkWatchers() throws InterruptedException {
        awaitWatchers();
        isWatching = false;
        releasedWatcher.terminate();
        releasedWatcher.await();
        watchers.forEach(CompletableFuture::join);
        assertEquals(seenByCurrent, seenByReleased);
        assertEquals(
            IntStream.range(0, acknowledged).boxed().flatMap(i -> Stream.of("put " + text(key(i)), "increment count")).toList(),
            seenByCurrent.stream().filter(change -> !change.startsWith("put released/")).toList());
        assertEquals(
            IntStream.range(0, acknowledgedToReleased).mapToObj(i -> "put released/" + i).toList(),
            seenByCurrent.stream().filter(change -> change.startsWith("put released/")).toList());
    }

    private void checkResult() throws IOException, InterruptedException {
        isWriting = false;
        writers.forEach(CompletableFuture::join);
        checkWatchers();
        try (KeyValueStore store = client.keyValueStore()) {
            assertEquals(acknowledged, store.increment(bytes("count"), 0));
            final List<CompletableFuture<byte[]>> values = IntStream.range(0, acknowledged).mapToObj(i -> store.getAsync(key(i))).toList();
            for (int i = 0; i < acknowledged; i++) {
                assertArrayEquals(value(i), values.get(i).join(), "write " + i);
            }
            assertEquals(acknowledged + acknowledgedToReleased + 1, store.count());
        }
        cli(asClient("compact"));
        cli(asClient("cluster", "digest"));
        for (int id = 0; id < MEMBERS; id++) {
            terminate(id);
            cli("snapshot", "verify", directory(id).toString());
        }
    }

    private static byte[] bytes(final String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(final byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    /** Ascending, so that an increment is smaller than the state. */
    private static byte[] key(final int i) {
        return bytes("order/" + (1_000_000 + i));
    }

    /** The first values are the longest, and none compress, so that the state stays larger than an increment however long a step takes. */
    private static byte[] value(final int i) {
        final byte[] noise = new byte[i < FIRST_WRITES ? 300 : 12];
        new SplittableRandom(i).nextBytes(noise);
        return Base64.getEncoder().encode(noise);
    }

    /** Plain puts, checked batches and transactions that count take turns. The counter shows a write that was applied twice. */
    private void write() {
        try (KeyValueStore store = client.keyValueStore()) {
            for (int i = 0; isWriting; i++) {
                switch (i % 3) {
                    case 0 -> store.put(key(i), value(i));
                    case 1 -> assertTrue(store.write(checkedByDigests(i).put(key(i), value(i))).isApplied());
                    default -> assertEquals(i, countAndPut(store, i));
                }
                assertEquals(i + 1, store.increment(bytes("count"), 1));
                acknowledged = i + 1;
                LockSupport.parkNanos(PAUSE_NS);
            }
        }
    }

    /** Returns the number of the rows that were written before row {@code i}. */
    private static long countAndPut(final KeyValueStore store, final int i) {
        return store.transaction(tx -> {
            final long count = tx.count(KeyRange.prefix(bytes("order/")));
            tx.put(key(i), value(i));
            return count;
        });
    }

    private void writeAsReleased() {
        try {
            for (int i = 0; isWriting; i++) {
                releasedWriter.send("put\treleased/" + i + "\tvalue\n");
                final String answer = releasedWriter.readLine();
                assertTrue(answer != null && answer.startsWith("OK"), answer + releasedWriter.errors());
                acknowledgedToReleased = i + 1;
                LockSupport.parkNanos(PAUSE_NS);
            }
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    private void watch() {
        final KeyValueChanges changes =
            new KeyValueChanges(change -> seenByCurrent.add(change.kind().name().toLowerCase(Locale.ROOT) + " " + text(change.key())));
        try (ChangeStream stream = client.subscribe(1)) {
            while (isWatching) {
                final int passed = stream.poll(changes, 100, Duration.ofMillis(100));
                assertTrue(passed >= 0, "the stream ended with " + passed);
            }
        }
    }

    /** A line has the position, the kind, the table and the key. */
    private void watchAsReleased() {
        try {
            for (String line = releasedWatcher.readLine(); line != null; line = releasedWatcher.readLine()) {
                final String[] fields = line.split("\t");
                seenByReleased.add(fields[1] + " " + fields[3]);
            }
            assertFalse(isWatching, releasedWatcher.errors());
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    private static CompletableFuture<Void> inThread(final Runnable work) {
        return CompletableFuture.runAsync(work, task -> new Thread(task, "load").start());
    }

    private String[] asClient(final String... arguments) {
        return with(clientOptions, with(List.of("--cluster", cluster, "--timeout", TIMEOUT.toSeconds() + "s"), arguments));
    }

    private static String[] with(final List<String> options, final String... arguments) {
        return Stream.concat(Stream.of(arguments), options.stream()).toArray(String[]::new);
    }

    /** Stops a member until the leader has compacted the entries that it needs next. @return the member's transfers once it has caught up. */
    private TransferCounts restartBehindTheLog(final int id, final String classPath, final int leader) throws IOException, InterruptedException {
        lead(leader);
        snapshot(leader);
        snapshot(id);
        terminate(id);
        final long nextIndex = status(leader).lastIndex() + 1;
        await("member " + leader + " compacts its log", () -> {
            awaitWrites();
            compact(leader);
            return status(leader).firstIndex() > nextIndex;
        });
        // The sender's newest snapshot is then an increment on a compacted one.
        snapshot(leader);
        start(id, classPath);
        assertNotNull(processes[id].readLine(), processes[id].errors());
        final long commitIndex = status(leader).commitIndex();
        await("member " + id + " catches up", () -> status(id).appliedIndex() >= commitIndex);
        // The Applier serves the installed state before the Snapshotter counts it, which may first wait for an fsync.
        await("member " + id + " counts its transfer", () -> {
            final TransferCounts counts = status(id).transfers();
            return counts.snapshotsInstalled() + counts.incrementsInstalled() > 0;
        });
        assertEquals(leader, status(id).leader());
        return status(id).transfers();
    }

    private void start(final int id, final String classPath) throws IOException {
        final String members = IntStream.range(0, MEMBERS).mapToObj(i -> i + "=" + endpoints.get(i)).collect(Collectors.joining(","));
        processes[id] = CairnProcess.start(scratch, Map.of("CAIRN_CLASSPATH", classPath), with(memberOptions,
            "node", "--id", Integer.toString(id), "--members", members,
            "--data-dir", directory(id).toString(), "--profile", "small", "--bootstrap", "--set", "wal.segment.size=64k",
            "--set", "wal.record.max=4k", "--set", "log.trailing.entries=0", "--set", "cluster.snapshot.increments=" + (id == SENDER_OF_INCREMENTS),
            // A busy machine must not elect another sender.
            "--set", "cluster.election.timeout.min=3s", "--set", "cluster.election.timeout.max=4s"));
    }

    private void terminate(final int id) throws IOException, InterruptedException {
        processes[id].terminate();
        final int code = processes[id].await();
        assertEquals(0, code, processes[id].errors());
    }

    private void lead(final int id) {
        await("member " + id + " leads", () -> {
            final int leader = status(id).leader();
            if (leader >= 0 && leader != id) {
                ask(leader, AdminRequest.transfer(id));
            }
            return leader == id;
        });
    }

    private void snapshot(final int id) {
        awaitWrites();
        final AdminReply reply = ask(id, AdminRequest.withOperation(AdminRequest.SNAPSHOT));
        assertEquals(AdminReply.OK, reply.code(), reply.text());
    }

    private void compact(final int id) {
        ask(id, AdminRequest.withOperation(AdminRequest.COMPACT));
        await("member " + id + " compacts", () -> ask(id, AdminRequest.withOperation(AdminRequest.COMPACTION)).code() != AdminReply.TRY_AGAIN);
        final AdminReply reply = ask(id, AdminRequest.withOperation(AdminRequest.COMPACTION));
        assertEquals(AdminReply.OK, reply.code(), reply.text());
    }

    private MemberStatus status(final int id) {
        return ask(id, AdminRequest.withOperation(AdminRequest.STATUS)).status();
    }

    private AdminReply ask(final int id, final AdminRequest request) {
        return client.administer(endpoints.get(id), request, TIMEOUT)
            .exceptionally(failure -> fail("member " + id + " does not answer" + logs(), failure)).join();
    }

    private void cli(final String... arguments) {
        final CliRun run = CliRun.of(arguments);
        assertEquals(0, run.code, () -> run.out + run.err + logs());
    }

    private Path directory(final int id) {
        return scratch.resolve("member-" + id);
    }

    private void awaitWrites() {
        final int target = acknowledged + WRITES_PER_STEP;
        final int releasedTarget = acknowledgedToReleased + WRITES_PER_STEP;
        await("writes", () -> acknowledged >= target && acknowledgedToReleased >= releasedTarget);
        awaitWatchers();
    }

    /** Once the watchers have passed the snapshots so far, the next one cannot take the last copy of an entry that they need. */
    private void awaitWatchers() {
        final int changes = 2 * acknowledged + acknowledgedToReleased;
        await("the watchers", () -> seenByCurrent.size() >= changes && seenByReleased.size() >= changes);
    }

    private void await(final String what, final BooleanSupplier condition) {
        final long deadlineNs = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            Stream.concat(writers.stream(), watchers.stream()).filter(CompletableFuture::isCompletedExceptionally)
                .forEach(failed -> fail("a client failed" + logs(), failed.handle((none, failure) -> failure).join()));
            assertTrue(System.nanoTime() - deadlineNs < 0, () -> "timed out: " + what + logs());
            LockSupport.parkNanos(4 * PAUSE_NS);
        }
    }

    private String logs() {
        final StringBuilder text = new StringBuilder();
        for (int id = 0; id < MEMBERS; id++) {
            try {
                text.append("\nmember ").append(id).append(":\n").append(processes[id].errors());
            } catch (final IOException ex) {
                throw new UncheckedIOException(ex);
            }
        }
        return text.toString();
    }
}

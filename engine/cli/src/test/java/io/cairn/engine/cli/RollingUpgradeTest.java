package io.cairn.engine.cli;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.pipeline.report.TransferCounts;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.ReleaseBuild;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

/** Three processes of an earlier release are replaced one at a time while a client writes. Snapshots travel between the two programs both ways. */
@Tag("full")
@Timeout(600)
final class RollingUpgradeTest {
    private static final String RELEASE = "c1a055e0";
    private static final int RELEASE_FEATURE_LEVEL = 1;
    private static final int RELEASE_SNAPSHOT_FORMAT = 2;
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
    private CompletableFuture<Void> writer = new CompletableFuture<>();
    private volatile boolean isWriting = true;
    private volatile int acknowledged;

    @AfterEach
    void stop() throws InterruptedException {
        isWriting = false;
        if (client != null) {
            client.close();
        }
        for (final CairnProcess process : processes) {
            if (process != null) {
                process.close();
                process.await();
            }
        }
    }

    @Test
    void shouldKeepEveryWriteAndUseTheNewFormatOnlyAfterTheLastMember() throws IOException, InterruptedException {
        final String released = ReleaseBuild.classPath(RELEASE);
        final String current = System.getProperty("java.class.path");
        for (int id = 0; id < MEMBERS; id++) {
            start(id, released);
        }
        for (final CairnProcess process : processes) {
            assertNotNull(process.readLine(), process.errors());
        }
        client = CairnClient.connect(new CairnClientContext().cluster(cluster).timeout(TIMEOUT));
        writer = CompletableFuture.runAsync(this::write, task -> new Thread(task, "writer").start());
        await("the first writes", () -> acknowledged >= FIRST_WRITES);

        assertTrue(restartBehindTheLog(2, current, 0).snapshotsInstalled() > 0, "files from the old program to the new one");
        assertTrue(restartBehindTheLog(1, released, 2).snapshotsInstalled() > 0, "files from the new program to the old one");
        assertTrue(restartBehindTheLog(0, current, SENDER_OF_INCREMENTS).incrementsInstalled() > 0, "an increment from the old program");
        for (int id = 0; id < MEMBERS; id++) {
            snapshot(id);
            assertEquals(RELEASE_FEATURE_LEVEL, status(id).configuration().featureLevel());
            assertEquals(Set.of(RELEASE_SNAPSHOT_FORMAT), formats(id), "member " + id);
        }
        cli("cluster", "digest", "--cluster", cluster);

        lead(0);
        terminate(1);
        start(1, current);
        assertNotNull(processes[1].readLine(), processes[1].errors());
        for (int id = 0; id < MEMBERS; id++) {
            final int member = id;
            await("the feature level of member " + id, () -> status(member).configuration().featureLevel() == FeatureLevel.CURRENT);
            snapshot(id);
            assertTrue(formats(id).contains(SnapshotManifest.FORMAT_VERSION), "member " + id);
        }
        checkResult();
    }

    private void checkResult() throws IOException, InterruptedException {
        isWriting = false;
        writer.join();
        try (KeyValueStore store = client.keyValueStore()) {
            assertEquals(acknowledged, store.increment(bytes("count"), 0));
            final List<CompletableFuture<byte[]>> values = IntStream.range(0, acknowledged).mapToObj(i -> store.getAsync(key(i))).toList();
            for (int i = 0; i < acknowledged; i++) {
                assertArrayEquals(value(i), values.get(i).join(), "write " + i);
            }
        }
        cli("compact", "--cluster", cluster);
        cli("cluster", "digest", "--cluster", cluster);
        for (int id = 0; id < MEMBERS; id++) {
            terminate(id);
            assertEquals(Set.of(SnapshotManifest.FORMAT_VERSION), formats(id), "member " + id + " after a compaction");
            cli("snapshot", "verify", directory(id).toString());
        }
    }

    private static byte[] bytes(final String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Ascending, so that an increment is smaller than the state. */
    private static byte[] key(final int i) {
        return bytes("order/" + (1_000_000 + i));
    }

    private static byte[] value(final int i) {
        return bytes(("{\"order\":" + i + ",\"state\":\"open\"}").repeat(12));
    }

    /** The counter shows a write that was applied twice. */
    private void write() {
        try (KeyValueStore store = client.keyValueStore()) {
            for (int i = 0; isWriting; i++) {
                store.put(key(i), value(i));
                assertEquals(i + 1, store.increment(bytes("count"), 1));
                acknowledged = i + 1;
                LockSupport.parkNanos(PAUSE_NS);
            }
        }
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
        processes[id] = CairnProcess.start(scratch, Map.of("CAIRN_CLASSPATH", classPath), "node", "--id", Integer.toString(id), "--members", members,
            "--data-dir", directory(id).toString(), "--profile", "small", "--bootstrap", "--set", "wal.segment.size=64k",
            "--set", "wal.record.max=4k", "--set", "log.trailing.entries=0", "--set", "cluster.snapshot.increments=" + (id == SENDER_OF_INCREMENTS),
            // A busy machine must not elect another sender.
            "--set", "cluster.election.timeout.min=3s", "--set", "cluster.election.timeout.max=4s");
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

    /** The formats of a member's published snapshots. */
    private Set<Integer> formats(final int id) throws IOException {
        final Set<Integer> formats = new TreeSet<>();
        try (Stream<Path> snapshots = Files.list(directory(id).resolve("snapshots"))) {
            for (final Path snapshot : snapshots.filter(path -> path.getFileName().toString().matches("[0-9-]+")).toList()) {
                try {
                    Files.readAllLines(snapshot.resolve(SnapshotManifest.FILE_NAME)).stream().filter(line -> line.startsWith("format="))
                        .forEach(line -> formats.add(Integer.valueOf(line.substring("format=".length()))));
                } catch (final NoSuchFileException removed) {
                    assertTrue(Files.notExists(snapshot), snapshot + " has no manifest");
                }
            }
        }
        return formats;
    }

    private void awaitWrites() {
        final int target = acknowledged + WRITES_PER_STEP;
        await("writes", () -> acknowledged >= target);
    }

    private void await(final String what, final BooleanSupplier condition) {
        final long deadlineNs = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            if (writer.isCompletedExceptionally()) {
                fail("the writer failed" + logs(), writer.handle((none, failure) -> failure).join());
            }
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

package io.cairn.engine.cli;

import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.StableLeader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
@Timeout(180)
final class ClusterInspectionTest {
    @TempDir
    Path dir;

    private final Members members = new Members();

    @AfterEach
    void close() {
        members.close();
    }

    private CliRun cluster(final String... words) {
        return CliRun.of(Stream.of(List.of("cluster"), List.of(words), List.of("--cluster", members.endpoint(0), "--timeout", "20s"))
            .flatMap(List::stream).toArray(String[]::new));
    }

    @Test
    void shouldShowWhatDiffersAndFailADigestWithoutAMember() {
        final AtomicInteger launched = new AtomicInteger();
        members.engine(engine -> {
            final boolean isLast = launched.getAndIncrement() == 2;
            StableLeader.configure(engine);
            engine.stateMachine("counter", CustomMachineToolsTest.Counter::new).set("durability", isLast ? "group" : "os")
                .set("session.timeout", isLast ? "60000ms" : "60s").set("cluster.bind", isLast ? "127.0.0.1" : "");
        }).launch(dir, false, 3);
        members.leader();
        members.awaitEqualStates();
        final String status = cluster("status").out;
        assertEquals(
            List.of("setting durability differs: os on [0, 1], group on [2]"), status.lines().filter(line -> line.startsWith("setting")).toList());
        assertEquals(3, status.lines().filter(line -> line.matches(".* - +counter")).count(), status);
        assertTrue(cluster("status", "--json").out.contains("\"durability\": {\"0\": \"os\", \"1\": \"os\", \"2\": \"group\"}"));
        assertEquals(0, cluster("digest").code);

        members.stop(2);
        members.leader();
        final CliRun digest = cluster("digest");
        assertEquals(1, digest.code);
        assertTrue(digest.err.startsWith("cairn: no digest from member 2,"), digest.err);
    }

    @Test
    void shouldDigestALargeStateOnlyWhenAsked() {
        members.engine(engine -> engine.set("state.memory.max", "128m")).launch(dir, false, 1);
        try (KeyValueStore store = members.engine(members.leader()).keyValueStore()) {
            assertTrue(cluster("status").out.contains("@"));
            IntStream.range(0, 400).forEach(key -> store.put(Integer.toString(key).getBytes(UTF_8), new byte[50_000]));
        }
        Members.await(() -> !cluster("status").out.contains("@"));
        assertTrue(cluster("status", "--digest").out.contains("@"));
    }

    @Test
    void shouldChangeNothingWhenTheEndpointsBelongToTwoClusters() {
        members.cluster(cluster -> cluster.bootstrap(true)).launch(dir, false, 1);
        try (Members other = new Members()) {
            other.cluster(cluster -> cluster.bootstrap(true)).launch(dir.resolve("other"), false, 1);
            members.leader();
            other.leader();
            for (final String command : List.of("status", "snapshot", "transfer")) {
                final CliRun run = CliRun.of("cluster", command, "--cluster", members.endpoint(0) + "," + other.endpoint(0), "--timeout", "20s");
                assertEquals(1, run.code, command);
                assertTrue(run.err.startsWith("cairn: the endpoints belong to different clusters"), run.err);
            }
            final String status = CliRun.of("cluster", "status", "--cluster", members.endpoint(0) + "," + other.endpoint(0), "--timeout", "20s").out;
            assertTrue(status.contains(other.endpoint(0) + " belongs to cluster " + Long.toHexString(other.engine(0).historyId())), status);
            assertTrue(status.contains("keep all data") && !status.contains("empty directory"), status);
        }
    }
}

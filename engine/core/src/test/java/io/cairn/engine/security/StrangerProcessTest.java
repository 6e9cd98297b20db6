package io.cairn.engine.security;

import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.status.EngineCounter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.stream.Stream;

import static io.cairn.engine.security.OverheardCluster.MEMBERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * A process without the secret replays recorded traffic to all ten ports of every member. It must not change the state, stop a member, lock out a
 * client or cost much memory. With {@code -Dcairn.test.stranger.datagrams=40000} it runs until the slots that it occupies have been reassigned.
 */
@Timeout(400)
@Tag("full")
final class StrangerProcessTest {
    private static final long DATAGRAMS = Long.getLong("cairn.test.stranger.datagrams", 2_000);
    /** The longest stream that is given to one alone, the short ones, and the ways back. */
    private static final long STRANGERS_BYTES_MAX = (384L + 48 + 24) << 20;

    @TempDir
    Path dir;

    private OverheardCluster cluster;
    private Process stranger;

    @AfterEach
    void close() throws InterruptedException {
        if (stranger != null) {
            stranger.destroyForcibly().waitFor();
        }
        cluster.close();
    }

    private Process startStranger() throws IOException {
        final Path recorded = Files.write(dir.resolve("recorded"),
            cluster.heard().stream().map(heard -> heard.port() + " " + HexFormat.of().formatHex(heard.bytes())).toList());
        return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(), "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
            "--add-opens=java.base/java.util.zip=ALL-UNNAMED", "-cp", System.getProperty("java.class.path"), StrangerProcess.class.getName(),
            Integer.toString(cluster.port(0)), Integer.toString(MEMBERS), recorded.toString())
            .redirectErrorStream(true).redirectOutput(dir.resolve("stranger.txt").toFile()).start();
    }

    private long streamBytes(final int id) {
        return Stream.of("images", "publications")
            .flatMap(kind -> Stream.of(dir.resolve("driver-" + id).resolve(kind).toFile().listFiles())).mapToLong(File::length).sum();
    }

    @Test
    void shouldChangeNothingStopNobodyAndKeepNobodyOut() throws IOException {
        cluster = new OverheardCluster(
            dir, member -> member.aeronDirectory(dir.resolve("driver-" + EngineInternals.memberId(member))), id -> false);
        final Members members = cluster.members();
        final int leader = members.leader();
        try (CairnClient client = cluster.connect(); KeyValueStore store = client.keyValueStore()) {
            final byte[] counter = {1};
            assertEquals(1, store.increment(counter, 1));
            final String before = cluster.state();
            final long bytesBefore = streamBytes(leader);
            stranger = startStranger();
            Members.await(() -> {
                assertTrue(streamBytes(leader) - bytesBefore <= STRANGERS_BYTES_MAX, () -> streamBytes(leader) + " bytes of streams");
                assertEquals(1, store.get(counter).length);
                return !stranger.isAlive() || members.counter(leader, EngineCounter.DATAGRAMS_REFUSED) > DATAGRAMS;
            });
            assertTrue(stranger.isAlive(), Files.readString(dir.resolve("stranger.txt")));
            assertTrue(members.counter(leader, EngineCounter.CLIENT_CONNECTIONS_REFUSED) > 0, "its connections never came as far as the gateway");
            assertEquals(before, cluster.state());

            members.restart((leader + 1) % MEMBERS);
            for (int i = 0; i < 5; i++) {
                cluster.assertServes(i);
            }
            assertEquals(2, store.increment(counter, 1));
            members.awaitEqualStates();
            assertEquals(leader, members.leader());
            for (int id = 0; id < MEMBERS; id++) {
                assertEquals(0, members.engine(id).errorCount(), "errors of member " + id);
            }
            assertTrue(stranger.isAlive());
        }
    }
}

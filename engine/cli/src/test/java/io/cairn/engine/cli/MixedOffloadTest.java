package io.cairn.engine.cli;

import io.cairn.engine.fixture.Members;
import io.cairn.wal.ReleaseBuild;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Large values travel between processes that move runs of datagrams and processes that cannot. */
@Timeout(600)
final class MixedOffloadTest {
    private static final String MTU = "1216";
    private static final int VALUE_LENGTH = 60_000;

    private final List<CairnProcess> members = new ArrayList<>();
    private final Random random = new Random(1);
    private final int port = Members.freePorts(30);
    @TempDir
    private Path scratch;

    @AfterEach
    void stop() throws InterruptedException {
        members.forEach(CairnProcess::close);
        for (final CairnProcess member : members) {
            member.await();
        }
    }

    @Test
    @Tag("full")
    void shouldServeRunsWithoutNativeCode() throws IOException {
        start(List.of(withoutNativeCode()));
        final String value = newValue();

        cli("kv", "put", "key", value);

        assertEquals(value, cli("kv", "get", "key"));
        assertTrue(members.get(0).errors().contains("native"), members.get(0).errors());
    }

    @Test
    @Tag("soak")
    void shouldMixWithMembersAndClientsOfThePreviousRelease() throws IOException, InterruptedException {
        final Map<String, String> released = Map.of("CAIRN_CLASSPATH", ReleaseBuild.classPath(RollingUpgradeTest.PREVIOUS_RELEASE));
        start(List.of(released, withoutNativeCode(), Map.of()));
        for (int leader = 0; leader < members.size(); leader++) {
            cli("kv", "put", "key", newValue());
            cli("cluster", "transfer", Integer.toString(leader));
            final String fromCurrent = newValue();
            cli("kv", "put", "current" + leader, fromCurrent);
            assertEquals(fromCurrent, run(released, "kv", "get", "current" + leader));
            final String fromReleased = newValue();
            run(released, "kv", "put", "released" + leader, fromReleased);
            assertEquals(fromReleased, cli("kv", "get", "released" + leader));
        }
        assertEquals(cli("kv", "get", "key"), run(withoutNativeCode(), "kv", "get", "key"));
        cli("cluster", "digest");
    }

    private Map<String, String> withoutNativeCode() throws IOException {
        final Path unusable = Files.createTempFile(scratch, "file", "").resolve("directory");
        return Map.of("CAIRN_JVM_OPTS", "-XX:TieredStopAtLevel=1 -Djffi.extract.dir=" + unusable);
    }

    private void start(final List<Map<String, String>> environments) throws IOException {
        final String all = IntStream.range(0, environments.size()).mapToObj(id -> id + "=" + endpoint(id)).collect(Collectors.joining(","));
        for (int id = 0; id < environments.size(); id++) {
            members.add(CairnProcess.start(scratch, environments.get(id), "node", "--id", Integer.toString(id), "--members", all,
                "--data-dir", scratch.resolve("member-" + id).toString(), "--profile", "small", "--bootstrap", "--mtu", MTU));
        }
        for (final CairnProcess member : members) {
            assertNotNull(member.readLine(), member.errors());
        }
    }

    private String endpoint(final int id) {
        return "127.0.0.1:" + (port + 10 * id);
    }

    private String newValue() {
        final byte[] bytes = new byte[VALUE_LENGTH / 2];
        random.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    private String[] withConnection(final String... arguments) {
        final String cluster = IntStream.range(0, members.size()).mapToObj(this::endpoint).collect(Collectors.joining(","));
        return Stream.concat(Stream.of(arguments), Stream.of("--cluster", cluster, "--mtu", MTU, "--timeout", "60s")).toArray(String[]::new);
    }

    private String cli(final String... arguments) {
        final CliRun run = CliRun.of(withConnection(arguments));
        assertEquals(0, run.code, run.err);
        return run.out.strip();
    }

    private String run(final Map<String, String> environment, final String... arguments) throws IOException, InterruptedException {
        try (CairnProcess client = CairnProcess.start(scratch, environment, withConnection(arguments))) {
            final String output = String.join("\n", client.readAll());
            assertEquals(0, client.await(), client.errors());
            return output;
        }
    }
}

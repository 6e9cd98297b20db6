package io.cairn.engine.cli;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.fixture.Members;
import io.cairn.wal.ReleaseBuild;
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
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Programs of the newest release that is refused. A client's timeout exceeds the test's, so a refusal that it retries fails the test. */
@Tag("full")
@Timeout(600)
final class TooOldPeerTest {
    /** 0.6.0, which states no protocol version. */
    private static final String REFUSED_RELEASE = "d600e94e";
    private static final String TIMEOUT = "900s";
    private static final Map<String, String> CURRENT = Map.of();

    private final List<CairnProcess> processes = new ArrayList<>();
    private final int port = Members.freePorts(20);
    @TempDir
    private Path scratch;

    @AfterEach
    void stop() throws InterruptedException {
        processes.forEach(CairnProcess::close);
        for (final CairnProcess process : processes) {
            process.await();
        }
    }

    @Test
    void shouldRefuseAnOldMemberUntilItIsUpgradedToo() throws IOException, InterruptedException {
        final Map<String, String> old = refusedRelease();
        final CairnProcess first = startMember(old, 0, 2);
        final CairnProcess second = startMember(old, 1, 2);
        assertNotNull(first.readLine(), first.errors());
        assertNotNull(second.readLine(), second.errors());
        final CairnProcess writer = start(old, "kv", "put", "key", "value", "--cluster", endpoint(0) + "," + endpoint(1), "--timeout", TIMEOUT);
        assertEquals(0, writer.await(), writer.errors());

        final String ofClient = CliRun.refusal(1, "kv", "get", "key", "--cluster", endpoint(0), "--timeout", TIMEOUT);
        assertTrue(ofClient.contains("member " + endpoint(0) + " runs a release that is too old for this client: upgrade the cluster"), ofClient);

        terminate(second);
        final CairnProcess upgraded = startMember(CURRENT, 1, 2);
        final String ofMember = "member 0 runs a release that is too old for this member: upgrade through the previous release first";
        Members.await(() -> CliRun.of("cluster", "status", "--cluster", endpoint(1)).out.contains(ofMember));
        assertTrue(upgraded.errors().contains(ofMember), upgraded.errors());
        try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster(endpoint(1)))) {
            final AdminRequest status = AdminRequest.withOperation(AdminRequest.STATUS);
            assertEquals(-1, client.administer(endpoint(1), status, Duration.ofMinutes(2)).join().status().leader());
        }

        terminate(first);
        startMember(CURRENT, 0, 2);
        assertEquals("value\n", CliRun.success("kv", "get", "key", "--cluster", endpoint(1), "--timeout", "120s").out);
    }

    @Test
    void shouldRefuseAnOldClientBeforeItReadsOrWrites() throws IOException, InterruptedException {
        final Map<String, String> old = refusedRelease();
        final CairnProcess member = startMember(CURRENT, 0, 1);
        assertNotNull(member.readLine(), member.errors());
        CliRun.success("kv", "put", "key", "value", "--cluster", endpoint(0), "--timeout", TIMEOUT);

        for (final CairnProcess client : List.of(
            start(old, "kv", "get", "key", "--cluster", endpoint(0), "--timeout", TIMEOUT),
            start(old, "kv", "put", "key", "other", "--cluster", endpoint(0), "--timeout", TIMEOUT),
            start(old, "watch", "--from", "1", "--cluster", endpoint(0)))) {
            assertEquals(1, client.await(), client.errors());
            assertEquals(List.of(), client.readAll());
            assertTrue(client.errors().contains("this client runs a release that is too old for this cluster: upgrade the client"), client.errors());
        }
        assertEquals("value\n", CliRun.success("kv", "get", "key", "--cluster", endpoint(0), "--timeout", TIMEOUT).out);
    }

    private static Map<String, String> refusedRelease() throws IOException, InterruptedException {
        return Map.of("CAIRN_CLASSPATH", ReleaseBuild.classPath(REFUSED_RELEASE));
    }

    private CairnProcess startMember(final Map<String, String> program, final int id, final int count) throws IOException {
        final String members = IntStream.range(0, count).mapToObj(i -> i + "=" + endpoint(i)).collect(Collectors.joining(","));
        return start(program, "node", "--id", Integer.toString(id), "--members", members, "--data-dir", scratch.resolve("member-" + id).toString(),
            "--profile", "small", "--bootstrap");
    }

    private CairnProcess start(final Map<String, String> program, final String... arguments) throws IOException {
        final CairnProcess process = CairnProcess.start(scratch, program, arguments);
        processes.add(process);
        return process;
    }

    private static void terminate(final CairnProcess member) throws IOException, InterruptedException {
        member.terminate();
        assertEquals(0, member.await(), member.errors());
    }

    private String endpoint(final int id) {
        return "127.0.0.1:" + (port + 10 * id);
    }
}

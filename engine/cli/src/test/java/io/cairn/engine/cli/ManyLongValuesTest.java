package io.cairn.engine.cli;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.StableLeader;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** A hundred clients store 1 MiB each, in turn. Each member has the {@code /dev/shm} of the Kubernetes manifest, and must stay within its memory. */
@Tag("soak")
@Timeout(600)
@EnabledOnOs(OS.LINUX)
final class ManyLongValuesTest {
    private static final int MEMBERS = 3;
    private static final int CLIENTS = 100;
    private static final long MEMORY_MIB = 4 << 10;

    @TempDir
    Path scratch;

    private final int port = Members.freePorts(10 * MEMBERS);
    private final List<Process> members = new ArrayList<>();
    private final List<CairnClient> clients = new ArrayList<>();

    @AfterEach
    void stop() {
        CloseHelper.quietCloseAll(clients);
        members.forEach(member -> member.destroyForcibly().onExit().join());
    }

    @Test
    void shouldServeAllClients() throws IOException, InterruptedException {
        assumeTrue(startWithOwnSharedMemory("true").waitFor() == 0, "needs user namespaces");
        final Path secret = Files.writeString(Files.createTempFile(scratch, "secret", ""), "a secret of sufficient length");
        final String list = IntStream.range(0, MEMBERS).mapToObj(id -> id + "=127.0.0.1:" + (port + 10 * id)).collect(Collectors.joining(","));
        for (int id = 0; id < MEMBERS; id++) {
            members.add(startWithOwnSharedMemory(StableLeader.withArguments("../bin/cairn", "node", "--id", Integer.toString(id), "--members", list,
                "--bootstrap", "--data-dir", scratch.resolve("member-" + id).toString(), "--secret-file", secret.toString())));
        }
        final List<KeyValueStore> stores = new ArrayList<>();
        final SharedSecret authenticator = SharedSecret.ofFile(secret);
        inTurn(i -> {
            clients.add(CairnClient.connect(new CairnClientContext().cluster("127.0.0.1:" + port).authenticator(authenticator).invoker(true)
                .livenessTimeout(Duration.ofSeconds(20)).timeout(Duration.ofMinutes(2))));
            stores.add(clients.get(i).keyValueStore());
            stores.get(i).put(key(i), value(i));
        });
        inTurn(i -> assertArrayEquals(value(i), stores.get(i).get(key(i))));

        for (final Process member : members) {
            final File shared = new File("/proc/" + member.pid() + "/root/dev/shm");
            final long sharedMib = shared.getTotalSpace() - shared.getUsableSpace() >> 20;
            final long peakMib = Files.readAllLines(Path.of("/proc/" + member.pid() + "/status")).stream().filter(line -> line.startsWith("VmHWM"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", ""))).sum() >> 10;
            System.out.println("a member has " + sharedMib + " MiB in /dev/shm, and had at most " + peakMib + " MiB resident");
            assertTrue(sharedMib > 0 && sharedMib + peakMib < MEMORY_MIB);
        }
    }

    /** One thread drives all clients, because a hundred would starve the members of a small machine. */
    private void inTurn(final IntConsumer step) {
        for (int i = 0; i < CLIENTS; i++) {
            step.accept(i);
            IntStream.range(0, 2).forEach(round -> clients.forEach(CairnClient::doWork));
        }
    }

    private static byte[] key(final int client) {
        return new byte[] {(byte)client};
    }

    private static byte[] value(final int client) {
        final byte[] value = new byte[1 << 20];
        new Random(client).nextBytes(value);
        return value;
    }

    private Process startWithOwnSharedMemory(final String... command) throws IOException {
        final ProcessBuilder builder =
            new ProcessBuilder("unshare", "--map-root-user", "--mount", "sh", "-c", "mount -t tmpfs -o size=1g shm /dev/shm && exec \"$@\"", "-");
        builder.command().addAll(List.of(command));
        builder.environment().putAll(CairnProcess.environment());
        builder.environment().merge("CAIRN_JVM_OPTS", " -XX:MaxRAM=" + MEMORY_MIB + "m", String::concat);
        return builder.redirectErrorStream(true).redirectOutput(Files.createTempFile(scratch, "log", "").toFile()).start();
    }
}

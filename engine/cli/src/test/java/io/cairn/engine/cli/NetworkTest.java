package io.cairn.engine.cli;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Three member processes and their clients on networks with NAT, firewalls, a small MTU, loss and delay. Each test builds its network in namespaces
 * of its own (see {@code network.sh}), and is skipped with the reason where rights or tools are missing.
 *
 * <p>Election timeouts start at two seconds, because the processes share the cores with other tests. On a quiet machine,
 * {@code -Dcairn.test.network.election.ms=300} tests with the default.
 */
@Timeout(300)
@Tag("full")
final class NetworkTest {
    private static final long TIMEOUT_S = 240;
    private static final String ELECTION_MS = System.getProperty("cairn.test.network.election.ms", "2000");
    /** The script is process 1 of its namespace: when it ends, or unshare is killed, the kernel ends all the others. */
    private static final String UNSHARE = "exec unshare -r -n -m -p -f --kill-child --mount-proc --propagation private bash \"$0\"";
    private static final String NAT = "host a 1; container b a; rule a nat prerouting -100 'udp dport 1 dnat to 10.78.0.2'; drop b 'ct state new'";

    @TempDir
    private Path scratch;

    private record Outcome(int code, String output) {
    }

    private static String resource(final String name) throws IOException {
        try (InputStream functions = NetworkTest.class.getResourceAsStream(name)) {
            return new String(functions.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private Outcome run(final String name, final String script) throws IOException, InterruptedException {
        final Path dir = Files.createDirectory(scratch.resolve(name));
        Files.writeString(dir.resolve("script"), resource("network.sh") + script);
        final Path out = dir.resolve("out");
        final ProcessBuilder builder = new ProcessBuilder("sh", "-c", UNSHARE, "script")
            .directory(dir.toFile()).redirectErrorStream(true).redirectOutput(out.toFile());
        final Map<String, String> environment = builder.environment();
        environment.put("PATH", environment.get("PATH") + ":/usr/sbin:/sbin");
        environment.put("LC_ALL", "C");
        environment.put("CAIRN", Path.of("..", "bin", "cairn").toAbsolutePath().toString());
        environment.putAll(CairnProcess.environment());
        environment.merge("CAIRN_JVM_OPTS", " -Xmx256m -Djava.io.tmpdir=" + dir.resolve("tmp"), String::concat);
        environment.put("ELECTION_MS", ELECTION_MS);
        final Process process = builder.start();
        try {
            final boolean hasEnded = process.waitFor(TIMEOUT_S, TimeUnit.SECONDS);
            final String output = Files.readString(out, StandardCharsets.ISO_8859_1);
            assertTrue(hasEnded, () -> "still running: " + output);
            return new Outcome(process.exitValue(), output);
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    /** @param needs a script that succeeds where the test is possible. */
    private void assertPrints(final List<String> expected, final String needs, final String script) throws IOException, InterruptedException {
        final Outcome possible = run("trial", needs);
        assumeTrue(possible.code() == 0, () -> "this network cannot be built here: " + possible.output().strip().replace('\n', ' '));
        final Outcome outcome = run("test", script);
        assertEquals(new Outcome(0, String.join("\n", expected) + "\n"), outcome);
    }

    /** Every kind of media driver thread has to pass on what arrives at the client port. */
    @Tag("soak")
    @Test
    void shouldServeAMasqueradedClientThatMayOnlySendToOnePort() throws IOException, InterruptedException {
        assertPrints(List.of("loaded 2000", "watched 2000", "backed up", "3 members answer", "doctor: 3 paths", "nothing lost"), NAT, """
            host gateway 20; container client gateway
            rule gateway filter forward 0 'ct state established accept'
            rule gateway filter forward 0 'iifname "inside" udp dport 24000 accept'
            rule gateway filter forward 0 drop
            drivers=(invoker shared dedicated)
            for id in 0 1 2; do host m$id 1$id; member $id m$id --set cluster.driver=${drivers[id]} --set idle.driver=park; done
            await_leader
            load 2000 1000
            echo "watched $(cairn watch --from 1 --limit 2000 | grep -c 'k0')"
            cairn backup --to backup >backup.log; echo "backed up"
            answer() { cairn cluster status >status.log && [ "$(grep -c 'LEADER\\|FOLLOWER' status.log)" = 3 ]; }
            await answer; echo "3 members answer"
            cairn doctor --json >doctor.log
            echo "doctor: $(grep -o 'datagrams of 1472 bytes pass' doctor.log | wc -l) paths"
            verify
            """);
    }

    /** The certificates are made by the commands in the manual. A random value survives the compression of snapshots. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldShowAValueInNoDatagramOnlyWithTls(final boolean usesTls) throws IOException, InterruptedException {
        final String manual = Files.readString(Path.of("..", "..", "docs", "security.md"));
        final String certificates = manual.split("<!-- certificates -->\n```sh\n")[1].split("```")[0];
        final List<String> expected = Stream.of("requests", "replies", "log", "snapshots").map(path -> path + (usesTls ? " hide it" : " show it"))
            .toList();
        assertPrints(expected, "hash python3 openssl; host a 1; openssl req -help 2>&1 | grep -q CAkey",
            (usesTls ? "(" + certificates + ") 2>openssl.log\n" : "") + """
            capture
            host client 20
            for id in 0 1 2; do host m$id 1$id; member $id m$id; done
            await_leader
            value=v$(head -c 18 /dev/urandom | base64 | tr '+/' 'xy')
            cairn kv put known "$value" >put.log
            cairn watch --from 1 --limit 1 | grep -q "$value"
            load 3000 1000 >/dev/null
            compacted() { cairn compact >compact.log && ! compgen -G 'data?/wal/00000000000000000001-*' >/dev/null; }
            await compacted
            kill -9 "${pid[2]}"; wait "${pid[2]}" 2>/dev/null || true
            rm -r data2
            member 2 m2
            await grep -qs 'installed a snapshot' member2.log
            search() { if grep -q "$value" "${@:2}"; then echo "$1 show it"; else [ $? = 1 ]; echo "$1 hide it"; fi; }
            on client bash -c 'echo >/dev/udp/10.77.0.10/9'; await compgen -G 'captured/*-9' >/dev/null
            search requests captured/*-24000; search replies captured/24000-*; search log captured/*-24002; search snapshots captured/*-24003
            [ ! -e ca.pem ] || ! grep -rq "$value" captured || fail "the value is in the capture"
            """);
    }

    /** Runs the command and the probes of the StatefulSet. Member 2 loses its volume, and later all members do, after the permission has expired. */
    @Tag("soak")
    @Test
    void shouldRunTheStatefulSetWhileItsPodsChangeAddresses() throws IOException, InterruptedException {
        final String manifest = Files.readString(Path.of("src", "archive", "service", "kubernetes.yaml"));
        final StringBuilder setUp = new StringBuilder("cat >command <<'END'\n")
            .append(manifest.split("- -euc\n +- \\|\n")[1].split(" +env:\n")[0].stripIndent()).append("END\n");
        final Matcher probe = Pattern.compile("(\\w+)Probe:\n +httpGet: \\{path: (\\S+), port: (\\d+)}").matcher(manifest);
        while (probe.find()) {
            setUp.append(probe.group(1).toUpperCase(Locale.ROOT)).append('=').append(probe.group(3)).append(probe.group(2)).append('\n');
        }
        setUp.append(resource("pods.sh"));
        assertPrints(List.of("loaded 100", "voters=[0, 1, 2, 3]", "nothing lost", "no second cluster"), "hash curl\n" + setUp, setUp + """
            CAIRN_JVM_OPTS+=" -Dcairn.cluster.election.timeout.min=${ELECTION_MS}ms -Dcairn.cluster.election.timeout.max=$((2 * ELECTION_MS))ms"
            until=$(($(date +%s) + 900))
            for id in 0 1 2; do pod $id; done
            await_ready 0 1 2
            load 100 100

            until=$(date +%s)
            for id in 0 1 2; do delete $id; done
            rm -r volume2
            for id in 0 1 2 3; do pod $id; done
            await_ready 0 1 2
            cairn cluster add 3=cairn-3.cairn.test.svc:24000 | cut -c 4-
            await_ready 3
            cairn kv scan | cmp rows -; echo "nothing lost"

            for id in 0 1 2 3; do kill -9 "${pid[$id]}"; wait "${pid[$id]}" 2>/dev/null || true; done
            rm -r volume?
            for id in 0 1 2; do pod $id; done
            for id in 0 1 2; do await probe $id "$STARTUP"; done
            cairn cluster status >status.log || true
            [ "$(grep -c 'waiting for a cluster to add this member' status.log)" = 3 ]
            if ! probe 0 "$READINESS"; then echo "no second cluster"; fi
            """);
    }

    @Tag("soak")
    @Test
    void shouldRunMembersBehindPublishedPorts() throws IOException, InterruptedException {
        assertPrints(List.of("loaded 2000", "nothing lost"), NAT, """
            host gateway 20; container client gateway
            for id in 0 1 2; do
                host h$id 1$id; container m$id h$id
                for port in 0 1 2 3; do rule h$id nat prerouting -100 "iifname \\"eth0\\" udp dport 2400$port dnat to 10.78.0.2:900$port"; done
                member $id m$id --bind 0.0.0.0:9000
            done
            await_leader
            load 2000 1000
            verify
            """);
    }

    @Tag("soak")
    @Test
    void shouldWorkByDefaultOnAPathThatDropsPacketsAbove1280Bytes() throws IOException, InterruptedException {
        assertPrints(List.of("loaded 1000", "nothing lost"), "host a 1; drop a 'ip length > 1280'", """
            host client 20; drop client 'ip length > 1280'
            for id in 0 1 2; do host m$id 1$id; drop m$id 'ip length > 1280'; member $id m$id; done
            await_leader
            load 1000 3000
            verify
            """);
    }

    @Test
    void shouldNameTheMtuWhenAPathDropsLongDatagrams() throws IOException, InterruptedException {
        assertPrints(List.of("client told", "logged", "doctor told"), "host a 1; drop a 'ip length > 1280'", """
            host client 20; drop client 'ip length > 1280'
            for id in 0 1 2; do host m$id 1$id; drop m$id 'ip length > 1280'; member $id m$id --mtu 1440; done
            await_leader
            value=$(printf '%3000s' x)
            told() { ! cairn kv put long "$value" --mtu 1440 --timeout 4s && grep -q 'drops UDP datagrams of 1440 bytes.*--mtu' client.log; }
            await told; echo "client told"
            logged() { cairn kv put long "$value" --timeout 3s >put.log || true; grep -q 'WARN.*datagrams of 1440 bytes.*cluster.mtu' member?.log; }
            await logged; echo "logged"
            advised() { cairn doctor >doctor.log && grep -q 'set cluster.mtu=1248' doctor.log; }
            await advised; echo "doctor told"
            """);
    }

    @Test
    void shouldLoseNoWriteWhenOneInTwentyPacketsIsLost() throws IOException, InterruptedException {
        assertPrints(List.of("loaded 5000", "0 MTU warnings", "nothing lost"), "host a 1; drop a 'numgen random mod 100 < 5'", """
            host client 20; drop client 'numgen random mod 100 < 5'
            for id in 0 1 2; do host m$id 1$id; drop m$id 'numgen random mod 100 < 5'; member $id m$id; done
            await_leader
            load 5000 500
            echo "$(cat ./*.log | grep -c 'drops UDP' || true) MTU warnings"
            verify
            """);
    }

    @Tag("soak")
    @Test
    void shouldTakeABulkLoadAt40MillisecondsRoundTripWithoutAnElection() throws IOException, InterruptedException {
        assertPrints(List.of("delayed", "loaded 10000", "0 elections", "nothing lost"), "hash vde_switch wirefilter; host a 1; delay a 1", """
            host client 20; delay client 10
            for id in 0 1 2; do host m$id 1$id; delay m$id 10; member $id m$id; done
            await_leader
            delayed() { cairn doctor >doctor.log && [ "$(awk '/round trip/ && $(NF - 1) >= 40' doctor.log | wc -l)" = 3 ]; }
            await delayed; echo "delayed"
            elections() { cat member?.log | grep -c ' leads in term \\| is no longer the leader'; }
            before=$(elections)
            load 10000 1000
            echo "$(($(elections) - before)) elections"
            verify
            """);
    }
}

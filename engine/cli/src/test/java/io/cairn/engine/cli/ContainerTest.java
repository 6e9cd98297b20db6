package io.cairn.engine.cli;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Real processes as a container has them: file systems, network and processes of its own, little shared memory, no locale. Where namespaces are not
 * allowed, or a tool is missing, nothing is tested, and the reason said.
 */
@Timeout(300)
@Tag("full")
class ContainerTest {
    private static final long PATIENCE_S = 240;
    /** Waits up to a minute for what its arguments say. */
    private static final String AWAIT = "await() { for ((i = 0; i < 600; i++)); do \"$@\" && return; sleep 0.1; done; echo \"in vain: $*\"; }\n";

    /** A cluster of one and its clients with Docker's 64 MB, of which the second is killed and the third clears up. */
    private static final String SMALL = AWAIT + """
        ip link set lo up && mount -t tmpfs -o size=64m tmpfs /dev/shm || exit 1
        drivers() { ls -d /dev/shm/cairn-driver-* tmp/cairn-driver-* 2>/dev/null; }
        hasClient() { drivers | grep -q lock; }
        isReady() { grep -qs READY node; }
        mkdir tmp; mkfifo lines
        $CAIRN node --id 0 --members 0=127.0.0.1:24000 --data-dir data --profile small --bootstrap >node 2>&1 & node=$!
        await isReady
        $CAIRN kv --cluster 127.0.0.1:24000 --timeout 60s put key value | cut -d ' ' -f 1
        $CAIRN kv --cluster 127.0.0.1:24000 --timeout 60s load - <lines >load 2>&1 & client=$!
        exec 5>lines
        await hasClient
        kill -9 $client; wait $client 2>/dev/null
        $CAIRN kv --cluster 127.0.0.1:24000 --timeout 60s get key
        drivers
        kill $node; wait $node; echo "member: $?"
        """;

    /** Two containers that share memory, in which the data directories have one name; then somebody fills the memory, and clears it again. */
    private static final String SHARED = AWAIT + """
        ip link set lo up && mount -t tmpfs -o size=1g tmpfs /dev/shm || exit 1
        mkdir data tmp 1 2
        isReady() { grep -qs READY $1.out; }
        for id in 1 2; do
            unshare -m -p -f --kill-child --mount-proc bash -c 'mount --bind $0 data && exec $CAIRN node --id 0 \\
                --members 0=127.0.0.1:2${0}000 --data-dir data --profile small --bootstrap' $id >$id.out 2>&1 & pids+=($!)
        done
        await isReady 1; await isReady 2
        ls /dev/shm | grep -c 'cairn-driver-.*lock'
        fallocate -l $(($(stat -f -c '%a * %S' /dev/shm) - (8 << 20))) /dev/shm/full
        $CAIRN kv --cluster 127.0.0.1:21000 --timeout 3s put key value 2>&1 | grep -o 'member 0 has no room for one more client'
        rm /dev/shm/full
        $CAIRN kv --cluster 127.0.0.1:21000 --timeout 60s put key value | cut -d ' ' -f 1
        kill -9 ${pids[@]}; wait 2>/dev/null
        """;

    @TempDir
    private Path scratch;

    private record Outcome(int code, List<String> lines) {
    }

    private Outcome run(final List<String> before, final String script) throws IOException, InterruptedException {
        final Path out = scratch.resolve("out");
        final List<String> command = new ArrayList<>(before);
        command.addAll(List.of("bash", "-c", script));
        final ProcessBuilder builder = new ProcessBuilder(command).directory(scratch.toFile()).redirectErrorStream(true).redirectOutput(out.toFile());
        final String path = builder.environment().get("PATH");
        final String session = builder.environment().getOrDefault("XDG_RUNTIME_DIR", "");
        builder.environment().clear();
        builder.environment().put("PATH", path);
        builder.environment().put("XDG_RUNTIME_DIR", session);
        builder.environment().put("LC_ALL", "C");
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("CAIRN", Path.of("..", "bin", "cairn").toAbsolutePath().toString());
        builder.environment().put("CAIRN_CLASSPATH", System.getProperty("java.class.path"));
        builder.environment().put("CAIRN_JVM_OPTS", "-XX:TieredStopAtLevel=1 -Xmx128m -Djava.io.tmpdir=" + scratch.resolve("tmp"));
        final Process process = start(builder);
        try {
            assertTrue(process.waitFor(PATIENCE_S, TimeUnit.SECONDS), () -> "still running: " + read(out));
            return new Outcome(process.exitValue(), read(out));
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }

    private static Process start(final ProcessBuilder builder) {
        try {
            return builder.start();
        } catch (final IOException ex) {
            assumeTrue(false, "not possible here: " + ex.getMessage());
            throw new IllegalStateException(ex);
        }
    }

    private static List<String> read(final Path out) {
        try {
            return Files.readAllLines(out, StandardCharsets.ISO_8859_1);
        } catch (final IOException ex) {
            return List.of(ex.toString());
        }
    }

    private List<String> inNamespaces(final String script) throws IOException, InterruptedException {
        final List<String> unshare = List.of("unshare", "-r", "-n", "-m", "--propagation", "private");
        final Outcome possible = run(unshare, "unshare -m -p -f --mount-proc true && ip link set lo up && mount -t tmpfs tmpfs /dev/shm");
        assumeTrue(possible.code() == 0, () -> "no namespaces here: " + possible.lines());
        return run(unshare, script).lines();
    }

    @Test
    void shouldServeClientsWithTheSharedMemoryOfAContainer() throws IOException, InterruptedException {
        assertEquals(List.of("OK", "value", "member: 0"), inNamespaces(SMALL));
    }

    @Test
    void shouldServeMembersAndClientsThatShareMemoryOrSayThatThereIsNoRoom() throws IOException, InterruptedException {
        assertEquals(List.of("2", "member 0 has no room for one more client", "OK"), inNamespaces(SHARED));
    }

    @Test
    void shouldTellAMoveFromACopyOfAPathThatTheLocaleCannotSpell() throws IOException, InterruptedException {
        final Outcome outcome = run(List.of(), """
            accented=$(printf 'donn\\303\\251es')
            mkdir tmp "$accented" && ln -s "$accented" link
            # The launcher would choose another locale.
            kv() {
                "$JAVA_HOME/bin/java" $CAIRN_JVM_OPTS --add-exports java.base/jdk.internal.misc=ALL-UNNAMED -cp "$CAIRN_CLASSPATH" \\
                    io.cairn.engine.cli.CairnCli kv --profile small --set wal.dir=$PWD/fast --data-dir "$@" 2>&1
            }
            kv link put key value | grep -o '^OK'
            cp -a "$accented" plain
            kv plain get key | grep -o 'belongs to another store'
            mv "$accented" aside
            kv plain put other value | grep -o '^OK'
            """);

        assertEquals(List.of("OK", "belongs to another store", "OK"), outcome.lines());
    }

    @Test
    void shouldFollowTheMemoryLimitOfAControlGroup() throws IOException, InterruptedException {
        final Outcome outcome = run(List.of("systemd-run", "--user", "--scope", "-q", "-p", "MemoryMax=600M"), """
            grep -x 629145600 /sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/memory.max || exit 1
            mkdir tmp; $CAIRN profile explain state.cache.size""");
        assumeTrue(outcome.lines().contains("629145600"), () -> "no control group can be made here: " + outcome.lines());
        assertTrue(outcome.lines().get(1).contains("for 600m of memory"), () -> outcome.lines().toString());
    }
}

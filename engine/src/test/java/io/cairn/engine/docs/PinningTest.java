package io.cairn.engine.docs;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadFactory;
import javax.tools.ToolProvider;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Runs the commands of docs/tuning.md and the example that pin threads, on two cores that this process may use. */
@Tag("full")
@Timeout(180)
@EnabledOnOs(OS.LINUX)
final class PinningTest {
    @TempDir
    private Path dir;
    private Page page;
    private String sharedCore;
    private String ownCore;

    @BeforeEach
    void chooseCores() throws IOException {
        page = Page.of("docs/tuning.md");
        final String[] cores = Files.readAllLines(Path.of("/proc/self/status")).stream().filter(line -> line.startsWith("Cpus_allowed_list:"))
            .flatMap(line -> List.of(line.split("\\s+")[1].split("[,-]")).stream()).toArray(String[]::new);
        assumeTrue(cores.length > 1, "pinning changes nothing on one core");
        sharedCore = cores[0];
        ownCore = cores[1];
    }

    /** Returns a command that prints the names of the agent threads of {@code $pid} that may run only on {@link #ownCore}. */
    private String listPinned() {
        return "grep -lsx 'Cpus_allowed_list:." + ownCore + "' /proc/$pid/task/*/status | sed s/status/comm/ | " +
            "xargs -r grep -hsE 'cairn-(sequencer|applier|syncer|snapshott|versions|changes|$)' | LC_ALL=C sort";
    }

    @Test
    void shouldPinTheThreadsOfAnEmbeddedEngine() throws Exception {
        final String example = Page.root().resolve("docs/examples/PinnedThreads.java").toString();
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null,
            "-proc:none", "-Xlint:all,-path,-options", "-Werror", "--release", "17", "-d", dir.toString(), example));
        try (URLClassLoader loader = new URLClassLoader(new URL[] {dir.toUri().toURL()})) {
            final int core = Integer.parseInt(ownCore);
            final ThreadFactory factory = (ThreadFactory)loader.loadClass("PinnedThreads").getConstructor(Map.class)
                .newInstance(Map.of("cairn-sequencer", core, "cairn-applier", core));
            try (Cairn cairn = Cairn.open(
                new EngineContext().dataDirectory(dir.resolve("data")).profile("small").set("threading.mode", "dedicated").threadFactory(factory))) {
                // A put passes both threads, so they have pinned themselves when it returns.
                cairn.put(new byte[1], new byte[1]);
                assertEquals(
                    "cairn-applier\ncairn-sequencer\n", ChildProcess.shell(dir, "pid=" + ProcessHandle.current().pid() + "; " + listPinned()).out());
            }
        }
    }

    /** The node starts on one core, so it has these threads only if its profile counts the cores that the recipe names. */
    @Tag("soak")
    @Test
    void shouldPinTheSpinningThreadsOfANode() throws IOException, InterruptedException {
        assumeTrue(Files.getFileStore(Path.of("/dev/shm")).getUsableSpace() > 1L << 30, "the network thread may be named after another directory");
        final String member = "127.0.0.1:" + OrderBookExampleTest.freePorts();
        final String cairn = "'" + Page.root().resolve("engine/bin/cairn") + "'";
        final String start = page.commented("start for pinning").text().replace("-c 0,1", "-c " + sharedCore)
            .replace("127.0.0.1:24000", member).replace("/tmp/cairn-pinned", "data >>out 2>&1")
            .replace("engine/bin/cairn", cairn);
        final String pin = page.commented("pin").text().replaceAll("(?m) \\d$", " " + ownCore + " >/dev/null");
        final String read = """
            CAIRN kv --cluster MEMBER put a b >>out 2>&1 || exit
            CAIRN watch --cluster MEMBER --from 1 --limit 1 >>out 2>&1 || exit
            CAIRN backup --cluster MEMBER --to backup >>out 2>&1 || exit
            """.replace("MEMBER", member).replace("CAIRN", cairn);
        final ChildProcess run = ChildProcess.shell(dir, start + """
            trap 'kill $pid; wait' EXIT
            until grep -qs READY out && (($(grep -lsxE 'cairn-(sequencer|applier)|/dev/shm/cairn-' /proc/$pid/task/*/comm | wc -l) == 3)); do
                kill -0 $pid && ((SECONDS < 90)) || exit
                sleep 0.1
            done
            """ + pin + read + listPinned());
        assertEquals("/dev/shm/cairn-\ncairn-applier\ncairn-sequencer\n", run.out(), Files.readString(dir.resolve("out")));
    }
}

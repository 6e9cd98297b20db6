package io.cairn.engine.space;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.VolumeRig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Runs a store in a real cgroup of the size that the manual advises. Needs the right to create one of version 1 below this process's own. */
@Tag("soak")
@Timeout(900)
final class MemoryLimitTest {
    /** The cache, the heap and 256 MiB. */
    private static final String LIMIT = "416m";
    private static final int LEAVES = 110_000;
    private static final int LEAVES_MIN = 30_000;
    private static final int ROWS_PER_LEAF = 4;
    private static final int KILLED = 9;

    @Test
    void shouldApplyTheLargestAcceptedCommitAndRestartAfterAKill(@TempDir final Path dir) throws IOException, InterruptedException {
        final Path memberships = Path.of("/proc/self/cgroup");
        assumeTrue(Files.exists(memberships));
        final Path parent = Files.readAllLines(memberships).stream().filter(line -> line.contains(":memory:"))
            .map(line -> Path.of("/sys/fs/cgroup/memory", line.split(":", 3)[2])).filter(Files::isWritable).findFirst().orElse(null);
        assumeTrue(parent != null && Files.readAllLines(Path.of("/proc/swaps")).size() == 1);
        final Path group = Files.createDirectory(parent.resolve("cairn-test-" + ProcessHandle.current().pid()));
        try {
            Files.writeString(group.resolve("memory.limit_in_bytes"), LIMIT);
            for (int run = 0; run < 3; run++) {
                final Process process = new ProcessBuilder("sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", group.resolve("cgroup.procs").toString(),
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                    "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED", "-cp", System.getProperty("java.class.path"),
                    MemoryLimitTest.class.getName(), dir.resolve("data").toString(), Integer.toString(run))
                    .redirectErrorStream(true).redirectOutput(dir.resolve("output").toFile()).start();
                try {
                    assertEquals(KILLED, process.waitFor(), "run " + run + ": " + Files.readString(dir.resolve("output")));
                } finally {
                    process.destroyForcibly().waitFor();
                }
            }
        } finally {
            Files.delete(group);
        }
    }

    /** The first run overwrites a row in each leaf. The second adds one, which splits leaves. Each checks the one before, and ends abruptly. */
    public static void main(final String[] args) {
        final int run = Integer.parseInt(args[1]);
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(Path.of(args[0])).set("state.cache.size", "32m")
            .set("wal.record.max", "64m").set("durability", "os"))) {
            if (run == 0) {
                load(store);
            } else {
                assertEquals(run, store.get(VolumeRig.key(run - 1))[0]);
            }
            if (run < 2) {
                commitLargest(store, run);
            } else {
                store.engine().takeSnapshot().join();
            }
            Runtime.getRuntime().halt(KILLED);
        }
    }

    private static void load(final Cairn store) {
        final WriteBatch batch = new WriteBatch();
        for (int row = 0; row < LEAVES * ROWS_PER_LEAF; row++) {
            if (batch.put(VolumeRig.key(2 * row), new byte[row % ROWS_PER_LEAF == 0 ? 40 : 1_315]).operations() == 1_000) {
                store.write(batch);
                batch.clear();
            }
        }
    }

    private static void commitLargest(final Cairn store, final int run) {
        final byte[] value = Arrays.copyOf(new byte[] {(byte)(run + 1)}, 40);
        final WriteBatch batch = new WriteBatch();
        int fittingLeaves = LEAVES;
        for (int leaves = LEAVES; leaves > LEAVES_MIN; batch.clear()) {
            IntStream.range(0, leaves).forEach(leaf -> batch.put(VolumeRig.key(2 * ROWS_PER_LEAF * leaf + run), value));
            try {
                store.write(batch);
                assertTrue(leaves < LEAVES, "no commit was refused");
                assertTrue(leaves > fittingLeaves, "a commit was refused that may fit");
                return;
            } catch (final KeyValueException ex) {
                System.out.println(ex.getMessage());
                final Matcher sizes = Pattern.compile("about (\\d+) MiB .* has (\\d+) MiB").matcher(ex.getMessage());
                assertTrue(sizes.find(), ex.getMessage());
                fittingLeaves = leaves * Integer.parseInt(sizes.group(2)) / Integer.parseInt(sizes.group(1));
                leaves = Math.min(leaves * 99 / 100, fittingLeaves * 13 / 10);
            }
        }
        throw new AssertionError("commits are refused that would fit");
    }
}

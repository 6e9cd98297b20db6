package io.cairn.engine.recovery;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * Power cuts on a real ext4, on a loop device of this test's own. A cut kills the writing process and shuts the file system down without flushing
 * its journal ({@code EXT4_IOC_SHUTDOWN}), so whatever is only in the page cache is lost. The device itself loses and reorders nothing.
 *
 * <p>Four threads write with {@code durability=group}, and every acknowledged put must be there after each of four cuts. The test needs root, loop
 * devices and {@code xfs_io}.
 */
@Tag("full")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class PowerCutTest {
    private static final int WRITERS = 4;
    private static final int CUTS = 4;
    private static final int ACKS_MIN = 500;
    private static final String MOUNT = "mount -o loop image mounted";

    @TempDir
    private Path dir;
    private volatile Process process;
    /** For each writer, how many of its puts the store is known to have: found at the last start, or acknowledged since. */
    private final int[] acknowledged = new int[WRITERS];

    @BeforeEach
    void mount() throws IOException, InterruptedException {
        final String problem = shell("hash xfs_io && mkdir mounted && truncate -s 256m image && mkfs.ext4 -q -b 4096 image && " + MOUNT);
        assumeTrue(problem.isEmpty(), "no ext4 can be mounted and shut down here (needs root, loop devices, e2fsprogs and xfsprogs): " + problem);
    }

    @AfterEach
    void unmount() throws IOException, InterruptedException {
        if (process != null) {
            process.destroyForcibly().waitFor();
        }
        assertEquals("", shell("! mountpoint -q mounted || umount -l mounted"));
    }

    /** The first half of the cuts hit a store with a fallback snapshot, and the rest one with the default. */
    @Test
    void shouldKeepEveryAcknowledgedPutWhenThePowerIsCut() throws IOException, InterruptedException {
        final Random random = new Random(1);
        start("group", true);
        for (int cut = 1; cut <= CUTS; cut++) {
            cutAfter(ACKS_MIN + random.nextInt(ACKS_MIN));
            assertEquals(0, start("group", cut < CUTS / 2), "acknowledged puts lost in cut " + cut);
        }
        assertTrue(dir.resolve("mounted/data/snapshots").toFile().list().length > 0, "the cuts came among snapshots");
    }

    /** The control: a cut that loses nothing without fsync would prove nothing with it. Another process's sync(2) can save one round. */
    @Test
    void shouldLoseOnlyTheLastPutsWhenThePowerIsCutWithoutFsync() throws IOException, InterruptedException {
        start("os", false);
        int lost = 0;
        for (int cut = 1; cut <= CUTS && lost == 0; cut++) {
            cutAfter(ACKS_MIN);
            lost = start("os", false);
        }
        assertTrue(lost > 0, "the cuts lose nothing that was not fsynced");
    }

    /** Starts the writing process. @return how many acknowledged puts it did not find. */
    private int start(final String durability, final boolean hasFallback) throws IOException {
        process = new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx128m", "-XX:TieredStopAtLevel=1",
            "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED", "-cp", System.getProperty("java.class.path"),
            PowerCutTest.class.getName(), dir.resolve("mounted/data").toString(), durability, String.valueOf(hasFallback))
            .redirectError(dir.resolve("errors").toFile()).start();
        int lost = 0;
        for (int writer = 0; writer < WRITERS; writer++) {
            final int found = Integer.parseInt(nextLine());
            lost += Math.max(0, acknowledged[writer] - found);
            acknowledged[writer] = found;
        }
        return lost;
    }

    private String nextLine() throws IOException {
        final String line = process.inputReader(StandardCharsets.US_ASCII).readLine();
        assertNotNull(line, line != null ? "" : Files.readString(dir.resolve("errors")));
        return line;
    }

    private void cutAfter(final int acks) throws IOException, InterruptedException {
        for (int i = 0; i < acks; i++) {
            acknowledged[Integer.parseInt(nextLine())]++;
        }
        // Through the handle, which leaves the pipe open.
        process.toHandle().destroyForcibly();
        process.waitFor();
        // The guard keeps the shutdown from reaching the file system that holds the image.
        assertEquals("", shell("mountpoint -q mounted && xfs_io -x -c shutdown mounted && umount mounted"));
        // Another process's mount namespace may keep the shut-down file system alive, and mounting the same file would return that.
        assertEquals("", shell("cp --sparse=always image copy && mv copy image && " + MOUNT));
        try (BufferedReader rest = process.inputReader(StandardCharsets.US_ASCII)) {
            rest.lines().forEach(line -> acknowledged[Integer.parseInt(line)]++);
        }
    }

    /** @return empty on success, else the output. */
    private String shell(final String script) throws IOException, InterruptedException {
        final Process shell =
            new ProcessBuilder("bash", "-c", "PATH=$PATH:/usr/sbin:/sbin; " + script).directory(dir.toFile()).redirectErrorStream(true).start();
        final String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return shell.waitFor() == 0 ? "" : output.strip() + " (exit " + shell.exitValue() + ")";
    }

    /** Prints how many puts of each writer the store has, and then a writer's number for each of its acknowledged puts. */
    public static void main(final String[] args) {
        final KeyValueStore store = StorageEngine.launch(new EngineContext().dataDirectory(Path.of(args[0])).profile("small")
            .set("durability", args[1]).set("wal.segment.size", "256k").set("wal.record.max", "16k").set("snapshot.trigger.entries", "300")
            .set("snapshot.fallback", Boolean.parseBoolean(args[2]) ? "auto" : null)
            .set("snapshot.rate", "0").set("log.trailing.entries", "0").set("log.trailing.bytes", "0")).keyValueStore();
        final int[] found = IntStream.range(0, WRITERS).map(writer -> countIntact(store, writer)).toArray();
        assertEquals(Arrays.stream(found).sum(), store.count(), "a put survived an earlier one of its writer");
        Arrays.stream(found).forEach(System.out::println);
        IntStream.range(0, WRITERS).forEach(writer -> new Thread(() -> {
            for (int number = found[writer]; !System.out.checkError(); number++) {
                store.put(key(writer, number), value(writer, number));
                System.out.println(writer);
            }
        }).start());
    }

    private static int countIntact(final KeyValueStore store, final int writer) {
        int count = 0;
        for (byte[] value = store.get(key(writer, 0)); value != null; value = store.get(key(writer, ++count))) {
            assertArrayEquals(value(writer, count), value);
        }
        return count;
    }

    private static byte[] key(final int writer, final int number) {
        return ByteBuffer.allocate(2 * Integer.BYTES).putInt(writer).putInt(number).array();
    }

    private static byte[] value(final int writer, final int number) {
        final Random random = new Random((long)number * WRITERS + writer);
        final byte[] value = new byte[1 + random.nextInt(1_000)];
        random.nextBytes(value);
        return value;
    }
}

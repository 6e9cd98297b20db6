package io.cairn.engine.space;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** FUSE, like NFS, keeps a deleted file under a hidden name while it is open, so its directory cannot be removed. */
@Tag("full")
@Timeout(180)
final class FuseTest {
    private static final int KEYS = 10_000;

    @TempDir
    private Path dir;

    @Test
    void shouldCompactBesideAnOpenIteratorAndRemoveTheRestWhenItIsClosed() throws IOException, InterruptedException {
        final Path disk = Files.createDirectory(dir.resolve("disk"));
        final Path mount = Files.createDirectory(dir.resolve("mount"));
        assumeTrue(succeeds("bindfs", "--no-allow-other", disk.toString(), mount.toString()), "needs bindfs and the right to mount with FUSE");
        final Path output = dir.resolve("output");
        Process process = null;
        try {
            process = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED", "-XX:TieredStopAtLevel=1", "-ea",
                "-cp", System.getProperty("java.class.path"), FuseTest.class.getName(), mount.toString())
                .redirectErrorStream(true).redirectOutput(output.toFile()).start();
            final int status = process.waitFor();
            assertEquals(0, status, Files.readString(output));
        } finally {
            if (process != null) {
                process.destroyForcibly();
            }
            assertTrue(succeeds("fusermount", "-u", "-z", mount.toString()) || succeeds("umount", "-l", mount.toString()));
        }
    }

    /** Runs in a JVM of its own, because every later engine of a process repeats the warning that fallocate was refused. */
    public static void main(final String[] args) {
        final Path mount = Path.of(args[0]);
        try (StorageEngine engine = StorageEngine.launch(
            new EngineContext().dataDirectory(mount.resolve("data")).profile("small").set("state.cache.size", "8m"));
            KeyValueStore store = engine.keyValueStore()) {
            final Path snapshots = mount.resolve("data/snapshots");
            fill(engine, store, 900);
            try (RowIterator rows = store.iterate(KeyRange.all())) {
                rows.next();
                fill(engine, store, 901);
                fill(engine, store, 902);
                engine.compact().join();
                assertTrue(hasLeftovers(snapshots), "the iterator keeps no file open");
                int count = 1;
                for (; rows.hasNext(); count++) {
                    assertEquals(900, rows.next().value().length);
                }
                assertEquals(KEYS, count);
            }
            store.put(new byte[1], new byte[1]);
            engine.takeSnapshot().join();
            Members.await(() -> !hasLeftovers(snapshots));
            assertEquals(0, engine.errorCount());
        }
    }

    private static void fill(final StorageEngine engine, final KeyValueStore store, final int valueLength) {
        for (int first = 0; first < KEYS; first += 200) {
            final WriteBatch batch = new WriteBatch();
            for (int key = first; key < first + 200; key++) {
                batch.put(ByteBuffer.allocate(4).putInt(key).array(), new byte[valueLength]);
            }
            store.write(batch);
        }
        engine.takeSnapshot().join();
    }

    private static boolean hasLeftovers(final Path snapshots) {
        return Arrays.stream(snapshots.toFile().list()).anyMatch(name -> name.endsWith(".deleting"));
    }

    private static boolean succeeds(final String... command) throws InterruptedException {
        try {
            return new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD).start().waitFor() == 0;
        } catch (final IOException notInstalled) {
            return false;
        }
    }
}

package io.cairn.engine.cli.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.BackupFollower;
import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.cli.CairnProcess;
import io.cairn.engine.client.KeyValueStore;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** Runs the manual's script while a follower appends, merges and prunes. {@code -Dcairn.backup.copies=40} makes more copies. */
@Tag("full")
final class OffSiteCopyTest {
    @BeforeEach
    void requireRsync() throws Exception {
        assumeTrue(new ProcessBuilder("sh", "-c", "command -v rsync").start().waitFor() == 0, "rsync is not installed");
    }

    @Test
    void shouldCopyAllThatAFollowerHadReported(@TempDir final Path dir) throws Exception {
        final Path copy = dir.resolve("off site");
        final ProcessBuilder script = new ProcessBuilder("../../docs/examples/copy-backup.sh", dir.resolve("backup").toString(), copy.toString())
            .redirectErrorStream(true).redirectOutput(dir.resolve("out").toFile());
        script.environment().putAll(CairnProcess.environment());
        script.environment().put("CAIRN", "../bin/cairn");
        final NavigableSet<Long> puts = new TreeSet<>();
        try (Cairn cairn = Cairn.open(new EngineContext().dataDirectory(dir.resolve("data")).profile("small"));
            BackupFollower follower = new Backup(dir.resolve("backup")).retainFor(Duration.ofSeconds(6)).follow(cairn.engine())) {
            for (int run = Integer.getInteger("cairn.backup.copies", 3); run > 0; run--) {
                final long reported = follower.status().index();
                final Process process = script.start();
                try {
                    for (int turn = 0; !process.waitFor(10, TimeUnit.MILLISECONDS); turn++) {
                        assertTrue(turn < 12_000, "the script does not end");
                        puts.add(cairn.put(("key" + puts.size()).getBytes(UTF_8), new byte[100]));
                    }
                } finally {
                    process.destroy();
                }
                assertEquals(0, process.exitValue(), Files.readString(dir.resolve("out")));
                assertEquals(List.of(), new Backup(copy).verify());
                final Path restored = dir.resolve("restored" + run);
                final long index = new Backup(copy).restore(new EngineContext().dataDirectory(restored).profile("small")).index();
                assertTrue(index >= reported);
                try (KeyValueStore rows = Cairn.openReadOnly(restored)) {
                    assertEquals(puts.headSet(index, true).size(), rows.count());
                }
            }
            assertEquals(List.of(), follower.status().warnings());
        }
    }

    @Test
    void shouldRefuseADestinationThatIsNotItsOwnCopy(@TempDir final Path dir) throws Exception {
        for (final String name : List.of("backup", "other")) {
            try (Cairn cairn = Cairn.temporary()) {
                cairn.put(name.getBytes(UTF_8), new byte[1]);
                cairn.engine().backup(dir.resolve(name)).join();
            }
        }
        final Path unrelated = Files.createFile(Files.createDirectory(dir.resolve("vault")).resolve("payroll"));
        assertEquals(1, copyUnverified(dir, "backup", "vault"));
        assertTrue(Files.exists(unrelated));
        assertEquals(0, copyUnverified(dir, "backup", "vault/copy"));
        assertEquals(1, copyUnverified(dir, "vault/copy", "backup"));
        assertEquals(1, copyUnverified(dir, "other", "vault/copy"));
        assertEquals(new Backup(dir.resolve("backup")).points(), new Backup(dir.resolve("vault/copy")).points());
        // The source is absent, so that nothing is sent even without the check.
        copyUnverified(dir, "absent", "");
        assertTrue(Files.readString(dir.resolve("out")).startsWith("usage:"));
    }

    private static int copyUnverified(final Path dir, final String from, final String to) throws Exception {
        final ProcessBuilder script = new ProcessBuilder(Path.of("../../docs/examples/copy-backup.sh").toAbsolutePath().toString(), from, to)
            .directory(dir.toFile()).redirectErrorStream(true).redirectOutput(dir.resolve("out").toFile());
        script.environment().put("CAIRN", "true");
        return script.start().onExit().get(2, TimeUnit.MINUTES).exitValue();
    }
}

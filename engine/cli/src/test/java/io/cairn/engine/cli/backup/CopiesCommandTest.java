package io.cairn.engine.cli.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.BackupFollower;
import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.EngineContext;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.fixture.Members;
import io.cairn.wal.io.StorageException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Checkpoints, following backups and reading in place, on real files and threads. */
@Tag("full")
@Timeout(120)
final class CopiesCommandTest {
    @TempDir
    private Path dir;

    private String path(final String name) {
        return dir.resolve(name).toString();
    }

    private Cairn open() {
        return Cairn.open(new EngineContext().dataDirectory(dir.resolve("data")).profile("small"));
    }

    private static long put(final Cairn cairn, final String city) {
        return cairn.put("city".getBytes(UTF_8), city.getBytes(UTF_8));
    }

    private String city(final String name) {
        return CliRun.success("kv", "get", "city", "--data-dir", path(name), "--profile", "small").out.strip();
    }

    private static void await(final BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            assertFalse(Thread.interrupted(), "timed out");
            LockSupport.parkNanos(5_000_000);
        }
    }

    @Test
    void shouldCheckpointARunningStoreFromBothSides() {
        try (Cairn cairn = open()) {
            put(cairn, "Turin");
            cairn.engine().takeSnapshot().join();
            assertTrue(cairn.engine().checkpoint(dir.resolve("first")).join().linkedBytes() > 0);
            final long index = put(cairn, "Ghent");
            final String out = CliRun.success("checkpoint", path("data"), "--to", path("second"), "--profile", "small").out;
            assertTrue(out.matches("OK index=" + index + " linked=\\d{4,}\n"), out);
            assertTrue(CliRun.refusal(1, "checkpoint", path("data"), "--to", path("second")).endsWith("checkpoint into a new one"));
            put(cairn, "Porto");
        }
        assertEquals("Turin Ghent Porto", city("first") + " " + city("second") + " " + city("data"));
    }

    @Test
    void shouldRecoverADroppedTableFromABackupThatIsStillFollowing() {
        final Backup backup = new Backup(dir.resolve("backup"));
        try (Cairn cairn = open(); BackupFollower follower = backup.follow(cairn.engine())) {
            final long index = cairn.createTable("users").put("ada".getBytes(UTF_8), "Ada".getBytes(UTF_8));
            cairn.dropTable("users");
            final long last = put(cairn, "Turin");
            await(() -> follower.status().index() >= last);
            assertEquals("Turin", city("backup"));
            assertEquals("ada\tAda\n", CliRun.success("kv", "scan", "--table", "users", "--data-dir", path("backup"), "--until", "" + index).out);
            assertTrue(CliRun.success("export", "--data-dir", path("backup"), "--until", "" + index, path("all")).out.contains("rows=1"));
            assertTrue(CliRun.refusal(1, "kv", "put", "a", "b", "--data-dir", path("backup")).contains("this is a backup"));
            assertTrue(CliRun.refusal(1, "kv", "get", "a", "--data-dir", path("data"), "--until", "3").contains("only a backup"));
            assertThrows(StorageException.class, () -> backup.take(dir.resolve("data")));
            put(cairn, "Ghent");
        }
        assertEquals("Ghent", city("backup"));
    }

    @Test
    void shouldFollowADirectoryAcrossARestartButEndWithAnEngine() {
        final BackupFollower ofFiles;
        final BackupFollower ofEngine;
        try (Cairn cairn = open()) {
            ofEngine = new Backup(dir.resolve("engine")).follow(cairn.engine());
            ofFiles = new Backup(dir.resolve("files")).follow(dir.resolve("data"), null);
        }
        await(() -> !ofEngine.status().isRunning());
        assertThrows(EngineException.class, ofEngine::close);
        try (Cairn cairn = open(); ofFiles) {
            put(cairn, "Turin");
        }
        assertEquals("Turin", city("files"));
    }

    @Test
    void shouldFollowAClusterAndReadItsBackupInPlace() {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster(members.endpoint(0)));
                BackupFollower follower = new Backup(dir.resolve("backup")).follow(client)) {
                for (final String city : new String[] {"Turin", "Ghent"}) {
                    final String out = CliRun.success("kv", "put", "city", city, "--cluster", members.endpoint(0)).out;
                    await(() -> follower.status().index() >= Long.parseLong(out.strip().substring("OK index=".length())));
                    assertEquals(city, city("backup"));
                }
                assertEquals("", follower.status().problem());
            }
        }
    }
}

package io.cairn.engine.node.backup;

import io.cairn.engine.Cairn;
import io.cairn.engine.Checkpoint;
import io.cairn.engine.EngineAccess;
import io.cairn.snapshot.directory.DirectoryTree;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageIo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

import static io.cairn.engine.node.backup.BackupRig.DATA;
import static io.cairn.engine.node.backup.BackupRig.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** A copy is refused the directories of its source, and a store that was moved still opens. */
final class CopyIdentityTest {
    private static final Path COPY = Path.of("/copy");
    private static final Path ELSEWHERE = Path.of("/other/files");

    private final BackupRig rig = new BackupRig();
    private long copiedDigest;
    private long lastDigest;

    @AfterEach
    void close() {
        rig.close();
    }

    private void checkpointAndGoOn() {
        rig.launch(DATA);
        copiedDigest = rig.digests.get(rig.put(3));
        EngineAccess.takeCheckpoint(rig.engine, COPY, rig::step);
        rig.take(rig.backup(), BackupRig.Source.ENGINE);
        lastDigest = rig.digests.get(rig.put(2));
        rig.stop();
    }

    /** Leaves a directory as an earlier release wrote it. */
    private void unmark(final Path dir) {
        rig.files(dir, "cairn.owner").forEach(rig.io::delete);
    }

    private void assertRefusedWithoutAChange(final Path dir) {
        final Map<Path, Long> before = BackupRig.fingerprints(rig.io, file -> true);
        assertRefused("another store", () -> rig.digestOf(rig.io, dir));
        assertRefused("another store", () -> Cairn.openReadOnly(rig.context(rig.io, dir)));
        assertEquals(before, BackupRig.fingerprints(rig.io, file -> true));
    }

    @ParameterizedTest
    @CsvSource({"wal.dir, /none", "wal.dir, /copy", "wal.dir, /other", "wal.dir, /", "snapshot.dir, /none", "snapshot.dir, /copy", "snapshot.dir, /"})
    void shouldRefuseACheckpointTheDirectoryOfItsSource(final String setting, final Path ofEarlierRelease) {
        rig.settings.put(setting, ELSEWHERE.toString());
        checkpointAndGoOn();
        unmark(ofEarlierRelease);
        unmark(DATA);
        assertRefusedWithoutAChange(COPY);
        assertEquals(lastDigest, rig.digestOf(rig.io, DATA));
        rig.settings.clear();
        assertEquals(copiedDigest, rig.digestOf(rig.io, COPY));
    }

    @Test
    void shouldRefuseTheLogInsideAnotherStore() {
        checkpointAndGoOn();
        rig.settings.put("wal.dir", "/data/wal");
        assertRefusedWithoutAChange(Path.of("/new"));
        rig.settings.put("wal.dir", "/copy/wal");
        assertRefusedWithoutAChange(DATA);
    }

    @Test
    void shouldRefuseTheLogOfAnEarlierReleaseToItsRestoreAndToANewDirectory() {
        rig.settings.put("wal.dir", ELSEWHERE.toString());
        checkpointAndGoOn();
        final Path restored = Path.of("/restored");
        rig.backup().restore(rig.context(rig.io, restored).set("wal.dir", "/other/new"));
        for (int start = 0; start < 2; start++) {
            unmark(Path.of("/"));
            rig.settings.put("wal.dir", ELSEWHERE.toString());
            assertRefusedWithoutAChange(Path.of("/new"));
            assertRefusedWithoutAChange(restored);
            rig.settings.put("wal.dir", "/other/new");
            assertEquals(copiedDigest, rig.digestOf(rig.io, restored));
        }
    }

    @Test
    void shouldRefuseARestoreInThePlaceOfItsSourceTheOldLog() {
        rig.settings.put("wal.dir", ELSEWHERE.toString());
        checkpointAndGoOn();
        rig.io.rename(DATA, Path.of("/aside"));
        rig.backup().restore(rig.context(rig.io, DATA).set("wal.dir", "/other/new"));
        assertRefusedWithoutAChange(DATA);
        assertEquals(lastDigest, rig.digestOf(rig.io, Path.of("/aside")));
        rig.settings.put("wal.dir", "/other/new");
        assertEquals(copiedDigest, rig.digestOf(rig.io, DATA));
    }

    @Test
    void shouldOpenAPlainCopyOnlyWithACopyOfTheLog() {
        rig.settings.put("wal.dir", ELSEWHERE.toString());
        checkpointAndGoOn();
        BackupRig.copyTree(rig.io, DATA, rig.io, Path.of("/twin"));
        assertRefusedWithoutAChange(Path.of("/twin"));
        assertRefusedWithoutAChange(Path.of("/new"));
        BackupRig.copyTree(rig.io, ELSEWHERE, rig.io, Path.of("/other/twin"));
        rig.settings.put("wal.dir", "/other/twin");
        assertEquals(lastDigest, rig.digestOf(rig.io, Path.of("/twin")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldOpenACheckpointWhoseDirectoriesAreMovedOneByOne(final boolean isOfEarlierRelease) {
        checkpointAndGoOn();
        for (final String name : List.of("wal", "snapshots")) {
            if (isOfEarlierRelease) {
                unmark(Path.of("/"));
            }
            rig.io.rename(COPY.resolve(name), Path.of("/moved-" + name));
            rig.settings.put(name.equals("wal") ? "wal.dir" : "snapshot.dir", "/moved-" + name);
            assertEquals(copiedDigest, rig.digestOf(rig.io, COPY));
        }
        rig.io.rename(COPY, Path.of("/moved"));
        assertEquals(copiedDigest, rig.digestOf(rig.io, Path.of("/moved")));
    }

    @Test
    void shouldRefuseALinkToTheLogOfTheSource(@TempDir final Path dir) throws IOException {
        final StorageIo files = new MappedStorageIo();
        final Path log = Files.createDirectory(dir.resolve("log-disk"));
        Files.createSymbolicLink(Files.createDirectory(dir.resolve("data")).resolve("wal"), log);
        final long digest = rig.digestOf(files, dir.resolve("data"));
        new Checkpoint(dir.resolve("copy")).take(rig.context(files, dir.resolve("data")));
        DirectoryTree.delete(files, dir.resolve("copy/wal"));
        Files.createSymbolicLink(dir.resolve("copy/wal"), log);
        assertRefused("another store", () -> rig.digestOf(files, dir.resolve("copy")));
        assertEquals(digest, rig.digestOf(files, Files.createSymbolicLink(dir.resolve("alias"), dir.resolve("data"))));
    }
}

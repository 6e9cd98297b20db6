package io.cairn.engine.node.backup;

import io.cairn.engine.node.backup.source.SnapshotFiles;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.io.MappedStorageIo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

import static org.junit.jupiter.api.Assertions.assertEquals;

/** What a reader in another process may name, and what not. */
class SnapshotFilesTest {
    @TempDir
    private Path dir;

    private static int status(final SnapshotFiles files, final byte operation, final String path) {
        return files.query(SnapshotFiles.encode(operation, 0, 100, path)).status();
    }

    @Test
    void shouldHoldOnlyTheLastManifestOpen() throws IOException {
        for (final String path : new String[] {"a/pages", "a/" + SnapshotManifest.FILE_NAME, "b/" + SnapshotManifest.FILE_NAME}) {
            Files.createDirectories(dir.resolve(path).getParent());
            Files.writeString(dir.resolve(path), "content");
        }
        try (SnapshotFiles files = new SnapshotFiles(new MappedStorageIo(), dir, CompletableFuture::new, SnapshotCopy.Holds.NONE)) {
            status(files, SnapshotFiles.OPEN, "a/pages");
            status(files, SnapshotFiles.OPEN, "a/" + SnapshotManifest.FILE_NAME);
            status(files, SnapshotFiles.OPEN, "b/" + SnapshotManifest.FILE_NAME);
            assertEquals(SnapshotFiles.FAILED, status(files, SnapshotFiles.READ, "a/" + SnapshotManifest.FILE_NAME));
            assertEquals(SnapshotFiles.OK, status(files, SnapshotFiles.READ, "b/" + SnapshotManifest.FILE_NAME));
            assertEquals(SnapshotFiles.OK, status(files, SnapshotFiles.READ, "a/pages"));
        }
    }

    @Test
    void shouldShowFilesOfSnapshotsAndNothingElse() throws IOException {
        final Path snapshots = Files.createDirectories(dir.resolve("snapshots/one")).getParent();
        Files.writeString(snapshots.resolve("one/pages"), "content");
        Files.writeString(dir.resolve("secret"), "not for readers");
        try (SnapshotFiles files = new SnapshotFiles(new MappedStorageIo(), snapshots, CompletableFuture::new, SnapshotCopy.Holds.NONE)) {
            assertEquals("one", SnapshotFiles.text(files.query(SnapshotFiles.encode(SnapshotFiles.LIST, 0, 0, "")).body()));
            assertEquals(SnapshotFiles.OK, status(files, SnapshotFiles.EXISTS, "one/pages"));
            assertEquals(SnapshotFiles.NOT_FOUND, status(files, SnapshotFiles.OPEN, "one/missing"));
            assertEquals(SnapshotFiles.FAILED, status(files, SnapshotFiles.READ, "one/pages"), "not open yet");
            assertEquals(SnapshotFiles.OK, status(files, SnapshotFiles.OPEN, "one/pages"));
            Files.delete(snapshots.resolve("one/pages"));
            assertEquals("content", SnapshotFiles.text(files.query(SnapshotFiles.encode(SnapshotFiles.READ, 0, 100, "one/pages")).body()));
            assertEquals(0, files.query(SnapshotFiles.encode(SnapshotFiles.READ, 1_000, 100, "one/pages")).body().capacity());
            assertEquals(SnapshotFiles.PENDING, status(files, SnapshotFiles.TAKE, ""));
            for (final String path : new String[] {"../secret", "one/../../secret", "/etc/hostname", ".", "one/", "one//pages", "one/pages\0"}) {
                assertEquals(SnapshotFiles.FAILED, status(files, SnapshotFiles.OPEN, path), path);
                assertEquals(SnapshotFiles.FAILED, status(files, SnapshotFiles.LIST, path), path);
            }
            assertEquals(SnapshotFiles.FAILED, files.query(new byte[3]).status());
            assertEquals(SnapshotFiles.FAILED, status(files, (byte)99, ""));
        }
    }
}

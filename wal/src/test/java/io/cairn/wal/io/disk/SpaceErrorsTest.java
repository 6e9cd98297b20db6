package io.cairn.wal.io.disk;

import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.system.PosixMemory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The ways in which a file system's free space is not what it reports. */
final class SpaceErrorsTest {
    private final StorageIo io = new MappedStorageIo();

    @TempDir
    private Path dir;

    @Test
    void shouldNameInodesIfAFileCannotBeCreatedAlthoughBlocksAreFree() {
        final String text = PosixMemory.errorText(PosixMemory.ENOSPC);
        final StorageException refusal = FileRefusal.of(dir.resolve("new"), "not created", new FileSystemException("new", null, text));
        assertEquals(StorageException.Kind.NO_SPACE, refusal.kind());
        assertTrue(refusal.getMessage().contains("no inodes left"), refusal.getMessage());
        assertFalse(FileRefusal.of(dir, "not written", new IOException(text)).getMessage().contains("inodes"));
    }

    @Test
    void shouldTakeAFileSystemWithoutASizeAsUnlimited() {
        assertTrue(io.usableSpaceBytes(Path.of("/proc")) > 1L << 50);
    }

    @Test
    void shouldSeeAHardLinkForAsLongAsItExists() throws IOException {
        final Path file = Files.createFile(dir.resolve("file"));
        io.link(file, dir.resolve("link"));
        assertTrue(io.hasOtherLinks(file));
        io.delete(dir.resolve("link"));
        assertFalse(io.hasOtherLinks(file));
    }

    @Test
    void shouldKeepEveryByteWhenItRewritesBlocks() throws IOException {
        final byte[] bytes = new byte[10_000];
        new Random(1).nextBytes(bytes);
        final Path path = Files.write(dir.resolve("file"), bytes);
        try (StorageFile file = io.open(path, OpenMode.READ_WRITE)) {
            BlockRewrite.rewrite(file, bytes.length);
        }
        assertArrayEquals(bytes, Files.readAllBytes(path));
    }
}

package io.cairn.wal.io.disk;

import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.system.PosixMemory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.IntSupplier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The verdict on errors as the real system reports them. */
final class ReadRetryTest {
    /** Address 0 is never mapped, so reading it gives EIO. */
    private static final Path GIVES_EIO = Path.of("/proc/self/mem");

    private final StorageIo io = new MappedStorageIo();

    @TempDir
    private Path dir;

    private StorageException.Kind verdict(final Path path, final boolean isDeviceUsable) {
        try (StorageFile file = io.open(path, OpenMode.READ)) {
            final IntSupplier read = () -> file.read(0, ByteBuffer.allocate(1));
            final StorageException first = assertThrows(StorageException.class, read::getAsInt);
            assertFalse(ReadRetry.isReadable(file, 0));
            return assertThrows(StorageException.class, () -> ReadRetry.repeat(file, first, read, () -> isDeviceUsable)).kind();
        }
    }

    @Test
    @Tag("full")
    void shouldFindDamageWhenAMediaErrorLastsAndKeepAnInterrupt() {
        // An interrupt would break the loading of the native library.
        PosixMemory.errorText(PosixMemory.EIO);
        Thread.currentThread().interrupt();
        try {
            assertEquals(StorageException.Kind.DAMAGED, verdict(GIVES_EIO, true));
        } finally {
            assertTrue(Thread.interrupted());
        }
    }

    @Test
    void shouldFindNoDamageWhenTheDeviceReadsNothingOrTheErrorIsOfAnotherKind() {
        assertEquals(StorageException.Kind.IO, verdict(GIVES_EIO, false));
        assertEquals(StorageException.Kind.IO, verdict(dir, true));
    }

    @Test
    void shouldReadAFileThatIsShorterThanAPage() throws IOException {
        try (StorageFile file = io.open(Files.write(dir.resolve("file"), new byte[100]), OpenMode.READ)) {
            assertTrue(ReadRetry.isReadable(file, 0));
            // The probe must leave the thread's temporary buffers usable.
            Files.write(file.path(), new byte[1 << 16]);
        }
    }
}

package io.cairn.wal.io.disk;

import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.MappedRegion;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** An application may interrupt the thread that drives its engine: every operation on files goes on all the same, and leaves the interrupt. */
final class InterruptedChannelsTest {
    private static final int LENGTH = 64 * 1024;

    @TempDir
    Path dir;

    @Test
    void shouldDoEveryFileOperationOnAnInterruptedThread() {
        final MappedStorageIo storageIo = new MappedStorageIo();
        Thread.currentThread().interrupt();
        try {
            final Path data = dir.resolve("data");
            storageIo.createDirectories(data);
            final DirectoryLock lock = storageIo.lock(data);
            assertEquals(Long.toString(ProcessHandle.current().pid()), storageIo.lockHolder(data));
            final Path path = data.resolve("file");
            try (StorageFile file = storageIo.open(path, OpenMode.CREATE_NEW)) {
                useOnInterruptedThread(file);
            }
            storageIo.rename(path, data.resolve("renamed"));
            storageIo.forceDirectory(data);
            assertEquals(2, storageIo.list(data).size());
            storageIo.delete(data.resolve("renamed"));
            assertTrue(storageIo.usableSpaceBytes(data) > 0);
            assertTrue(storageIo.bootId().length() > 0);
            lock.close();
        } finally {
            assertTrue(Thread.interrupted(), "the interrupt is for whoever it was meant for");
        }
    }

    private static void useOnInterruptedThread(final StorageFile file) {
        final UnsafeBuffer bytes = new UnsafeBuffer(new byte[8]);
        file.allocate(LENGTH);
        file.write(8, bytes, 0, 8);
        file.force();
        try (MappedRegion region = file.map(0, LENGTH, true)) {
            region.buffer().putLong(8, 42);
            region.force(0, LENGTH);
        }
        assertEquals(8, file.read(8, bytes, 0, 8));
        assertEquals(42, bytes.getLong(0));
        final ByteBuffer direct = ByteBuffer.allocateDirect(8).order(ByteOrder.nativeOrder());
        assertEquals(8, file.read(8, direct));
        assertEquals(42, direct.getLong(0));
        file.truncate(LENGTH / 2);
        assertEquals(LENGTH / 2, file.size());
    }
}

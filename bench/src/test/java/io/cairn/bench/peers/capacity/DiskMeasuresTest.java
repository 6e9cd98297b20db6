package io.cairn.bench.peers.capacity;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class DiskMeasuresTest {
    private static final int MIB = 1 << 20;

    @TempDir
    private Path directory;

    @Test
    void shouldCountAllocatedBlocksOfDeletedFilesOnceAndUntilTheyAreClosed() throws IOException {
        final Path store = directory.toRealPath();
        final long pid = ProcessHandle.current().pid();
        final Path file = store.resolve("sparse");
        final byte[] bytes = new byte[MIB];
        new SplittableRandom(1).nextBytes(bytes);
        try (FileChannel first = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            FileChannel second = FileChannel.open(file)) {
            first.write(ByteBuffer.wrap(bytes), 63 * MIB);
            assertEquals(64 * MIB, second.size());
            assertEquals(MIB, DiskUsage.bytes(store, pid), MIB / 4.0);
            Files.delete(file);
            assertEquals(MIB, DiskUsage.bytes(store, pid), MIB / 4.0);
        }
        assertEquals(0, DiskUsage.bytes(store, pid), MIB / 4.0);
    }

    @Test
    void shouldReadWrittenSectorsAndNotDiscardedOnes() throws IOException {
        final Path statistics = Files.writeString(directory.resolve("stat"), "     1  2  30  4     5  6  70  8  0  10  11  12  13  140  15  16 17\n");
        assertEquals(70 * 512, new BlockDevice(statistics).writtenBytes());
    }

    @Test
    void shouldNameDevicesAndFindNoneForAVirtualFileSystem() throws IOException {
        assertEquals("254:0", BlockDevice.name(0xfe00));
        assertEquals("259:300", BlockDevice.name(0x11032c));
        assertEquals(Optional.empty(), BlockDevice.containing(Path.of("/proc")));
    }

    @Test
    void shouldCountATurnoverWhenTheLastWatchedSnapshotIsGone() throws IOException {
        final SnapshotTurnover turnover = new SnapshotTurnover(directory);
        assertEquals(0, turnover.poll());
        final Path first = Files.createDirectory(directory.resolve("1-1-1"));
        final Path second = Files.createDirectory(directory.resolve("2-1-2"));
        assertEquals(0, turnover.poll());
        Files.createDirectory(directory.resolve("3-1-3"));
        Files.delete(first);
        assertEquals(0, turnover.poll());
        Files.move(second, directory.resolve("2-1-2.deleting"));
        assertEquals(1, turnover.poll());
        assertEquals(1, turnover.poll());
    }
}

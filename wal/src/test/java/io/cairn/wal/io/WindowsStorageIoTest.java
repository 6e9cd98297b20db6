package io.cairn.wal.io;

import io.cairn.wal.io.disk.SystemStorageIo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class WindowsStorageIoTest {
    private static final Path DIR = Path.of("/dir");
    private static final int LENGTH = 4096;

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private final StorageIo io = disk.onWindows();

    private static StorageFile create(final StorageIo io, final Path path, final long value) {
        io.createDirectories(path.getParent());
        final StorageFile file = io.open(path, OpenMode.CREATE_NEW);
        file.allocate(LENGTH);
        file.write(0, ByteBuffer.allocate(Long.BYTES).putLong(0, value));
        file.force();
        return file;
    }

    private static long valueOf(final StorageFile file) {
        final ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES);
        file.read(0, bytes);
        return bytes.getLong(0);
    }

    private static long valueOf(final StorageIo io, final Path path) {
        try (StorageFile file = io.open(path, OpenMode.READ)) {
            return valueOf(file);
        }
    }

    @Test
    void shouldRefuseWhatWindowsRefuses() {
        final StorageIo rules = new WindowsFileRules(disk);
        create(rules, DIR.resolve("closed"), 1).close();
        final StorageFile file = create(rules, DIR.resolve("a"), 2);
        final MappedRegion region = file.map(0, LENGTH, true);
        assertThrows(AssertionError.class, () -> file.truncate(0));
        for (final Runnable release : List.<Runnable>of(file::close, region::close)) {
            assertThrows(AssertionError.class, () -> rules.rename(DIR.resolve("a"), DIR.resolve("b")));
            assertThrows(AssertionError.class, () -> rules.rename(DIR.resolve("closed"), DIR.resolve("a")));
            assertThrows(AssertionError.class, () -> rules.rename(DIR, Path.of("/other")));
            assertThrows(AssertionError.class, () -> rules.delete(DIR.resolve("a")));
            release.run();
        }
        rules.delete(DIR.resolve("a"));
        assertEquals(List.of("closed"), rules.list(DIR));
    }

    @Test
    void shouldKeepAFileReadableWhileItsDirectoryIsRenamedAndDeleted() {
        try (StorageFile file = create(io, DIR.resolve("snapshot/pages"), 7)) {
            io.rename(DIR.resolve("snapshot"), DIR.resolve("gone"));
            assertEquals(7, valueOf(file));
            io.delete(DIR.resolve("gone/pages"));
            assertEquals(List.of(), io.list(DIR.resolve("gone")));
            io.delete(DIR.resolve("gone"));
            assertEquals(List.of(), io.list(DIR));
            assertEquals(7, valueOf(file));
        }
        assertEquals(List.of(), disk.files());
        assertEquals(0, disk.openHandles());
    }

    @Test
    void shouldShowAnotherProcessTheNewNameOfAMappedFile() {
        try (StorageFile file = create(io, DIR.resolve("a"), 7); MappedRegion region = file.map(0, LENGTH, true)) {
            io.rename(DIR.resolve("a"), DIR.resolve("b"));
            io.rename(DIR.resolve("b"), DIR.resolve("c"));
            region.buffer().putLong(0, 8, ByteOrder.BIG_ENDIAN);
            assertFalse(io.exists(DIR.resolve("a")) || io.exists(DIR.resolve("b")));
            for (final StorageIo process : List.of(io, disk.onWindows())) {
                assertEquals(List.of("c"), process.list(DIR));
                assertEquals(8, valueOf(process, DIR.resolve("c")));
            }
        }
        assertEquals(List.of(DIR.resolve("c")), disk.files());
    }

    @Test
    void shouldDeleteAMappedFileWhenItIsUnmapped() {
        try (StorageFile file = create(io, DIR.resolve("a"), 7); MappedRegion region = file.map(0, LENGTH, true)) {
            io.delete(DIR.resolve("a"));
            assertEquals(List.of(), io.list(DIR));
            assertEquals(7, region.buffer().getLong(0, ByteOrder.BIG_ENDIAN));
        }
        assertEquals(List.of(), disk.files());
    }

    /** Then a second file takes the first one's original name, which a stale marker would rename too. */
    @Test
    void shouldKeepASyncedRenameWhereverThePowerFails() {
        final StorageFile file = create(io, DIR.resolve("a"), 7);
        final MappedRegion region = file.map(0, LENGTH, true);
        io.rename(DIR.resolve("a"), DIR.resolve("b"));
        io.forceDirectory(DIR);
        final AtomicInteger crashes = new AtomicInteger();
        disk.observer((number, operation, path) -> {
            for (int seed = 0; seed < 20; seed++) {
                try (SimulatedStorageIo after = disk.afterPowerLoss(seed)) {
                    final StorageIo next = after.onWindows();
                    next.lock(DIR).close();
                    assertEquals(7, valueOf(next, DIR.resolve("b")));
                    assertTrue(List.of(List.of("b"), List.of("a", "b")).contains(after.list(DIR)), after.list(DIR)::toString);
                    crashes.incrementAndGet();
                }
            }
        });
        region.close();
        file.close();
        create(io, DIR.resolve("a"), 9).close();
        io.forceDirectory(DIR);
        assertTrue(crashes.get() >= 100, crashes::toString);
    }

    @Test
    void shouldFollowAndCompleteTheRenamesOfAKilledProcessOnAnySystem(@TempDir final Path dir) throws IOException {
        Files.writeString(dir.resolve("a"), "kept");
        Files.createFile(dir.resolve("a~b.cairn-rename"));
        Files.writeString(dir.resolve("c"), "deleted");
        Files.createFile(dir.resolve("c~.cairn-rename"));
        Files.createFile(dir.resolve("missing~d.cairn-rename"));
        final StorageIo real = new MappedStorageIo();
        assertEquals(List.of("b"), real.list(dir));
        try (StorageFile file = real.open(dir.resolve("b"), OpenMode.READ)) {
            assertEquals(4, file.size());
        }
        real.lock(dir).close();
        assertEquals(List.of("b", MappedStorageIo.LOCK_FILE_NAME), new SystemStorageIo().list(dir));
        assertEquals("kept", Files.readString(dir.resolve("b")));
    }
}

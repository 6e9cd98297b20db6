package io.cairn.wal.io.disk;

import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.MappedRegion;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.SmallDisk;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.system.PosixMemory;
import io.cairn.wal.io.system.SystemPages;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * What the port to the real file system makes of what the system says.
 */
class MappedStorageIoTest {
    private static final String GERMAN = "Auf dem Gerät ist kein Speicherplatz mehr verfügbar";

    @TempDir
    private Path dir;

    @Test
    void shouldKnowAFullDiskWhateverLanguageTheSystemSpeaks() throws IOException {
        final Path file = dir.resolve("disk").resolve("file");
        assertEquals(StorageException.Kind.IO, FileRefusal.of(file, "written", new IOException(GERMAN)).kind(), "there is room");
        try (SmallDisk disk = new SmallDisk(file.getParent(), 1 << 20)) {
            assertEquals(
                StorageException.Kind.NO_SPACE, FileRefusal.of(file, "written", new IOException(GERMAN), 2 << 20).kind(), "less room than it needs");
            assertEquals(StorageException.Kind.IO, FileRefusal.of(file, "written", new IOException(GERMAN)).kind());
            disk.fill();
            assertEquals(StorageException.Kind.NO_SPACE, FileRefusal.of(file, "written", new IOException(GERMAN)).kind());
            assertEquals(
                StorageException.Kind.IO, FileRefusal.of(file, "written", new IOException(PosixMemory.errorText(PosixMemory.EIO))).kind(),
                "a device that fails is not full");
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {PosixMemory.ENOSPC, PosixMemory.EDQUOT})
    void shouldKnowWhatTheSystemSaysOfAFullDiskAndOfAQuotaThatIsUsedUp(final int error) {
        final StorageException failure = FileRefusal.of(dir, "the file cannot be made", new IOException(PosixMemory.errorText(error)));
        assertEquals(StorageException.Kind.NO_SPACE, failure.kind(), failure.getMessage());
    }

    @Test
    void shouldLeaveTheRoomThatIsTooLittleToOthers() throws IOException {
        try (SmallDisk disk = new SmallDisk(dir.resolve("disk"), 1 << 20)) {
            final Path path = dir.resolve("disk").resolve("segment");
            try (StorageFile file = new MappedStorageIo().open(path, OpenMode.CREATE_NEW)) {
                final StorageException full = assertThrows(StorageException.class, () -> file.allocate(2 << 20));
                assertEquals(StorageException.Kind.NO_SPACE, full.kind());
                assertEquals(0, file.size(), "nothing was written");
            }
            assertTrue(Files.exists(disk.fill()));
        }
    }

    @Test
    void shouldNotTakeAPathThatCannotBeLookedUpForAMissingOne() throws IOException {
        final MappedStorageIo io = new MappedStorageIo();
        final Path loop = Files.createSymbolicLink(dir.resolve("loop"), Path.of("loop"));

        assertThrows(StorageException.class, () -> io.exists(loop));
        assertFalse(io.exists(dir.resolve("missing/file")));
        assertFalse(io.exists(Files.createFile(dir.resolve("file")).resolve("below/it")));
    }

    @Test
    void shouldLockADirectoryWhoseDiskIsFull() throws IOException {
        try (SmallDisk disk = new SmallDisk(dir.resolve("disk"), 1 << 20)) {
            final MappedStorageIo io = new MappedStorageIo();
            io.lock(dir.resolve("disk")).close();
            disk.fill();
            try (DirectoryLock held = io.lock(dir.resolve("disk"))) {
                assertTrue(held != null);
                final String holder = Files.readString(dir.resolve("disk").resolve(MappedStorageIo.LOCK_FILE_NAME), StandardCharsets.US_ASCII);
                assertEquals(Long.toString(ProcessHandle.current().pid()), holder.trim());
            }
        }
    }

    @Test
    void shouldTakeABootThatCannotBeReadForAnotherOne() throws IOException, InterruptedException {
        final Path readable = Files.writeString(dir.resolve("boot_id"), "4711\n");
        assertEquals("4711", SystemStorageIo.bootId(readable));
        final String here = SystemStorageIo.bootId(dir.resolve("missing"));
        assertEquals(here, SystemStorageIo.bootId(Files.createFile(dir.resolve("empty"))), "this process lives, so the power stayed on");
        final Process other = new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-cp", System.getProperty("java.class.path"),
            OtherProcess.class.getName())
            .redirectErrorStream(true).start();
        final String there = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8).trim();
        assertEquals(0, other.waitFor(), there);
        assertTrue(there.startsWith("unknown-"), there);
        assertNotEquals(here, there);
    }

    /** Says which boot it takes this one for. */
    static final class OtherProcess {
        private OtherProcess() {
        }

        public static void main(final String[] args) {
            System.out.println(SystemStorageIo.bootId(Path.of("/no/such/file")));
        }
    }

    /** Root may do anything, so what is asked here is what the sentence says where nothing is missing, and that it names the owner. */
    @Test
    void shouldSayWhoOwnsWhatMayNotBeOpened() throws IOException {
        final Path file = Files.createFile(dir.resolve("file"));
        final String owner = Files.getOwner(file).getName();
        final StorageException failure = FileRefusal.of(file, "the file cannot be opened", new AccessDeniedException(file.toString()));
        assertTrue(failure.getMessage().startsWith(file + ": the file cannot be opened: permission denied"), failure.getMessage());
        assertTrue(failure.getMessage().contains("it belongs to " + owner + ":"), failure.getMessage());
    }

    @Test
    void shouldSayWhichRightIsMissing() throws IOException {
        final Path file = Files.createFile(dir.resolve("file"));
        assertTrue(file.toFile().setWritable(false) && file.toFile().setReadable(false));
        Assumptions.assumeFalse(Files.isReadable(file), "this user may read everything");
        final StorageException failure = assertThrows(StorageException.class, () -> new MappedStorageIo().open(file, OpenMode.READ));
        assertTrue(failure.getMessage().contains(" may not read " + file + " (it belongs to "), failure.getMessage());
    }

    /** Pages of 16 and 64 KiB cannot be had on every machine: what is asked of the kernel is looked at instead. */
    @ParameterizedTest
    @ValueSource(ints = {4_096, 16_384, 65_536})
    void shouldMapAndForceWholePagesOfTheMachine(final int pageLength) {
        final int[] lengths = {4_096, 12_288, 65_536, 1 << 20};
        for (final int length : lengths) {
            for (long position = 0; position < 1 << 20; position += 4_096) {
                final long chunk = new SystemPages(pageLength).outerLength(position, length);
                final long start = new SystemPages(pageLength).alignDown(position);
                assertEquals(0, start % pageLength);
                assertTrue(start + chunk >= position + length, "the chunk ends before the region");
            }
        }
        assertEquals(0, new SystemPages(pageLength).alignDown(0x7f00_0001_3210L) % pageLength);
    }

    @Test
    void shouldWriteABufferWhileAnotherThreadWritesElsewhereInTheFile() throws InterruptedException {
        try (StorageFile file = new MappedStorageIo().open(dir.resolve("shared"), OpenMode.CREATE_NEW)) {
            final int rounds = 5_000;
            final UnsafeBuffer large = new UnsafeBuffer(ByteBuffer.allocateDirect(1_000));
            large.setMemory(0, large.capacity(), (byte)1);
            final Thread other = new Thread(() -> {
                for (int i = 0; i < rounds; i++) {
                    file.write(4_096, large, i % 500, 500);
                }
            });
            other.start();
            final ByteBuffer small = ByteBuffer.allocateDirect(512);
            for (int i = 0; i < rounds; i++) {
                small.clear().put(0, (byte)i);
                file.write(0, small);
                assertEquals(0, small.remaining());
            }
            other.join();
            final UnsafeBuffer read = new UnsafeBuffer(ByteBuffer.allocateDirect(4_596));
            assertEquals(4_596, file.read(0, read, 0, 4_596));
            assertEquals((byte)(rounds - 1), read.getByte(0));
            for (int i = 1; i < read.capacity(); i++) {
                assertEquals(i < 4_096 ? 0 : 1, read.getByte(i), "offset " + i);
            }
        }
    }

    @Test
    void shouldForceAnyRangeOfARegion() {
        final MappedStorageIo io = new MappedStorageIo();
        try (StorageFile file = io.open(dir.resolve("segment"), OpenMode.CREATE_NEW)) {
            file.allocate(1 << 16);
            try (MappedRegion region = file.map(0, 1 << 16, true)) {
                region.buffer().putLong(5_000, 42);
                region.force(5_000, 8);
            }
            final UnsafeBuffer read = new UnsafeBuffer(new byte[8]);
            assertEquals(8, file.read(5_000, read, 0, 8));
            assertEquals(42, read.getLong(0));
        }
    }
}

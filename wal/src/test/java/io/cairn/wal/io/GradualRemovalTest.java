package io.cairn.wal.io;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

final class GradualRemovalTest {
    private static final int MIB = 1 << 20;
    private static final long SECOND_NS = 1_000_000_000L;

    @TempDir
    Path dir;

    private final byte[] content = new byte[5 * MIB];
    private GradualRemoval removal;
    private Path file;
    private long nowNs;

    @BeforeEach
    void write() throws IOException {
        removal = new GradualRemoval(new MappedStorageIo(), dir);
        assumeTrue(Set.of("ext4", "xfs", "btrfs").contains(Files.getFileStore(dir).type()) && dir.toFile().getUsableSpace() > 2L << 30,
            "elsewhere files are simply deleted");
        new Random(1).nextBytes(content);
        file = Files.write(dir.resolve("large"), content);
    }

    @AfterEach
    void close() {
        removal.close();
    }

    private void work(final int turns) {
        for (int i = 0; i < turns; i++) {
            nowNs += SECOND_NS;
            removal.doWork(nowNs);
        }
    }

    /** As the kernel has it; −1 where this process does not have the file open. */
    private long lengthWithoutName() throws IOException {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            return descriptors.filter(this::isOfFile).mapToLong(link -> link.toFile().length()).findAny().orElse(-1);
        }
    }

    private boolean isOfFile(final Path link) {
        try {
            return Files.readSymbolicLink(link).toString().startsWith(dir.toRealPath().resolve("large").toString());
        } catch (final IOException closedMeanwhile) {
            return false;
        }
    }

    @Test
    void shouldTakeTheNameAtOnceAndTheBlocksPieceByPiece() throws IOException {
        removal.delete(file);
        assertFalse(Files.exists(file));
        assertEquals(5 * MIB, lengthWithoutName());
        work(1);
        assertEquals(0, removal.doWork(nowNs + 1), "a pause follows each piece");
        assertEquals(4 * MIB, lengthWithoutName());
        work(4);
        assertEquals(-1, lengthWithoutName());
        assertEquals(0, removal.heldBytes());
    }

    @Test
    void shouldSpreadTheFilesOfTwoRemovalsOverOneTime() throws IOException {
        try (GradualRemoval other = new GradualRemoval(new MappedStorageIo(), dir)) {
            other.delete(Files.write(dir.resolve("other"), content));
            final IoBudget budget = new IoBudget();
            other.shareRateOf(budget);
            removal.shareRateOf(budget).spreadOver(SECOND_NS / 2);
            removal.delete(file);

            for (; nowNs < SECOND_NS / 4; nowNs += SECOND_NS / 1000) {
                removal.doWork(nowNs);
                other.doWork(nowNs);
            }
            assertEquals(5 * MIB, removal.heldBytes() + other.heldBytes());

            removal.spreadOver(0);
            for (final long endNs = nowNs + SECOND_NS / 50; nowNs < endNs; nowNs += SECOND_NS / 1000) {
                removal.doWork(nowNs);
                other.doWork(nowNs);
            }
            assertEquals(0, removal.heldBytes() + other.heldBytes());
        }
    }

    @Test
    void shouldIgnoreTheTimeWhenUnthrottled() {
        removal.spreadOver(60 * SECOND_NS);
        removal.delete(file);
        assertEquals(1, removal.doWork(0));
        assertEquals(0, removal.doWork(SECOND_NS / 20));

        removal.unthrottle();

        assertEquals(1, removal.doWork(SECOND_NS / 20));
        assertEquals(0, removal.heldBytes());
    }

    @Test
    @Tag("full")
    void shouldWaitWhileSomebodyReadsTheFile() throws IOException {
        try (InputStream reader = Files.newInputStream(file)) {
            removal.delete(file);
            work(10);
            assertArrayEquals(content, reader.readAllBytes());
        }
        work(2);
        assertEquals(3 * MIB, lengthWithoutName());
    }

    @Test
    void shouldFreeOtherFilesWithoutWaitingForOneThatIsRead() throws IOException {
        final Path read = Files.write(dir.resolve("read"), content);
        try (InputStream reader = Files.newInputStream(read)) {
            removal.delete(read);
            removal.delete(file);
            work(1);
            assertEquals(4 * MIB, lengthWithoutName());
            assertArrayEquals(content, reader.readAllBytes());
        }
    }

    @Test
    void shouldFinishWithoutWaitingForAnotherProcessThatReads() throws IOException {
        final Process reader = new ProcessBuilder("cat").redirectInput(file.toFile()).start();
        try (InputStream read = reader.getInputStream()) {
            removal.delete(file);
            removal.finish();
            assertEquals(-1, lengthWithoutName());
            assertArrayEquals(content, read.readAllBytes());
        } finally {
            reader.destroy();
        }
    }

    @Test
    void shouldLeaveAFileWholeThatHasAnotherName() throws IOException {
        removal.delete(Files.createLink(dir.resolve("hard"), file));
        removal.delete(Files.createSymbolicLink(dir.resolve("soft"), file));
        work(2);
        assertEquals(0, removal.heldBytes());
        assertArrayEquals(content, Files.readAllBytes(file));
    }

    @Test
    void shouldHoldNothingBackWhenRoomIsShort() throws IOException {
        try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.setLength(dir.toFile().getUsableSpace() / 2);
        }
        removal.delete(file);
        assertEquals(-1, lengthWithoutName());
    }

    @Test
    void shouldFailAsAPlainDeleteDoes() {
        assertEquals(StorageException.Kind.NOT_FOUND, assertThrows(StorageException.class, () -> removal.delete(dir.resolve("none"))).kind());
        assertEquals(StorageException.Kind.EXISTS, assertThrows(StorageException.class, () -> removal.delete(dir)).kind());
    }
}

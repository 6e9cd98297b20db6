package io.cairn.snapshot.parity;

import io.cairn.snapshot.format.FileBytes;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RepairingFileTest {
    private static final Path DIR = Path.of("/snapshot");
    private static final Path FILE = DIR.resolve("file");
    private static final Path PARITY = DIR.resolve(ParityLayout.FILE_NAME);
    private static final int RUN = 64 << 10;
    private static final int ROW = 17 * 4096;
    private static final int GROUP = 48 * ROW;

    private final SimulatedStorageIo io = new SimulatedStorageIo(1);
    private final SplittableRandom random = new SplittableRandom(1);
    private final List<Repair> repairs = new ArrayList<>();
    private final RepairingFile.Origin origin = new RepairingFile.Origin(io, DIR, "name", "file", repairs::add);
    private byte[] bytes;

    @AfterEach
    void close() {
        assertEquals(0, io.openHandles());
        io.close();
    }

    private void write(final int length, final String snapshot) {
        bytes = new byte[length];
        random.nextBytes(bytes);
        io.createDirectories(DIR);
        FileBytes.writeAll(io, FILE, bytes);
        final UnsafeBuffer offHeap = new UnsafeBuffer(ByteBuffer.allocateDirect(length).put(bytes));
        try (ParityWriter parity = new ParityWriter(io, DIR)) {
            for (int position = 0; position < length; ) {
                final int count = Math.min(length - position, random.nextInt(20_000));
                parity.of("file").add(position, random.nextInt(8) == 0 ? new UnsafeBuffer(bytes) : offHeap, position, count);
                position += count;
            }
            parity.of("file").end(length);
            parity.finish(snapshot, 7);
        }
    }

    private byte[] read() {
        try (RepairingFile file = origin.openForCopy()) {
            final UnsafeBuffer all = new UnsafeBuffer(new byte[(int)file.size()]);
            for (int position = 0; position < all.capacity(); ) {
                final int count = Math.min(all.capacity() - position, random.nextInt(50_000));
                FileBytes.readFully(file, position, all, position, count);
                position += count;
            }
            return all.byteArray();
        }
    }

    private void flip(final Path file, final int offset) {
        io.damage(file, offset, (byte)~io.byteAt(file, offset));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4096, ROW, ROW + 1, GROUP, GROUP + RUN / 2})
    void shouldRepairTheLongestRunWhereverItLies(final int length) {
        write(length, "name");
        assertEquals(ParityLayout.fixedBytes("name") + ParityLayout.of(io).bytesFor("file", length), io.sizeOf(PARITY));
        assertArrayEquals(bytes, read());
        assertEquals(List.of(), repairs);
        final int run = Math.min(RUN, length);
        for (final int from : new int[] {0, random.nextInt(length - run + 1), length - run}) {
            IntStream.range(from, from + run).forEach(offset -> flip(FILE, offset));
            assertArrayEquals(bytes, read());
            assertEquals(new Repair("name", "file", from & -4096), repairs.get(0));
            IntStream.range(from, from + run).forEach(offset -> flip(FILE, offset));
            repairs.clear();
        }
        io.damageSize(FILE, length + 1);
        assertArrayEquals(bytes, read());
        io.damageUnreadable(FILE, length - run, run);
        assertArrayEquals(bytes, read());
        io.damageSize(FILE, length - run);
        assertArrayEquals(bytes, read());
    }

    @Test
    void shouldTakeAtMostFivePercentOfALargeFile() {
        for (long length = 3 << 19; length < 1L << 40; length += length / 1000) {
            assertTrue(ParityLayout.of(io).bytesFor("pages.dat", length) <= length / 20, length + " bytes");
        }
    }

    @Test
    void shouldRepairScatteredSectorsUnlessTwoShareAColumn() {
        write(GROUP + ROW, "name");
        IntStream.range(0, 17).forEach(column -> flip(FILE, random.nextInt(1, 48) * ROW + column * 4096));
        flip(FILE, GROUP);
        assertArrayEquals(bytes, read());
        flip(FILE, 5);
        assertEquals(5, Arrays.mismatch(bytes, read()));
        try (RepairingFile file = origin.exactly(io.open(FILE, OpenMode.READ))) {
            assertThrows(StorageException.class, () -> file.read(0, new UnsafeBuffer(new byte[8]), 0, 8));
        }
    }

    @Test
    void shouldNotHideThatTooMuchIsCutOff() {
        write(3 * ROW, "name");
        io.damageSize(FILE, 2 * ROW - 1);
        assertEquals(2 * ROW - 1, read().length);
    }

    @Test
    void shouldNoticeEveryDamagedByteOfTheParityAndNeverApplyIt() {
        write(300, "name");
        for (int offset = 0; offset < io.sizeOf(PARITY); offset++) {
            flip(PARITY, offset);
            try (ParityFile parity = ParityFile.open(io, DIR, "name")) {
                assertFalse(parity != null && parity.isIntact(0), "byte " + offset);
            }
            assertArrayEquals(bytes, read());
            flip(FILE, 9);
            assertArrayEquals(io.bytesOf(FILE), read());
            flip(FILE, 9);
            flip(PARITY, offset);
        }
        assertEquals(List.of(), repairs);
    }

    @Test
    void shouldIgnoreTheParityOfAnotherSnapshot() {
        write(300, "other");
        flip(FILE, 9);
        assertArrayEquals(io.bytesOf(FILE), read());
    }

    @Test
    void shouldNotTakeATransientErrorForMissingParity() {
        write(300, "name");
        io.faults((number, operation, path) -> PARITY.equals(path) ? StorageException.Kind.LOCKED : null);
        assertArrayEquals(bytes, read());
        try (RepairingFile file = origin.afterFailure(io.open(FILE, OpenMode.READ))) {
            assertThrows(StorageException.class, file::hasParity);
        }
    }

    @Test
    void shouldRepairAFileThatEndsInAHoleAfterAPowerLoss() {
        bytes = Arrays.copyOf(new byte[] {1, 2, 3}, 10_000);
        io.createDirectories(DIR);
        FileBytes.writeAll(io, FILE, bytes);
        final ParityWriter parity = new ParityWriter(io, DIR);
        parity.of("file").add(0, new UnsafeBuffer(bytes), 0, 3);
        parity.of("file").end(bytes.length);
        parity.finish("name", 7);
        assertEquals(0, io.openHandles());
        io.forceDirectory(DIR);
        io.forceDirectory(DIR.getParent());
        io.powerLoss(1);
        flip(FILE, 9_999);
        assertArrayEquals(bytes, read());
    }

    @Test
    void shouldNotCountBytesAsReadThatAreCutOffBeyondRepair() {
        write(3 * ROW, "name");
        io.damageSize(FILE, ROW);
        try (RepairingFile file = origin.openForCopy()) {
            assertEquals(ROW, file.read(0, new UnsafeBuffer(new byte[3 * ROW]), 0, 3 * ROW));
        }
    }
}

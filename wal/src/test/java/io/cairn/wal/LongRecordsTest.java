package io.cairn.wal;

import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.ForwardingStorageIo;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The parameter of a test is true if commits wait for fsyncs and use pwrite, and false if short records go through the mapping. */
final class LongRecordsTest {
    private static final int SEGMENT_BYTES = 1 << 20;
    private static final int PIECE_BYTES = 256 << 10;
    private static final int LONG_BYTES = 400_003;
    /** More than a segment or the staging buffer holds. */
    private static final int HUGE_BYTES = 1_100_001;
    private static final byte[] BYTES = new byte[2 * SEGMENT_BYTES];

    /** The payload length of each entry that was offered to the log. An entry's payload starts at its index in {@link #BYTES}. */
    private final List<Integer> lengths = new ArrayList<>(List.of(0));
    private final UnsafeBuffer payload = new UnsafeBuffer(BYTES);
    private Path dir = Path.of("/log");
    private boolean isSynced;
    private boolean isMember;
    private WriteAheadLog log;
    private long durableIndex;

    static {
        new SplittableRandom(1).nextBytes(BYTES);
    }

    private WriteAheadLog open(final StorageIo disk) {
        return new WriteAheadLog(new WalContext().dir(dir).storageIo(disk).singleMember(!isMember).segmentBytes(SEGMENT_BYTES)
            .forceMethod(isSynced ? ForceMethod.PWRITE_FDATASYNC : ForceMethod.MSYNC_RANGE).acknowledgesUnforced(!isSynced)
            .recordBytesMax(BYTES.length).usualRecordBytes(1_000).throttlePreparation(false).epochClockMs(() -> 1).conclude());
    }

    private void start(final StorageIo disk, final boolean synced) {
        isSynced = synced;
        log = open(disk);
        commit(10);
    }

    private long tryAppend(final int length) {
        final int index = lengths.size();
        lengths.add(length);
        long result = WriteAheadLog.NOT_READY;
        for (int i = 0; i < 4 && result == WriteAheadLog.NOT_READY; i++) {
            log.allocator().doWork();
            result = log.append(RecordDescriptor.COMMAND, 0, index, 1, 0, Crc32c.compute(payload, index, length), payload, index, length);
        }
        if (result < 0) {
            lengths.remove(index);
        }
        return result;
    }

    private void commit(final int... group) {
        for (final int length : group) {
            assertTrue(tryAppend(length) > 0);
        }
        log.publish();
        log.force();
        durableIndex = log.lastIndex();
    }

    private void commitEach(final int count, final int length) {
        for (int i = 0; i < count; i++) {
            commit(length);
        }
    }

    private void check(final WriteAheadLog checked) {
        assertTrue(checked.lastIndex() >= durableIndex);
        try (LogCursor cursor = checked.newCursor()) {
            for (int index = (int)checked.firstIndex(); index <= checked.lastIndex(); index++) {
                assertTrue(cursor.next() && cursor.verifyRecord());
                assertArrayEquals(Arrays.copyOfRange(BYTES, index, index + lengths.get(index)), cursor.copyPayload());
            }
        }
    }

    private Segment tail() {
        return log.segmentOf(log.lastIndex());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void shouldKeepEveryCommitThroughAKillOrAPowerLossAtEachOperationOnASegment(final boolean synced) {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1).writeBackOneOf(5)) {
            start(disk, synced);
            commitEach(9, 100_000);
            disk.observer((number, operation, path) -> {
                if (!path.toString().endsWith(".wal")) {
                    return;
                }
                try (SimulatedStorageIo killed = disk.afterProcessCrash(); WriteAheadLog opened = open(killed)) {
                    check(opened);
                    assertEquals(-1, opened.recovery().undecidedIndex(), "a kill tears a write, and damages nothing");
                }
                try (SimulatedStorageIo cut = disk.afterPowerLoss(number); WriteAheadLog opened = open(cut)) {
                    check(opened);
                }
            });
            commitEach(3, 100_000);
            log.releasePrefix(log.lastIndex());
            commit(10, LONG_BYTES, 0);
            commit(7, HUGE_BYTES, 7);
            commitEach(2, 700_000);
            log.releasePrefix(log.lastIndex());
            commit(5, 5, 5, 5, 5, 5, 5, 5, 5);
            commit(HUGE_BYTES);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWriteARecordThatStartsOrEndsAtAnyDistanceFromTheEndOfAPiece(final boolean synced) {
        for (int distance = 0; distance <= RecordDescriptor.HEADER_LENGTH + 16; distance += RecordDescriptor.ALIGNMENT) {
            try (SimulatedStorageIo disk = new SimulatedStorageIo(1)) {
                lengths.subList(1, lengths.size()).clear();
                start(disk, synced);
                // The segment of this record has room for the next two.
                commit(HUGE_BYTES);
                commit(5 * PIECE_BYTES - distance - tail().publishedEnd() - RecordDescriptor.HEADER_LENGTH);
                commit(PIECE_BYTES + 1 - distance / RecordDescriptor.ALIGNMENT);
                commit(5 * PIECE_BYTES - SegmentDescriptor.RECORDS_OFFSET - distance);
                disk.powerLoss(1);
                log = open(disk);
                assertEquals(List.of(), log.recovery().findings());
                check(log);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCallDamageToALongRecordCorruptAndNotTorn(final boolean synced) {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1)) {
            start(disk, synced);
            commit(HUGE_BYTES);
            final Path path = tail().path();
            disk.processCrash();
            for (int at = SegmentDescriptor.RECORDS_OFFSET; at < SegmentDescriptor.RECORDS_OFFSET + Long.BYTES; at++) {
                disk.damage(path, at, (byte)0);
            }
            assertEquals(WalException.Kind.CORRUPT, assertThrows(WalException.class, () -> open(disk)).kind());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldPublishNothingAfterAPieceHasFailed(final boolean synced) {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1)) {
            start(disk, synced);
            final int[] writes = {0};
            disk.faults((number, operation, path) -> operation == SimulatedOperation.WRITE && path.toString().contains("spare") &&
                ++writes[0] == 3 ? StorageException.Kind.NO_SPACE : null);
            assertEquals(WalException.Kind.NO_SPACE, assertThrows(WalException.class, () -> tryAppend(HUGE_BYTES)).kind());
            assertThrows(WalException.class, log::publish);
            disk.faults(FaultPlan.NONE).processCrash();
            log = open(disk);
            assertEquals(1, log.lastIndex());
            assertEquals(-1, log.recovery().undecidedIndex());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReserveEverySegmentAndRecycleOnAFullDisk(final boolean synced) {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1).capacityBytes(11L * SEGMENT_BYTES / 2)) {
            start(disk, synced);
            for (int round = 0; round < 3; round++) {
                long result = tryAppend(LONG_BYTES);
                for (; result > 0; result = tryAppend(LONG_BYTES)) {
                    commit();
                }
                assertEquals(WriteAheadLog.NO_SPACE, result);
                assertTrue(log.allocator().recordLengths.areLong());
                log.releasePrefix(log.lastIndex());
                commit(LONG_BYTES);
            }
            disk.powerLoss(1);
            log = open(disk);
            // Records of a recycled file's former life may be back.
            assertEquals(durableIndex, log.lastIndex());
            assertEquals(-1, log.recovery().undecidedIndex());
            check(log);
        }
    }

    @Test
    void shouldZeroSegmentsOnlyWhileRecordsAreShort(@TempDir final Path directory) {
        dir = directory;
        start(new MappedStorageIo(), true);
        try (WriteAheadLog closed = log) {
            commitEach(12, LONG_BYTES);
            assertTrue(tail().isUnwritten());
            // Short records follow in the same segment, whose pages are then dirtied ahead of them.
            commitEach(50, 100_000);
            assertFalse(tail().isUnwritten());
            check(closed);
        }
        assertTrue(WalVerifier.verify(new MappedStorageIo(), dir).isGood());
    }

    @Test
    void shouldNotChangeItsWaysForALongRecordAmongManyShortOnes() {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1)) {
            start(disk, true);
            for (int i = 0; i < 8; i++) {
                commitEach(20, 100);
                commit(2 * LONG_BYTES);
                log.allocator().doWork();
                assertFalse(log.allocator().recordLengths.areLong());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldEvictOnlyTheLongRecordsOfASingleNodeThatEveryCursorHasPassed(final boolean member) {
        final List<Path> evicted = new ArrayList<>();
        isMember = member;
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1)) {
            start(new ForwardingStorageIo(disk) {
                @Override
                public StorageFile open(final Path path, final OpenMode mode) {
                    return disk.open(path, mode);
                }

                @Override
                public void evict(final Path file, final long position, final long length) {
                    evicted.add(file);
                }
            }, true);
            commitEach(104, 10_000);
            final Segment firstLong = tail();
            try (LogCursor cursor = log.newCursor()) {
                assertTrue(cursor.next());
                commitEach(3, LONG_BYTES);
                log.allocator().doWork();
                assertEquals(List.of(), evicted);
                assertTrue(cursor.seek(log.lastIndex()) && cursor.next());
                log.allocator().doWork();
            }
            assertEquals(member ? List.of() : List.of(firstLong.path()), evicted);
            check(log);
        }
    }
}

package io.cairn.wal;

import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A full XFS refuses every rename. The log then goes on in segments that still have the name of a spare. */
final class RefusedRenameTest {
    private static final Path DIR = Path.of("/log");
    private static final FaultPlan FULL = (number, operation, path) -> operation == SimulatedOperation.RENAME ? StorageException.Kind.NO_SPACE : null;

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private final LogFixture fixture = new LogFixture(DIR, disk);

    @AfterEach
    void giveBack() {
        disk.close();
    }

    private static WriteAheadLog open(final LogFixture on, final boolean isSingle) {
        on.log = new WriteAheadLog(on.context().singleMember(isSingle).segmentsAhead(2).conclude());
        return on.log;
    }

    /** Fills one named and two unnamed segments, and returns the last index. */
    private long fill(final boolean isSingle) {
        final WriteAheadLog log = open(fixture, isSingle);
        log.allocator().doWork();
        log.allocator().doWork();
        disk.faults(FULL);
        long last = 0;
        while (fixture.append(last + 1, 1) > 0) {
            last++;
        }
        log.publish();
        assertEquals(last, log.force());
        assertEquals(3L * LogFixture.SEGMENT_BYTES, log.sizeBytes());
        return last;
    }

    private List<Path> segments() {
        return disk.files().stream().filter(file -> file.toString().endsWith(SegmentNames.SUFFIX)).toList();
    }

    @ParameterizedTest
    @CsvSource({"MSYNC_RANGE, true", "PWRITE_FDATASYNC, true", "FDATASYNC, false"})
    void shouldSyncOpenAndTruncateWhileFullAndNameTheSegmentsOnceThereIsRoom(final ForceMethod method, final boolean isSingle) {
        fixture.method = method;
        final long last = fill(isSingle);
        disk.powerLoss(1);
        open(fixture, isSingle).truncateSuffix(last - 9);
        disk.powerLoss(2);
        try (WriteAheadLog log = open(fixture, isSingle)) {
            fixture.checkAll(1, last - 10, 1);
            disk.faults(FaultPlan.NONE);
            fixture.appendAll(last - 9, last - 9, 1);
            log.force();
        }
        assertEquals(List.of(SegmentSummary.State.SEALED, SegmentSummary.State.SEALED, SegmentSummary.State.ACTIVE),
            segments().stream().map(this::stateOf).toList());
        assertEquals(List.of(), WalVerifier.verify(disk, DIR).findings());
    }

    private SegmentSummary.State stateOf(final Path segment) {
        try (SegmentReader reader = new SegmentReader(disk, segment)) {
            return reader.summary().state();
        }
    }

    @Test
    void shouldLeaveAnotherSegmentsMarksInAnUnnamedOneForVerification() {
        fill(true);
        disk.powerLoss(1);
        final List<Path> files = segments();
        // One fsync has covered all three, and left a mark only in the last.
        copyFirstMark(disk, files.get(2), files.get(1));
        assertForeignMarkIsReported(disk);
    }

    @Test
    void shouldRefuseAnotherSegmentsMarksInAnUnnamedOneWithOneFsyncedEntry() {
        beginUnnamed().force();
        disk.powerLoss(1);
        try (StorageFile unnamed = disk.open(segments().get(1), OpenMode.READ_WRITE)) {
            unnamed.write(SegmentDescriptor.MARKS_OFFSET, ByteBuffer.allocate(SegmentDescriptor.PAGE_LENGTH));
        }
        copyFirstMark(disk, segments().get(0), segments().get(1));
        assertTrue(assertThrows(WalException.class, () -> open(fixture, true)).getMessage().contains("the page of marks is overwritten"));
    }

    @Test
    void shouldLeaveAnotherSegmentsMarksInAnUnnamedOneWhoseFirstFsyncHadBegun() {
        final WriteAheadLog log = beginUnnamed();
        final List<SimulatedStorageIo> images = new ArrayList<>();
        disk.faults((number, operation, path) -> {
            if (operation == SimulatedOperation.FORCE_RANGE && path.getFileName().toString().startsWith(SegmentNames.SPARE_PREFIX)) {
                images.add(disk.afterProcessCrash());
            }
            return operation == SimulatedOperation.RENAME ? StorageException.Kind.NO_SPACE : null;
        });
        log.force();
        // The last fsync was that of the entry, which follows its mark and precedes the stored durable index.
        final SimulatedStorageIo image = images.get(images.size() - 1);
        copyFirstMark(image, segments().get(0), segments().get(1));
        assertForeignMarkIsReported(image);
        images.forEach(SimulatedStorageIo::close);
    }

    /** Leaves a mark in the named segment, and appends until an unnamed one has one entry. */
    private WriteAheadLog beginUnnamed() {
        final WriteAheadLog log = open(fixture, true);
        fixture.appendAll(1, 1, 1);
        log.force();
        log.allocator().doWork();
        disk.faults(FULL);
        for (long index = 2; log.sizeBytes() < 2L * LogFixture.SEGMENT_BYTES; index++) {
            fixture.appendAll(index, index, 1);
        }
        return log;
    }

    private static void copyFirstMark(final SimulatedStorageIo on, final Path from, final Path to) {
        final ByteBuffer mark = ByteBuffer.allocate(SegmentDescriptor.SECTOR_LENGTH);
        try (StorageFile source = on.open(from, OpenMode.READ); StorageFile target = on.open(to, OpenMode.READ_WRITE)) {
            source.read(SegmentDescriptor.MARKS_OFFSET + mark.capacity(), mark);
            target.write(SegmentDescriptor.RECORDS_OFFSET - mark.capacity(), mark.flip());
        }
    }

    private static void assertForeignMarkIsReported(final SimulatedStorageIo on) {
        open(new LogFixture(DIR, on), true).close();
        assertTrue(WalVerifier.verify(on, DIR).findings().stream().anyMatch(found -> found.reason().startsWith("the mark's checksum")));
    }

    @Test
    void shouldFreeTheSegmentsBeforeAnUnnamedOne() {
        final long last = fill(true);
        fixture.log.releasePrefix(last);
        final long first = fixture.log.firstIndex();
        assertEquals(1, segments().size());
        disk.powerLoss(1);
        try (WriteAheadLog log = open(fixture, true)) {
            assertEquals(first, log.firstIndex());
            fixture.checkAll(first, last, 1);
        }
    }

    @Test
    void shouldDeleteASegmentThatItCannotRecycle() {
        try (WriteAheadLog log = fixture.open()) {
            fixture.appendAll(1, 100, 1);
            log.force();
            final Path first = segments().get(0);
            disk.faults(FULL);
            log.allocator();
            log.releasePrefix(100);
            log.allocator().doWork();
            assertNotEquals(first, segments().get(0));
        }
    }

    @Test
    void shouldReportTheLossOfAnUnnamedSegment() {
        fill(true);
        disk.powerLoss(1);
        disk.damageByLoss(segments().get(2));
        assertEquals(WalException.Kind.CORRUPT, assertThrows(WalException.class, () -> open(fixture, true)).kind());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void shouldTellAMemberThatItsEndIsLostWithAnUnnamedSegment(final int lost) {
        fill(false);
        disk.powerLoss(1);
        disk.faults(FaultPlan.NONE);
        disk.damageByLoss(segments().get(lost));
        try (WriteAheadLog log = open(fixture, false)) {
            assertTrue(log.recovery().isEndLost(), log.recovery()::toString);
        }
    }

    @Test
    void shouldLetAMemberRepairAnUnnamedSegment() {
        final long last = fill(false);
        disk.powerLoss(1);
        disk.faults(FaultPlan.NONE);
        final int at = SegmentDescriptor.RECORDS_OFFSET + RecordDescriptor.TERM_OFFSET;
        disk.damage(segments().get(2), at, (byte)9);
        try (WriteAheadLog log = open(fixture, false)) {
            assertEquals(last, log.lastIndex());
            assertEquals(1, log.faultyRanges().count());
        }
    }

    @Test
    void shouldRenewItsIdentity() {
        final long before = new WriteAheadLog(fixture.context().acknowledgesUnforced(true).conclude()).incarnation();
        disk.powerLoss(1);
        disk.faults(FULL);
        try (WriteAheadLog log = fixture.open()) {
            assertTrue(log.incarnation() != before);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldFinishATruncationThatRemovesNamedAndUnnamedSegments(final boolean isSingle) {
        final WriteAheadLog log = open(fixture, isSingle);
        fixture.appendAll(1, 100, 1);
        log.force();
        log.allocator().doWork();
        log.allocator().doWork();
        disk.faults(FULL);
        long last = 100;
        while (fixture.append(last + 1, 1) > 0) {
            last++;
        }
        log.publish();
        log.force();
        disk.faults((number, operation, path) -> operation == SimulatedOperation.DELETE ? StorageException.Kind.IO : null);
        assertThrows(WalException.class, () -> log.truncateSuffix(5));
        disk.powerLoss(1);
        disk.faults(FaultPlan.NONE);

        try (WriteAheadLog reopened = open(fixture, isSingle)) {
            assertEquals(4, reopened.lastIndex());
            fixture.checkAll(1, 4, 1);
            assertEquals(List.of(), reopened.recovery().warnings());
        }
    }

    @Test
    void shouldReportTheLossOfAnUnnamedSegmentAfterTheOneBeforeItWasNamed() {
        final WriteAheadLog log = open(fixture, true);
        log.allocator().doWork();
        log.allocator().doWork();
        disk.faults(FULL);
        long last = 0;
        while (log.sizeBytes() < 3L * LogFixture.SEGMENT_BYTES) {
            fixture.appendAll(++last, last, 1);
        }
        log.force();
        final AtomicInteger renames = new AtomicInteger();
        disk.faults((number, operation, path) ->
            operation == SimulatedOperation.RENAME && renames.incrementAndGet() > 1 ? StorageException.Kind.IO : null);
        fixture.appendAll(last + 1, last + 1, 1);
        assertThrows(WalException.class, log::force);

        disk.powerLoss(1);
        disk.faults(FaultPlan.NONE);
        disk.damageByLoss(segments().get(2));
        assertEquals(WalException.Kind.CORRUPT, assertThrows(WalException.class, () -> open(fixture, true)).kind());
    }
}

package io.cairn.wal;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.layout.RecordDescriptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

import static io.cairn.wal.layout.SegmentDescriptor.MARKS_OFFSET;
import static io.cairn.wal.layout.SegmentDescriptor.MARK_USED_LENGTH;
import static io.cairn.wal.layout.SegmentDescriptor.PAGE_LENGTH;
import static io.cairn.wal.layout.SegmentDescriptor.RECORDS_OFFSET;
import static io.cairn.wal.layout.SegmentDescriptor.SECTOR_LENGTH;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Damage to the entries of the last fsync, or to the marks that tell of them, is refused. What a crash leaves there is not. */
final class LastSyncDamageTest {
    private static final Path DIR = Path.of("/log");
    private static final String MARKS_LOST = "the page of marks is overwritten";

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private final LogFixture fixture = new LogFixture(DIR, disk);
    private long lastIndex;

    @AfterEach
    void closeDisk() {
        disk.close();
    }

    @ParameterizedTest
    @EnumSource(ForceMethod.class)
    void shouldRefuseAFlippedBitInTheLastEntryAfterAKill(final ForceMethod method) {
        fillAndKill(method, true);
        flipLastEntry();
        assertRefusedByEveryReader("index " + lastIndex + " was fsynced");
        try (LogReader reader = new LogReader(disk, DIR).salvage(true)) {
            assertEquals(lastIndex - 1, readAll(reader));
        }
    }

    @ParameterizedTest
    @EnumSource(ForceMethod.class)
    void shouldRefuseMarksAndRecordsThatWereZeroedAfterAKill(final ForceMethod method) {
        fillAndKill(method, true);
        overwrite(MARKS_OFFSET, new byte[2 * PAGE_LENGTH]);
        assertRefusedByEveryReader("index " + lastIndex + " was fsynced");
    }

    @ParameterizedTest
    @EnumSource(ForceMethod.class)
    void shouldRefuseGarbageMarksAlthoughThePowerLossTookTheNote(final ForceMethod method) {
        fillAndKill(method, true);
        LogFixture.loseNoteOfFsyncs(disk, DIR);
        overwrite(MARKS_OFFSET, Arrays.copyOf(garbage(), 2 * PAGE_LENGTH));
        assertRefusedByEveryReader(MARKS_LOST);
    }

    @Test
    void shouldRefuseTheMarksOfAnEarlierSegmentAlthoughThePowerLossTookTheNote() {
        fillAndKill(ForceMethod.PWRITE_FDATASYNC, true);
        LogFixture.loseNoteOfFsyncs(disk, DIR);
        overwrite(MARKS_OFFSET, Arrays.copyOf(marksOfFirstSegment(), 2 * PAGE_LENGTH));
        assertRefusedByEveryReader(MARKS_LOST);
    }

    @Test
    void shouldRefuseTheMarksOfALaterSegmentWhichNoRecyclingExplains() {
        fillAndKill(ForceMethod.MSYNC_RANGE, true);
        LogFixture.loseNoteOfFsyncs(disk, DIR);
        try (SimulatedStorageIo copy = disk.afterProcessCrash()) {
            final LogFixture later = new LogFixture(DIR, copy);
            later.open();
            for (long index = lastIndex + 1; index <= 3 * lastIndex; index++) {
                later.appendAll(index, index, 1);
                later.log.force();
            }
            final Path newest = copy.files().stream().filter(file -> SegmentNames.isActive(file.getFileName().toString())).max(Path::compareTo).get();
            overwrite(MARKS_OFFSET, Arrays.copyOf(Arrays.copyOfRange(copy.bytesOf(newest), MARKS_OFFSET, RECORDS_OFFSET), 2 * PAGE_LENGTH));
        }
        assertRefusedByEveryReader(MARKS_LOST);
    }

    /** An earlier version left this if the power failed after it had named a recycled segment, and before the first fsync of its entries. */
    @Test
    void shouldOpenANamedSegmentThatStillHasTheMarksOfItsEarlierUse() {
        fillAndKill(ForceMethod.MSYNC_RANGE, true);
        LogFixture.loseNoteOfFsyncs(disk, DIR);
        overwrite(MARKS_OFFSET, Arrays.copyOf(marksOfFirstSegment(), 2 * PAGE_LENGTH));
        for (int run = 0; run < 3; run++) {
            assertEquals(List.of(), fixture.open().recovery().warnings());
            lastIndex = fixture.log.lastIndex();
            commit();
            disk.processCrash();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldOpenWithMarksThatAKillLeftHalfWritten(final boolean isSingle) {
        fillAndKill(ForceMethod.MSYNC_RANGE, isSingle);
        for (int sector = 0; sector < PAGE_LENGTH / SECTOR_LENGTH; sector++) {
            overwrite(MARKS_OFFSET + sector * SECTOR_LENGTH, Arrays.copyOf(marksOfFirstSegment(), 1 + sector * MARK_USED_LENGTH / 8));
        }
        assertEquals(List.of(), open(isSingle).recovery().findings());
        assertEquals(lastIndex, fixture.log.lastIndex());
    }

    @ParameterizedTest
    @EnumSource(ForceMethod.class)
    void shouldEraseGarbageMarksThatACleanCloseMadeHarmless(final ForceMethod method) {
        fillAndKill(method, true);
        fixture.open().close();
        overwrite(MARKS_OFFSET, garbage());
        fixture.open();
        disk.processCrash();
        assertEquals(List.of(), fixture.open().recovery().findings());
        fixture.checkAll(1, lastIndex, 1);
    }

    @ParameterizedTest
    @CsvSource({"MSYNC_RANGE, true", "PWRITE_FDATASYNC, false"})
    void shouldExpectNoEndMarkOfAWriterThatWasKilledBeforeItsFirstFsync(final ForceMethod method, final boolean isSingle) {
        fillAndKill(ForceMethod.PWRITE_FDATASYNC, true);
        fixture.method = method;
        open(isSingle);
        fixture.appendAll(lastIndex + 1, lastIndex + 1, 1);
        disk.processCrash();
        assertEquals(List.of(), open(isSingle).recovery().findings());
    }

    @Test
    void shouldKeepTheLastEntryOfAKilledMemberForRepair() {
        fillAndKill(ForceMethod.PWRITE_FDATASYNC, false);
        flipLastEntry();
        final String findings = open(false).recovery().findings().toString();
        assertEquals(lastIndex, fixture.log.lastIndex());
        assertTrue(findings.contains("corrupt") && findings.contains("to be repaired"), findings);
        assertFalse(fixture.log.repairs().isEndLost());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotLetAMemberVoteThatHasLostItsMarksAndRecords(final boolean isGarbage) {
        fillAndKill(ForceMethod.PWRITE_FDATASYNC, false);
        if (isGarbage) {
            LogFixture.loseNoteOfFsyncs(disk, DIR);
        }
        overwrite(MARKS_OFFSET, Arrays.copyOf(isGarbage ? garbage() : new byte[0], 2 * PAGE_LENGTH));
        assertTrue(open(false).repairs().isEndLost());
        disk.processCrash();
        assertEquals(List.of(), WalVerifier.verify(disk, DIR).findings());
    }

    private WriteAheadLog open(final boolean isSingle) {
        fixture.log = new WriteAheadLog(fixture.context().singleMember(isSingle).conclude());
        return fixture.log;
    }

    /** Commits until the second segment has a few entries. */
    private void fillAndKill(final ForceMethod method, final boolean isSingle) {
        fixture.method = method;
        open(isSingle);
        while (segments().size() < 2) {
            commit();
        }
        commit();
        commit();
        disk.processCrash();
    }

    private void commit() {
        lastIndex++;
        fixture.appendAll(lastIndex, lastIndex, 1);
        fixture.log.force();
    }

    private void assertRefusedByEveryReader(final String cause) {
        final byte[] before = disk.bytesOf(lastSegment());
        final WalException refusal = assertThrows(WalException.class, fixture::open);
        assertEquals(WalException.Kind.CORRUPT, refusal.kind());
        assertTrue(refusal.getMessage().startsWith(lastSegment() + ": ") && refusal.getMessage().contains(cause), refusal::getMessage);
        assertArrayEquals(before, disk.bytesOf(lastSegment()));
        try (LogReader reader = new LogReader(disk, DIR)) {
            assertEquals(refusal.getMessage(), assertThrows(WalException.class, () -> readAll(reader)).getMessage());
        }
        assertFalse(WalRehearsal.verify(disk, DIR).isGood());
    }

    private static long readAll(final LogReader reader) {
        reader.seek(1);
        while (reader.next()) {
            assertEquals(1, reader.term());
        }
        return reader.index();
    }

    private void flipLastEntry() {
        int at = RECORDS_OFFSET + RecordDescriptor.TIMESTAMP_OFFSET;
        for (long index = SegmentNames.baseIndex(lastSegment().getFileName().toString()); index < lastIndex; index++) {
            at += RecordDescriptor.alignedLength(LogFixture.lengthOf(index));
        }
        disk.damage(lastSegment(), at, (byte)(disk.byteAt(lastSegment(), at) ^ 1));
    }

    private static byte[] garbage() {
        final byte[] page = new byte[PAGE_LENGTH];
        new SplittableRandom(1).nextBytes(page);
        return page;
    }

    private byte[] marksOfFirstSegment() {
        return Arrays.copyOfRange(disk.bytesOf(segments().get(0)), MARKS_OFFSET, RECORDS_OFFSET);
    }

    private void overwrite(final int offset, final byte[] bytes) {
        try (StorageFile file = disk.open(lastSegment(), OpenMode.READ_WRITE)) {
            file.write(offset, ByteBuffer.wrap(bytes));
        }
    }

    private Path lastSegment() {
        return segments().get(1);
    }

    private List<Path> segments() {
        return disk.files().stream().filter(file -> SegmentNames.isActive(file.getFileName().toString())).sorted().toList();
    }
}

package io.cairn.wal;

import io.cairn.wal.io.SimulatedCrash;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A single node commits with one write, and recovery still never takes acknowledged entries for a torn tail. */
final class EndMarkTest {
    private static final int LAST = 12;
    /** The write of the records, their fsync, and its note in the metadata. */
    private static final int COMMIT_OPERATIONS = 3;

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private final LogFixture fixture = new LogFixture(Path.of("/log"), disk);

    @BeforeEach
    void usePwrite() {
        fixture.method = ForceMethod.PWRITE_FDATASYNC;
    }

    @AfterEach
    void closeDisk() {
        disk.close();
    }

    @Test
    void shouldCommitWithOneWriteToTheSegmentAndOneSync() {
        fixture.open();
        commit(1, 1);
        final long before = disk.operations();
        commit(2, 2);
        assertEquals(COMMIT_OPERATIONS, disk.operations() - before);
    }

    @Test
    void shouldFindNothingWrongAfterAPowerLossBetweenCommits() {
        commitAndLosePower();
        assertEquals(List.of(), fixture.open().recovery().findings());
        fixture.checkAll(1, LAST, 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 7, LAST})
    void shouldReportEntriesThatWereZeroedAlongWithTheEndMark(final int first) {
        commitAndLosePower();
        zero(offsetOf(first), offsetOf(LAST + 1) + EndMark.LENGTH);
        zero(SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.MARKS_OFFSET + 2 * SegmentDescriptor.SECTOR_LENGTH);
        assertEquals(first, fixture.open().recovery().undecidedIndex());
    }

    @Test
    void shouldRefuseDamageBeforeTheLastGroup() {
        commitAndLosePower();
        zero(offsetOf(LAST - 1), offsetOf(LAST));
        assertEquals(WalException.Kind.CORRUPT, assertThrows(WalException.class, fixture::open).kind());
    }

    @Test
    void shouldCallTornWhatFollowsTheEndMark() {
        commitAndLosePower();
        disk.damage(segment(), offsetOf(LAST + 1) + SegmentDescriptor.SECTOR_LENGTH, (byte)1);
        final RecoveryReport report = fixture.open().recovery();
        assertEquals(LAST + 1, report.tornIndex());
        assertEquals(-1, report.undecidedIndex());
    }

    @Test
    void shouldCallTornAWriteOfSeveralPagesThatAKillStopped() {
        fixture.log = new WriteAheadLog(fixture.context().segmentBytes(64 << 10).conclude());
        commit(1, LAST);
        disk.losePowerAt(disk.operations() + 1);
        assertThrows(SimulatedCrash.class, () -> fixture.appendAll(LAST + 1, LAST + 20, 1));
        disk.processCrash();
        final int nextPage = offsetOf(LAST + 1) + SegmentDescriptor.PAGE_LENGTH & -SegmentDescriptor.PAGE_LENGTH;
        zero(nextPage, offsetOf(LAST + 21) + EndMark.LENGTH);

        final RecoveryReport report = fixture.open().recovery();
        assertEquals(LAST + 1, report.tornIndex());
        assertEquals(-1, report.undecidedIndex());
        fixture.checkAll(1, LAST, 1);
    }

    @Test
    void shouldNotBelieveAnEndMarkThatALaterOneContradicts() {
        fixture.open();
        commit(1, LAST - 1);
        final byte[] stale = new byte[EndMark.LENGTH];
        for (int i = 0; i < stale.length; i++) {
            stale[i] = disk.byteAt(segment(), offsetOf(LAST) + i);
        }
        commit(LAST, LAST);
        losePower(1);
        for (int i = 0; i < stale.length; i++) {
            disk.damage(segment(), offsetOf(LAST) + i, stale[i]);
        }
        assertEquals(LAST, fixture.open().recovery().undecidedIndex());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepTheEvidenceAfterARestartOrATruncation(final boolean isTruncated) {
        commitAndLosePower();
        fixture.open();
        if (isTruncated) {
            commit(LAST + 1, LAST + 2);
            fixture.log.truncateSuffix(LAST + 1);
        }
        commit(LAST + 1, LAST + 3);
        losePower(2);
        zero(offsetOf(LAST + 3), offsetOf(LAST + 4) + EndMark.LENGTH);
        assertEquals(LAST + 3, fixture.open().recovery().undecidedIndex());
    }

    @Test
    void shouldExpectNoEndMarkAfterTheMethodHasChanged() {
        commitAndLosePower();
        fixture.method = ForceMethod.MSYNC_RANGE;
        fixture.open();
        commit(LAST + 1, LAST + 2);
        disk.powerLoss(2);
        assertEquals(List.of(), fixture.open().recovery().findings());
        fixture.checkAll(1, LAST + 2, 1);
    }

    @Test
    void shouldGoOnWithMarksInASegmentOfVersionOne() {
        fixture.method = ForceMethod.MSYNC_RANGE;
        fixture.open().close();
        usePwrite();
        commitAndLosePower();
        assertEquals(1, disk.byteAt(segment(), SegmentDescriptor.VERSION_OFFSET));
        assertEquals(0, disk.byteAt(segment(), offsetOf(LAST + 1) + RecordDescriptor.TYPE_OFFSET + 1));
        zero(offsetOf(LAST), offsetOf(LAST + 1));
        assertEquals(LAST, fixture.open().recovery().undecidedIndex());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void shouldLeaveASegmentOfVersionOneOnceAnotherIsPrepared(final int oldEntries) {
        reopenInASegmentOfVersionOne(oldEntries);
        commit(oldEntries + 1, 5);
        final long before = disk.operations();
        commit(6, 6);
        assertEquals(COMMIT_OPERATIONS, disk.operations() - before);

        disk.powerLoss(1);
        assertEquals(List.of(), fixture.open().recovery().findings());
        fixture.checkAll(1, 6, 1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9})
    void shouldSurviveAPowerLossWhileItLeavesASegmentOfVersionOne(final int operation) {
        reopenInASegmentOfVersionOne(3);
        disk.losePowerAt(disk.operations() + operation);
        assertThrows(SimulatedCrash.class, () -> commit(4, 4));
        disk.powerLoss(operation);

        final int last = (int)WriteAheadLog.index(fixture.open().appendedPosition());
        commit(Math.max(3, last) + 1, 6);
        fixture.checkAll(1, 6, 1);
    }

    private void reopenInASegmentOfVersionOne(final int entries) {
        fixture.method = ForceMethod.MSYNC_RANGE;
        fixture.open();
        commit(1, entries);
        fixture.log.close();
        usePwrite();
        fixture.open().allocator().doWork();
    }

    @Test
    void shouldLoseItsEndWhenOpenedAsAMemberWithoutTheEndMark() {
        commitAndLosePower();
        zero(offsetOf(LAST), offsetOf(LAST + 1) + EndMark.LENGTH);
        try (WriteAheadLog member = new WriteAheadLog(fixture.context().singleMember(false).conclude())) {
            assertTrue(member.repairs().isEndLost());
        }
    }

    private void commitAndLosePower() {
        fixture.open();
        commit(1, LAST);
        losePower(1);
    }

    private void losePower(final long seed) {
        disk.powerLoss(seed);
        LogFixture.loseNoteOfFsyncs(disk, fixture.dir);
    }

    private void commit(final int from, final int to) {
        for (int index = from; index <= to; index++) {
            fixture.appendAll(index, index, 1);
            fixture.log.force();
        }
    }

    private Path segment() {
        return disk.files().stream().filter(file -> SegmentNames.isActive(file.getFileName().toString())).findFirst().orElseThrow();
    }

    private static int offsetOf(final int index) {
        return index == 1 ? SegmentDescriptor.RECORDS_OFFSET : offsetOf(index - 1) + RecordDescriptor.alignedLength(LogFixture.lengthOf(index - 1));
    }

    private void zero(final int from, final int until) {
        for (int at = from; at < until; at++) {
            disk.damage(segment(), at, (byte)0);
        }
    }
}

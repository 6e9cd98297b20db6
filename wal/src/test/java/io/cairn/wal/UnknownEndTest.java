package io.cairn.wal;

import io.cairn.wal.io.SimulatedCrash;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * The log of a member whose last segment holds no entry and has lost its header, which says what the next entry continues.
 */
final class UnknownEndTest {
    private static final Path DIR = Path.of("/node/wal");
    private static final int CHAIN = 0x1234_5678;

    private SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private LogFixture fixture = new LogFixture(DIR, disk);

    @AfterEach
    void giveBack() {
        disk.close();
    }

    private WriteAheadLog open(final long covered, final long term, final int chain) {
        final WalContext context = fixture.context().singleMember(false);
        fixture.log = new WriteAheadLog((covered > 0 ? context.covered(covered, term, chain) : context).conclude());
        return fixture.log;
    }

    private List<Path> segments() {
        return disk.files().stream().filter(file -> SegmentNames.isActive(file.getFileName().toString())).toList();
    }

    private void flip(final Path file, final long at) {
        disk.damage(file, (int)at, (byte)(disk.byteAt(file, (int)at) ^ 0x10));
    }

    private Path tail() {
        return segments().get(segments().size() - 1);
    }

    /** Entries of one term up to the base of the last segment, which holds nothing. */
    private long leaveTheLastSegmentEmpty() {
        open(0, 0, 0);
        fixture.appendAll(1, 200, 1);
        fixture.log.force();
        final long base = SegmentNames.baseIndex(tail().getFileName().toString());
        fixture.log.truncateSuffix(base);
        assertEquals(base, SegmentNames.baseIndex(tail().getFileName().toString()));
        fixture.log.close();
        return base;
    }

    /** The end of the segment before the last one: its footer, and the records from an entry on. */
    private void damageBefore(final long base, final long first) {
        final Path file = segments().get(segments().size() - 2);
        flip(file, LogFixture.SEGMENT_BYTES - SegmentDescriptor.footerLength(LogFixture.SEGMENT_BYTES) + 30);
        new WalInspector(disk, DIR).forEachRecord(file, record -> {
            if (record.index() >= first) {
                flip(file, record.offset() + RecordDescriptor.TIMESTAMP_OFFSET);
            }
            return record.index() < base - 1;
        });
    }

    private int chainAt(final long index) {
        open(0, 0, 0);
        try (LogCursor cursor = fixture.log.newCursor()) {
            assertTrue(cursor.seek(index) && cursor.next());
            return cursor.chain();
        } finally {
            fixture.log.close();
        }
    }

    private void goOnFrom(final long last) {
        assertEquals(last, fixture.log.lastIndex());
        fixture.appendAll(last + 1, last + 100, 7);
        fixture.log.force();
        assertEquals(last + 100, WriteAheadLog.index(fixture.log.durablePosition()));
        fixture.log.repairs().endFound();
        fixture.log.close();
        assertEquals(List.of(), WalVerifier.verify(disk, DIR).findings());
    }

    @Test
    void shouldContinueTheSnapshotThatItBeganBehind() {
        open(0, 0, 0);
        fixture.appendAll(1, 20, 1);
        fixture.log.reset(883, 6, CHAIN);
        disk.processCrash();
        flip(tail(), 100);
        open(883, 6, CHAIN);
        assertEquals(884, fixture.log.firstIndex());
        assertEquals(6, fixture.log.lastTerm());
        assertEquals(CHAIN, fixture.log.lastChain());
        assertEquals(6, fixture.log.termAt(883));
        goOnFrom(883);
    }

    @Test
    void shouldTellWhatItsFirstEntryContinuesWhereThatIsDamagedToo() {
        open(0, 0, 0);
        fixture.log.reset(883, 6, CHAIN);
        fixture.appendAll(884, 890, 6);
        fixture.log.force();
        disk.processCrash();
        flip(tail(), 100);
        flip(tail(), SegmentDescriptor.RECORDS_OFFSET + RecordDescriptor.TIMESTAMP_OFFSET);
        open(883, 6, CHAIN);
        assertEquals(6, fixture.log.termAt(883));
        assertEquals(884, fixture.log.repairs().from(0).last());
        assertEquals(6, fixture.log.repairs().from(0).term());
        fixture.log.close();
    }

    /** Of another history than the snapshot: the entry that is there says what it continues, and it is not the snapshot. */
    @Test
    void shouldNotContinueASnapshotThatItsFirstEntryContradicts() {
        open(0, 0, 0);
        fixture.log.reset(883, 6, CHAIN);
        fixture.appendAll(884, 890, 6);
        fixture.log.force();
        disk.processCrash();
        flip(tail(), 100);
        open(883, 5, CHAIN + 1);
        assertEquals(0, fixture.log.repairs().count());
        fixture.checkAll(884, 890, 6);
        fixture.log.close();
    }

    @Test
    void shouldEndBeforeDamagedEntriesWhereNothingTellsTheirEnd() {
        final long base = leaveTheLastSegmentEmpty();
        final long damaged = base - 3;
        final int chain = chainAt(damaged - 1);
        damageBefore(base, damaged);
        flip(tail(), 100);
        open(0, 0, 0);
        assertTrue(fixture.log.repairs().isEndLost());
        assertTrue(fixture.log.recovery().isEndLost());
        assertTrue(fixture.log.recovery().findings().toString().contains("so the log ends at index " + (damaged - 1)));
        assertNull(fixture.log.repairs().from(0));
        assertEquals(chain, fixture.log.lastChain());
        assertEquals(1, fixture.log.lastTerm());
        fixture.checkAll(1, damaged - 1, 1);
        goOnFrom(damaged - 1);
        open(0, 0, 0);
        assertFalse(fixture.log.repairs().isEndLost());
        assertFalse(fixture.log.recovery().isEndLost());
        fixture.log.close();
    }

    @Test
    void shouldGoBackOverSegmentsOfWhichNothingIsLeft() {
        final long base = leaveTheLastSegmentEmpty();
        final List<Path> files = segments();
        final long whole = SegmentNames.baseIndex(files.get(files.size() - 3).getFileName().toString()) - 1;
        for (final Path file : files.subList(files.size() - 3, files.size())) {
            for (int at = 0; at < LogFixture.SEGMENT_BYTES; at++) {
                disk.damage(file, at, (byte)0);
            }
        }
        open(0, 0, 0);
        assertTrue(whole < base && fixture.log.repairs().isEndLost());
        fixture.checkAll(1, whole, 1);
        goOnFrom(whole);
    }

    @Test
    void shouldBeginBehindTheSnapshotThatCoversSomeOfThem() {
        final long base = leaveTheLastSegmentEmpty();
        final int chain = chainAt(base - 2);
        damageBefore(base, base - 5);
        flip(tail(), 100);
        open(base - 2, 1, chain);
        assertTrue(fixture.log.repairs().isEndLost());
        assertEquals(base - 1, fixture.log.firstIndex());
        assertEquals(chain, fixture.log.lastChain());
        goOnFrom(base - 2);
    }

    /** Entry 883 was promised, so a vote for a log that ends before it would be one too many. */
    @Test
    void shouldKnowThatItsEndIsLostWhereNoSnapshotReachesIt() {
        open(0, 0, 0);
        fixture.log.reset(883, 6, CHAIN);
        fixture.log.close();
        flip(tail(), 100);
        open(800, 5, CHAIN);
        assertEquals(884, fixture.log.firstIndex());
        assertEquals(883, fixture.log.lastIndex());
        assertTrue(fixture.log.repairs().isEndLost());
        fixture.log.reset(900, 6, CHAIN);
        goOnFrom(900);
    }

    @Test
    @Tag("full")
    void shouldEndAtTheSamePlaceWhereverPowerFailsMeanwhile() {
        final long base = leaveTheLastSegmentEmpty();
        damageBefore(base, base - 3);
        flip(tail(), 100);
        final SimulatedStorageIo damaged = disk;
        boolean isOver = false;
        for (long operation = 1; !isOver; operation++) {
            assertTrue(operation < 500);
            for (long seed = 0; seed < 4; seed++) {
                disk = damaged.afterProcessCrash();
                fixture = new LogFixture(DIR, disk);
                disk.losePowerAt(disk.operations() + operation);
                isOver = isOpenedWithoutACrash();
                disk = isOver ? disk.afterProcessCrash() : disk.afterPowerLoss(seed);
                fixture = new LogFixture(DIR, disk);
                open(0, 0, 0);
                assertEquals(base - 4, fixture.log.lastIndex(), "power failed at " + operation + ", seed " + seed);
                assertTrue(fixture.log.repairs().isEndLost());
                fixture.checkAll(1, base - 4, 1);
                goOnFrom(base - 4);
                disk.close();
            }
        }
        disk = damaged;
    }

    private boolean isOpenedWithoutACrash() {
        try {
            open(0, 0, 0).close();
            return true;
        } catch (final SimulatedCrash crash) {
            return false;
        }
    }

    @Test
    void shouldForgetEntriesAfterATornOneWhenEarlierOnesAreDamaged() {
        open(0, 0, 0);
        fixture.appendAll(1, 10, 1);
        fixture.log.force();
        fixture.appendAll(11, 12, 1);
        assertEquals(13, fixture.append(RecordDescriptor.CONFIGURATION, 13, 5, 8));
        fixture.log.publish();
        disk.processCrash();
        new WalInspector(disk, DIR).forEachRecord(tail(), record -> {
            if (record.index() == 3 || record.index() == 11) {
                flip(tail(), record.offset() + RecordDescriptor.HEADER_LENGTH);
            }
            return record.index() < 11;
        });

        assertEquals(10, open(0, 0, 0).lastIndex());
        fixture.appendAll(11, 20, 2);

        assertEquals(2, fixture.log.termAt(13));
        assertTrue(fixture.log.configurationAtOrBelow(20) < 1, "entry 13 is a command now");
        fixture.log.close();
    }
}

package io.cairn.wal;

import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * A sector that the disk cannot read is damage that is named, or that is written anew where no entry stands; never is it touched through a mapping,
 * which would end the process.
 */
class UnreadableSectorTest {
    private static final Path DIR = Path.of("/node/wal");
    private static final int ENTRIES = 200;

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private final LogFixture fixture = new LogFixture(DIR, disk);

    @AfterEach
    void giveBack() {
        disk.close();
    }

    private List<RecordSummary> write() {
        fixture.open();
        for (long index = 1; index <= ENTRIES; index++) {
            fixture.appendAll(index, index, 1);
            fixture.log.force();
        }
        fixture.log.close();
        return records();
    }

    private List<RecordSummary> records() {
        final List<RecordSummary> records = new ArrayList<>();
        final WalInspector inspector = new WalInspector(disk, DIR);
        for (final SegmentSummary segment : inspector.segments()) {
            inspector.forEachRecord(segment.file(), records::add);
        }
        return records;
    }

    /** The first entry of which a byte stands in the page of an offset. */
    private static long firstIn(final List<RecordSummary> records, final Path file, final long offset) {
        final long page = offset & -SegmentDescriptor.PAGE_LENGTH;
        return records.stream()
            .filter(record -> record.file().equals(file) && record.offset() + RecordDescriptor.HEADER_LENGTH + record.payloadLength() > page)
            .findFirst().orElseThrow().index();
    }

    private void assertAlive() {
        assertTrue(disk.files().stream().noneMatch(disk::isUnreadableTouched), "the process has ended");
    }

    @Test
    void shouldRefuseToOpenByNameWhereAForcedEntryCannotBeRead() {
        final List<RecordSummary> records = write();
        final RecordSummary last = records.get(records.size() - 1);
        disk.damageUnreadable(last.file(), (int)last.offset(), 1);
        final long first = firstIn(records, last.file(), last.offset());
        for (int i = 0; i < 2; i++) {
            final WalException refused = assertThrows(WalException.class, fixture::open);
            assertEquals(WalException.Kind.CORRUPT, refused.kind());
            final String message = refused.getMessage();
            assertTrue(message.startsWith(last.file() + ": offset " + records.get((int)first - 1).offset() + ": index " + first + ": "), message);
            assertTrue(message.contains("4096 bytes at offset " + (last.offset() & -4096) + " cannot be read from the disk"), message);
            assertEquals(0, disk.openHandles());
        }
        assertAlive();
    }

    @Test
    void shouldNameToAReaderWhatCannotBeReadInASealedSegmentAndLetItGoOnBehind() {
        final List<RecordSummary> records = write();
        final RecordSummary victim = records.get(20);
        disk.damageUnreadable(victim.file(), (int)victim.offset(), 1);
        final long first = firstIn(records, victim.file(), victim.offset());
        fixture.open();
        try (LogCursor cursor = fixture.log.newCursor()) {
            for (long index = 1; index < first; index++) {
                assertTrue(cursor.next());
                fixture.check(cursor, index, 1);
            }
            final WalException damage = assertThrows(WalException.class, cursor::next);
            assertEquals(WalException.Kind.CORRUPT, damage.kind());
            final String message = damage.getMessage();
            assertTrue(message.startsWith(victim.file() + ": offset " + records.get((int)first - 1).offset() + ": "), message);
            assertTrue(message.contains("index " + first + " is damaged, 4096 bytes at offset "), message);
            final long behind = records.stream().filter(record -> record.index() > first && !record.file().equals(victim.file()))
                .findFirst().orElseThrow().index();
            assertTrue(cursor.seek(behind));
            for (long index = behind; index <= ENTRIES; index++) {
                assertTrue(cursor.next());
                fixture.check(cursor, index, 1);
            }
        }
        fixture.log.close();
        assertAlive();
    }

    /** Loses power at every step of the segment rolls, so that the last segment is a sealed one in some of the logs. */
    @Test
    @Tag("full")
    void shouldNotTouchSealedSegmentsAfterOneThatHasLostItsFooter() {
        final List<SimulatedStorageIo> images = new ArrayList<>();
        fixture.open();
        fixture.appendAll(1, ENTRIES / 2, 1);
        fixture.log.force();
        disk.observer((number, operation, path) -> images.add(disk.afterPowerLoss(number)));
        fixture.appendAll(ENTRIES / 2 + 1, ENTRIES, 1);
        fixture.log.force();
        fixture.log.close();
        int sealedTails = 0;
        for (final SimulatedStorageIo image : images) {
            try (image) {
                sealedTails += damageSealedSegments(image) ? 1 : 0;
                final LogFixture reopened = new LogFixture(DIR, image);
                final long last = reopened.open().lastIndex();
                assertTrue(last >= ENTRIES / 2);
                reopened.appendAll(last + 1, last + 1, 2);
                reopened.log.force();
                reopened.log.close();
                assertEquals(last + 1, reopened.open().lastIndex());
                reopened.checkAll(last + 1, last + 1, 2);
                reopened.log.close();
                assertTrue(image.files().stream().noneMatch(image::isUnreadableTouched), "the process has ended");
            }
        }
        assertTrue(sealedTails > 0);
    }

    /** Damages the footer of the first sealed segment, and makes records of the others unreadable. @return whether the last segment is sealed. */
    private static boolean damageSealedSegments(final SimulatedStorageIo image) {
        final List<SegmentSummary> named = new WalInspector(image, DIR).segments().stream()
            .filter(segment -> SegmentNames.isActive(segment.file().getFileName().toString())).toList();
        final List<Path> sealed = named.stream().filter(segment -> segment.state() == SegmentSummary.State.SEALED).map(SegmentSummary::file).toList();
        assertTrue(sealed.size() > 1, named::toString);
        final int footer = LogFixture.SEGMENT_BYTES - SegmentDescriptor.footerLength(LogFixture.SEGMENT_BYTES);
        image.damage(sealed.get(0), footer, (byte)~image.byteAt(sealed.get(0), footer));
        sealed.subList(1, sealed.size()).forEach(file -> image.damageUnreadable(file, SegmentDescriptor.RECORDS_OFFSET, 1));
        return sealed.size() == named.size();
    }

    @Test
    void shouldWriteAnewWhatCannotBeReadOfTheLastSegmentAndHoldsNoEntry() {
        final List<RecordSummary> records = write();
        final Path file = records.get(records.size() - 1).file();
        final int length = (int)disk.sizeOf(file);
        for (final int at : new int[] {SegmentDescriptor.MARKS_OFFSET, length - SegmentDescriptor.footerLength(length), length - 1}) {
            disk.damageUnreadable(file, at, 1);
            assertFalse(WalVerifier.verify(disk, DIR).isGood());
            fixture.open();
            assertTrue(fixture.log.recovery().findings().get(0).reason().contains("written anew"), fixture.log.recovery().findings()::toString);
            fixture.checkAll(1, ENTRIES, 1);
            fixture.log.close();
            assertEquals(List.of(), WalVerifier.verify(disk, DIR).findings());
        }
        assertAlive();
    }

    @Test
    void shouldNameToAReaderWhatHasBecomeUnreadableInTheLastSegment() {
        final RecordSummary last = write().get(ENTRIES - 1);
        try (WriteAheadLog log = fixture.open(); LogCursor cursor = log.newCursor()) {
            fixture.appendAll(ENTRIES + 1, ENTRIES + 1, 1);
            log.force();
            disk.damageUnreadable(last.file(), (int)last.offset(), 1);
            for (final long from : new long[] {1, ENTRIES}) {
                assertTrue(cursor.seek(from));
                final WalException damage = assertThrows(WalException.class, () -> {
                    while (cursor.nextRun(ENTRIES, Integer.MAX_VALUE)) {
                        assertTrue(cursor.verifyRun());
                    }
                });
                assertTrue(damage.getMessage().contains("cannot be read from the disk"), damage::getMessage);
            }
        }
    }

    @Test
    void shouldOverwriteWhatHasBecomeUnreadableInASegmentOfThisRunWhenItIsRecycled() {
        try (WriteAheadLog log = fixture.open()) {
            fixture.appendAll(1, ENTRIES, 1);
            log.force();
            records().stream().map(RecordSummary::file).distinct().limit(2)
                .forEach(file -> disk.damageUnreadable(file, SegmentDescriptor.RECORDS_OFFSET, 1));
            log.releasePrefix(ENTRIES);
            for (long index = ENTRIES + 1; index <= 2 * ENTRIES; index++) {
                fixture.appendAll(index, index, 1);
                log.force();
                assertAlive();
            }
            fixture.checkAll(ENTRIES + 1, 2 * ENTRIES, 1);
        }
    }

    @Test
    void shouldFailTheLogAndOpenAgainWhenTheHeaderOfASpareHasBecomeUnreadable() {
        fixture.open();
        fixture.appendAll(1, 1, 1);
        fixture.log.force();
        fixture.log.allocator().prepareForRoll();
        disk.files().stream().filter(file -> SegmentNames.isSpare(file.getFileName().toString())).forEach(file -> disk.damageUnreadable(file, 0, 1));
        assertEquals(WalException.Kind.IO, assertThrows(WalException.class, () -> fixture.appendAll(2, ENTRIES, 1)).kind());
        fixture.log.close();
        assertEquals(0, disk.openHandles());

        // Each attempt deletes one of the damaged spares.
        fixture.open();
        disk.files().forEach(file -> fixture.log.allocator().prepareForRoll());
        fixture.appendAll(fixture.log.lastIndex() + 1, ENTRIES, 1);
        fixture.checkAll(1, ENTRIES, 1);
        fixture.log.close();
        assertAlive();
    }

    @Test
    void shouldGiveNoNewLifeToASegmentWithASectorThatCannotBeRead() {
        final List<RecordSummary> records = write();
        final Path file = records.get(0).file();
        disk.damageUnreadable(file, SegmentDescriptor.RECORDS_OFFSET, 1);
        fixture.open();
        fixture.log.releasePrefix(ENTRIES);
        for (long index = ENTRIES + 1; index <= 2 * ENTRIES; index++) {
            fixture.appendAll(index, index, 1);
            fixture.log.force();
            fixture.log.allocator().doWork();
        }
        assertFalse(disk.exists(file));
        fixture.checkAll(ENTRIES, 2 * ENTRIES, 1);
        fixture.log.close();
        assertEquals(List.of(), WalVerifier.verify(disk, DIR).findings());
        assertAlive();
    }

    @Test
    void shouldGiveNoNewLifeToASegmentThatIsReleasedBeforeItIsRepaired() {
        final Path file = write().get(0).file();
        final int length = (int)disk.sizeOf(file);
        disk.damageUnreadable(file, SegmentDescriptor.RECORDS_OFFSET, 1);
        disk.damageUnreadable(file, length - 1, 1);
        fixture.log = new WriteAheadLog(fixture.context().singleMember(false).conclude());
        assertEquals(1, fixture.log.repairs().from(0).first());
        fixture.log.releasePrefix(ENTRIES);
        // One after the other, until every segment that was let go has had its turn.
        for (int i = 0; i < 8; i++) {
            fixture.log.allocator().doWork();
            final Segment taken = fixture.log.allocator().take();
            if (taken != null) {
                taken.close();
            }
        }
        assertAlive();
        fixture.log.close();
        assertFalse(disk.exists(file));
    }
}

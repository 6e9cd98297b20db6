package io.cairn.wal;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

/**
 * A segment of twenty entries in whatever state: what the walk yields, and why there is a gap.
 */
class RecordIteratorTest {
    private static final Path DIR = Path.of("/node/wal");

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private final List<RecordSummary> records = new ArrayList<>();
    private Path file;

    @BeforeEach
    void write() {
        final LogFixture fixture = new LogFixture(DIR, disk);
        fixture.open();
        fixture.appendAll(1, 20, 1);
        fixture.log.close();
        final WalInspector inspector = new WalInspector(disk, DIR);
        file = inspector.segments().get(0).file();
        inspector.forEachRecord(file, records::add);
        assertEquals(20, records.size());
    }

    @AfterEach
    void giveBack() {
        disk.close();
    }

    private void flip(final long index, final int at) {
        final int offset = (int)records.get((int)index - 1).offset() + at;
        disk.damage(file, offset, (byte)(disk.byteAt(file, offset) ^ 1));
    }

    /** What is not whole, and where the walk ends. */
    private List<String> walk(final long indexMax) {
        final List<String> found = new ArrayList<>();
        try (StorageFile opened = disk.open(file, OpenMode.READ)) {
            final int length = (int)opened.size();
            final RecordIterator walk = new RecordIterator(new ChunkedFileReader(SegmentDescriptor.PAGE_LENGTH).open(opened, length));
            walk.begin(Crc32c.stateOf(SegmentNames.segmentId(file.getFileName().toString())), length - SegmentDescriptor.footerLength(length),
                SegmentDescriptor.RECORDS_OFFSET, 1, 0, 0, indexMax);
            while (walk.next()) {
                if (walk.problem() != null) {
                    found.add((walk.isGap() ? "gap " : "record ") + walk.faultyRange(null).first() + " to " + walk.index() + ": " + walk.problem());
                }
            }
            found.add("end " + walk.index() + ": " + walk.problem());
        }
        return found;
    }

    @Test
    void shouldYieldEveryRecordOfAWholeSegmentAndNothingBehindABound() {
        assertEquals(List.of("end 20: the record is missing"), walk(Long.MAX_VALUE));
        assertEquals(List.of("end 7: null"), walk(7));
    }

    @Test
    void shouldGoOnBehindARecordWhosePayloadAloneIsDamaged() {
        flip(5, RecordDescriptor.HEADER_LENGTH);
        assertEquals(List.of("record 5 to 5: the payload's checksum does not match", "end 20: the record is missing"), walk(Long.MAX_VALUE));
    }

    @Test
    void shouldYieldAGapWhereNoHeaderVerifiesAndGoOnAtTheNextThatDoes() {
        flip(5, RecordDescriptor.TERM_OFFSET);
        flip(6, RecordDescriptor.LENGTH_OFFSET + 3);
        flip(9, RecordDescriptor.CHAIN_OFFSET);
        flip(20, RecordDescriptor.INDEX_OFFSET);
        assertEquals(
            List.of(
                "gap 5 to 6: the header's checksum does not match",
                "gap 9 to 9: the header's checksum does not match",
                "end 19: the header's checksum does not match"),
            walk(Long.MAX_VALUE));
    }

    @Test
    void shouldSayWhichBytesCannotBeRead() {
        final int offset = (int)records.get(19).offset();
        disk.damageUnreadable(file, offset, 1);
        final int page = offset & -SegmentDescriptor.PAGE_LENGTH;
        final long first = records.stream()
            .filter(record -> record.offset() + RecordDescriptor.HEADER_LENGTH + record.payloadLength() > page).findFirst().orElseThrow().index();
        final boolean isHeaderWhole = records.get((int)first - 1).offset() + RecordDescriptor.HEADER_LENGTH <= page;
        final String why = "4096 bytes at offset " + page + " cannot be read from the disk";
        final List<String> found = isHeaderWhole ?
            List.of("record " + first + " to " + first + ": " + why, "end " + first + ": " + why) :
            List.of("end " + (first - 1) + ": " + why);
        assertEquals(found, walk(Long.MAX_VALUE));
    }
}

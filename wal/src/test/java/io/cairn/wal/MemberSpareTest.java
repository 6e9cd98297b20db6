package io.cairn.wal;

import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.function.Predicate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A member's log with a damaged entry in its named segment, and later entries in a segment that still has a spare's name. */
final class MemberSpareTest {
    private static final int LAST_INDEX = 60;
    private static final int IN_FIRST_RECORD = SegmentDescriptor.RECORDS_OFFSET + RecordDescriptor.TIMESTAMP_OFFSET;

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);
    private final LogFixture fixture = new LogFixture(Path.of("/node/wal"), disk);

    @BeforeEach
    void crashAndDamageTheFirstEntry() {
        openAsMember();
        fixture.appendAll(1, 10, 1);
        fixture.log.force();
        fixture.appendAll(11, LAST_INDEX, 1);
        disk.processCrash();
        flip(firstFile(SegmentNames::isActive), IN_FIRST_RECORD);
    }

    @AfterEach
    void closeDisk() {
        disk.close();
    }

    @Test
    void shouldKeepTheEntriesOfTheSpare() {
        try (WriteAheadLog log = openAsMember()) {
            assertEquals(LAST_INDEX, log.lastIndex());
        }
    }

    @Test
    void shouldRefuseASpareWhoseDamagedEntryMayHaveBeenFsynced() {
        final Path spare = firstFile(SegmentNames::isSpare);
        flip(spare, IN_FIRST_RECORD);
        disk.damageUnreadable(spare, SegmentDescriptor.MARKS_OFFSET, 1);

        final WalException refusal = assertThrows(WalException.class, this::openAsMember);

        assertEquals(WalException.Kind.CORRUPT, refusal.kind());
        assertTrue(refusal.getMessage().contains(spare.getFileName().toString()), refusal.getMessage());
    }

    private WriteAheadLog openAsMember() {
        fixture.log = new WriteAheadLog(fixture.context().singleMember(false).conclude());
        return fixture.log;
    }

    private Path firstFile(final Predicate<String> hasName) {
        return disk.files().stream().filter(file -> hasName.test(file.getFileName().toString())).sorted().findFirst().orElseThrow();
    }

    private void flip(final Path file, final int offset) {
        disk.damage(file, offset, (byte)(disk.byteAt(file, offset) ^ 0x10));
    }
}

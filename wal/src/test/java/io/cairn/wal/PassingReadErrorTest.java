package io.cairn.wal;

import io.cairn.wal.io.FaultPlan;
import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.layout.SegmentDescriptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A read error that passes never shortens the log or marks entries faulty. */
final class PassingReadErrorTest {
    private static final Path DIR = Path.of("/wal");
    private static final int ENTRIES = 120;

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1);

    /** The last entries are fsynced, but nothing on the disk says so: a bad record among them counts as torn. */
    private SimulatedStorageIo crashed(final boolean isSingle) {
        final LogFixture fixture = new LogFixture(DIR, disk);
        fixture.log = new WriteAheadLog(fixture.context().singleMember(isSingle).conclude());
        fixture.appendAll(1, ENTRIES, 1);
        fixture.log.force();
        final SimulatedStorageIo image = disk.afterProcessCrash();
        fixture.log.close();
        return image;
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "true, 5", "true, 12", "true, 1000", "false, 5", "false, 1000"})
    void shouldKeepEveryEntryWhenReadsFailFromAnyStepOfTheRecovery(final boolean isSingle, final int failures) {
        try (SimulatedStorageIo crashed = crashed(isSingle)) {
            boolean isReached = true;
            for (int first = 0; isReached; first++) {
                try (SimulatedStorageIo image = crashed.afterProcessCrash()) {
                    final int[] read = {-first};
                    image.faults((number, operation, path) ->
                        operation == SimulatedOperation.READ && read[0]++ >= 0 && read[0] <= failures ? StorageException.Kind.IO : null);
                    final LogFixture fixture = new LogFixture(DIR, image);
                    try (WriteAheadLog log = new WriteAheadLog(fixture.context().singleMember(isSingle).conclude())) {
                        assertEquals(ENTRIES, log.lastIndex(), "from read " + first);
                        assertEquals(0, log.repairs().count(), "from read " + first);
                    } catch (final WalException refused) {
                        assertEquals(WalException.Kind.IO, refused.kind(), refused::getMessage);
                        assertTrue(failures > 1, refused::getMessage);
                    }
                    isReached = read[0] > 0;
                    image.faults(FaultPlan.NONE);
                    fixture.log = new WriteAheadLog(fixture.context().singleMember(isSingle).conclude());
                    fixture.checkAll(1, ENTRIES, 1);
                    fixture.log.close();
                }
            }
        }
    }

    private static Path firstSegment(final SimulatedStorageIo image) {
        return new WalInspector(image, DIR).segments().get(0).file();
    }

    @ParameterizedTest
    @ValueSource(ints = {8192, LogFixture.SEGMENT_BYTES})
    void shouldStillMarkEntriesFaultyWhenARunOfSectorsStaysUnreadable(final int length) {
        try (SimulatedStorageIo image = crashed(false)) {
            image.damageUnreadable(firstSegment(image), 0, length);
            try (WriteAheadLog log = new WriteAheadLog(new LogFixture(DIR, image).context().singleMember(false).conclude())) {
                assertEquals(ENTRIES, log.lastIndex());
                assertFalse(log.recovery().findings().isEmpty());
            }
        }
    }

    @Test
    void shouldLeaveTheRetriesOfAMembersCursorToTheSyncer() {
        try (SimulatedStorageIo image = crashed(false);
            WriteAheadLog log = new WriteAheadLog(new LogFixture(DIR, image).context().singleMember(false).conclude());
            LogCursor cursor = log.newCursor()) {
            image.damageUnreadable(firstSegment(image), SegmentDescriptor.RECORDS_OFFSET, 1);
            final int[] reads = {0};
            image.faults((number, operation, path) -> {
                reads[0] += operation == SimulatedOperation.READ ? 1 : 0;
                return null;
            });
            assertFalse(cursor.next());
            assertTrue(reads[0] <= 2 + LogFixture.SEGMENT_BYTES / SegmentDescriptor.PAGE_LENGTH, reads[0] + " reads");
            assertTrue(log.repairs().examineSuspect());
        }
    }

    @Test
    void shouldNotCallAnEntryCorruptWhenTheDeviceFails() {
        try (SimulatedStorageIo image = crashed(true)) {
            final LogFixture fixture = new LogFixture(DIR, image);
            try (WriteAheadLog log = fixture.open(); LogCursor cursor = log.newCursor()) {
                image.faults((number, operation, path) -> operation == SimulatedOperation.READ ? StorageException.Kind.IO : null);
                assertEquals(WalException.Kind.IO, assertThrows(WalException.class, cursor::next).kind());
                image.faults(FaultPlan.NONE);
                fixture.checkAll(1, ENTRIES, 1);
            }
        }
    }
}

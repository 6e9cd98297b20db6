package io.cairn.wal;

import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class SegmentAllocatorTest {
    private static final int SEGMENT_BYTES = 1 << 20;
    private static final int SECTOR_BYTES = 512;
    private static final int ENTRIES = 30_000;
    /** Fewer than half a segment, so that the next one is never urgent. */
    private static final int GROUP = 500;

    private long nowMs;
    private int unforcedMax;

    @ParameterizedTest
    @CsvSource({"1000, true, false", "5, true, true", "1000, false, true"})
    void shouldRecycleUnderShortMemoryOnlyForAFullDiskOrDurableCommits(final int diskSegments, final boolean isUnforced, final boolean recycles) {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1).capacityBytes((long)diskSegments * SEGMENT_BYTES)) {
            final LogFixture fixture = new LogFixture(Path.of("/log"), disk);
            try (WriteAheadLog log = new WriteAheadLog(
                fixture.context().segmentBytes(SEGMENT_BYTES).recycledMax(8).throttlePreparation(false)
                    .acknowledgesUnforced(isUnforced).conclude())) {
                fixture.log = log;
                log.allocator().spareMemory(true);
                for (int index = 1; index < ENTRIES; index += GROUP) {
                    fixture.appendAll(index, index + GROUP - 1, 1);
                    log.force();
                    log.releasePrefix(index);
                    log.allocator().doWork();
                }

                assertEquals(recycles, disk.files().stream().filter(file -> disk.sizeOf(file) == SEGMENT_BYTES).count() < 5, disk.files()::toString);
                assertSurvivesPowerLoss(disk, fixture);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void shouldWriteBehindBeforeASegmentIsFullOnlyIfThrottled(final boolean isThrottled) {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1)) {
            final LogFixture fixture = new LogFixture(Path.of("/log"), disk);
            try (WriteAheadLog log = new WriteAheadLog(
                fixture.context().segmentBytes(4 << 20).throttlePreparation(isThrottled).acknowledgesUnforced(true).conclude())) {
                fixture.log = log;
                long forced = 0;
                for (int index = 1; index <= 200; index++) {
                    fixture.append(RecordDescriptor.COMMAND, index, 1, 8_000);
                    log.publish();
                    forced += log.forceFull();
                }

                assertEquals(isThrottled ? (1 << 20) / RecordDescriptor.alignedLength(8_000) + 1 : 0, forced);
            }
        }
    }

    /** Recycled segments show it: their zeros differ from what the disk has. */
    @ParameterizedTest
    @CsvSource({"1000, false, true", "1, false, true", "1000, true, false"})
    @Tag("full")
    void shouldForceSegmentsSliceBySliceWhenAnswersWaitForTheLog(final long groupMs, final boolean isUnforced, final boolean isSliced) {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1).writeBackOneOf(Integer.MAX_VALUE)) {
            final LogFixture fixture = new LogFixture(Path.of("/log"), disk);
            try (WriteAheadLog log = new WriteAheadLog(
                fixture.context().segmentBytes(SEGMENT_BYTES).acknowledgesUnforced(isUnforced).epochClockMs(() -> nowMs).conclude())) {
                fixture.log = log;
                disk.observer((number, operation, path) -> unforcedMax = Math.max(unforcedMax, disk.unforced()));
                for (int index = 1; index < ENTRIES; index += GROUP) {
                    fixture.appendAll(index, index + GROUP - 1, 1);
                    log.force();
                    log.releasePrefix(index);
                    nowMs += groupMs;
                    log.allocator().doWork();
                }
                assertEquals(isSliced, unforcedMax * SECTOR_BYTES < SEGMENT_BYTES / 2, unforcedMax + " sectors waited at once");
                assertSurvivesPowerLoss(disk, fixture);
            }
        }
    }

    /** With pauses, a duty cycle frees at most one mebibyte. */
    @Test
    void shouldFreeWholeSegmentsWithoutPausesWhenTheLogIsAboutToClose(@TempDir final Path dir) {
        final LogFixture fixture = new LogFixture(dir);
        try (WriteAheadLog log = new WriteAheadLog(
            fixture.context().segmentBytes(8 << 20).throttlePreparation(true).acknowledgesUnforced(false).conclude())) {
            fixture.log = log;
            for (int index = 1; index <= 3_000; index++) {
                fixture.append(RecordDescriptor.COMMAND, index, 1, 8_000);
            }
            log.publish();
            log.force();
            log.releasePrefix(3_000);
            assertTrue(log.firstIndex() > 2_000, "two segments have left the log");

            log.allocator().unthrottle();
            log.allocator().shrink(true);
            for (int cycle = 0; cycle < 10; cycle++) {
                log.allocator().doWork();
            }

            assertTrue(log.allocator().isTrimmed());
        }
    }

    private static void assertSurvivesPowerLoss(final SimulatedStorageIo disk, final LogFixture fixture) {
        try (SimulatedStorageIo after = disk.afterPowerLoss(2)) {
            final LogFixture again = new LogFixture(fixture.dir, after);
            try (WriteAheadLog recovered = new WriteAheadLog(again.context().segmentBytes(SEGMENT_BYTES).conclude())) {
                again.log = recovered;
                again.checkAll(recovered.firstIndex(), ENTRIES, 1);
            }
        }
    }
}

package io.cairn.wal;

import io.cairn.wal.io.SimulatedOperation;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class SegmentSizingTest {
    private static final Path DIR = Path.of("/log");
    private static final int MIN = 16 << 10;
    private static final int MAX = 128 << 10;
    private static final int PAYLOAD_BYTES = 1000;

    private final SimulatedStorageIo disk = new SimulatedStorageIo(1).capacityBytes(16 << 20);
    private final LogFixture fixture = new LogFixture(DIR, disk);
    private WriteAheadLog log;
    private long nowMs;
    private int recordBytesMax = 2000;
    private int recycledMax = 8;
    private long trailingBytes;

    @AfterEach
    void verifyAndClose() {
        assertEquals(disk.files().stream().mapToLong(disk::sizeOf).sum(), log.diskBytes());
        log.close();
        assertEquals(List.of(), WalVerifier.verify(disk, DIR).findings());
        assertEquals(0, disk.openHandles());
        disk.close();
    }

    private void open(final boolean isUnforced) {
        log = new WriteAheadLog(fixture.context().segmentBytes(MAX).recordBytesMax(recordBytesMax).sizingByLoad(true).segmentsAhead(2)
            .trailingBytes(trailingBytes)
            .recycledMax(recycledMax).throttlePreparation(false).acknowledgesUnforced(isUnforced).epochClockMs(() -> nowMs).conclude());
        fixture.log = log;
        settle();
    }

    private void settle() {
        for (int i = 0; log.allocator().doWork() > 0; i++) {
            assertTrue(i < 100, "the allocator does not come to rest");
        }
    }

    /** @return false if the log ran out of space. */
    private boolean write(final int count, final long stepMs) {
        for (int i = 0; i < count; i++) {
            if (fixture.append(RecordDescriptor.COMMAND, log.lastIndex() + 1, 1, PAYLOAD_BYTES) < 0) {
                return false;
            }
            log.publish();
            log.forceFull();
            nowMs += stepMs;
            settle();
        }
        return true;
    }

    private void releaseAll() {
        log.force();
        log.releasePrefix(log.lastIndex() + 1);
        settle();
    }

    private long longest(final String prefix) {
        return disk.files().stream().filter(file -> file.getFileName().toString().matches(prefix + ".*wal")).mapToLong(disk::sizeOf).max().orElse(0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldStaySmallUnderLightWritesAndGrowWithTheLoad(final boolean isUnforced) {
        open(isUnforced);
        assertTrue(write(60, 1_000));
        releaseAll();
        assertEquals(MIN, longest(""));
        assertTrue(log.diskBytes() < 6 * MIN, () -> log.diskBytes() + " bytes");

        assertTrue(write(100, 0));
        assertEquals(2 * MIN, longest(""), "a young log grows its segments slowly");
        assertTrue(write(1_000, 0));
        assertEquals(MAX, longest("spare"));

        releaseAll();
        assertTrue(write(10, 10_000));
        log.force();
        assertEquals(MIN, longest("spare"));
    }

    @Test
    void shouldRecycleAllThatASnapshotReleasesAndYieldItToAFullVolume() {
        recycledMax = 96;
        open(false);
        assertTrue(write(200, 1_000));
        final long[] created = {0};
        disk.observer((number, operation, path) -> created[0] += operation == SimulatedOperation.CREATE ? 1 : 0);
        for (int round = 0; round < 4; round++) {
            created[0] = 0;
            // The allocator runs only when the appender has no segment left, so it never gets ahead.
            for (int i = 0; i < 1_800; i++) {
                assertTrue(fixture.append(RecordDescriptor.COMMAND, log.lastIndex() + 1, 1, PAYLOAD_BYTES) > 0);
                log.publish();
                log.forceFull();
            }
            log.force();
            log.releasePrefix(log.lastIndex() + 1);
        }
        assertEquals(0, created[0], "files created in the last round");
        log.allocator().doWork();
        assertTrue(log.diskBytes() > 13 * MAX, () -> log.diskBytes() + " bytes are no large pool");

        log.allocator().leaveFree(disk.usableSpaceBytes(DIR) - 30 * MAX);
        log.allocator().doWork();
        assertTrue(log.diskBytes() < 12 * MAX, () -> log.diskBytes() + " bytes on a volume that is short of space");
        nowMs += 600_000;
        settle();
        assertTrue(log.diskBytes() < MAX + 5 * MIN, () -> log.diskBytes() + " bytes at rest");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepNoCompactedSegmentsThatShortMemoryKeepsItFromRecycling(final boolean isMemoryShort) {
        open(true);
        log.allocator().spareMemory(isMemoryShort);
        // The first round leaves only segments of the full length.
        for (final int count : new int[] {1_500, 700}) {
            assertTrue(write(count, 0));
            releaseAll();
        }
        assertEquals(isMemoryShort, log.diskBytes() < 4 * MAX, () -> log.diskBytes() + " bytes");
    }

    @Test
    void shouldLeaveRoomFreeAndNoticeWhenLessIsWanted() {
        open(false);
        final long reserved = disk.usableSpaceBytes(DIR) - 10 * MIN;
        log.allocator().leaveFree(reserved);
        assertFalse(write(1_000, 0));
        assertTrue(log.allocator().isOutOfSpace());
        assertEquals(reserved, disk.usableSpaceBytes(DIR));
        assertEquals(MIN, longest(""));

        log.allocator().leaveFree(reserved - MIN);
        nowMs += 20;
        settle();
        assertFalse(log.allocator().isOutOfSpace());
        assertFalse(write(1_000, 0));

        releaseAll();
        assertTrue(write(20, 0), "recycles");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldCountOnlyTheRecordsOfASegmentThatWasRolledEarly(final boolean isReopened) {
        trailingBytes = MAX / 2;
        open(false);
        assertTrue(write(1_500, 0));
        for (final long sizeBytes = log.sizeBytes(); log.sizeBytes() == sizeBytes;) {
            assertTrue(write(1, 0));
        }
        log.force();
        log.allocator().shrink(true);
        settle();
        assertTrue(log.rollIfOversized());
        log.sealShortened(0);
        if (isReopened) {
            log.close();
            open(false);
        }

        final long firstKept = log.firstIndexKeepingRecords(trailingBytes);
        final long keptBytes = (log.lastIndex() - firstKept) * PAYLOAD_BYTES;
        assertTrue(keptBytes >= trailingBytes && keptBytes <= MAX, keptBytes + " bytes");
        releaseAll();
        assertEquals(firstKept, log.firstIndex());
    }

    @Test
    void shouldPrepareOneSpareUntilItIsUsedOrSpaceIsShort() {
        open(true);
        assertTrue(write(2, 0));
        assertEquals(1, log.allocator().readyCount());
        log.close();
        open(true);
        assertEquals(1, log.allocator().readyCount());
        log.allocator().leaveFree(disk.usableSpaceBytes(DIR) - 8 * MIN);
        settle();
        assertEquals(2, log.allocator().readyCount());

        log.close();
        open(true);
        assertEquals(1, log.allocator().readyCount());
        assertTrue(write(9, 0));
        assertEquals(2, log.allocator().readyCount());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldTakeOverItsSpareAtAReopenAndClearWhatItHolds(final boolean isUnforced) {
        open(isUnforced);
        log.close();
        disk.damage(spare(), MIN / 2, (byte)1);
        final List<SimulatedOperation> operations = new ArrayList<>();
        disk.observer((number, operation, path) -> operations.add(operation));
        open(isUnforced);

        assertFalse(operations.contains(SimulatedOperation.CREATE));
        assertEquals(1, Collections.frequency(operations, SimulatedOperation.FORCE), "only the open is recorded");
        assertEquals(0, disk.byteAt(spare(), MIN / 2));
        log.close();
        open(isUnforced);
        assertTrue(write(40, 0));
    }

    private Path spare() {
        return disk.files().stream().filter(file -> SegmentNames.isSpare(file.getFileName().toString())).findAny().orElseThrow();
    }

    @Test
    void shouldShortenItsSparesWhenNoNewFileIsAllowed() {
        open(false);
        assertTrue(write(1_300, 0));
        log.allocator().leaveFree(Long.MAX_VALUE);
        releaseAll();
        assertEquals(2, log.allocator().readyCount());
        assertEquals(MIN, longest("spare"));
        assertEquals(MAX, longest("0"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldShrinkToEmptySegmentsAndThenTakeLongerRecords(final boolean isUnforced) {
        open(isUnforced);
        assertTrue(write(300, 0));
        try (LogCursor reader = log.newCursor()) {
            assertTrue(reader.seek(300) && reader.next());
            log.force();
            log.allocator().shrink(true);
            settle();
            assertFalse(log.allocator().isTrimmed());
            assertTrue(log.rollIfOversized());
            assertEquals(1, log.sealShortened(log.firstUnreadIndex()));
            settle();
            assertFalse(log.allocator().isTrimmed(), "waits for the reader");
            assertTrue(reader.releaseIfDone());
            settle();
        }
        assertTrue(log.allocator().isTrimmed());
        assertEquals(301, log.firstIndex());
        assertEquals(MIN, longest(""));

        log.close();
        recordBytesMax = 8_000;
        open(isUnforced);
        assertEquals(301, fixture.append(RecordDescriptor.COMMAND, 301, 1, recordBytesMax));
        log.close();
        open(isUnforced);
        try (LogCursor reader = log.newCursor()) {
            assertTrue(reader.seek(301) && reader.next());
            fixture.check(reader, 301, 1, recordBytesMax);
        }
    }

    @Test
    void shouldResetWhateverIsToBeLeftFree() {
        open(false);
        log.allocator().leaveFree(Long.MAX_VALUE);
        assertFalse(write(1_000, 0));
        log.reset(5_000, 2, 7);
        settle();
        assertEquals(5_000, log.lastIndex());
    }

    @Test
    void shouldCountTheSparesOfAnEarlierRun() {
        open(false);
        assertTrue(write(200, 0));
        log.close();
        open(false);
    }
}

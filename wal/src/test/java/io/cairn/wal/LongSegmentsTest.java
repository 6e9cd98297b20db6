package io.cairn.wal;

import io.cairn.wal.io.SimulatedCrash;
import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class LongSegmentsTest {
    private static final Path DIR = Path.of("/log");
    private static final int LONG_BYTES = 200_000;

    private final UnsafeBuffer payload = new UnsafeBuffer(new byte[LONG_BYTES]);
    private long nowMs;

    private WriteAheadLog open(final SimulatedStorageIo disk, final int recordBytesMax) {
        payload.setMemory(0, LONG_BYTES, (byte)7);
        return new WriteAheadLog(new WalContext().dir(DIR).storageIo(disk).singleMember(true).segmentBytes(64 << 10).sizingByLoad(true)
            .forceMethod(ForceMethod.PWRITE_FDATASYNC).recordBytesMax(recordBytesMax).usualRecordBytes(1_000).throttlePreparation(false)
            .epochClockMs(() -> nowMs).conclude());
    }

    private long tryAppend(final WriteAheadLog log, final int length) {
        return log.append(RecordDescriptor.COMMAND, 0, log.lastIndex() + 1, 1, 0, Crc32c.compute(payload, 0, length), payload, 0, length);
    }

    private long write(final WriteAheadLog log, final int length) {
        long result = tryAppend(log, length);
        if (result == WriteAheadLog.NOT_READY) {
            prepare(log);
            result = tryAppend(log, length);
        }
        log.publish();
        log.force();
        return result;
    }

    private static void prepare(final WriteAheadLog log) {
        for (int i = 0; i < 8; i++) {
            log.allocator().doWork();
        }
    }

    @Test
    void shouldRefuseOnlyTheLongRecordOnAFullDisk() {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1).capacityBytes(LONG_BYTES); WriteAheadLog log = open(disk, LONG_BYTES)) {
            assertEquals(1, write(log, 10));
            assertEquals(WriteAheadLog.NO_SPACE_FOR_RECORD, write(log, LONG_BYTES));
            assertEquals(2, write(log, 10));
            disk.capacityBytes(4 * LONG_BYTES);
            assertEquals(3, write(log, LONG_BYTES));
        }
    }

    @Test
    void shouldNotEndAnEmptySegmentAndGiveUpOneWhoseRecordNeverComes() {
        try (SimulatedStorageIo disk = new SimulatedStorageIo(1); WriteAheadLog log = open(disk, LONG_BYTES)) {
            assertEquals(WriteAheadLog.SEGMENT_EMPTY, write(log, LONG_BYTES));
            prepare(log);
            assertTrue(log.diskBytes() > LONG_BYTES);
            nowMs += 10_000;
            prepare(log);
            assertTrue(log.diskBytes() < LONG_BYTES);
        }
    }

    @Test
    @Tag("full")
    void shouldKeepLongRecordsThroughAPowerLossAtEveryOperationAndUnderALowerLimit() {
        long acknowledged = 0;
        for (int operation = 1; acknowledged < 4; operation++) {
            try (SimulatedStorageIo disk = new SimulatedStorageIo(operation)) {
                acknowledged = writeUntilPowerLoss(disk, operation);
                try (WriteAheadLog log = open(disk, 1_000); LogCursor cursor = log.newCursor()) {
                    assertTrue(write(log, 10) > acknowledged, "operation " + operation);
                    assertTrue(cursor.seek(1));
                    for (int index = 1; index < log.lastIndex(); index++) {
                        assertTrue(cursor.next() && cursor.verifyRecord());
                        assertEquals(lengthOf(index), cursor.payloadLength());
                    }
                }
            }
        }
    }

    private static int lengthOf(final int index) {
        return index == 2 || index == 3 ? LONG_BYTES : 10;
    }

    private int writeUntilPowerLoss(final SimulatedStorageIo disk, final int operation) {
        final WriteAheadLog log = open(disk, LONG_BYTES);
        int count = 0;
        prepare(log);
        disk.losePowerAt(disk.operations() + operation);
        try {
            for (; count < 4; count++) {
                assertEquals(count + 1, write(log, lengthOf(count + 1)));
            }
        } catch (final SimulatedCrash expected) {
            // The entry in progress may or may not survive.
        }
        disk.powerLoss(operation);
        return count;
    }
}

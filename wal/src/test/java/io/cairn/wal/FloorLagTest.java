package io.cairn.wal;

import io.cairn.wal.io.SimulatedStorageIo;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

class FloorLagTest {
    private static final long FAR = 3_000_000_000L;

    @Test
    void shouldSaturateAndClaimNothingWhenTheFloorIsTooFarBelow() {
        final SimulatedStorageIo disk = new SimulatedStorageIo(1);
        final LogFixture fixture = new LogFixture(Path.of("/node/wal"), disk);
        fixture.open();
        fixture.log.allocator().doWork();
        final Segment segment = fixture.log.allocator().take();
        segment.begin(FAR, 1, 0, 0);
        final LogPositions positions = new LogPositions();
        final WalContext context = fixture.context().conclude();
        final SegmentAllocator allocator = fixture.log.allocator();
        final LogAppender appender = new LogAppender(context, allocator, new InlinePreparation(context, allocator), positions, new LogHealth());
        appender.positionAt(segment, SegmentDescriptor.RECORDS_OFFSET, FAR, 1, 0, 0);
        final UnsafeBuffer empty = new UnsafeBuffer(new byte[8]);
        assertEquals(FAR, appender.append(RecordDescriptor.COMMAND, 0, FAR, 1, 0, 0, empty, 0, 0));
        final long first = segment.address() + SegmentDescriptor.RECORDS_OFFSET;
        assertEquals(RecordDescriptor.DURABLE_LAG_UNKNOWN, UnsafeApi.getInt(first + RecordDescriptor.DURABLE_LAG_OFFSET));
        assertTrue(RecordDescriptor.isHeaderValid(first, segment.crcState()));
        final SegmentScan scan = new SegmentScan(segment, 0, new ChunkedFileReader(ChunkedFileReader.CHUNK_LENGTH));
        scan.scan(Long.MAX_VALUE);
        assertEquals(FAR, scan.end().index());
        assertEquals(-1, scan.durableIndex());

        final long durable = FAR + 1 - (RecordDescriptor.DURABLE_LAG_UNKNOWN - 1);
        positions.durable(LogPositions.position(0, durable));
        appender.publish();
        assertEquals(FAR + 1, appender.append(RecordDescriptor.COMMAND, 0, FAR + 1, 1, 0, 0, empty, 0, 0));
        final long second = first + RecordDescriptor.HEADER_LENGTH;
        assertEquals(RecordDescriptor.DURABLE_LAG_UNKNOWN - 1, UnsafeApi.getInt(second + RecordDescriptor.DURABLE_LAG_OFFSET));
        scan.scan(Long.MAX_VALUE);
        assertEquals(durable, scan.durableIndex());
        segment.close();
        fixture.log.close();
        disk.close();
    }
}

package io.cairn.bench.peers.log;

import io.cairn.bench.log.LogRig;
import io.cairn.bench.peers.PeersPlan;
import io.cairn.wal.ForceMethod;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.BitUtil;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;

import java.nio.file.Path;

/**
 * Cairn's write-ahead log without the engine. Segments are preallocated before timing starts, as the engine's allocator would do. It uses the same
 * write and sync methods as the engine does for {@code os} and {@code group} durability.
 */
final class CairnLog implements RecordLog {
    private static final int TERM = 1;

    private final int segments;
    private WriteAheadLog log;
    private boolean isSynced;
    private long index;

    CairnLog(final PeersPlan plan) {
        // Size the log for the warm-ups and measurements of all three phases: closed loop, open loop and throughput.
        final long records = 4 * plan.operationsMax();
        final long recordBytes = BitUtil.align(RecordDescriptor.HEADER_LENGTH + plan.recordBytes(), Long.BYTES);
        segments = (int) (records * recordBytes / LogRig.SEGMENT_BYTES) + 2;
    }

    @Override
    public String configuration() {
        return "WriteAheadLog, segments of " + (LogRig.SEGMENT_BYTES >> 20) + " MiB prepared ahead, CRC32C of each record, one publish() "
            + "for each record or group, forced: pwrite and fdatasync";
    }

    @Override
    public void open(final Path directory, final boolean shouldSync) {
        isSynced = shouldSync;
        log = new WriteAheadLog(LogRig.context(directory, isSynced ? 1 : segments)
            .forceMethod(isSynced ? ForceMethod.PWRITE_FDATASYNC : ForceMethod.MSYNC_RANGE).prepareInline(true).conclude());
        index = log.lastIndex();
        LogRig.prepare(log);
    }

    @Override
    public void append(final DirectBuffer record) {
        appendGroup(record, 1);
        if (isSynced) {
            log.force();
        }
    }

    @Override
    public void appendGroup(final DirectBuffer record, final int records) {
        for (int i = 0; i < records; i++) {
            final long next = index + 1;
            final int crc = Crc32c.compute(record, 0, record.capacity());
            final long result = log.append(RecordDescriptor.COMMAND, 0, next, TERM, 1, crc, record, 0, record.capacity());
            if (result < 0) {
                throw new IllegalStateException(result == WriteAheadLog.NO_SPACE ? "the disk is full" : "the log refused a record: " + result);
            }
            index = next;
        }
        log.publish();
    }

    @Override
    public void close() {
        CloseHelper.close(log);
        log = null;
    }
}

package io.cairn.bench.log;

import io.cairn.bench.process.BackgroundLoop;
import io.cairn.wal.ForceMethod;
import io.cairn.wal.WalContext;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.BitUtil;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;

/**
 * A standalone write-ahead log for benchmarks. The calling thread appends. For sustained loads, two background threads act as the engine's Syncer and
 * segment allocator. Each append computes its payload CRC, as a client would.
 *
 * <p>Owned by the appending thread.
 */
public final class LogRig implements AutoCloseable {
    /** Number of records appended before each publish to readers. */
    public static final int PUBLISH_EVERY = 64;
    /** The size of a segment. */
    public static final int SEGMENT_BYTES = 64 << 20;

    private static final int TERM = 1;
    private static final int SEGMENTS_KEPT = 2;
    private static final long PARK_NS = 20_000;

    /** The sync method that the engine uses at durability levels that do not wait for an fsync. */
    public static final ForceMethod SYNC_METHOD = ForceMethod.MSYNC_RANGE;

    private final WriteAheadLog log;
    private final BackgroundLoop allocator;
    private final BackgroundLoop syncer = new BackgroundLoop("log-syncer", PARK_NS, this::syncAndCompact);
    private final UnsafeBuffer payload;
    private final int payloadBytes;
    private final int recordBytes;
    private long index;
    private long stalls;

    /**
     * Opens a new log, and preallocates its segments on the calling thread.
     *
     * @param directory an empty directory for the log's exclusive use.
     * @param segmentsAhead how many segments to preallocate, and how many to keep for reuse.
     */
    public LogRig(final Path directory, final int payloadBytes, final int segmentsAhead) {
        this.payloadBytes = payloadBytes;
        recordBytes = BitUtil.align(RecordDescriptor.HEADER_LENGTH + payloadBytes, Long.BYTES);
        payload = new UnsafeBuffer(ByteBuffer.allocateDirect(Math.max(Long.BYTES, payloadBytes)));
        log = new WriteAheadLog(context(directory, segmentsAhead).forceMethod(SYNC_METHOD).conclude());
        allocator = new BackgroundLoop("log-allocator", PARK_NS, log.allocator()::doWork);
        index = log.lastIndex();
        prepare(log);
    }

    /** Returns the settings of a benchmark's log, which preallocates and keeps {@code segmentsAhead} segments. */
    public static WalContext context(final Path directory, final int segmentsAhead) {
        return new WalContext().dir(directory).storageIo(new MappedStorageIo()).segmentBytes(SEGMENT_BYTES).segmentsAhead(segmentsAhead)
            .recycledMax(segmentsAhead);
    }

    /** Runs the log's allocator on the calling thread until it has nothing left to do. */
    public static void prepare(final WriteAheadLog log) {
        int idle = 0;
        while (idle < 3) {
            idle = log.allocator().doWork() == 0 ? idle + 1 : 0;
        }
    }

    /** Starts two background threads. One fsyncs full segments and compacts the log; the other preallocates and recycles segments. */
    public void startBackground() {
        syncer.start();
        allocator.start();
    }

    /** Stops the background threads and rethrows their exception, if any. */
    public void stopBackground() {
        CloseHelper.closeAll(allocator::stop, syncer::stop);
    }

    private int syncAndCompact() {
        final int forced = log.forceFull();
        if (forced > 0) {
            final long recordsPerSegment = SEGMENT_BYTES / recordBytes;
            log.releasePrefix(Math.max(1, WriteAheadLog.index(log.durablePosition()) - SEGMENTS_KEPT * recordsPerSegment));
        }
        return forced;
    }

    /** Appends records as fast as possible and returns the elapsed time in nanoseconds. */
    public long append(final long records) {
        final long startNs = System.nanoTime();
        long left = records;
        while (left > 0) {
            final int group = (int) Math.min(PUBLISH_EVERY, left);
            for (int i = 0; i < group; i++) {
                appendOne(startNs);
            }
            log.publish();
            left -= group;
        }
        return System.nanoTime() - startNs;
    }

    private void appendOne(final long seed) {
        final long next = index + 1;
        payload.putLong(0, seed + next);
        final int crc = Crc32c.compute(payload, 0, payloadBytes);
        boolean isStalled = false;
        while (true) {
            final long result = log.append(RecordDescriptor.COMMAND, 0, next, TERM, 1, crc, payload, 0, payloadBytes);
            if (result >= 0) {
                index = next;
                return;
            }
            if (result != WriteAheadLog.NOT_READY) {
                throw new IllegalStateException("the log refused a record: " + (result == WriteAheadLog.NO_SPACE ? "the disk is full" : result));
            }
            allocator.checkFailure();
            syncer.checkFailure();
            stalls += isStalled ? 0 : 1;
            isStalled = true;
            LockSupport.parkNanos(PARK_NS);
        }
    }

    /** Fsyncs the entire log on the calling thread. The background threads must be stopped. */
    public void syncAll() {
        log.force();
    }

    /** Fsyncs the log and recycles all segments but the last, on the calling thread. The background threads must be stopped. */
    public void recycle() {
        syncAll();
        log.releasePrefix(index);
        prepare(log);
    }

    /** Returns the size of a record in the log, including header and padding. */
    public int recordBytes() {
        return recordBytes;
    }

    /** Returns how many appends have had to wait for a preallocated segment since the log was opened. */
    public long stalls() {
        return stalls;
    }

    @Override
    public void close() {
        log.close();
    }
}

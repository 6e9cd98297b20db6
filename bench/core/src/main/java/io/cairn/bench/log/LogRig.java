package io.cairn.bench.log;

import io.cairn.wal.ForceMethod;
import io.cairn.wal.SegmentAllocator;
import io.cairn.wal.WalContext;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.BitUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;

/**
 * A standalone write-ahead log for benchmarks. The calling thread appends. For sustained loads, two background threads act as the engine's Syncer and
 * segment allocator. Each append computes its payload CRC, as a client would.
 *
 * <p>Owned by the appending thread.
 */
public final class LogRig implements AutoCloseable {
    /** Number of records appended before each publish to readers. */
    public static final int PUBLISH_EVERY = 64;

    private static final int SEGMENT_BYTES = 64 << 20;
    private static final int TERM = 1;
    private static final int SEGMENTS_KEPT = 2;
    private static final long PARK_NS = 20_000;

    /** The sync method that the engine uses at durability levels that do not wait for an fsync. */
    private static final ForceMethod SYNC_METHOD = ForceMethod.MSYNC_RANGE;

    private final WriteAheadLog log;
    private final SegmentAllocator allocator;
    private final UnsafeBuffer payload;
    private final int payloadBytes;
    private final int recordBytes;
    private long index;
    private long stalls;
    private volatile boolean isRunning;
    private volatile RuntimeException failure;
    private final Thread[] background = new Thread[2];

    /**
     * Opens a new log.
     *
     * @param directory an empty directory for the log's exclusive use.
     * @param segmentsAhead how many segments to preallocate, and how many to keep for reuse.
     */
    public LogRig(final Path directory, final int payloadBytes, final int segmentsAhead) {
        this.payloadBytes = payloadBytes;
        recordBytes = BitUtil.align(RecordDescriptor.HEADER_LENGTH + payloadBytes, Long.BYTES);
        payload = new UnsafeBuffer(ByteBuffer.allocateDirect(Math.max(Long.BYTES, payloadBytes)));
        log = new WriteAheadLog(new WalContext()
            .dir(directory)
            .storageIo(new MappedStorageIo())
            .segmentBytes(SEGMENT_BYTES)
            .forceMethod(SYNC_METHOD)
            .segmentsAhead(segmentsAhead)
            .recycledMax(segmentsAhead)
            .conclude());
        allocator = log.allocator();
        index = log.lastIndex();
    }

    /** Preallocates segments on the calling thread. The background threads must be stopped. */
    public void prepare() {
        int idle = 0;
        while (idle < 3) {
            idle = allocator.doWork() == 0 ? idle + 1 : 0;
        }
    }

    /** Starts two background threads. One fsyncs full segments and compacts the log; the other preallocates and recycles segments. */
    public void startBackground() {
        isRunning = true;
        background[0] = new Thread(() -> runLoop(this::syncAndCompact), "log-syncer");
        background[1] = new Thread(() -> runLoop(allocator::doWork), "log-allocator");
        for (final Thread thread : background) {
            thread.setDaemon(true);
            thread.start();
        }
    }

    /** Stops the background threads and rethrows their exception, if any. */
    public void stopBackground() {
        isRunning = false;
        for (final Thread thread : background) {
            try {
                thread.join();
            } catch (final InterruptedException ex) {
                Thread.currentThread().interrupt();
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    private void runLoop(final IntSupplier duty) {
        try {
            while (isRunning) {
                if (duty.getAsInt() == 0) {
                    LockSupport.parkNanos(PARK_NS);
                }
            }
        } catch (final RuntimeException ex) {
            failure = ex;
        }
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
            if (failure != null) {
                throw failure;
            }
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
        prepare();
    }

    /** Returns the size of a record in the log, including header and padding. */
    public int recordBytes() {
        return recordBytes;
    }

    /** Returns how many appends have had to wait for a preallocated segment since the log was opened. */
    public long stalls() {
        return stalls;
    }

    /** Returns the name of the sync method, for reports. */
    public static String syncMethod() {
        return SYNC_METHOD.name().toLowerCase(Locale.ROOT);
    }

    public static int segmentBytes() {
        return SEGMENT_BYTES;
    }

    @Override
    public void close() {
        log.close();
    }
}

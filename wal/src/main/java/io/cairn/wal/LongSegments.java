package io.cairn.wal;

import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.BitUtil;

import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * Prepares a segment on demand, for a record that is longer than the next prepared one. The appender asks, and the {@link SegmentAllocator}'s thread
 * answers. The new segment replaces the prepared ones, so segments are still used in the order of their ids. A crash finds only unused spares.
 */
final class LongSegments {
    /** If its record has not come within this time, the segment is treated like any other that is too long. */
    private static final long KEPT_MS = 5_000;

    private final WalContext context;
    private final Queue<Segment> ready;
    private final Queue<SpareFile> sparePool;
    private final SegmentFactory factory;
    private final PreparationThrottle throttle;
    private final AppendAlarm alarm;
    private final LongSupplier usableBytes;
    /** The length of the record that waits, its negative once there was no room for it, or 0. */
    private final AtomicInteger request = new AtomicInteger();
    private Segment prepared;
    private long preparedMs;

    LongSegments(
        final WalContext context, final Queue<Segment> ready, final Queue<SpareFile> sparePool, final SegmentFactory factory,
        final PreparationThrottle throttle, final AppendAlarm alarm, final LongSupplier usableBytes) {
        this.context = context;
        this.ready = ready;
        this.sparePool = sparePool;
        this.factory = factory;
        this.throttle = throttle;
        this.alarm = alarm;
        this.usableBytes = usableBytes;
    }

    /** Returns true if a record of this aligned length does not fit into every segment. */
    boolean isLong(final int recordLength) {
        return recordLength - RecordDescriptor.HEADER_LENGTH > SegmentDescriptor.payloadMax(context.segmentBytesMin());
    }

    /** Takes the next prepared segment if it holds the record, and otherwise returns null. Called by the appender. */
    Segment take(final int recordLength) {
        final Segment next = ready.peek();
        if (!holds(next, recordLength)) {
            return null;
        }
        request.set(0);
        final boolean isTaken = ready.remove(next);
        alarm.wakeWaiter();
        return isTaken ? next : null;
    }

    /** Asks for a segment. Returns false, once, if there was no room for it. Called by the appender. */
    boolean request(final int recordLength) {
        final int before = request.getAndSet(recordLength);
        if (before == -recordLength) {
            request.set(0);
            return false;
        }
        throttle.awaited(true);
        alarm.wakeWaiter();
        return true;
    }

    /**
     * Answers a request. The segment may use the space that is reserved for other files, because its record was admitted against that space.
     *
     * @return the length of the new segment, or 0 if none was made.
     */
    int prepare() {
        final int recordLength = request.get();
        int length = 0;
        if (recordLength > 0) {
            final boolean isReady = holds(ready.peek(), recordLength);
            length = isReady ? 0 : create(recordLength);
            request.compareAndSet(recordLength, isReady || length > 0 ? 0 : -recordLength);
        }
        throttle.awaited(false);
        return length;
    }

    private int create(final int recordLength) {
        int length = BitUtil.align(recordLength, SegmentDescriptor.PAGE_LENGTH) + context.segmentBytesMin();
        while (SegmentDescriptor.payloadMax(length) < recordLength) {
            length += context.segmentBytesMin();
        }
        prepared = usableBytes.getAsLong() < length ? null : factory.create(length, !context.suitsLargeFolios());
        if (prepared == null) {
            return 0;
        }
        preparedMs = context.epochClockMs().getAsLong();
        for (Segment shorter = ready.poll(); shorter != null; shorter = ready.poll()) {
            sparePool.add(SpareFile.of(shorter));
        }
        ready.add(prepared);
        return length;
    }

    /** Returns true while the next prepared segment must not be replaced by a shorter one. */
    boolean awaitsRecord(final long nowMs) {
        prepared = prepared == ready.peek() ? prepared : null;
        return prepared != null && nowMs - preparedMs < KEPT_MS;
    }

    private static boolean holds(final Segment segment, final int recordLength) {
        return segment != null && recordLength <= segment.limit() - SegmentDescriptor.RECORDS_OFFSET;
    }
}

package io.cairn.wal;

import java.util.function.ToLongFunction;

/** Adds up a measure of the log's segments, for decisions on retention. Any thread may do so, because no mapping is read. */
final class SegmentSums {
    /** As an index, selects every segment, including the active one. */
    static final long WHOLE_LOG = Long.MIN_VALUE;

    private SegmentSums() {
    }

    /** Returns the sum over the segments that lie entirely before the index. */
    static long before(final Segment first, final long index, final ToLongFunction<Segment> measure) {
        long sum = 0;
        for (Segment segment = first; segment != null && isBefore(segment.next(), index); segment = segment.next()) {
            sum += measure.applyAsLong(segment);
        }
        return sum;
    }

    /** Returns the base index of the last segment from which that sum is at least {@code amount}, or 0 if all segments are needed. */
    static long firstIndexKeeping(final Segment first, final long index, final long amount, final ToLongFunction<Segment> measure) {
        long excess = before(first, index, measure) - amount;
        long start = 0;
        Segment segment = first;
        for (Segment next = segment.next(); next != null && isBefore(next, index); next = segment.next()) {
            excess -= measure.applyAsLong(segment);
            if (excess < 0) {
                break;
            }
            start = next.baseIndex();
            segment = next;
        }
        return start;
    }

    /** Estimates the bytes of the records after an index. Those of its own segment are taken to be of equal length. */
    static long recordBytesAfter(final Segment first, final long index, final long lastIndex) {
        long sum = 0;
        for (Segment segment = first; segment != null; segment = segment.next()) {
            final Segment next = segment.next();
            final long endIndex = next == null ? lastIndex + 1 : next.baseIndex();
            final long count = Math.max(1, endIndex - segment.baseIndex());
            sum += segment.recordBytes() * Math.max(0, Math.min(count, endIndex - index - 1)) / count;
        }
        return sum;
    }

    /** Returns true if the segment that has this successor, or none, ends before the index. */
    private static boolean isBefore(final Segment next, final long index) {
        return next == null ? index == WHOLE_LOG : index == WHOLE_LOG || next.baseIndex() <= index;
    }
}

package io.cairn.wal;

import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.UnsafeApi;

/** The contents of a segment's mark page. Each mark identifies the last entry of an fsync that had started. */
final class SegmentMarks {
    /**
     * The highest index in a valid mark of the current generation, or -1. {@link #term}, {@link #chain} and {@link #endOffset} are valid only if
     * there is one.
     */
    private long index;
    private long term;
    private long chain;
    private int endOffset;
    /** The highest sequence number of a valid mark of any generation, or 0. */
    private long sequence;
    /** The highest index in a mark that announces end marks, or -1. Never above {@link #index}. */
    private long announcedIndex;
    /** True if the mark page is unreadable. */
    private boolean unreadable;

    /**
     * Reads the mark page and selects the valid mark with the highest index.
     *
     * @param generation the log's current truncation generation. Marks of other generations are not evidence.
     */
    void read(final ChunkedFileReader bytes, final Segment segment, final long generation) {
        index = -1;
        announcedIndex = -1;
        sequence = 0;
        final long marks = bytes.addressOf(SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.PAGE_LENGTH);
        unreadable = bytes.describeUnreadable(SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.PAGE_LENGTH) != null;
        for (int i = 0; i < SegmentDescriptor.MARK_COUNT; i++) {
            final long mark = marks + (long)i * SegmentDescriptor.SECTOR_LENGTH;
            if (!SegmentDescriptor.isMarkValid(mark, segment.id(), segment.limit())) {
                continue;
            }
            sequence = Math.max(sequence, UnsafeApi.getLong(mark + SegmentDescriptor.MARK_SEQUENCE_OFFSET));
            final long covered = UnsafeApi.getLong(mark + SegmentDescriptor.MARK_LAST_INDEX_OFFSET);
            if (UnsafeApi.getLong(mark + SegmentDescriptor.MARK_GENERATION_OFFSET) != generation) {
                continue;
            }
            if (UnsafeApi.getInt(mark + SegmentDescriptor.MARK_END_MARKS_OFFSET) != 0) {
                announcedIndex = Math.max(announcedIndex, covered);
            }
            if (covered > index) {
                index = covered;
                term = UnsafeApi.getLong(mark + SegmentDescriptor.MARK_LAST_TERM_OFFSET);
                chain = UnsafeApi.getInt(mark + SegmentDescriptor.MARK_CHAIN_OFFSET) & 0xFFFF_FFFFL;
                endOffset = UnsafeApi.getInt(mark + SegmentDescriptor.MARK_END_OFFSET);
            }
        }
    }

    /** Returns the highest index for which an fsync had started, or -1 if there is no valid mark. */
    long index() {
        return index;
    }

    /** Returns the term of the entry at {@link #index()}. */
    long term() {
        return term;
    }

    /** Returns the chain checksum of the entry at {@link #index()}. */
    long chain() {
        return chain;
    }

    /** Returns the offset at which the record of the entry at {@link #index()} ends. */
    int endOffset() {
        return endOffset;
    }

    /** Returns the highest sequence number of any valid mark, in any generation. */
    long sequence() {
        return sequence;
    }

    /** Returns true if the mark page is unreadable, so that it is unknown which fsyncs had started. */
    boolean isUnreadable() {
        return unreadable;
    }

    /**
     * Returns true if a mark announces that the records must be followed by an {@link EndMark}.
     *
     * @param durableIndex the durable index in the metadata. Opening and closing the log raise it to the last index, which cancels earlier
     * announcements.
     */
    boolean announcesEndMarks(final long durableIndex) {
        return announcedIndex > durableIndex;
    }
}

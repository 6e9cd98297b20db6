package io.cairn.wal;

import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.UnsafeApi;

/**
 * The contents of a segment's mark page. Each mark identifies the last entry of an fsync that had started.
 *
 * @param last the entry with the highest index in a valid mark of the current generation. Its index is -1 if there is no such mark.
 * @param sequence the highest sequence number of a valid mark of any generation, or 0.
 * @param announcedIndex the highest index in a mark that announces end marks, or -1. Never above {@link #index()}.
 * @param isUnreadable true if the mark page is unreadable, so that it is unknown which fsyncs had started.
 * @param hasForeign true if a mark is intact but has another segment's id, as from before the file was recycled.
 */
record SegmentMarks(LogEnd last, long sequence, long announcedIndex, boolean isUnreadable, boolean hasForeign) {
    /**
     * Reads the mark page and selects the valid mark with the highest index.
     *
     * @param generation the log's current truncation generation. Marks of other generations are not evidence.
     */
    static SegmentMarks read(final ChunkedFileReader bytes, final Segment segment, final long generation) {
        LogEnd last = new LogEnd(-1, 0, 0, 0);
        long announcedIndex = -1;
        long sequence = 0;
        boolean hasForeign = false;
        final long marks = bytes.addressOf(SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.PAGE_LENGTH);
        final boolean isUnreadable = bytes.describeUnreadable(SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.PAGE_LENGTH) != null;
        for (int i = 0; i < SegmentDescriptor.MARK_COUNT; i++) {
            final long mark = marks + (long)i * SegmentDescriptor.SECTOR_LENGTH;
            if (!SegmentDescriptor.isMarkValid(mark, segment.id(), segment.limit())) {
                final long markedId = UnsafeApi.getLong(mark + SegmentDescriptor.MARK_SEGMENT_ID_OFFSET);
                hasForeign |= markedId != segment.id() && SegmentDescriptor.isMarkValid(mark, markedId, Integer.MAX_VALUE);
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
            if (covered > last.index()) {
                last = new LogEnd(
                    covered,
                    UnsafeApi.getLong(mark + SegmentDescriptor.MARK_LAST_TERM_OFFSET),
                    UnsafeApi.getInt(mark + SegmentDescriptor.MARK_CHAIN_OFFSET) & 0xFFFF_FFFFL,
                    UnsafeApi.getInt(mark + SegmentDescriptor.MARK_END_OFFSET));
            }
        }
        return new SegmentMarks(last, sequence, announcedIndex, isUnreadable, hasForeign);
    }

    /** Returns the highest index for which an fsync had started, or -1 if there is no valid mark. */
    long index() {
        return last.index();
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

    /** Returns true if no fsync has written a mark since end marks were announced. */
    boolean endsWithAnnouncement() {
        return announcedIndex >= 0 && announcedIndex == index();
    }
}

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
 * @param hasForeign true if a mark is intact but has the id of an earlier segment, as from before the file was recycled.
 * @param hasGarbage true if a sector has been overwritten with something that neither this file nor a crash can have left.
 */
record SegmentMarks(LogEnd last, long sequence, long announcedIndex, boolean isUnreadable, boolean hasForeign, boolean hasGarbage) {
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
        boolean hasGarbage = false;
        final long marks = bytes.addressOf(SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.PAGE_LENGTH);
        final boolean isUnreadable = bytes.describeUnreadable(SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.PAGE_LENGTH) != null;
        for (int i = 0; i < SegmentDescriptor.MARK_COUNT; i++) {
            final long mark = marks + (long)i * SegmentDescriptor.SECTOR_LENGTH;
            if (!SegmentDescriptor.isMarkValid(mark, segment.id(), segment.limit())) {
                final long markedId = UnsafeApi.getLong(mark + SegmentDescriptor.MARK_SEGMENT_ID_OFFSET);
                final boolean isIntact = SegmentDescriptor.isMarkValid(mark, markedId, Integer.MAX_VALUE);
                hasForeign |= isIntact && markedId < segment.id();
                hasGarbage |= isIntact ? markedId > segment.id() : !isUnreadable && isGarbage(mark);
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
        return new SegmentMarks(last, sequence, announcedIndex, isUnreadable, hasForeign, hasGarbage);
    }

    /**
     * Returns true if a sector resembles neither a mark nor zeros. An interrupted write or erasure leaves any mixture of those two, so only the magic
     * and the unused bytes tell. Both must be wrong, so that a flipped bit costs no more than its mark.
     */
    private static boolean isGarbage(final long sector) {
        final int unusedLength = SegmentDescriptor.SECTOR_CRC_OFFSET - SegmentDescriptor.MARK_USED_LENGTH;
        return (UnsafeApi.getLong(sector) & ~SegmentDescriptor.MARK_MAGIC) != 0 &&
            SegmentDescriptor.firstNonZero(sector + SegmentDescriptor.MARK_USED_LENGTH, unusedLength) < unusedLength;
    }

    /** Returns true if the page holds anything that this segment has not written. */
    boolean hasStrayBytes() {
        return hasForeign || hasGarbage;
    }

    /** Returns the highest index for which an fsync had started, or -1 if there is no valid mark. */
    long index() {
        return last.index();
    }

    /**
     * Returns true if the records must be followed by an {@link EndMark}. An announcement holds until an fsync writes another mark, if the last
     * writer used end marks. It also holds while it is above the durable index, which is all that tells in a log that does not record its writer.
     */
    boolean announcesEndMarks(final LogMetadata metadata, final boolean isStore) {
        final boolean endsWithAnnouncement = announcedIndex >= 0 && announcedIndex == index();
        return endsWithAnnouncement && metadata.wroteEndMarks(isStore) || announcedIndex > metadata.durableIndex();
    }
}

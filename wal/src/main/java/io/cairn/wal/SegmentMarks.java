package io.cairn.wal;

import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.UnsafeApi;

/**
 * What the marks of a segment say: how far a force had begun to reach, and what stands at its end.
 */
final class SegmentMarks {
    private long index;
    private long term;
    private long chain;
    private int end;
    private long sequence;
    private long announcedIndex;
    private boolean lost;

    /**
     * Reads them.
     *
     * @param generation of the log: marks of another one say nothing.
     */
    void read(final FileBytes bytes, final Segment segment, final long generation) {
        index = -1;
        announcedIndex = -1;
        sequence = 0;
        final long marks = bytes.at(SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.PAGE_LENGTH);
        lost = bytes.problem(SegmentDescriptor.MARKS_OFFSET, SegmentDescriptor.PAGE_LENGTH) != null;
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
                end = UnsafeApi.getInt(mark + SegmentDescriptor.MARK_END_OFFSET);
            }
        }
    }

    /** The highest entry that a force had begun to cover; -1 for none. */
    long index() {
        return index;
    }

    /** The term of that entry. */
    long term() {
        return term;
    }

    /** The chain of that entry. */
    long chain() {
        return chain;
    }

    /** The offset behind that entry. */
    int end() {
        return end;
    }

    /** The highest that any mark has. */
    long sequence() {
        return sequence;
    }

    /** Can nobody tell, because the disk does not read them? */
    boolean isLost() {
        return lost;
    }

    /**
     * Whether the records must be followed by an {@link EndMark}.
     *
     * @param floor of the metadata. Opening and closing raise it to the end of the log, which cancels earlier announcements.
     */
    boolean announcesEndMarks(final long floor) {
        return announcedIndex > floor;
    }
}

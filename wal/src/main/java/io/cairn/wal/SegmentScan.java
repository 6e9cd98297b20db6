package io.cairn.wal;

import io.cairn.wal.io.Advice;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.UnsafeApi;

import java.util.ArrayList;
import java.util.List;

/**
 * What one segment holds, read from end to end and past any damage: intact records go into an index, the others become faulty ranges. It decides
 * nothing. A single node looks at the {@linkplain #intactEnd() intact prefix}, a member at all {@linkplain #ranges() ranges}.
 */
final class SegmentScan {
    private final Segment segment;
    private final long generation;
    private final FileBytes bytes;
    private final SegmentMarks marks = new SegmentMarks();
    private final List<FaultyRange> ranges = new ArrayList<>();
    private LogIndex index;
    private LogEnd end;
    private long floor;
    private String reason = RecordWalk.MISSING;
    private String intactReason = RecordWalk.MISSING;
    private int unusedFrom;
    private boolean isDirtyAfterEnd;
    private boolean isDirtyAfterIntactEnd;

    /** The segment's base must be known; the term and chain of its predecessor may be unknown. */
    SegmentScan(final Segment segment, final long generation, final FileBytes bytes) {
        this.segment = segment;
        this.generation = generation;
        this.bytes = bytes;
    }

    /**
     * Scans a segment of an open log up to an entry.
     *
     * @throws WalException of kind {@link WalException.Kind#IO} when the device fails as a whole, and not for single sectors.
     */
    static SegmentScan of(final Segment segment, final long generation, final long lastIndexMax) {
        final FileBytes bytes = new FileBytes(FileBytes.PIECE_LENGTH);
        try {
            final SegmentScan scan = new SegmentScan(segment, generation, bytes);
            scan.scan(lastIndexMax);
            return scan;
        } catch (final StorageException failure) {
            throw new WalException(WalException.Kind.IO, failure.getMessage() + "; nothing was changed", failure);
        } finally {
            bytes.release();
        }
    }

    /**
     * For recovery: gives the segment its index, from its footer if that is valid and otherwise from its records. What was read before is not read
     * again, unless it reaches beyond the bound.
     *
     * @param cutLimit     the last entry that a pending truncation leaves; a footer that reaches beyond it is void.
     * @param lastIndexMax records after this entry are ignored.
     */
    void load(final long cutLimit, final long lastIndexMax) {
        if (segment.isSealed()) {
            return;
        }
        final long footer = bytes.open(segment.file(), segment.length()).at(segment.limit(), segment.footerLength());
        if (segment.isFooterValid(footer) && UnsafeApi.getLong(footer + SegmentDescriptor.FOOTER_LAST_INDEX_OFFSET) <= cutLimit) {
            loadFooter(footer);
            return;
        }
        if (end == null || end.index() > lastIndexMax) {
            segment.region().advise(Advice.WILL_NEED);
            scan(lastIndexMax);
        }
        segment.index(index);
    }

    private void loadFooter(final long footer) {
        segment.index().readFrom(footer, segment.address() + segment.limit());
        segment.sealed(true);
        segment.cold(true);
        ranges.clear();
        end = new LogEnd(
            UnsafeApi.getLong(footer + SegmentDescriptor.FOOTER_LAST_INDEX_OFFSET),
            UnsafeApi.getLong(footer + SegmentDescriptor.FOOTER_LAST_TERM_OFFSET),
            Integer.toUnsignedLong(UnsafeApi.getInt(footer + SegmentDescriptor.FOOTER_CHAIN_OFFSET)),
            UnsafeApi.getInt(footer + SegmentDescriptor.FOOTER_RECORDS_END_OFFSET));
        floor = end.index();
    }

    /** Reads the records. What follows the given entry is neither read nor called damaged. */
    void scan(final long lastIndexMax) {
        index = segment.newIndex();
        ranges.clear();
        marks.read(bytes.open(segment.file(), segment.length()), segment, generation);
        final boolean isFromBase = segment.firstRecordIndex() == segment.baseIndex();
        final RecordWalk walk = new RecordWalk(bytes);
        walk.begin(segment.crcState(), segment.limit(), segment.firstRecordOffset(), segment.firstRecordIndex(),
            isFromBase ? segment.prevTerm() : FaultyRange.UNKNOWN, isFromBase ? segment.prevChainIfKnown() : FaultyRange.UNKNOWN, lastIndexMax);
        while (walk.next()) {
            if (!walk.isGap()) {
                index.add(walk.type(), walk.index(), walk.term(), walk.offset());
            }
            if (walk.problem() != null) {
                final boolean isTermKnown = !walk.isGap() || walk.termBehind() == walk.termBefore();
                ranges.add(new FaultyRange(segment, walk.first(), walk.index(), walk.offset(), walk.end(), true, walk.termBefore(),
                    walk.chainBefore(), isTermKnown ? walk.termBehind() : FaultyRange.UNKNOWN, walk.chain(), false, walk.problem()));
            }
        }
        end = new LogEnd(walk.index(), walk.term(), walk.chain(), walk.end());
        floor = walk.floor();
        reason = walk.problem() == null ? RecordWalk.MISSING : walk.problem();
        findDirt(lastIndexMax);
        segment.unreadable(bytes.unreadable());
    }

    private void findDirt(final long lastIndexMax) {
        final int length = segment.length();
        unusedFrom = EndMark.skip(bytes, segment.crcState(), intactEnd().offset(), segment.limit());
        int dirtyAt = bytes.firstNonZero(unusedFrom, length);
        isDirtyAfterEnd = ranges.isEmpty() ? dirtyAt < length :
            bytes.firstNonZero(EndMark.skip(bytes, segment.crcState(), end.offset(), segment.limit()), length) < length;
        intactReason = ranges.isEmpty() ? reason : ranges.get(0).reason();
        final boolean isEmpty = intactReason.equals(RecordWalk.MISSING);
        while (isEmpty && dirtyAt < length && bytes.problem(dirtyAt, 1) != null) {
            // The log ends before this unreadable page: nothing was appended there.
            dirtyAt = bytes.firstNonZero((dirtyAt & -SegmentDescriptor.PAGE_LENGTH) + SegmentDescriptor.PAGE_LENGTH, length);
        }
        isDirtyAfterIntactEnd = dirtyAt < length;
        if (isDirtyAfterIntactEnd && isEmpty && intactEnd().index() < lastIndexMax) {
            intactReason = "the length is zero, and bytes that are not zero follow at offset " + dirtyAt;
        }
    }

    /** The last of the faulty ranges that directly follow the intact prefix, if an intact record follows it; otherwise null. */
    FaultyRange lastOfFirstDamage() {
        int last = 0;
        while (last + 1 < ranges.size() && ranges.get(last + 1).first() == ranges.get(last).last() + 1) {
            last++;
        }
        return ranges.isEmpty() || ranges.get(last).last() == end.index() ? null : ranges.get(last);
    }

    /** Lets the segment begin after a faulty range, and indexes it from there. */
    void skip(final FaultyRange range, final long lastIndexMax) {
        segment.firstRecord(range.last() + 1, range.endOffset());
        scan(lastIndexMax);
        segment.index(index);
    }

    /** Everything after the given end was overwritten with zeros. */
    void onZeroedAfter(final LogEnd newEnd) {
        end = newEnd;
        index.truncateAfter(end.index());
        ranges.clear();
        reason = RecordWalk.MISSING;
        isDirtyAfterEnd = false;
    }

    /**
     * A range that begins where reading ended.
     *
     * @param last       entry of it.
     * @param isExact    false when it ends there at the latest.
     * @param termThere  of the last one, or unknown.
     * @param chainThere of the last one, or unknown.
     */
    FaultyRange trailing(final long last, final int lastEnd, final boolean isExact, final long termThere, final long chainThere) {
        final boolean isTermKnown = termThere == end.term() || last == end.index() + 1;
        return new FaultyRange(segment, end.index() + 1, last, end.offset(), lastEnd, isExact, end.term(), end.chain(),
            isTermKnown ? termThere : FaultyRange.UNKNOWN, chainThere, false, reason);
    }

    Segment segment() {
        return segment;
    }

    List<FaultyRange> ranges() {
        return ranges;
    }

    LogIndex index() {
        return index;
    }

    SegmentMarks marks() {
        return marks;
    }

    /** The highest index that the footer or some record says was forced. */
    long floor() {
        return floor;
    }

    /** The last entry read, past any damage. Damage that no valid record header follows is not a range: it begins after this. */
    LogEnd end() {
        return end;
    }

    /** Why no record stands at {@link #end()}. */
    String reason() {
        return reason;
    }

    boolean isDirtyAfterEnd() {
        return isDirtyAfterEnd;
    }

    /** The last entry before the first damage. */
    LogEnd intactEnd() {
        return ranges.isEmpty() ? end : LogEnd.before(ranges.get(0));
    }

    /** Why no intact record stands at {@link #intactEnd()}. */
    String intactReason() {
        return intactReason;
    }

    /** The offset after the intact prefix and its end mark. */
    int unusedFrom() {
        return unusedFrom;
    }

    /** Is there anything but zeros from {@link #unusedFrom()} on? */
    boolean isDirtyAfterIntactEnd() {
        return isDirtyAfterIntactEnd;
    }
}

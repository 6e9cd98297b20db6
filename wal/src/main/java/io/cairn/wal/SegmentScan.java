package io.cairn.wal;

import io.cairn.wal.io.Advice;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.UnsafeApi;

import java.util.ArrayList;
import java.util.List;

/**
 * Scans one segment from start to end, continuing past damage. Records go into an index, and damaged entries become faulty ranges. The caller decides
 * what to do about the damage: a single node uses the {@linkplain #intactEnd() intact prefix}, and a cluster member uses all {@linkplain #ranges()
 * ranges}.
 */
final class SegmentScan {
    private final Segment segment;
    private final long generation;
    private final ChunkedFileReader bytes;
    private final List<FaultyRange> ranges = new ArrayList<>();
    /** Null until the records have been scanned. */
    private SegmentMarks marks;
    /** The index that the last scan built, or null if the records have not been scanned. */
    private LogIndex index;
    /** The last entry found, including entries after damage. Null until the records are scanned or the footer is loaded. */
    private LogEnd end;
    /** The highest index that the footer or a record proves to be durable. */
    private long durableIndex;
    /** Why no record follows {@link #end}. {@link #intactEndReason} says the same of {@link #intactEnd}. */
    private String endReason = RecordIterator.MISSING;
    private String intactEndReason = RecordIterator.MISSING;
    /** The offset after the intact prefix and its end mark. */
    private int unusedFrom;
    /** True if non-zero bytes follow {@link #end} and its end mark. {@link #hasBytesAfterIntactEnd} is true if any follow {@link #unusedFrom}. */
    private boolean hasBytesAfterEnd;
    private boolean hasBytesAfterIntactEnd;

    /** The segment's base index must be known. The term and chain checksum of the preceding entry may be unknown. */
    SegmentScan(final Segment segment, final long generation, final ChunkedFileReader bytes) {
        this.segment = segment;
        this.generation = generation;
        this.bytes = bytes;
    }

    /**
     * Scans a segment of an open log up to the entry {@code lastIndexMax}.
     *
     * @throws WalException of kind {@link WalException.Kind#IO} if the device itself fails. Single unreadable sectors count as damage instead.
     */
    static SegmentScan scanOpenSegment(final Segment segment, final long generation, final long lastIndexMax) {
        final ChunkedFileReader bytes = new ChunkedFileReader(ChunkedFileReader.CHUNK_LENGTH);
        try {
            final SegmentScan scan = new SegmentScan(segment, generation, bytes);
            scan.scan(lastIndexMax);
            return scan;
        } catch (final StorageException failure) {
            throw new WalException(WalException.Kind.IO, failure.getMessage() + "; nothing was changed", failure);
        } finally {
            bytes.freeBuffer();
        }
    }

    /**
     * Loads the segment's index during recovery, from its footer if that is valid and otherwise by scanning its records. An earlier scan is reused
     * unless it went beyond {@code lastIndexMax}.
     *
     * @param truncationLimit the last index that a truncation in progress keeps. A footer that covers later entries is ignored.
     * @param lastIndexMax the last index to read.
     */
    void load(final long truncationLimit, final long lastIndexMax) {
        if (segment.isSealed()) {
            return;
        }
        final long footer = bytes.open(segment.file(), segment.length()).addressOf(segment.limit(), segment.footerLength());
        if (segment.isFooterValid(footer) && UnsafeApi.getLong(footer + SegmentDescriptor.FOOTER_LAST_INDEX_OFFSET) <= truncationLimit) {
            loadFooter(footer);
            return;
        }
        if (end == null || end.index() > lastIndexMax) {
            if (segment.region() != null) {
                segment.region().advise(Advice.WILL_NEED);
            }
            scan(lastIndexMax);
        }
        segment.index(index);
    }

    private void loadFooter(final long footer) {
        segment.index().readFrom(footer, segment.address() + segment.limit());
        segment.sealed(true);
        segment.setLoadedFromFooter(true);
        ranges.clear();
        end = new LogEnd(
            UnsafeApi.getLong(footer + SegmentDescriptor.FOOTER_LAST_INDEX_OFFSET),
            UnsafeApi.getLong(footer + SegmentDescriptor.FOOTER_LAST_TERM_OFFSET),
            Integer.toUnsignedLong(UnsafeApi.getInt(footer + SegmentDescriptor.FOOTER_CHAIN_OFFSET)),
            UnsafeApi.getInt(footer + SegmentDescriptor.FOOTER_RECORDS_END_OFFSET));
        durableIndex = end.index();
    }

    /** Scans the records up to {@code lastIndexMax}. Later records are neither indexed nor reported as damaged. */
    void scan(final long lastIndexMax) {
        index = segment.newIndex();
        ranges.clear();
        marks = SegmentMarks.read(bytes.open(segment.file(), segment.length()), segment, generation);
        final boolean isFromBase = segment.firstRecordIndex() == segment.baseIndex();
        final RecordIterator walk = new RecordIterator(bytes);
        walk.begin(segment.crcState(), segment.limit(), segment.firstRecordOffset(), segment.firstRecordIndex(),
            isFromBase ? segment.prevTerm() : FaultyRange.UNKNOWN, isFromBase ? segment.prevChainIfKnown() : FaultyRange.UNKNOWN, lastIndexMax);
        while (walk.next()) {
            if (!walk.isGap()) {
                index.add(walk.type(), walk.index(), walk.term(), walk.offset());
            }
            if (walk.problem() != null) {
                ranges.add(walk.faultyRange(segment));
            }
        }
        end = new LogEnd(walk.index(), walk.term(), walk.chain(), walk.end());
        durableIndex = walk.durableIndex();
        endReason = walk.problem() == null ? RecordIterator.MISSING : walk.problem();
        findTrailingBytes(lastIndexMax);
        segment.unreadable(bytes.unreadablePages());
    }

    private void findTrailingBytes(final long lastIndexMax) {
        final int length = segment.length();
        unusedFrom = EndMark.skip(bytes, segment.crcState(), intactEnd().offset(), segment.limit());
        int dirtyAt = bytes.firstNonZero(unusedFrom, length);
        hasBytesAfterEnd = ranges.isEmpty() ? dirtyAt < length :
            bytes.firstNonZero(EndMark.skip(bytes, segment.crcState(), end.offset(), segment.limit()), length) < length;
        intactEndReason = ranges.isEmpty() ? endReason : ranges.get(0).reason();
        final boolean isEmpty = intactEndReason.equals(RecordIterator.MISSING);
        while (isEmpty && dirtyAt < length && bytes.describeUnreadable(dirtyAt, 1) != null) {
            // Skip this unreadable page: the log ends before it, so it holds no entries.
            dirtyAt = bytes.firstNonZero((dirtyAt & -SegmentDescriptor.PAGE_LENGTH) + SegmentDescriptor.PAGE_LENGTH, length);
        }
        hasBytesAfterIntactEnd = dirtyAt < length;
        if (hasBytesAfterIntactEnd && isEmpty && intactEnd().index() < lastIndexMax) {
            intactEndReason = "the length is zero, and bytes that are not zero follow at offset " + dirtyAt;
        }
    }

    /**
     * Finds the first run of adjacent faulty ranges and returns its last range. Returns null if there is no damage or no intact record follows it.
     */
    FaultyRange lastOfFirstDamage() {
        int last = 0;
        while (last + 1 < ranges.size() && ranges.get(last + 1).first() == ranges.get(last).last() + 1) {
            last++;
        }
        return ranges.isEmpty() || ranges.get(last).last() == end.index() ? null : ranges.get(last);
    }

    /** Makes the segment start after a faulty range, and rebuilds its index from there. */
    void skip(final FaultyRange range, final long lastIndexMax) {
        segment.setFirstRecord(range.last() + 1, range.endOffset());
        scan(lastIndexMax);
        segment.index(index);
    }

    /** Updates the scan's results after everything past {@code newEnd} has been zeroed. */
    void onZeroedAfter(final LogEnd newEnd) {
        end = newEnd;
        index.truncateAfter(end.index());
        ranges.clear();
        endReason = RecordIterator.MISSING;
        hasBytesAfterEnd = false;
    }

    /**
     * Creates a faulty range from the end of the scanned records to the entry {@code last}.
     *
     * @param isExact true if the range ends exactly at {@code lastEnd}, false if that offset is only an upper bound.
     * @param termThere the term of the entry {@code last}, or {@link FaultyRange#UNKNOWN}.
     * @param chainThere the chain checksum of the entry {@code last}, or {@link FaultyRange#UNKNOWN}.
     */
    FaultyRange trailingRange(final long last, final int lastEnd, final boolean isExact, final long termThere, final long chainThere) {
        final boolean isTermKnown = termThere == end.term() || last == end.index() + 1;
        return new FaultyRange(segment, end.index() + 1, last, end.offset(), lastEnd, isExact, end.term(), end.chain(),
            isTermKnown ? termThere : FaultyRange.UNKNOWN, chainThere, false, endReason);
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

    /** Returns the highest index that the footer, or the floorLag of any record, proves to be durable. */
    long durableIndex() {
        return durableIndex;
    }

    /**
     * Returns the last entry found, including entries after damage. Damage that no valid header follows starts here, and is not in {@link #ranges()}.
     */
    LogEnd end() {
        return end;
    }

    /** Describes why there is no record after {@link #end()}. */
    String endReason() {
        return endReason;
    }

    boolean hasBytesAfterEnd() {
        return hasBytesAfterEnd;
    }

    /** Returns the last entry before the first damage. */
    LogEnd intactEnd() {
        return ranges.isEmpty() ? end : LogEnd.before(ranges.get(0));
    }

    /** Describes why there is no intact record after {@link #intactEnd()}. */
    String intactEndReason() {
        return intactEndReason;
    }

    /** Returns the offset after the intact prefix and its end mark, if it has one. */
    int unusedFrom() {
        return unusedFrom;
    }

    /** Returns true if there are non-zero bytes at or after {@link #unusedFrom()}. */
    boolean hasBytesAfterIntactEnd() {
        return hasBytesAfterIntactEnd;
    }
}

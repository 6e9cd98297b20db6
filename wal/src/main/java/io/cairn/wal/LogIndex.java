package io.cairn.wal;

import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.UnsafeApi;

import java.util.Arrays;

/**
 * The index of one segment: sparse record offsets, the first entry of each term, and the configuration entries. The Sequencer adds to it while the
 * segment is active. Once the segment is sealed, the footer holds the same data, and the sparse offsets are read from the footer.
 * The first seek into the segment copies them back, so that later ones need not check the footer's pages.
 *
 * <p>Any thread may read the index, because each element is written before the count that includes it is published.
 */
final class LogIndex {
    private static final int CAPACITY_INITIAL = 4;
    private static final int NEARLY_EMPTY_SHARE = 8;

    /** The segment's first index. Constant once a record has been added. */
    private long baseIndex;
    private final int stride;
    private final int sparseMax;
    /**
     * {@link #sparseCount} pairs of an index, relative to {@link #baseIndex}, and its offset, in ascending order. Null from the sealing of the
     * segment until {@link #loadSparse}.
     */
    private volatile int[] sparseEntries;
    private volatile int sparseCount;
    /** The address of the mapped footer, or 0 until the segment is sealed. Written before {@link #sparseEntries} becomes null. */
    private volatile long footerAddress;
    /** The offset at which the records end, or 0 until the segment is sealed. A copy of the footer's field, for threads that pin no segment. */
    private volatile int recordsEnd;
    /** The first index in this segment of each of the {@link #termCount} terms in {@link #terms}, in ascending order. */
    private long[] termIndexes = new long[CAPACITY_INITIAL];
    private long[] terms = new long[CAPACITY_INITIAL];
    private volatile int termCount;
    /** The indexes of the {@link #configurationCount} configuration entries, in ascending order. {@link #configurationOffsets} locates them. */
    private long[] configurationIndexes = new long[CAPACITY_INITIAL];
    private int[] configurationOffsets = new int[CAPACITY_INITIAL];
    private volatile int configurationCount;
    /** The first record at or after this offset is added to {@link #sparseEntries}. */
    private int nextSparseOffset = SegmentDescriptor.RECORDS_OFFSET;
    /** The last of {@link #terms}, or -1 if there is none. */
    private long lastTerm = -1;

    LogIndex(final int segmentBytes) {
        stride = SegmentDescriptor.stride(segmentBytes);
        sparseMax = SegmentDescriptor.sparseMax(segmentBytes);
        sparseEntries = new int[2 * sparseMax];
    }

    /** Sets the segment's base index. Must be called before any record is added. */
    void baseIndex(final long base) {
        baseIndex = base;
    }

    /** Returns false if this record would exceed the footer's capacity for term starts or configuration entries. */
    boolean hasRoom(final int type, final long term) {
        if (term != lastTerm && termCount >= SegmentDescriptor.TERMS_MAX) {
            return false;
        }
        return type != RecordDescriptor.CONFIGURATION || configurationCount < SegmentDescriptor.CONFIGURATIONS_MAX;
    }

    /** Returns true if the footer has no room for another term although the segment holds few records, as after many restarts. */
    boolean isFilledByTerms() {
        return termCount == SegmentDescriptor.TERMS_MAX && sparseCount <= sparseMax / NEARLY_EMPTY_SHARE;
    }

    /** Returns true if {@link #add} must be called for this record. Most records are not indexed, and cost only these three comparisons. */
    boolean needsEntry(final int type, final long term, final int offset) {
        return offset >= nextSparseOffset || term != lastTerm || type == RecordDescriptor.CONFIGURATION;
    }

    void add(final int type, final long index, final long term, final int offset) {
        if (offset >= nextSparseOffset && sparseCount < sparseMax) {
            final int count = sparseCount;
            final int[] entries = sparseEntries;
            entries[2 * count] = (int)(index - baseIndex);
            entries[2 * count + 1] = offset;
            sparseCount = count + 1;
            nextSparseOffset = offset + stride;
        }
        if (term != lastTerm) {
            addTerm(index, term);
        }
        if (type == RecordDescriptor.CONFIGURATION) {
            addConfiguration(index, offset);
        }
    }

    private void addTerm(final long index, final long term) {
        final int count = termCount;
        if (count == terms.length) {
            termIndexes = Arrays.copyOf(termIndexes, 2 * count);
            terms = Arrays.copyOf(terms, 2 * count);
        }
        termIndexes[count] = index;
        terms[count] = term;
        lastTerm = term;
        termCount = count + 1;
    }

    private void addConfiguration(final long index, final int offset) {
        final int count = configurationCount;
        if (count == configurationIndexes.length) {
            configurationIndexes = Arrays.copyOf(configurationIndexes, 2 * count);
            configurationOffsets = Arrays.copyOf(configurationOffsets, 2 * count);
        }
        configurationIndexes[count] = index;
        configurationOffsets[count] = offset;
        configurationCount = count + 1;
    }

    /** Returns a copy without the records after {@code lastIndex}. The segment must not be sealed. */
    LogIndex copyUpTo(final long lastIndex, final int segmentBytes) {
        final LogIndex copy = new LogIndex(segmentBytes);
        copy.baseIndex = baseIndex;
        copy.sparseEntries = sparseEntries.clone();
        copy.sparseCount = sparseCount;
        copy.termIndexes = termIndexes.clone();
        copy.terms = terms.clone();
        copy.termCount = termCount;
        copy.configurationIndexes = configurationIndexes.clone();
        copy.configurationOffsets = configurationOffsets.clone();
        copy.configurationCount = configurationCount;
        copy.truncateAfter(lastIndex);
        return copy;
    }

    /** Removes the records after {@code lastIndex} from the index. Allowed only while it has no readers, before the segment is sealed. */
    void truncateAfter(final long lastIndex) {
        while (sparseCount > 0 && baseIndex + sparseEntries[2 * sparseCount - 2] > lastIndex) {
            sparseCount--;
        }
        while (termCount > 0 && termIndexes[termCount - 1] > lastIndex) {
            termCount--;
        }
        while (configurationCount > 0 && configurationIndexes[configurationCount - 1] > lastIndex) {
            configurationCount--;
        }
        nextSparseOffset = sparseCount == 0 ? SegmentDescriptor.RECORDS_OFFSET : sparseEntries[2 * sparseCount - 1] + stride;
        lastTerm = termCount == 0 ? -1 : terms[termCount - 1];
    }

    /** Returns the offset of the nearest indexed record at or before {@code index}, from which the caller scans forward. */
    int offsetBefore(final long index) {
        final int count = sparseCount;
        final int[] entries = sparseEntries;
        final long address = footerAddress + SegmentDescriptor.FOOTER_FIXED_LENGTH;
        final int wanted = (int)(index - baseIndex);
        int low = 0;
        int high = count - 1;
        int found = -1;
        while (low <= high) {
            final int middle = low + high >>> 1;
            final int at = entries == null ? UnsafeApi.getInt(address + 8L * middle) : entries[2 * middle];
            if (at <= wanted) {
                found = middle;
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        if (found < 0) {
            return SegmentDescriptor.RECORDS_OFFSET;
        }
        return entries == null ? UnsafeApi.getInt(address + 8L * found + 4) : entries[2 * found + 1];
    }

    long termAt(final long index) {
        long term = -1;
        final int count = termCount;
        for (int i = 0; i < count && termIndexes[i] <= index; i++) {
            term = terms[i];
        }
        return term;
    }

    /** Returns the first index in this segment that has the same term as the entry at {@code index}. */
    long termStart(final long index) {
        long start = baseIndex;
        final int count = termCount;
        for (int i = 0; i < count && termIndexes[i] <= index; i++) {
            start = termIndexes[i];
        }
        return start;
    }

    /** Returns the index of the last configuration entry at or below {@code index}, or -1 if this segment has none. */
    long configurationAtOrBelow(final long index) {
        long found = -1;
        final int count = configurationCount;
        for (int i = 0; i < count && configurationIndexes[i] <= index; i++) {
            found = configurationIndexes[i];
        }
        return found;
    }

    /** Writes the footer of a segment whose last record ends at {@code end}. Its bytes must have been zeroed. */
    void putFooter(final long footer, final int length, final long id, final long lastIndex, final long term, final int chain, final int end) {
        UnsafeApi.putLong(footer, SegmentDescriptor.FOOTER_MAGIC);
        UnsafeApi.putInt(footer + SegmentDescriptor.VERSION_OFFSET, SegmentDescriptor.VERSION_WITHOUT_END_MARKS);
        UnsafeApi.putInt(footer + SegmentDescriptor.FOOTER_OWN_LENGTH_OFFSET, length);
        UnsafeApi.putLong(footer + SegmentDescriptor.SEGMENT_ID_OFFSET, id);
        UnsafeApi.putLong(footer + SegmentDescriptor.FOOTER_BASE_INDEX_OFFSET, baseIndex);
        UnsafeApi.putLong(footer + SegmentDescriptor.FOOTER_LAST_INDEX_OFFSET, lastIndex);
        UnsafeApi.putLong(footer + SegmentDescriptor.FOOTER_LAST_TERM_OFFSET, term);
        UnsafeApi.putInt(footer + SegmentDescriptor.FOOTER_CHAIN_OFFSET, chain);
        UnsafeApi.putInt(footer + SegmentDescriptor.FOOTER_RECORDS_END_OFFSET, end);
        long at = footer + SegmentDescriptor.FOOTER_FIXED_LENGTH;
        final int[] entries = sparseEntries;
        for (int i = 0; i < 2 * sparseCount; i++) {
            UnsafeApi.putInt(at, entries[i]);
            at += 4;
        }
        for (int i = 0; i < termCount; i++) {
            UnsafeApi.putLong(at, termIndexes[i]);
            UnsafeApi.putLong(at + 8, terms[i]);
            at += 16;
        }
        for (int i = 0; i < configurationCount; i++) {
            UnsafeApi.putLong(at, configurationIndexes[i]);
            UnsafeApi.putLong(at + 8, configurationOffsets[i]);
            at += 16;
        }
        UnsafeApi.putInt(footer + SegmentDescriptor.FOOTER_SPARSE_COUNT_OFFSET, sparseCount);
        UnsafeApi.putInt(footer + SegmentDescriptor.FOOTER_TERM_COUNT_OFFSET, termCount);
        UnsafeApi.putInt(footer + SegmentDescriptor.FOOTER_CONFIGURATION_COUNT_OFFSET, configurationCount);
        UnsafeApi.putInt(footer + SegmentDescriptor.FOOTER_STRIDE_OFFSET, stride);
        UnsafeApi.putInt(footer + SegmentDescriptor.FOOTER_CRC_OFFSET, SegmentDescriptor.footerCrc(footer, length));
    }

    /** Switches to reading the sparse offsets from the footer and drops the heap array. The footer must be valid and must stay mapped. */
    void onSealed(final long footer, final int end) {
        recordsEnd = end;
        footerAddress = footer;
        sparseEntries = null;
    }

    boolean isSparseLoaded() {
        return sparseEntries != null;
    }

    /** Copies the sparse offsets of a sealed segment from a copy of its footer. Threads that race here store the same values. */
    void loadSparse(final long footer) {
        final int[] entries = new int[2 * sparseCount];
        for (int i = 0; i < entries.length; i++) {
            entries[i] = UnsafeApi.getInt(footer + SegmentDescriptor.FOOTER_FIXED_LENGTH + 4L * i);
        }
        sparseEntries = entries;
    }

    int recordsEnd() {
        return recordsEnd;
    }

    /**
     * Loads the index from a valid footer.
     *
     * @param footer the address of the copy of the footer that was read from disk.
     * @param mapped the address of the footer in the segment's mapping.
     */
    void readFrom(final long footer, final long mapped) {
        final int footerSparse = UnsafeApi.getInt(footer + SegmentDescriptor.FOOTER_SPARSE_COUNT_OFFSET);
        final int footerTerms = UnsafeApi.getInt(footer + SegmentDescriptor.FOOTER_TERM_COUNT_OFFSET);
        final int footerConfigurations = UnsafeApi.getInt(footer + SegmentDescriptor.FOOTER_CONFIGURATION_COUNT_OFFSET);
        sparseCount = Math.min(footerSparse, sparseMax);
        long at = footer + SegmentDescriptor.FOOTER_FIXED_LENGTH + 8L * footerSparse;
        for (int i = 0; i < footerTerms; i++) {
            addTerm(UnsafeApi.getLong(at), UnsafeApi.getLong(at + 8));
            at += 16;
        }
        for (int i = 0; i < footerConfigurations; i++) {
            addConfiguration(UnsafeApi.getLong(at), (int)UnsafeApi.getLong(at + 8));
            at += 16;
        }
        onSealed(mapped, UnsafeApi.getInt(footer + SegmentDescriptor.FOOTER_RECORDS_END_OFFSET));
    }
}

package io.cairn.wal;

import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.UnsafeApi;

/**
 * Iterates once over a segment that may be damaged. It yields, in order, records and gaps in which no record verifies, each with the reason for any
 * failure.
 *
 * <p>This class alone defines an intact record: its header checksum matches, its index follows the previous one, it continues the chain checksum, its
 * term does not decrease, and its payload matches its CRC.
 *
 * <p>If only the payload is damaged, the header is still usable and the iteration continues with the next record. Otherwise it resumes at the next
 * multiple of eight that holds a valid header with a plausible index and term.
 */
final class RecordIterator {
    /** The problem that is reported if a record's length field is zero. */
    static final String MISSING = "the record is missing";
    private static final long CHAIN_MASK = 0xFFFF_FFFFL;

    private final ChunkedFileReader bytes;
    /** With {@link #limit} and {@link #lastIndexMax}, an argument of {@link #begin}, and constant until the next call. */
    private int crcState;
    private int limit;
    private long lastIndexMax;
    /**
     * The current record or gap runs from here to {@link #end}, which never decreases. {@link #length} is the record's unpadded length, or 0 for a
     * gap.
     */
    private int offset;
    private int end;
    private int length;
    private boolean isGap;
    /** What is wrong with the current record or gap. Null for an intact record, and never null for a gap. */
    private String problem;
    /** The current record or gap holds the entries from this index to {@link #index}. For a record the two are equal. */
    private long startIndex;
    private long index;
    /** The term of the last record with a valid header. It never decreases. */
    private long term;
    /** The chain checksum of the entry at {@link #index}, or {@link FaultyRange#UNKNOWN}. */
    private long chain;
    /** With {@link #chainBefore}, describes the entry before {@link #startIndex}. Either may be {@link FaultyRange#UNKNOWN}. */
    private long termBefore;
    private long chainBefore;
    /** The term of the current record, or of the first record after the current gap. */
    private long termAfter;
    /** The highest durable index that a record read so far proves, or -1. */
    private long durableIndex;

    RecordIterator(final ChunkedFileReader bytes) {
        this.bytes = bytes;
    }

    /**
     * Starts the iteration at an offset where a record is expected.
     *
     * @param state the segment's CRC state, derived from its id, on which all record checksums depend.
     * @param recordsEnd the offset at which the segment's record area ends.
     * @param from the offset of the first record.
     * @param firstIndex the index that the first record should have.
     * @param prevTerm the term of the preceding entry, or {@link FaultyRange#UNKNOWN}.
     * @param prevChain the chain checksum of the preceding entry, or {@link FaultyRange#UNKNOWN}.
     * @param indexMax the last index to read.
     */
    void begin(
        final int state,
        final int recordsEnd,
        final int from,
        final long firstIndex,
        final long prevTerm,
        final long prevChain,
        final long indexMax) {
        crcState = state;
        limit = recordsEnd;
        lastIndexMax = indexMax;
        offset = from;
        end = from;
        index = firstIndex - 1;
        term = prevTerm;
        chain = prevChain;
        problem = null;
        durableIndex = -1;
    }

    /**
     * Moves to the next record, or to the gap before it.
     *
     * @return false if no record follows. {@link #problem()} then gives the reason, or null if the last index or the end of the record area was
     *     reached.
     */
    boolean next() {
        offset = end;
        startIndex = index + 1;
        length = 0;
        problem = null;
        isGap = false;
        if (index >= lastIndexMax || end + RecordDescriptor.HEADER_LENGTH > limit) {
            return false;
        }
        termBefore = term;
        chainBefore = chain;
        problem = headerProblem();
        if (problem == null) {
            acceptRecord();
            return true;
        }
        isGap = true;
        return skipToValidHeader();
    }

    private String headerProblem() {
        final long at = bytes.addressOf(offset, RecordDescriptor.HEADER_LENGTH);
        final String unread = bytes.describeUnreadable(offset, RecordDescriptor.HEADER_LENGTH);
        if (unread != null) {
            return unread;
        }
        final int found = UnsafeApi.getInt(at);
        if (!RecordDescriptor.isLengthPossible(found, limit - offset)) {
            return found == 0 ? MISSING : "the length " + found + " is impossible";
        }
        if (!RecordDescriptor.isHeaderValid(at, crcState)) {
            return "the header's checksum does not match";
        }
        final long foundIndex = UnsafeApi.getLong(at + RecordDescriptor.INDEX_OFFSET);
        if (foundIndex != index + 1) {
            return "the index is " + foundIndex + " instead of " + (index + 1);
        }
        if (chain != FaultyRange.UNKNOWN && UnsafeApi.getInt(at + RecordDescriptor.PREV_CHAIN_OFFSET) != (int)chain) {
            return "it does not continue the entry before";
        }
        return UnsafeApi.getLong(at + RecordDescriptor.TERM_OFFSET) < term ? "the term goes back" : null;
    }

    /** Makes the record at {@code offset}, whose header is valid, the current one, and verifies its payload. */
    private void acceptRecord() {
        length = UnsafeApi.getInt(bytes.addressOf(offset, RecordDescriptor.HEADER_LENGTH));
        final long at = bytes.addressOf(offset, length);
        final boolean isPayloadValid = RecordDescriptor.isPayloadValid(at);
        problem = bytes.describeUnreadable(offset, length);
        if (problem == null && !isPayloadValid) {
            problem = "the payload's checksum does not match";
        }
        index++;
        term = UnsafeApi.getLong(at + RecordDescriptor.TERM_OFFSET);
        termAfter = term;
        chain = RecordDescriptor.chainAt(at, crcState) & CHAIN_MASK;
        if (chainBefore == FaultyRange.UNKNOWN) {
            chainBefore = UnsafeApi.getInt(at + RecordDescriptor.PREV_CHAIN_OFFSET) & CHAIN_MASK;
        }
        end = offset + RecordDescriptor.alignedLength(length - RecordDescriptor.HEADER_LENGTH);
        updateDurableIndex(at, index);
    }

    private boolean skipToValidHeader() {
        int at = nextNonZeroWord(offset + RecordDescriptor.HEADER_LENGTH);
        for (; at + RecordDescriptor.HEADER_LENGTH <= limit; at = nextNonZeroWord(at + RecordDescriptor.ALIGNMENT)) {
            final long header = bytes.addressOf(at, RecordDescriptor.HEADER_LENGTH);
            final long found = UnsafeApi.getLong(header + RecordDescriptor.INDEX_OFFSET);
            final boolean isIndexPossible =
                found > index + 1 && found <= lastIndexMax && found - index - 1 <= (at - offset) / RecordDescriptor.HEADER_LENGTH;
            if (isIndexPossible &&
                RecordDescriptor.isLengthPossible(UnsafeApi.getInt(header), limit - at) &&
                RecordDescriptor.isHeaderValid(header, crcState) &&
                UnsafeApi.getLong(header + RecordDescriptor.TERM_OFFSET) >= term) {
                termAfter = UnsafeApi.getLong(header + RecordDescriptor.TERM_OFFSET);
                chain = UnsafeApi.getInt(header + RecordDescriptor.PREV_CHAIN_OFFSET) & CHAIN_MASK;
                index = found - 1;
                end = at;
                return true;
            }
        }
        return false;
    }

    /** Skips zeros, because a header starts with its length. */
    private int nextNonZeroWord(final int from) {
        return bytes.firstNonZero(from, limit) & -RecordDescriptor.ALIGNMENT;
    }

    private void updateDurableIndex(final long at, final long of) {
        final int lag = UnsafeApi.getInt(at + RecordDescriptor.DURABLE_LAG_OFFSET);
        if (lag != RecordDescriptor.DURABLE_LAG_UNKNOWN) {
            durableIndex = Math.max(durableIndex, of - lag);
        }
    }

    /** Returns true if the current position is a gap, in which no record header verifies. */
    boolean isGap() {
        return isGap;
    }

    /** Describes what is wrong with the current record or gap, or returns null for an intact record. */
    String problem() {
        return problem;
    }

    /** Returns the entries that the current {@link #problem()} affects. The term of a gap is known only if it is the same on both sides. */
    FaultyRange faultyRange(final Segment segment) {
        final long knownTerm = !isGap || termAfter == termBefore ? termAfter : FaultyRange.UNKNOWN;
        return new FaultyRange(segment, startIndex, index, offset, end, true, termBefore, chainBefore, knownTerm, chain, false, problem);
    }

    /** Returns the offset of the current record or gap. After the last record, returns the offset at which another would start. */
    int offset() {
        return offset;
    }

    /** Returns the offset at which the next record starts. */
    int end() {
        return end;
    }

    /** Returns the address of the current record's header, which its payload follows. The address is valid until the next call. */
    long address() {
        return bytes.addressOf(offset, length);
    }

    int type() {
        return UnsafeApi.getShort(address() + RecordDescriptor.TYPE_OFFSET) & 0xFFFF;
    }

    /** Returns the index of the current record, or of the last entry missing in the current gap. */
    long index() {
        return index;
    }

    /** Returns the term of the current record, or of the last record before the current gap. */
    long term() {
        return term;
    }

    /**
     * Returns the chain checksum of the current record. For a gap, returns that of its last missing entry, taken from the next record's header. It
     * may be {@link FaultyRange#UNKNOWN}.
     */
    long chain() {
        return chain;
    }

    /** Returns the highest durable index that the floorLag of any record read so far proves, or -1 if there is none. */
    long durableIndex() {
        return durableIndex;
    }
}

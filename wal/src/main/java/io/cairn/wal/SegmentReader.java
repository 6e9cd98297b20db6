package io.cairn.wal;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;

/**
 * Reads a segment file record by record, however damaged it is, without modifying it. After a bad record it resumes at the next 8-byte boundary where
 * a record verifies.
 */
final class SegmentReader implements AutoCloseable {
    private final Path path;
    private final StorageFile file;
    private final ChunkedFileReader bytes;
    private final RecordIterator iterator;
    private final int length;
    private final int limit;
    private final long id;
    private final int crcState;
    private final String problem;
    private final UnsafeBuffer payload = new UnsafeBuffer(0, 0);
    /** This field and the next four are copied from the header by the constructor, if the header is valid. */
    private long baseIndex = -1;
    private long prevTerm;
    private int prevChain;
    private long generation;
    private long createdMs;
    /** The offset of the current record, or -1 before the first. {@link #recordProblem} is null if that record is intact. */
    private int offset = -1;
    /**
     * The index after the last intact record read. {@link #expectedChain} and {@link #lastTerm} belong to that record, or else come from the header.
     */
    private long expectedIndex;
    private int expectedChain;
    private long lastTerm;
    /** True once no further record with a valid header exists. */
    private boolean isAtEnd;
    /** The offset at which the last of the {@link #intactCount} intact records read so far ends. */
    private int intactEnd = SegmentDescriptor.RECORDS_OFFSET;
    private long intactCount;
    private String recordProblem;
    /** A second reader for {@link #indexAt}, which leaves the buffer of the first untouched. Null until it is needed. */
    private ChunkedFileReader headerReader;

    SegmentReader(final StorageIo storageIo, final Path path) {
        this(storageIo, path, ChunkedFileReader.CHUNK_LENGTH);
    }

    SegmentReader(final StorageIo storageIo, final Path path, final int chunkLength) {
        bytes = new ChunkedFileReader(chunkLength);
        iterator = new RecordIterator(bytes);
        this.path = path;
        file = storageIo.open(path, OpenMode.READ);
        boolean isRead = false;
        try {
            final long size = file.size();
            final boolean isSized =
                size >= SegmentDescriptor.SEGMENT_BYTES_MIN && size <= Integer.MAX_VALUE && size % SegmentDescriptor.PAGE_LENGTH == 0;
            length = isSized ? (int)size : 0;
            limit = isSized ? length - SegmentDescriptor.footerLength(length) : 0;
            bytes.open(file, length);
            problem = isSized ? headerProblem(
                bytes.addressOf(0, SegmentDescriptor.PAGE_LENGTH)) : "the file has " + size + " bytes, which no segment has";
            id = isSized ? UnsafeApi.getLong(bytes.addressOf(0, SegmentDescriptor.PAGE_LENGTH) + SegmentDescriptor.SEGMENT_ID_OFFSET) : -1;
            isRead = true;
        } finally {
            if (!isRead) {
                file.close();
            }
        }
        crcState = Crc32c.stateOf(id);
        if (problem == null) {
            expectedIndex = baseIndex;
            expectedChain = prevChain;
            lastTerm = prevTerm;
            iterator.begin(crcState, limit, intactEnd, baseIndex, prevTerm, prevChain & 0xFFFF_FFFFL, Long.MAX_VALUE);
        }
    }

    private String headerProblem(final long address) {
        final String unread = bytes.describeUnreadable(0, SegmentDescriptor.SECTOR_LENGTH);
        if (unread != null) {
            return unread;
        }
        if (SegmentDescriptor.isNewerVersion(address)) {
            return "the format version " + UnsafeApi.getInt(address + SegmentDescriptor.VERSION_OFFSET) + " is newer than this program";
        }
        if (!SegmentDescriptor.isHeaderValid(address)) {
            return "the header's checksum does not match";
        }
        final String name = path.getFileName().toString();
        baseIndex = UnsafeApi.getLong(address + SegmentDescriptor.BASE_INDEX_OFFSET);
        prevTerm = UnsafeApi.getLong(address + SegmentDescriptor.PREV_TERM_OFFSET);
        prevChain = UnsafeApi.getInt(address + SegmentDescriptor.PREV_CHAIN_OFFSET);
        generation = UnsafeApi.getLong(address + SegmentDescriptor.GENERATION_OFFSET);
        createdMs = UnsafeApi.getLong(address + SegmentDescriptor.CREATED_OFFSET);
        if (UnsafeApi.getInt(address + SegmentDescriptor.SEGMENT_BYTES_OFFSET) != length) {
            return "the header says " + UnsafeApi.getInt(address + SegmentDescriptor.SEGMENT_BYTES_OFFSET) + " bytes, the file has " + length;
        }
        if (UnsafeApi.getLong(address + SegmentDescriptor.SEGMENT_ID_OFFSET) != SegmentNames.segmentId(name) ||
            SegmentNames.isActive(name) && baseIndex != SegmentNames.baseIndex(name)) {
            return "the header says another segment id or base index than the name";
        }
        return null;
    }

    /** Continues where an earlier reader of the same file has stopped. */
    void continueAfter(final SegmentReader earlier) {
        final RecordIterator stopped = earlier.iterator;
        iterator.begin(crcState, limit, stopped.end(), stopped.index() + 1, stopped.term(), stopped.chain(), Long.MAX_VALUE);
        offset = earlier.offset;
    }

    /** Returns true if the file still has the entry that was passed last. It does not if an older copy has replaced it. */
    boolean hasPassedEntry() {
        if (problem != null || iterator.end() > limit) {
            return false;
        }
        if (offset < 0) {
            return baseIndex == passedIndex() + 1 && prevChain == passedChain();
        }
        return index() == passedIndex() && RecordDescriptor.chainAt(recordAddress(), crcState) == passedChain();
    }

    /** Returns true if a record has been begun after the current one, without searching the rest of the segment. */
    boolean isFollowedByRecord() {
        return EndMark.isNeeded(iterator.end(), limit) && UnsafeApi.getInt(bytes.addressOf(iterator.end(), Integer.BYTES)) != 0;
    }

    /** Moves to the next record, valid or not. Returns false at the end, where at most an end mark and zeros follow. */
    boolean next() {
        if (problem != null || baseIndex == SegmentDescriptor.NOT_BEGUN || isAtEnd) {
            return false;
        }
        isAtEnd = !iterator.next();
        offset = iterator.offset();
        recordProblem = RecordIterator.MISSING.equals(iterator.problem()) ? "unused bytes are not zero" : iterator.problem();
        if (isAtEnd) {
            return recordProblem != null && bytes.firstNonZero(skipEndMark(offset), limit) < limit;
        }
        if (recordProblem == null) {
            expectedIndex = iterator.index() + 1;
            expectedChain = (int)iterator.chain();
            lastTerm = iterator.term();
            intactEnd = iterator.end();
            intactCount++;
        }
        return true;
    }

    int skipEndMark(final int at) {
        return EndMark.skip(bytes, crcState, at, limit);
    }

    /** Returns the address of the current record's header. The address is valid until the next call on this reader. */
    long recordAddress() {
        return bytes.addressOf(offset, RecordDescriptor.HEADER_LENGTH);
    }

    /** Returns the current record's payload, even if the record is invalid. The buffer is valid until the next call on this reader. */
    UnsafeBuffer payload() {
        final int recordLength = UnsafeApi.getInt(recordAddress());
        final boolean isPossible = RecordDescriptor.isLengthPossible(recordLength, limit - offset);
        payload.wrap(bytes.addressOf(offset, isPossible ? recordLength : RecordDescriptor.HEADER_LENGTH) + RecordDescriptor.HEADER_LENGTH,
            isPossible ? recordLength - RecordDescriptor.HEADER_LENGTH : 0);
        return payload;
    }

    RecordSummary record() {
        payload();
        final long at = recordAddress();
        return new RecordSummary(
            path,
            offset,
            UnsafeApi.getShort(at + RecordDescriptor.TYPE_OFFSET) & 0xFFFF,
            UnsafeApi.getShort(at + RecordDescriptor.FLAGS_OFFSET) & 0xFFFF,
            index(),
            UnsafeApi.getLong(at + RecordDescriptor.TERM_OFFSET),
            UnsafeApi.getLong(at + RecordDescriptor.TIMESTAMP_OFFSET),
            UnsafeApi.getInt(at + RecordDescriptor.PAYLOAD_CRC_OFFSET),
            RecordDescriptor.chainAt(at, crcState),
            UnsafeApi.getInt(at + RecordDescriptor.DURABLE_LAG_OFFSET),
            payload.capacity(),
            payload,
            recordProblem);
    }

    /** Reads the remaining records and describes the segment. */
    SegmentSummary summary() {
        while (next()) {
            // Iterating counts the intact records and finds their end.
        }
        final boolean isActive = SegmentNames.isActive(path.getFileName().toString());
        final SegmentSummary.State state;
        if (problem != null) {
            state = SegmentSummary.State.DAMAGED;
        } else if (baseIndex == SegmentDescriptor.NOT_BEGUN) {
            state = SegmentSummary.State.SPARE;
        } else if (isActive) {
            state = isSealed() ? SegmentSummary.State.SEALED : SegmentSummary.State.ACTIVE;
        } else {
            state = SegmentSummary.State.BEGUN;
        }
        final boolean isRead = problem == null;
        return new SegmentSummary(
            path,
            state,
            isRead ? id : -1,
            isRead ? baseIndex : -1,
            isRead ? expectedIndex - 1 : -1,
            intactCount,
            length == 0 ? file.size() : length,
            intactEnd,
            isRead ? generation : -1,
            isRead ? createdMs : -1,
            problem);
    }

    boolean isSealed() {
        return SegmentDescriptor.isFooterValid(footer() - limit, limit, length - limit, id);
    }

    Path path() {
        return path;
    }

    /** Returns the address of the footer. The address is valid until the next call on this reader. */
    long footer() {
        return bytes.addressOf(limit, length - limit);
    }

    ChunkedFileReader bytes() {
        return bytes;
    }

    int length() {
        return length;
    }

    int limit() {
        return limit;
    }

    long id() {
        return id;
    }

    long baseIndex() {
        return baseIndex;
    }

    long prevTerm() {
        return prevTerm;
    }

    int prevChain() {
        return prevChain;
    }

    /** Describes what is wrong with the segment's header or length, or returns null if both are valid. */
    String problem() {
        return problem;
    }

    /** Describes what is wrong with the current record, or returns null if it is intact. */
    String recordProblem() {
        return recordProblem;
    }

    int offset() {
        return offset;
    }

    /** Returns the offset at which the last intact record read so far ends. */
    int intactEnd() {
        return intactEnd;
    }

    long intactCount() {
        return intactCount;
    }

    long index() {
        return UnsafeApi.getLong(recordAddress() + RecordDescriptor.INDEX_OFFSET);
    }

    /** Returns the index field of the record at an arbitrary offset, reading only the pages that hold its header. */
    long indexAt(final int at) {
        if (headerReader == null) {
            headerReader = new ChunkedFileReader(SegmentDescriptor.PAGE_LENGTH).open(file, length);
        }
        return UnsafeApi.getLong(headerReader.addressOf(at, RecordDescriptor.HEADER_LENGTH) + RecordDescriptor.INDEX_OFFSET);
    }

    /** Returns the last index that the iteration has passed, whether that entry is intact or not. */
    long passedIndex() {
        return iterator.index();
    }

    /** Returns the chain checksum of the entry at {@link #passedIndex()}. If that is damaged, the next record's header has supplied it. */
    int passedChain() {
        return (int)iterator.chain();
    }

    long expectedIndex() {
        return expectedIndex;
    }

    int expectedChain() {
        return expectedChain;
    }

    long lastTerm() {
        return lastTerm;
    }

    @Override
    public void close() {
        bytes.freeBuffer();
        file.close();
    }
}

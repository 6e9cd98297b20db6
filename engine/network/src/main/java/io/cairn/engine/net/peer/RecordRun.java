package io.cairn.engine.net.peer;

import io.cairn.engine.raft.EntryTerms;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * A run of consecutive log records, laid out as in the sender's segment ({@link RecordDescriptor}, including padding). It is a flyweight over a
 * mapped segment or a received message, and copies nothing. Access in ascending order costs one step per record. Not thread-safe.
 */
public final class RecordRun implements EntryTerms {
    private final UnsafeBuffer buffer = new UnsafeBuffer(0, 0);
    private int count;
    private long segmentId;
    private int segmentState;
    private int position;
    private int offset;

    /** Makes this an empty run, and returns it. */
    public RecordRun empty() {
        buffer.wrap(0, 0);
        count = 0;
        segmentId = 0;
        rewind();
        return this;
    }

    /**
     * Points this run at records, and returns it.
     *
     * @param source an off-heap buffer, because checksums are computed on raw addresses.
     * @param at the offset of the first record.
     * @param length the total length of the records, in bytes.
     * @param records the number of records.
     * @param ofSegment the id of the segment that they were written to, which seeds their checksums.
     */
    public RecordRun wrap(final DirectBuffer source, final int at, final int length, final int records, final long ofSegment) {
        if (source.byteArray() != null) {
            throw new IllegalArgumentException("records on the heap have no address");
        }
        buffer.wrap(source, at, length);
        count = records;
        segmentId = ofSegment;
        segmentState = Crc32c.stateOf(ofSegment);
        rewind();
        return this;
    }

    private void rewind() {
        position = 0;
        offset = 0;
    }

    /**
     * Returns true if the buffer holds exactly {@link #count()} intact records. Their header checksums must be valid, their indexes must be
     * consecutive from {@code firstIndex}, and each must chain to its predecessor. Payloads are verified later, on append.
     */
    public boolean isIntact(final long firstIndex) {
        int at = 0;
        int chain = 0;
        for (int i = 0; i < count; i++) {
            final int available = buffer.capacity() - at;
            if (available < RecordDescriptor.HEADER_LENGTH || !RecordDescriptor.isLengthPossible(buffer.getInt(at), available)) {
                return false;
            }
            final long address = buffer.addressOffset() + at;
            final int aligned = RecordDescriptor.alignedLength(buffer.getInt(at) - RecordDescriptor.HEADER_LENGTH);
            if (aligned > available || !RecordDescriptor.isHeaderValid(address, segmentState)) {
                return false;
            }
            if (buffer.getLong(at + RecordDescriptor.INDEX_OFFSET) != firstIndex + i) {
                return false;
            }
            if (i > 0 && buffer.getInt(at + RecordDescriptor.PREV_CHAIN_OFFSET) != chain) {
                return false;
            }
            chain = RecordDescriptor.chainAt(address, segmentState);
            at += aligned;
        }
        return at == buffer.capacity();
    }

    @Override
    public int count() {
        return count;
    }

    @Override
    public long term(final int wanted) {
        return buffer.getLong(seek(wanted) + RecordDescriptor.TERM_OFFSET);
    }

    /** Returns the offset in {@link #buffer()} of the record at the given zero-based position. */
    public int seek(final int wanted) {
        if (wanted < position) {
            rewind();
        }
        while (position < wanted) {
            offset += RecordDescriptor.alignedLength(buffer.getInt(offset) - RecordDescriptor.HEADER_LENGTH);
            position++;
        }
        return offset;
    }

    public DirectBuffer buffer() {
        return buffer;
    }

    /** Returns the total length of the records, in bytes. */
    public int length() {
        return buffer.capacity();
    }

    /** Returns the id of the segment that the records were written to. */
    public long segmentId() {
        return segmentId;
    }
}

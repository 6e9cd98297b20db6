package io.cairn.wal;

import io.cairn.wal.io.system.NativeMemory;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Writes one long record with {@code pwrite}, in pieces, so that it needs neither a buffer of its length nor pages that were faulted in beforehand.
 * The pieces end at multiples of their length in the file, which lets the kernel cache them in large folios. Runs on the Sequencer's thread.
 *
 * <p>Crash argument. The record's first word is written last, and the record is published only after that.
 * <ol>
 * <li>A kill before then leaves a length of zero, as a store through the mapping would. If the segment has end marks, it leaves a pending
 * {@link EndMark}. Either way the record is torn.</li>
 * <li>A power loss keeps any subset of the sectors, as of any other write, so recovery needs no new evidence.</li>
 * <li>The rest of the segment reads as zeros, whether its blocks were zeroed or only allocated.</li>
 * </ol>
 */
final class LongRecordWriter {
    /** A piece stays in the processor's cache between its two copies. */
    private static final int PIECE_LENGTH_MAX = 256 << 10;
    private static final int FRAME_LENGTH = RecordDescriptor.HEADER_LENGTH + EndMark.LENGTH;
    static final int BUFFER_LENGTH = PIECE_LENGTH_MAX + FRAME_LENGTH;

    private final UnsafeBuffer buffer;
    private final int pieceLength;
    private final boolean usesEndMarks;

    /** @param buffer native memory, which others may use between two records. */
    LongRecordWriter(final UnsafeBuffer buffer, final boolean usesEndMarks) {
        this.buffer = buffer;
        this.usesEndMarks = usesEndMarks;
        pieceLength = Math.min(PIECE_LENGTH_MAX, Integer.highestOneBit(buffer.capacity() - FRAME_LENGTH));
    }

    /** Returns where the caller must put the record's header before {@link #write}. */
    long headerAddress() {
        return buffer.addressOffset();
    }

    void write(final Segment segment, final int at, final DirectBuffer payload, final int payloadOffset, final int payloadLength) {
        final boolean hasEndMarks = usesEndMarks && segment.allowsEndMarks();
        final int end = at + RecordDescriptor.alignedLength(payloadLength);
        final long firstWord = buffer.getLong(0);
        buffer.putLong(0, hasEndMarks ? EndMark.encodePending(segment.crcState(), at) : 0);
        int copied = 0;
        for (int from = at; from < end; ) {
            final int headerLength = from == at ? RecordDescriptor.HEADER_LENGTH : 0;
            final int until = Math.min(end, from + headerLength + pieceLength & -pieceLength);
            int length = until - from;
            final int count = Math.min(payloadLength - copied, length - headerLength);
            // If this word has padding, the payload leaves it zero.
            buffer.putLong(length - Long.BYTES, 0);
            buffer.putBytes(headerLength, payload, payloadOffset + copied, count);
            if (until == end && hasEndMarks && EndMark.isNeeded(end, segment.limit())) {
                buffer.putLong(length, EndMark.encode(segment.crcState(), end));
                length += EndMark.LENGTH;
            }
            segment.file().write(from, buffer, 0, length);
            copied += count;
            from = until;
        }
        buffer.putLong(0, firstWord);
        segment.file().write(at, buffer, 0, Long.BYTES);
    }

    void releaseBuffer() {
        NativeMemory.release(buffer.byteBuffer());
    }
}

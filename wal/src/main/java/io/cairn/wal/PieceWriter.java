package io.cairn.wal;

import io.cairn.wal.LogPieces.Piece;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Writes a segment file from start to end. Its bytes depend only on its name, its length and its entries. It has no marks, because it is part of a
 * log only once it is complete. Not thread-safe.
 */
final class PieceWriter {
    /** This is more than the longest footer. */
    static final int CHUNK_LENGTH = 128 << 10;

    /** For reading the records that are appended. */
    final ChunkedFileReader source = new ChunkedFileReader(CHUNK_LENGTH);
    private final long clusterId;
    /** Holds the file's bytes from {@link #written} to {@link #offset}. */
    private final UnsafeBuffer chunk = new UnsafeBuffer(BufferUtil.allocateDirectAligned(CHUNK_LENGTH, Long.BYTES));
    private StorageFile file;
    private Piece piece;
    private LogIndex index;
    private int written;
    private int offset;
    private int chainMask;
    /** With {@link #chain}, describes the last entry that was appended. */
    private long term;
    private int chain;

    PieceWriter(final long clusterId) {
        this.clusterId = clusterId;
    }

    /** Returns the length of the shortest segment that holds this many bytes of records. */
    static int lengthFor(final int recordBytes) {
        final int end = SegmentDescriptor.RECORDS_OFFSET + Math.max(1, recordBytes);
        int length = end + SegmentDescriptor.PAGE_LENGTH - 1 & -SegmentDescriptor.PAGE_LENGTH;
        while (length - SegmentDescriptor.footerLength(length) < end) {
            length += SegmentDescriptor.PAGE_LENGTH;
        }
        return length;
    }

    void begin(final StorageFile target, final Piece begun, final int prevChain, final long createdMs) {
        file = target;
        piece = begun;
        index = new LogIndex(piece.length);
        index.baseIndex(piece.baseIndex);
        chainMask = Crc32c.finish(Crc32c.stateOf(piece.id), RecordDescriptor.DURABLE_LAG_UNKNOWN);
        chunk.setMemory(0, SegmentDescriptor.RECORDS_OFFSET, (byte)0);
        SegmentDescriptor.putHeader(chunk.addressOffset(), SegmentDescriptor.VERSION_WITHOUT_END_MARKS, piece.length, piece.id, clusterId, createdMs);
        SegmentDescriptor.putBase(chunk.addressOffset(), piece.baseIndex, piece.prevTerm, prevChain, 0);
        written = 0;
        offset = SegmentDescriptor.RECORDS_OFFSET;
    }

    /** Appends the record at an address, whose stored chain checksum and floorLag it overwrites there. */
    void append(final long record, final int recordChain) {
        term = UnsafeApi.getLong(record + RecordDescriptor.TERM_OFFSET);
        chain = recordChain;
        UnsafeApi.putInt(record + RecordDescriptor.CHAIN_OFFSET, chain ^ chainMask);
        UnsafeApi.putInt(record + RecordDescriptor.DURABLE_LAG_OFFSET, RecordDescriptor.DURABLE_LAG_UNKNOWN);
        final int type = UnsafeApi.getShort(record + RecordDescriptor.TYPE_OFFSET);
        if (index.needsEntry(type, term, offset)) {
            index.add(type, UnsafeApi.getLong(record + RecordDescriptor.INDEX_OFFSET), term, offset);
        }
        final int length = UnsafeApi.getInt(record);
        for (int done = 0; done < length; ) {
            final int count = Math.min(length - done, room());
            UnsafeApi.copyMemory(record + done, chunk.addressOffset() + offset - written, count);
            offset += count;
            done += count;
        }
        zeroUntil(offset + RecordDescriptor.ALIGNMENT - 1 & -RecordDescriptor.ALIGNMENT);
    }

    /** Writes the rest of the file. One without entries gets no footer, so the log that opens it appends to it. */
    void finish() {
        final int end = offset;
        final int footerLength = SegmentDescriptor.footerLength(piece.length);
        zeroUntil(piece.length - footerLength);
        if (room() < footerLength) {
            flush();
        }
        final long footer = chunk.addressOffset() + offset - written;
        zeroUntil(piece.length);
        if (end > SegmentDescriptor.RECORDS_OFFSET) {
            index.putFooter(footer, footerLength, piece.id, piece.lastIndex, term, chain, end);
        }
        flush();
    }

    private void zeroUntil(final int until) {
        while (offset < until) {
            final int count = Math.min(until - offset, room());
            chunk.setMemory(offset - written, count, (byte)0);
            offset += count;
        }
    }

    /** Returns the free bytes of the chunk, after writing it if there are none. */
    private int room() {
        if (offset - written == CHUNK_LENGTH) {
            flush();
        }
        return CHUNK_LENGTH - (offset - written);
    }

    private void flush() {
        file.write(written, chunk, 0, offset - written);
        written = offset;
    }
}

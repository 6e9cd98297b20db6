package io.cairn.snapshot.sort;

import io.cairn.wal.io.system.NativeMemory;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;

/**
 * The rows of one sorted buffer in a {@link SpillFile}, and the cursor that reads them once. A value may span blocks, but the rest of a row never
 * does, so a merge needs one block of memory per run whatever the size of the values. Not thread-safe.
 */
final class SortedRun implements Comparable<SortedRun> {
    /** All runs are read side by side, so each is freed in at least this many steps, or the sink would get no space until the end. */
    private static final int FREEING_STEPS_MIN = 16;
    private static final int FREED_BYTES_MIN = 16 << 10;

    private final SpillFile file;
    private final long start;
    private final long end;
    private final UnsafeBuffer block = new UnsafeBuffer(0, 0);
    private ByteBuffer memory;
    /** The positions in the file up to which blocks have been read, and freed. */
    private long readPosition;
    private long freedPosition;
    /** The offset in {@link #block} of the first unread byte. */
    private int offset;

    private SortedRun(final SpillFile file, final long start, final long end) {
        this.file = file;
        this.start = start;
        this.end = end;
        readPosition = start;
        freedPosition = start;
    }

    /** Appends the rows, of which there is at least one, to the file. */
    static SortedRun write(final SpillFile file, final RowBuffer rows) {
        final long start = file.end();
        final ByteBuffer memory = NativeMemory.allocate(SpillFile.BLOCK_BYTES);
        final UnsafeBuffer block = new UnsafeBuffer(memory);
        int used = 0;
        for (int i = 0; i < rows.count(); i++) {
            final int row = rows.offset(i);
            final int rowBytes = rows.lengthBytes(i);
            for (int done = 0; done < rowBytes;) {
                if (used + (done == 0 ? RowBuffer.headBytes(rows.bytes(), row) : 1) > SpillFile.BLOCK_BYTES) {
                    file.append(memory, used);
                    used = 0;
                }
                final int length = Math.min(rowBytes - done, SpillFile.BLOCK_BYTES - used);
                block.putBytes(used, rows.bytes(), row + done, length);
                used += length;
                done += length;
            }
        }
        file.append(memory, used);
        file.flush();
        NativeMemory.release(memory);
        return new SortedRun(file, start, file.end());
    }

    /** Moves to the first row. */
    void open(final ByteBuffer blockMemory) {
        memory = blockMemory;
        block.wrap(memory);
        readBlock();
    }

    /** Returns the length of the current row. */
    int rowBytes() {
        return RowBuffer.rowBytes(block, offset);
    }

    /** Appends the current row to a buffer that has room for it, and moves to the next. Returns false if there is none. */
    boolean moveRowTo(final RowBuffer target) {
        final int rowBytes = rowBytes();
        final int row = target.claim(rowBytes);
        for (int done = 0; done < rowBytes;) {
            final int length = Math.min(rowBytes - done, memory.limit() - offset);
            target.bytes().putBytes(row + done, block, offset, length);
            offset += length;
            done += length;
            if (offset == memory.limit()) {
                if (readPosition == end) {
                    return false;
                }
                readBlock();
            }
        }
        return true;
    }

    private void readBlock() {
        readPosition = file.read(readPosition, memory);
        offset = 0;
        final long stepBytes = Math.max(FREED_BYTES_MIN, Math.min(SpillFile.CHUNK_BYTES, Long.highestOneBit((end - start) / FREEING_STEPS_MIN)));
        final long freeablePosition = readPosition == end ? end : readPosition - readPosition % stepBytes;
        if (freeablePosition > freedPosition) {
            file.free(freedPosition, freeablePosition - freedPosition);
            freedPosition = freeablePosition;
        }
    }

    /** Orders runs by their current rows, and the older run first if those have the same key. */
    @Override
    public int compareTo(final SortedRun other) {
        final int order = RowBuffer.compare(block, offset, other.block, other.offset);
        return order != 0 ? order : Long.compare(start, other.start);
    }
}

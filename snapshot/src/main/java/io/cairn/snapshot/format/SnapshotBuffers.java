package io.cairn.snapshot.format;

import io.cairn.wal.io.system.NativeMemory;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.List;

/**
 * The reusable memory for writing snapshots: one slice of data, and the blocks of the two index files. The buffers wrap byte buffers, so writing them
 * needs no extra copy. Used only by the Snapshotter.
 */
public final class SnapshotBuffers implements AutoCloseable {
    private static final int INDEX_LENGTH = 64 << 10;
    private final UnsafeBuffer slice;
    private final UnsafeBuffer pageIndex;
    private final UnsafeBuffer fileIndex;
    private final PageBitmap live = new PageBitmap();
    private final PageBitmap stored = new PageBitmap();

    /** @param sliceBytes the size of the data buffer, which is rounded up to a multiple of the 64 KiB checksum block of state machine files. */
    public SnapshotBuffers(final int sliceBytes) {
        final int sliceLength = (sliceBytes + MachineFiles.BLOCK_LENGTH - 1) / MachineFiles.BLOCK_LENGTH * MachineFiles.BLOCK_LENGTH;
        slice = new UnsafeBuffer(NativeMemory.allocate(sliceLength));
        pageIndex = new UnsafeBuffer(NativeMemory.allocate(INDEX_LENGTH));
        fileIndex = new UnsafeBuffer(NativeMemory.allocate(INDEX_LENGTH));
    }

    /** Returns the buffer for a slice of pages, or of a state machine's file. */
    UnsafeBuffer slice() {
        return slice;
    }

    /** Returns the buffer for blocks of {@code pages.idx}. */
    UnsafeBuffer pageIndex() {
        return pageIndex;
    }

    /** Returns the buffer for blocks of {@code machine.idx}. */
    UnsafeBuffer fileIndex() {
        return fileIndex;
    }

    /** Returns the set of pages reachable from the snapshot's root. */
    public PageBitmap live() {
        return live;
    }

    /** Returns the subset of the live pages that the snapshot stores in its own file. */
    public PageBitmap stored() {
        return stored;
    }

    @Override
    public void close() {
        for (final UnsafeBuffer buffer : List.of(slice, pageIndex, fileIndex)) {
            NativeMemory.release(buffer.byteBuffer());
            buffer.wrap(0, 0);
        }
    }
}

package io.cairn.snapshot.format;

import io.cairn.wal.io.NativeMemory;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;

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
    private final ByteBuffer[] memory;

    /** @param sliceBytes the size of the data buffer, which is rounded up to a multiple of the 64 KiB checksum block of state machine files. */
    public SnapshotBuffers(final int sliceBytes) {
        final int sliceLength = (sliceBytes + MachineFiles.BLOCK_LENGTH - 1) / MachineFiles.BLOCK_LENGTH * MachineFiles.BLOCK_LENGTH;
        memory = new ByteBuffer[] {
            NativeMemory.allocate(sliceLength),
            NativeMemory.allocate(INDEX_LENGTH),
            NativeMemory.allocate(INDEX_LENGTH)};
        slice = new UnsafeBuffer(memory[0]);
        pageIndex = new UnsafeBuffer(memory[1]);
        fileIndex = new UnsafeBuffer(memory[2]);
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
        slice.wrap(0, 0);
        pageIndex.wrap(0, 0);
        fileIndex.wrap(0, 0);
        for (final ByteBuffer buffer : memory) {
            NativeMemory.release(buffer);
        }
    }
}

package io.cairn.snapshot.cache;

import io.cairn.snapshot.format.Checksums;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.BufferUtil;
import org.agrona.collections.IntArrayList;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Copies the needed pages of several deleted files into one scratch file, a slice at a time. Records are verified and copied without decoding. A
 * page's location changes only after its copy is fsynced, so every page stays readable if the copy fails. No snapshot refers to the scratch file, so
 * a crash loses nothing. Runs on the snapshot store's thread.
 */
final class ScratchCopy implements AutoCloseable {
    /** Limits the pages per slice, because each page takes a separate read. */
    private static final int SLICE_PAGES = 512;
    private static final int SLICE_STEPS = 1 << 16;

    private final PageLocations locations;
    private final List<OpenFile> sources;
    private final OpenFile target;
    private final ByteBuffer buffer;
    private final IntArrayList slicePageIds = new IntArrayList();
    private final int pageSize;
    private final int pageCount;
    private int nextPageId;
    private long position;

    /** @param scratch the target file, sized for the needed records of the sources. The arena closes it. */
    ScratchCopy(final CachedPages pages, final List<OpenFile> sources, final StorageFile scratch, final int sliceBytes) {
        this.sources = sources;
        locations = pages.locations();
        pageSize = pages.pool().pageSize;
        pageCount = pages.pageCount();
        target = locations.addScratch(scratch);
        buffer = NativeMemory.allocate(Math.max(pageSize, sliceBytes));
        target.isCopyTarget = true;
        sources.forEach(source -> source.isCopySource = true);
    }

    boolean isDone() {
        return nextPageId == pageCount;
    }

    /**
     * Copies the next slice, and returns the bytes written.
     *
     * @throws StorageException if the scratch file cannot be written.
     */
    int copySlice() {
        slicePageIds.clear();
        int length = 0;
        final int end = (int)Math.min(pageCount, (long)nextPageId + SLICE_STEPS);
        for (; nextPageId < end && slicePageIds.size() < SLICE_PAGES && length + pageSize <= buffer.capacity(); nextPageId++) {
            final OpenFile file = locations.fileOf(nextPageId);
            if (file != null && file.isCopySource) {
                length += read(file, nextPageId, length);
            }
        }
        if (length > 0) {
            target.file.write(position, buffer.clear().limit(length));
            target.file.force();
            locations.move(slicePageIds, target, position);
            position += length;
            // Release the buffer's memory after each slice, so that closing the store during a copy leaks nothing.
            NativeMemory.release(buffer);
        }
        return length;
    }

    /**
     * Reads a record into the buffer and returns its length, or 0 if it is unreadable. The page then stays in its file, and the next reader reports
     * the damage.
     */
    private int read(final OpenFile file, final int pageId, final int offset) {
        final long place = locations.locationOf(pageId);
        final long address = BufferUtil.address(buffer) + offset;
        if (PageRecord.isValid(place, pageSize) && locations.readRecord(file.file, place, address) == null &&
            Checksums.of(address, PageRecord.length(place)) == locations.checksumOf(pageId)) {
            slicePageIds.addInt(pageId);
            return PageRecord.length(place);
        }
        file.isCopySource = false;
        file.failedCopies++;
        return 0;
    }

    @Override
    public void close() {
        NativeMemory.release(buffer);
        sources.forEach(source -> source.isCopySource = false);
        target.isCopyTarget = false;
        locations.closeUnused();
    }
}

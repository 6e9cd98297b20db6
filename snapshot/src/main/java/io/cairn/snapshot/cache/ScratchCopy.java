package io.cairn.snapshot.cache;

import io.cairn.snapshot.format.Checksums;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.wal.io.NativeMemory;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import org.agrona.BufferUtil;
import org.agrona.collections.IntArrayList;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Moves the pages of some files to one scratch file, a slice at a time. Records are verified and copied as they are. A page's location changes only
 * after its copy is fsynced, so a failure at any point leaves every page readable. No snapshot refers to the scratch file, so a crash loses nothing.
 * <p>
 * Owner: the thread of the snapshot store.
 */
final class ScratchCopy implements AutoCloseable {
    /** Each page is a read of its own. */
    private static final int SLICE_PAGES = 512;
    private static final int SLICE_STEPS = 1 << 16;

    private final PageLocations locations;
    private final List<OpenFile> sources;
    private final OpenFile target;
    private final ByteBuffer buffer;
    private final IntArrayList sliced = new IntArrayList();
    private final int pageSize;
    private final int pageCount;
    private int nextPageId;
    private long position;

    /** @param scratch as long as the records of the sources; closed by the arena. */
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
     * @return the bytes written.
     * @throws StorageException if the scratch file cannot be written.
     */
    int copySlice() {
        sliced.clear();
        int length = 0;
        final int end = (int)Math.min(pageCount, (long)nextPageId + SLICE_STEPS);
        for (; nextPageId < end && sliced.size() < SLICE_PAGES && length + pageSize <= buffer.capacity(); nextPageId++) {
            final OpenFile file = locations.fileOf(nextPageId);
            if (file != null && file.isCopySource) {
                length += read(file, nextPageId, length);
            }
        }
        if (length > 0) {
            target.file.write(position, buffer.clear().limit(length));
            target.file.force();
            locations.move(sliced, target, position);
            position += length;
            // A store that is closed during a copy then leaves no memory behind.
            NativeMemory.release(buffer);
        }
        return length;
    }

    /** @return the length of the record; 0 if it cannot be read. It then stays where it is, and whoever needs the page reports the damage. */
    private int read(final OpenFile file, final int pageId, final int offset) {
        final long place = locations.placeOf(pageId);
        final long address = BufferUtil.address(buffer) + offset;
        if (PageRecord.isValid(place, pageSize) && locations.readRecord(file.file, place, address) == null &&
            Checksums.of(address, PageRecord.length(place)) == locations.checksumOf(pageId)) {
            sliced.addInt(pageId);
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

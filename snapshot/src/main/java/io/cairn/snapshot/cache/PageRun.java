package io.cairn.snapshot.cache;

import io.cairn.snapshot.format.PageDecoder;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.BufferUtil;

import java.nio.ByteBuffer;

/** A buffered part of a page file. One thread uses it at a time. */
final class PageRun {
    private final ByteBuffer memory;
    private OpenFile file;
    private long start;
    private long end;

    PageRun(final int capacity) {
        memory = NativeMemory.allocate(capacity);
    }

    OpenFile file() {
        return file;
    }

    /** Fills the buffer. After an error it is empty. The pages are then read one by one, which finds out whether any of them is affected. */
    void read(final OpenFile source, final long from, final long to) {
        file = source;
        start = from;
        try {
            end = from + (source == null ? 0 : Math.max(0, source.file.read(from, memory.clear().limit((int)(to - from)))));
        } catch (final StorageException failure) {
            end = from;
        }
    }

    boolean holds(final PageLocations locations, final int pageId) {
        return locations.fileOf(pageId) == file && covers(locations.locationOf(pageId));
    }

    private boolean covers(final long place) {
        return PageRecord.position(place) >= start && PageRecord.position(place) + PageRecord.length(place) <= end;
    }

    /** Verifies and decodes a page at {@code address}. Returns false if its record is not buffered or is damaged. */
    boolean tryDecode(final PageLocations locations, final int pageId, final long address, final int pageSize) {
        final long place = locations.locationOf(pageId);
        final long record = BufferUtil.address(memory) + PageRecord.position(place) - start;
        return PageRecord.isValid(place, pageSize) && covers(place) && locations.fileOf(pageId) == file &&
            PageDecoder.read(pageId, place, locations.checksumOf(pageId), record, address, pageSize, null);
    }

    void clear() {
        file = null;
        end = start;
    }

    /** Frees the buffer's memory. Its addresses stay valid. */
    void release() {
        NativeMemory.release(memory);
    }
}

package io.cairn.snapshot.chain;

import io.cairn.snapshot.format.Checksums;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageProvider;
import io.cairn.wal.io.NativeMemory;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * The pages of a chain in ascending order of id, each from the element that has its newest version: a page provider for a merge. Every element
 * is read forward only, through a buffer of its own, and every page is checked against its element's index.
 *
 * <p>Owner: the Snapshotter.
 */
public final class ChainPages implements PageProvider, AutoCloseable {
    private static final int BUFFER_LENGTH = 256 << 10;
    /** The system does not read ahead for a read that bypasses its cache, so a large file is read in larger parts. */
    private static final int UNCACHED_BUFFER_LENGTH_MAX = 2 << 20;
    private static final int UNCACHED_READS_PER_FILE = 128;
    private static final int UNCACHED_BUFFERS_BYTES_MAX = 128 << 20;

    private final Element[] elements;
    /** The buffers of all elements. */
    private final ByteBuffer memory;

    /** The pages that the top takes from the newest {@code count} elements of a chain, read past the system's page cache if that is asked for. */
    public ChainPages(final SnapshotChain chain, final int count, final boolean bypassesCache) {
        final List<ChainElement> list = chain.elements().subList(0, count);
        elements = new Element[list.size()];
        final int totalLength = list.stream().mapToInt(element -> bufferLength(element, bypassesCache, count)).sum();
        memory = bypassesCache ? NativeMemory.allocateForDirectIo(totalLength) : NativeMemory.allocate(totalLength);
        try {
            for (int i = 0, offset = 0; i < elements.length; i++) {
                final int length = bufferLength(list.get(i), bypassesCache, count);
                elements[i] = new Element(list.get(i), memory.slice(offset, length), bypassesCache);
                offset += length;
            }
        } catch (final RuntimeException e) {
            close();
            throw e;
        }
    }

    private static int bufferLength(final ChainElement element, final boolean bypassesCache, final int count) {
        final long wanted = Math.min(PageFile.lengthBytes(element.header()) / UNCACHED_READS_PER_FILE, UNCACHED_BUFFERS_BYTES_MAX / count);
        return bypassesCache ? (int)Math.max(BUFFER_LENGTH, Math.min(UNCACHED_BUFFER_LENGTH_MAX, Long.highestOneBit(wanted))) : BUFFER_LENGTH;
    }

    /** Adds the ids of all its pages to a set. */
    public void addTo(final PageBitmap set) {
        for (final Element element : elements) {
            final PageBitmap assigned = element.element.assigned();
            for (int page = assigned.next(0); page < assigned.pageCount(); page = assigned.next(page + 1)) {
                set.add(page);
            }
        }
    }

    @Override
    public int copy(final int pageId, final UnsafeBuffer dst, final int offset) {
        for (final Element element : elements) {
            if (element.pages.isThere() && element.pages.page() == pageId) {
                return element.copy(dst, offset);
            }
        }
        throw new IllegalStateException("page " + pageId + " is in no file of the chain");
    }

    @Override
    public void close() {
        for (final Element element : elements) {
            if (element != null) {
                element.close();
            }
        }
        NativeMemory.release(memory);
    }

    /** One element and its read buffer. */
    private static final class Element {
        private final StoredPages pages;
        private final ChainElement element;
        private final StorageFile file;
        private final ByteBuffer memory;
        private final UnsafeBuffer buffer;
        private final boolean bypassesCache;
        private final int pageSize;
        private final long endPosition;
        private long position;
        private int length;

        Element(final ChainElement element, final ByteBuffer memory, final boolean bypassesCache) {
            this.bypassesCache = bypassesCache;
            this.element = element;
            pages = new StoredPages(element, 0, element.assigned().pageCount());
            pageSize = element.header().pageSize();
            endPosition = PageFile.lengthBytes(element.header());
            this.memory = memory;
            buffer = new UnsafeBuffer(memory);
            file = element.openPages();
        }

        int copy(final UnsafeBuffer dst, final int offset) {
            final long wanted = PageFile.position(pages.slot(), pageSize);
            if (wanted < position || wanted + pageSize > position + length) {
                final int count = (int)Math.min(buffer.capacity(), endPosition - wanted);
                if (!bypassesCache || !file.tryReadUncached(wanted, memory.slice(0, count))) {
                    read(wanted, count);
                }
                position = wanted;
                length = count;
            }
            final int from = (int)(wanted - position);
            final int computed = Checksums.of(buffer, from, pageSize);
            if (computed != pages.checksum()) {
                element.findings().addChecksum(PageFile.FILE_NAME, wanted, pages.page(), pageSize, computed, pages.checksum());
                throw new StorageException(StorageException.Kind.DAMAGED, file.path(), "page " + pages.page() + " is damaged");
            }
            dst.putBytes(offset, buffer, from, pageSize);
            pages.advance();
            return computed;
        }

        private void read(final long wanted, final int count) {
            try {
                FileBytes.readFully(file, wanted, buffer, 0, count);
            } catch (final StorageException e) {
                element.onReadFailed(wanted, pages.page(), e);
                throw e;
            }
        }

        void close() {
            file.close();
        }
    }
}

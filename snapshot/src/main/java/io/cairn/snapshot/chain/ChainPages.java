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
    private static final int UNCACHED_BUFFER_LENGTH_MAX = 4 << 20;
    private static final int UNCACHED_READS_PER_FILE = 128;

    private final Element[] elements;

    /** The pages that the top takes from the newest {@code count} elements of a chain, read past the system's page cache if that is asked for. */
    public ChainPages(final SnapshotChain chain, final int count, final boolean bypassesCache) {
        final List<ChainElement> list = chain.elements().subList(0, count);
        elements = new Element[list.size()];
        try {
            for (int i = 0; i < elements.length; i++) {
                elements[i] = new Element(list.get(i), bypassesCache);
            }
        } catch (final RuntimeException e) {
            close();
            throw e;
        }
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

        Element(final ChainElement element, final boolean bypassesCache) {
            this.bypassesCache = bypassesCache;
            this.element = element;
            pages = new StoredPages(element, 0, element.assigned().pageCount());
            pageSize = element.header().pageSize();
            endPosition = PageFile.lengthBytes(element.header());
            final long wantedLength = bypassesCache ? Long.highestOneBit(endPosition / UNCACHED_READS_PER_FILE) : 0;
            memory = NativeMemory.allocate((int)Math.max(BUFFER_LENGTH, Math.min(UNCACHED_BUFFER_LENGTH_MAX, wantedLength)));
            buffer = new UnsafeBuffer(memory);
            file = element.openPages();
        }

        int copy(final UnsafeBuffer dst, final int offset) {
            final long wanted = PageFile.position(pages.slot(), pageSize);
            if (wanted < position || wanted + pageSize > position + length) {
                final int count = (int)Math.min(buffer.capacity(), endPosition - wanted);
                if (!bypassesCache || !file.tryReadUncached(wanted, memory.slice(0, count))) {
                    FileBytes.readFully(file, wanted, buffer, 0, count);
                }
                position = wanted;
                length = count;
            }
            final int from = (int)(wanted - position);
            final int computed = Checksums.of(buffer, from, pageSize);
            if (computed != pages.checksum()) {
                element.findings().addChecksum(PageFile.FILE_NAME, wanted, pages.page(), pageSize, computed, pages.checksum());
                throw new StorageException(StorageException.Kind.IO, file.path(), "page " + pages.page() + " is damaged");
            }
            dst.putBytes(offset, buffer, from, pageSize);
            pages.advance();
            return computed;
        }

        void close() {
            file.close();
            NativeMemory.release(memory);
        }
    }
}

package io.cairn.snapshot.chain;

import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.PageDecoder;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import org.agrona.BitUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.function.LongConsumer;

/**
 * Reads the page file of one element from front to back through a buffer. What is wrong goes to the element's findings.
 *
 * <p>Owner: one thread.
 */
final class RecordReader implements AutoCloseable {
    private static final int BLOCK_LENGTH = 4096;

    private final ChainElement element;
    private final StorageFile file;
    private final ByteBuffer memory;
    private final UnsafeBuffer buffer;
    private final boolean bypassesCache;
    private final LongConsumer pace;
    private long start;
    private int length;

    /**
     * @param memory the caller's, of {@link #bufferLength}.
     * @param pace   told the length of every read.
     */
    RecordReader(final ChainElement element, final ByteBuffer memory, final boolean bypassesCache, final LongConsumer pace) {
        this.element = element;
        this.memory = memory;
        this.bypassesCache = bypassesCache;
        this.pace = pace;
        buffer = new UnsafeBuffer(memory);
        file = element.openPages();
    }

    /** About the length that is wanted, but no more than the file needs. */
    static int bufferLength(final ChainElement element, final int wanted) {
        return BitUtil.align((int)Math.max(element.header().pageSize() + BLOCK_LENGTH, Math.min(wanted, element.lengthBytes())), BLOCK_LENGTH);
    }

    /**
     * @return the address of the record of the current page, valid until the next call; 0 if its entry is invalid. The checksum is not verified.
     * @throws StorageException if the file cannot be read.
     */
    long record(final StoredPages pages) {
        final long place = pages.place();
        final long end = PageRecord.position(place) + PageRecord.length(place);
        if (!PageRecord.isValid(place, element.header().pageSize()) || end > element.lengthBytes()) {
            element.findings().add(PageIndex.FILE_NAME, 0, pages.page(), "its entry names an unknown encoding or an impossible length");
            return 0;
        }
        return bytes(PageRecord.position(place), PageRecord.length(place));
    }

    /** Verifies the record of the current page and decodes it to an address. */
    boolean readPage(final StoredPages pages, final long page) {
        final long record = record(pages);
        return record != 0 &&
            PageDecoder.read(pages.page(), pages.place(), pages.checksum(), record, page, element.header().pageSize(), element.findings());
    }

    /** @return the address of a range of the file that is no longer than a page. */
    long bytes(final long position, final int count) {
        if (position < start || position + count > start + length) {
            start = bypassesCache ? position - position % BLOCK_LENGTH : position;
            length = 0;
            final int wanted = (int)Math.min(buffer.capacity(), element.lengthBytes() - start);
            if (!bypassesCache || !file.tryReadUncached(start, memory.slice(0, wanted))) {
                FileBytes.readFully(file, start, buffer, 0, wanted);
            }
            length = wanted;
            pace.accept(wanted);
        }
        return buffer.addressOffset() + position - start;
    }

    /** Records a failed read of the current page if it shows damage, and throws it otherwise. */
    static void onReadFailed(final ChainElement element, final StoredPages pages, final StorageException failure) {
        element.onReadFailed(pages.isThere() ? PageRecord.position(pages.place()) : 0, pages.page(), failure);
    }

    @Override
    public void close() {
        file.close();
    }
}

package io.cairn.snapshot.format;

import io.cairn.memory.NativeBlock;
import io.cairn.snapshot.parity.ParityWriter;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * Writes {@code pages.dat} and {@code pages.idx} together, a slice at a time, in ascending order of page id. Nearby pages are combined into one
 * write. In a sparse file (format 1), short gaps are written as zeros and long gaps become holes. Runs on the Snapshotter.
 */
public final class PageFileWriter implements AutoCloseable {
    /** Gaps up to this length are written as zeros, because one large write is cheaper than two with a seek between them. Longer gaps are skipped. */
    private static final int GAP_BYTES_MAX = 32 << 10;

    private static final int BLOCK_LENGTH = 4096;

    private final SnapshotBuffers buffers;
    private final IntSupplier uncachedBytes;
    private final PageHeader header;
    private final PageBitmap stored;
    private final LongSupplier syncBytes;
    private final StorageFile pages;
    private final ParityWriter.Input pagesParity;
    private final StorageFile index;
    private final CheckedBlocksWriter indexWriter;
    private UnsafeBuffer uncachedSlice;
    private int checksum;
    private int nextPage;
    private int writtenPages;
    private long position = PageFile.HEADER_LENGTH;
    /**
     * The checksum and index entry of each written page, or null unless {@link #keepRecords} was called. Off-heap, because the heap budget per page
     * does not cover it.
     */
    private NativeBlock records;
    private long unsyncedBytes;
    private int syncedPages;
    private int syncedEndPage;
    /** Where {@link #syncAndVisitNew} goes on. */
    private final Cursor unvisited = new Cursor();

    /** A place among the written pages: how many precede it, the lowest id that may follow, and the end of the preceding records. */
    private static final class Cursor {
        private int rank;
        private int pageId;
        private long position = PageFile.HEADER_LENGTH;
    }

    /**
     * Creates both files. The buffers must already hold the live and stored page sets.
     *
     * @param uncachedBytes called before each slice. It returns the length of a direct I/O write, or 0 to write through the OS page cache.
     */
    public PageFileWriter(
        final StorageIo io, final Path dir, final PageHeader header, final SnapshotBuffers buffers, final LongSupplier syncBytes,
        final IntSupplier uncachedBytes, final ParityWriter parity) {
        pagesParity = parity.of(PageFile.FILE_NAME);
        this.uncachedBytes = uncachedBytes;
        this.buffers = buffers;
        this.syncBytes = syncBytes;
        this.header = header;
        stored = header.isIncremental() ? buffers.stored() : buffers.live();
        final Path file = dir.resolve(PageFile.FILE_NAME);
        pages = io.open(file, OpenMode.CREATE_NEW);
        try {
            index = io.open(dir.resolve(PageIndex.FILE_NAME), OpenMode.CREATE_NEW);
        } catch (final RuntimeException e) {
            pages.close();
            throw e;
        }
        indexWriter = new CheckedBlocksWriter(index, parity.of(PageIndex.FILE_NAME), buffers.pageIndex());
    }

    /** Writes both file headers, and the bitmaps of live and stored pages. */
    public void begin() {
        final int crc = PageFile.encodeHeader(header, buffers.slice());
        pages.write(0, buffers.slice(), 0, PageFile.HEADER_LENGTH);
        pagesParity.add(0, buffers.slice(), 0, PageFile.HEADER_LENGTH);
        checksum = Checksums.fold(0, crc);
        PageIndex.writeHead(indexWriter, header, buffers.live(), header.isIncremental() ? stored : null);
        nextPage = stored.next(0);
    }

    /**
     * Starts recording the data that {@link #forEachSynced} needs. Call it before the first slice.
     *
     * @return the memory used, which the caller must close after the last slice and the last {@link #forEachSynced}.
     */
    public NativeBlock keepRecords() {
        records = new NativeBlock((long)stored.cardinality() * Long.BYTES);
        return records;
    }

    public boolean isComplete() {
        return nextPage >= header.pageCount();
    }

    /** Writes at most one buffer of pages, and returns the bytes written. */
    public int writeSlice(final PageProvider provider) {
        final int uncachedLength = uncachedBytes.getAsInt();
        final boolean isUncached = uncachedLength > 0;
        if (isUncached && uncachedSlice == null) {
            uncachedSlice = new UnsafeBuffer(NativeMemory.allocateForDirectIo(uncachedLength), 0, uncachedLength);
        }
        final UnsafeBuffer slice = isUncached ? uncachedSlice : buffers.slice();
        final int pageSize = header.pageSize();
        final long start = header.isDense() ? position : PageFile.position(nextPage, pageSize);
        // Direct I/O requires the data to have the same block alignment in memory as in the file.
        final int offset = isUncached ? (int)(start % BLOCK_LENGTH) : 0;
        final int capacity = (int)(isUncached ? Math.min(slice.capacity(), syncBytes.getAsLong()) : slice.capacity()) - offset;
        final int gapMax = Math.max(pageSize, GAP_BYTES_MAX);
        int length = 0;
        for (int count = 0; count < capacity / pageSize && !isComplete(); count++) {
            final long at = header.isDense() ? length : PageFile.position(nextPage, pageSize) - start;
            if (at + pageSize > capacity || at - length > gapMax) {
                break;
            }
            slice.setMemory(offset + length, (int)at - length, (byte)0);
            length = (int)at + append(provider, slice.addressOffset() + offset + at);
        }
        pagesParity.add(start, slice, offset, length);
        if (isUncached) {
            writeUncached(start, offset, length);
        } else {
            pages.write(start, slice, 0, length);
        }
        position = start + length;
        unsyncedBytes += length;
        if (unsyncedBytes >= syncBytes.getAsLong()) {
            sync();
        }
        return length;
    }

    private int append(final PageProvider provider, final long target) {
        final int entry = provider.copy(nextPage, target);
        final int crc = Checksums.of(target, PageRecord.length(entry));
        checksum = Checksums.fold(checksum, crc);
        indexWriter.putInt(crc);
        if (header.hasRecords()) {
            indexWriter.putInt(entry);
        }
        if (records != null) {
            UnsafeApi.putLong(records.address() + (long)writtenPages * Long.BYTES, (long)crc << Integer.SIZE | Integer.toUnsignedLong(entry));
        }
        writtenPages++;
        nextPage = stored.next(nextPage + 1);
        return PageRecord.length(entry);
    }

    /** Writes whole blocks with direct I/O, and the partial blocks at either end through the OS page cache. */
    private void writeUncached(final long start, final int offset, final int length) {
        final int head = Math.min(length, -offset & BLOCK_LENGTH - 1);
        final int tail = (length - head) % BLOCK_LENGTH;
        if (head > 0) {
            pages.write(start, uncachedSlice, offset, head);
        }
        if (head + tail < length) {
            pages.writeUncached(start + head, uncachedSlice, offset + head, length - head - tail);
        }
        if (tail > 0) {
            pages.write(start + length - tail, uncachedSlice, offset + length - tail, tail);
        }
    }

    private void sync() {
        pages.force();
        unsyncedBytes = 0;
        syncedPages = writtenPages;
        syncedEndPage = nextPage;
    }

    /** Returns the set of pages that the finished file will hold. */
    public PageBitmap stored() {
        return stored;
    }

    /** Returns the id of the next page to be written. */
    public int nextPage() {
        return nextPage;
    }

    /** Returns the number of pages written so far. */
    public int writtenPages() {
        return writtenPages;
    }

    /** Returns the total length of the page records written so far. */
    public long recordBytes() {
        return header.isDense() ? position - PageFile.HEADER_LENGTH : (long)writtenPages * header.pageSize();
    }

    /** Returns the number of pages that have been written and fsynced. */
    public int syncedPages() {
        return syncedPages;
    }

    /** Returns true if the page belongs in this file but has not been fsynced yet. */
    public boolean isAhead(final int pageId) {
        return pageId >= syncedEndPage && stored.contains(pageId);
    }

    /** Visits each page that has been written and fsynced. */
    public void forEachSynced(final LocationConsumer consumer) {
        visitSynced(new Cursor(), consumer);
    }

    /** Fsyncs the written pages, and visits those that no earlier call has visited. */
    public void syncAndVisitNew(final LocationConsumer consumer) {
        if (syncedPages < writtenPages) {
            sync();
        }
        visitSynced(unvisited, consumer);
    }

    private void visitSynced(final Cursor cursor, final LocationConsumer consumer) {
        for (; cursor.rank < syncedPages; cursor.rank++) {
            final int page = stored.next(cursor.pageId);
            final long record = UnsafeApi.getLong(records.address() + (long)cursor.rank * Long.BYTES);
            final int entry = (int)record;
            final long place = PageRecord.location(header.isDense() ? cursor.position : PageFile.position(page, header.pageSize()), entry);
            consumer.onPage(page, place, (int)(record >>> Integer.SIZE));
            cursor.position += PageRecord.length(entry);
            cursor.pageId = page + 1;
        }
    }

    /** Completes, fsyncs and closes both files, and returns their names, lengths and checksums. */
    public List<StoredFile> finish() {
        final long length = header.isDense() ? position : PageFile.lengthBytes(header);
        if (pages.size() != length) {
            pages.truncate(length);
        }
        sync();
        pagesParity.end(length);
        indexWriter.finish();
        index.force();
        close();
        return List.of(
            new StoredFile(PageFile.FILE_NAME, length, checksum),
            new StoredFile(PageIndex.FILE_NAME, indexWriter.lengthBytes(), indexWriter.checksum()));
    }

    @Override
    public void close() {
        if (uncachedSlice != null) {
            NativeMemory.release(uncachedSlice.byteBuffer());
            uncachedSlice = null;
        }
        pages.close();
        index.close();
    }
}

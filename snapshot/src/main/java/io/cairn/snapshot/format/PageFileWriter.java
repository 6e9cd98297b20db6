package io.cairn.snapshot.format;

import io.cairn.wal.io.NativeMemory;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * Writes {@code pages.dat} and {@code pages.idx} side by side, a slice at a time, pages in ascending order of id. Pages that lie close together
 * go out in one write, and in a file that is not dense short gaps as zeros; long gaps become holes.
 *
 * <p>Owner: the Snapshotter.
 */
public final class PageFileWriter implements AutoCloseable {
    /** A gap is written as zeros up to this length and skipped from it on: one large write is cheaper than two with a seek between. */
    private static final int GAP_BYTES_MAX = 32 << 10;

    private final SnapshotBuffers buffers;
    private final IntSupplier uncachedBytes;
    private final PageHeader header;
    private final PageBitmap stored;
    private final LongSupplier forceBytes;
    private final StorageFile pages;
    private final StorageFile index;
    private final CheckedBlocksWriter indexWriter;
    private UnsafeBuffer uncachedSlice;
    private int checksum;
    private int nextPage;
    private int nextSlot;
    private long unforcedBytes;
    private int syncedPages;
    private int syncedEndPage;

    /** Told where a page is in the file. */
    @FunctionalInterface
    public interface SlotConsumer {
        /** @param rank the number of pages that were written before it. */
        void onPage(int pageId, int rank, int slot);
    }

    /**
     * Makes both files; the page sets must be in the buffers. A dense page file has no gaps, so it may overwrite an old one.
     *
     * @param uncachedBytes asked before each slice: 0 to write through the system's page cache, else the length of a write that bypasses it.
     */
    public PageFileWriter(
        final StorageIo io, final Path dir, final PageHeader header, final SnapshotBuffers buffers, final LongSupplier forceBytes,
        final IntSupplier uncachedBytes) {
        this.uncachedBytes = uncachedBytes;
        this.buffers = buffers;
        this.forceBytes = forceBytes;
        this.header = header;
        stored = header.isIncremental() ? buffers.stored() : buffers.live();
        final Path file = dir.resolve(PageFile.FILE_NAME);
        pages = io.open(file, header.isDense() && io.exists(file) ? OpenMode.READ_WRITE : OpenMode.CREATE_NEW);
        try {
            index = io.open(dir.resolve(PageIndex.FILE_NAME), OpenMode.CREATE_NEW);
        } catch (final RuntimeException e) {
            pages.close();
            throw e;
        }
        indexWriter = new CheckedBlocksWriter(index, buffers.pageIndex(), buffers.checksums());
    }

    /** Writes the headers and the page sets. */
    public void begin() {
        final int crc = PageFile.encodeHeader(header, buffers.slice());
        pages.write(0, buffers.slice(), 0, PageFile.HEADER_LENGTH);
        checksum = buffers.checksums().fold(0, crc);
        PageIndex.writeHead(indexWriter, header, buffers.live(), header.isIncremental() ? stored : null);
        nextPage = stored.next(0);
    }

    public boolean isComplete() {
        return nextPage >= header.pageCount();
    }

    /** Writes the next pages, at most a buffer of them; returns bytes written. */
    public int writeSlice(final PageProvider provider) {
        final int uncachedLength = uncachedBytes.getAsInt();
        final boolean isUncached = uncachedLength > 0;
        if (isUncached && uncachedSlice == null) {
            uncachedSlice = new UnsafeBuffer(NativeMemory.allocateForDirectIo(uncachedLength), 0, uncachedLength);
        }
        final UnsafeBuffer slice = isUncached ? uncachedSlice : buffers.slice();
        final int pageSize = header.pageSize();
        final int slots = (int)(isUncached ? Math.min(slice.capacity(), forceBytes.getAsLong()) : slice.capacity()) / pageSize;
        final int gapMax = Math.max(1, GAP_BYTES_MAX / pageSize);
        final boolean dense = header.isDense();
        final int firstSlot = dense ? nextSlot : nextPage;
        int endSlot = firstSlot;
        while (nextPage < header.pageCount()) {
            final int slot = dense ? nextSlot : nextPage;
            if (slot - firstSlot >= slots || slot - endSlot > gapMax) {
                break;
            }
            slice.setMemory((endSlot - firstSlot) * pageSize, (slot - endSlot) * pageSize, (byte)0);
            final int crc = provider.copy(nextPage, slice, (slot - firstSlot) * pageSize);
            checksum = buffers.checksums().fold(checksum, crc);
            indexWriter.putInt(crc);
            endSlot = slot + 1;
            nextSlot++;
            nextPage = stored.next(nextPage + 1);
        }
        final int length = (endSlot - firstSlot) * pageSize;
        if (length > 0) {
            if (isUncached) {
                pages.writeUncached(PageFile.position(firstSlot, pageSize), slice, 0, length);
            } else {
                pages.write(PageFile.position(firstSlot, pageSize), slice, 0, length);
            }
            unforcedBytes += length;
            if (unforcedBytes >= forceBytes.getAsLong()) {
                sync();
            }
        }
        return length;
    }

    private void sync() {
        pages.force();
        unforcedBytes = 0;
        syncedPages = nextSlot;
        syncedEndPage = nextPage;
    }

    /** The pages that the file is to hold. */
    public PageBitmap stored() {
        return stored;
    }

    /** The first of them that is not written yet. */
    public int nextPage() {
        return nextPage;
    }

    /** How many of them are written and fsynced. */
    public int syncedPages() {
        return syncedPages;
    }

    /** Whether a page belongs into the file and is not fsynced yet. */
    public boolean isAhead(final int pageId) {
        return pageId >= syncedEndPage && stored.contains(pageId);
    }

    /** Gives the pages that are written and fsynced. */
    public void forEachSynced(final SlotConsumer consumer) {
        for (int rank = 0, page = stored.next(0); rank < syncedPages; rank++, page = stored.next(page + 1)) {
            consumer.onPage(page, rank, header.isDense() ? rank : page);
        }
    }

    /** Ends both files and forces them; returns what they must be from now on. */
    public List<StoredFile> finish() {
        final long length = PageFile.lengthBytes(header);
        if (pages.size() != length) {
            pages.truncate(length);
        }
        sync();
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

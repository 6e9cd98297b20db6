package io.cairn.snapshot.chain;

import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.BufferUtil;
import org.agrona.CloseHelper;
import org.agrona.UnsafeApi;

import java.nio.ByteBuffer;
import java.util.function.LongConsumer;

/** Verifies the pages of one snapshot without loading them into an arena. Damage is added to the snapshot's findings. */
public final class PageCheck implements AutoCloseable {
    private static final int READ_LENGTH = 1 << 20;

    private final ChainElement element;
    private final StoredPages pages;
    private final LongConsumer pace;
    private final ByteBuffer memory;
    private final int windowLength;
    private final boolean checksGaps;
    private RecordReader reader;
    /** The id after the last page that was checked. */
    private int slot;
    private boolean isDone;

    /** @param readLength the size of each read, or 0 to read only the given pages. */
    private PageCheck(final ChainElement element, final StoredPages pages, final int readLength, final LongConsumer pace) {
        this.element = element;
        this.pages = pages;
        this.pace = pace;
        final int pageSize = element.header().pageSize();
        final int length = RecordReader.bufferLength(element, readLength);
        memory = NativeMemory.allocate(length + pageSize);
        windowLength = readLength == 0 ? Math.max(1, Math.min(pageSize, PageRecord.length(pages.location()))) : length;
        checksGaps = readLength > 0 && !element.header().isDense();
    }

    /**
     * Begins to verify every byte after the header, which must belong to a checksummed page or be zero. It skips the pages with ids below
     * {@code firstPage}. {@code pace} is told of each read.
     */
    public static PageCheck ofPagesFrom(final ChainElement element, final int firstPage, final LongConsumer pace) {
        if (element.header().hasRecords()) {
            element.checkRecords();
        }
        element.assign(element.index().stored().copy());
        final PageCheck check = new PageCheck(element, new StoredPages(element, firstPage, element.header().pageCount()), READ_LENGTH, pace);
        check.slot = firstPage;
        return check;
    }

    /** Reads and checks one stored page. */
    public static void checkPage(final ChainElement element, final int page) {
        if (element.index().stored().contains(page)) {
            if (!element.assigned().contains(page)) {
                element.assign(element.index().stored().copy());
            }
            try (PageCheck check = new PageCheck(element, new StoredPages(element, page, page + 1), 0, bytes -> { })) {
                check.checkSlice();
            }
        }
    }

    /** Checks about a mebibyte of pages. Returns false, and does nothing, once all are checked or the file has proved unreadable. */
    public boolean checkSlice() {
        if (isDone) {
            return false;
        }
        final int pageSize = element.header().pageSize();
        try {
            if (reader == null) {
                reader = new RecordReader(element, memory.slice(0, windowLength), false, pace);
            }
            for (int left = READ_LENGTH / pageSize; left > 0 && pages.isOnPage(); left--, pages.advance()) {
                checkZeroUpTo(pages.page());
                reader.readPage(pages, BufferUtil.address(memory) + memory.capacity() - pageSize);
                slot = pages.page() + 1;
            }
            isDone = !pages.isOnPage();
            if (isDone) {
                checkZeroUpTo(element.header().pageCount());
            }
        } catch (final StorageException e) {
            isDone = true;
            RecordReader.onReadFailed(element, pages, e);
        }
        return true;
    }

    /** Checks that the slots of free pages are zero, as a full snapshot of format 1 requires. */
    private void checkZeroUpTo(final int end) {
        for (int page = slot; checksGaps && page < end; page++) {
            long position = firstNonZero(page);
            if (position >= 0 && reader.beginRepairs()) {
                position = firstNonZero(page);
            }
            if (position >= 0) {
                element.findings().add(PageFile.FILE_NAME, position, page, "a byte of a page that is not live is not zero");
            }
        }
    }

    /** Returns the position of the first byte in a page's slot that is not zero, or -1. */
    private long firstNonZero(final int page) {
        final int pageSize = element.header().pageSize();
        final long position = PageFile.position(page, pageSize);
        final long address = reader.bytes(position, pageSize);
        for (int i = 0; i < pageSize; i += Long.BYTES) {
            final long word = UnsafeApi.getLong(address + i);
            if (word != 0) {
                return position + i + Long.numberOfTrailingZeros(word) / Byte.SIZE;
            }
        }
        return -1;
    }

    @Override
    public void close() {
        CloseHelper.close(reader);
        NativeMemory.release(memory);
    }

    /** Checks that every live page that the snapshot does not store itself is live in its base. */
    public static void checkInherited(final ChainElement element, final PageIndex base) {
        final PageBitmap live = element.index().readLive();
        final PageBitmap inherited = base.readLive();
        for (int page = live.next(0); page < live.pageCount(); page = live.next(page + 1)) {
            if (!element.index().stored().contains(page) && !inherited.contains(page)) {
                element.findings().add(
                    PageIndex.FILE_NAME, PageHeader.LENGTH, page, "the page is live, not stored here, and not live in the base");
                return;
            }
        }
    }
}

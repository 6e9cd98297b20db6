package io.cairn.snapshot.chain;

import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.wal.io.NativeMemory;
import io.cairn.wal.io.StorageException;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;

import java.nio.ByteBuffer;
import java.util.function.LongConsumer;

/** Verifies the pages of one snapshot without loading them into an arena. Damage is added to the snapshot's findings. */
public final class PageCheck {
    private static final int READ_LENGTH = 1 << 20;

    private PageCheck() {
    }

    /** Verifies every byte after the header: each must belong to a checksummed page or be zero. Calls {@code pace} with the length of each read. */
    public static void checkPages(final ChainElement element, final LongConsumer pace) {
        if (element.header().hasRecords()) {
            element.checkRecords();
        }
        element.assign(element.index().stored().copy());
        check(element, new StoredPages(element, 0, element.header().pageCount()), READ_LENGTH, pace);
    }

    /** Reads and checks one stored page. */
    public static void checkPage(final ChainElement element, final int page) {
        if (element.index().stored().contains(page)) {
            if (!element.assigned().contains(page)) {
                element.assign(element.index().stored().copy());
            }
            check(element, new StoredPages(element, page, page + 1), 0, bytes -> { });
        }
    }

    /** @param readLength the size of each read, or 0 to read only the given pages. */
    private static void check(final ChainElement element, final StoredPages pages, final int readLength, final LongConsumer pace) {
        final int pageSize = element.header().pageSize();
        final int length = RecordReader.bufferLength(element, readLength);
        final ByteBuffer memory = NativeMemory.allocate(length + pageSize);
        final int window = readLength == 0 ? Math.max(1, Math.min(pageSize, PageRecord.length(pages.location()))) : length;
        final boolean checksGaps = readLength > 0 && !element.header().isDense();
        try (RecordReader reader = new RecordReader(element, memory.slice(0, window), false, pace)) {
            int slot = 0;
            for (; pages.isOnPage(); slot = pages.page() + 1, pages.advance()) {
                checkZero(element, reader, slot, checksGaps ? pages.page() : 0);
                reader.readPage(pages, BufferUtil.address(memory) + length);
            }
            checkZero(element, reader, slot, checksGaps ? element.header().pageCount() : 0);
        } catch (final StorageException e) {
            RecordReader.onReadFailed(element, pages, e);
        } finally {
            NativeMemory.release(memory);
        }
    }

    /** Checks that the slots of free pages are zero, as a full snapshot of format 1 requires. */
    private static void checkZero(final ChainElement element, final RecordReader reader, final int from, final int to) {
        final int pageSize = element.header().pageSize();
        for (int page = from; page < to; page++) {
            final long position = PageFile.position(page, pageSize);
            final long address = reader.bytes(position, pageSize);
            for (int i = 0; i < pageSize; i += Long.BYTES) {
                final long word = UnsafeApi.getLong(address + i);
                if (word != 0) {
                    element.findings().add(PageFile.FILE_NAME, position + i + Long.numberOfTrailingZeros(word) / Byte.SIZE, page,
                        "a byte of a page that is not live is not zero");
                    break;
                }
            }
        }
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

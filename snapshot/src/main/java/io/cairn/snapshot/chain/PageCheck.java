package io.cairn.snapshot.chain;

import io.cairn.fsm.page.PageDescriptor;
import io.cairn.snapshot.format.Checksums;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.wal.io.NativeMemory;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.function.LongConsumer;

/** Checks the pages of one snapshot to the last byte, without an arena. What is wrong goes to the element's findings. */
public final class PageCheck {
    private static final int READ_LENGTH = 1 << 20;

    private PageCheck() {
    }

    /** Every byte behind the header: a stored page's, which its checksum covers, or zero. The pace is told the length of every read. */
    public static void checkPages(final ChainElement element, final LongConsumer pace) {
        element.assign(element.index().stored().copy());
        final Findings findings = element.findings();
        final PageHeader header = element.header();
        final int pageSize = header.pageSize();
        final int slots = header.isDense() ? header.storedPages() : header.pageCount();
        final int slotsMax = READ_LENGTH / pageSize;
        final StoredPages pages = new StoredPages(element, 0, header.pageCount());
        final ByteBuffer memory = NativeMemory.allocate(READ_LENGTH);
        final UnsafeBuffer buffer = new UnsafeBuffer(memory);
        try (StorageFile file = element.openPages()) {
            for (int first = 0; first < slots; first += slotsMax) {
                final int count = Math.min(slotsMax, slots - first);
                FileBytes.readFully(file, PageFile.position(first, pageSize), buffer, 0, count * pageSize);
                for (int i = 0; i < count; i++) {
                    final int offset = i * pageSize;
                    final long position = PageFile.position(first + i, pageSize);
                    if (pages.isThere() && pages.slot() == first + i) {
                        final int computed = Checksums.of(buffer, offset, pageSize);
                        if (computed != pages.checksum()) {
                            findings.addChecksum(PageFile.FILE_NAME, position, pages.page(), pageSize, computed, pages.checksum());
                        }
                        pages.advance();
                    } else {
                        checkZero(buffer, offset, pageSize, position, first + i, findings);
                    }
                }
                pace.accept((long)count * pageSize);
            }
        } finally {
            NativeMemory.release(memory);
        }
    }

    /** Reads and checks one stored page. */
    public static void checkPage(final ChainElement element, final int page) {
        final PageBitmap stored = element.index().stored();
        if (page < 0 || page >= stored.pageCount() || !stored.contains(page)) {
            return;
        }
        final int pageSize = element.header().pageSize();
        final int rank = stored.rank(page);
        final long position = PageFile.position(element.slot(page, rank), pageSize);
        final ByteBuffer memory = NativeMemory.allocate(pageSize);
        final UnsafeBuffer buffer = new UnsafeBuffer(memory);
        try (StorageFile file = element.openPages()) {
            FileBytes.readFully(file, position, buffer, 0, pageSize);
            final int computed = Checksums.of(buffer, 0, pageSize);
            final int statedId = PageDescriptor.pageId(buffer.addressOffset());
            if (computed != element.index().checksum(rank)) {
                element.findings().addChecksum(PageFile.FILE_NAME, position, page, pageSize, computed, element.index().checksum(rank));
            } else if (statedId != page) {
                element.findings().add(PageFile.FILE_NAME, position, page, "it says it is page " + statedId);
            }
        } catch (final StorageException e) {
            element.onReadFailed(position, page, e);
        } finally {
            NativeMemory.release(memory);
        }
    }

    private static void checkZero(
        final UnsafeBuffer buffer, final int offset, final int length, final long position, final int page, final Findings findings) {
        for (int i = 0; i < length; i += Long.BYTES) {
            if (buffer.getLong(offset + i) != 0) {
                int at = i;
                while (buffer.getByte(offset + at) == 0) {
                    at++;
                }
                findings.add(PageFile.FILE_NAME, position + at, page, "a byte of a page that is not live is not zero");
                return;
            }
        }
    }

    /** Pages that are live but not stored must be live in the base. */
    public static void checkInherited(final ChainElement element, final PageIndex base) {
        final PageBitmap live = element.index().live();
        for (int page = live.next(0); page < live.pageCount(); page = live.next(page + 1)) {
            if (!element.index().stored().contains(page) && !base.live().contains(page)) {
                element.findings().add(
                    PageIndex.FILE_NAME, PageHeader.LENGTH, page, "the page is live, not stored here, and not live in the base");
                return;
            }
        }
    }
}

package io.cairn.snapshot.chain;

import io.cairn.snapshot.format.Checksums;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageDecoder;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.snapshot.format.StoredFile;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * The page files of one snapshot of a chain, opened for reading: header, length and index checked, and which of its pages the top of the chain
 * takes from here.
 *
 * <p>Owner: one thread; read-only once {@link #assign} has been called.
 */
public final class ChainElement implements AutoCloseable {
    private final StorageIo io;
    private final Path dir;
    private final PageHeader header;
    private final PageIndex index;
    private final Findings findings;
    private final long lengthBytes;
    private final PageBitmap assigned = new PageBitmap();
    private final int checksum;
    private boolean isClosed;

    private ChainElement(final StorageIo io, final Path dir, final SnapshotLayout layout, final PageIndex index, final Findings findings) {
        this.io = io;
        this.dir = dir;
        header = layout.header();
        lengthBytes = layout.file(PageFile.FILE_NAME, findings).lengthBytes();
        checksum = layout.file(PageFile.FILE_NAME, findings).checksum();
        this.index = index;
        this.findings = findings;
    }

    /** Opens and checks everything but the pages themselves; null if the findings say why not. They take what is wrong with the pages later. */
    public static ChainElement open(final StorageIo io, final Path dir, final SnapshotLayout layout, final Findings findings) {
        final long before = findings.total();
        PageIndex index = null;
        boolean isIntact = false;
        try {
            index = PageIndex.load(io, dir, layout, findings);
            if (index != null) {
                checkPageFile(io, dir, layout, index, findings);
                isIntact = findings.total() == before;
            }
        } catch (final StorageException e) {
            findings.add(String.valueOf(e.path() == null ? "" : e.path().getFileName()), 0, -1, FileBytes.requireDamage(io, dir, e));
        } finally {
            if (index != null && !isIntact) {
                index.close();
            }
        }
        return isIntact ? new ChainElement(io, dir, layout, index, findings) : null;
    }

    private static void checkPageFile(
        final StorageIo io, final Path dir, final SnapshotLayout layout, final PageIndex index, final Findings findings) {
        final StoredFile file = layout.file(PageFile.FILE_NAME, findings);
        if (file == null) {
            return;
        }
        final PageHeader header = layout.header();
        final long length = header.hasRecords() ? Math.max(PageFile.HEADER_LENGTH, file.lengthBytes()) : PageFile.lengthBytes(header);
        try (StorageFile pages = io.open(dir.resolve(PageFile.FILE_NAME), OpenMode.READ)) {
            if (pages.size() != length || file.lengthBytes() != length) {
                findings.add(PageFile.FILE_NAME, Math.min(pages.size(), length), -1, "the file has " + pages.size() + " bytes, the manifest says " +
                    file.lengthBytes() + " and its pages need " + length);
                return;
            }
            final ByteBuffer memory = ByteBuffer.allocateDirect(PageFile.HEADER_LENGTH);
            final UnsafeBuffer block = new UnsafeBuffer(memory);
            FileBytes.readFully(pages, 0, block, 0, PageFile.HEADER_LENGTH);
            final long before = findings.total();
            PageFile.checkHeader(block, header, findings);
            BufferUtil.free(memory);
            // From format 3 on this is left to a verification, so that opening takes no time per page.
            if (findings.total() == before && !header.hasRecords()) {
                checkFold(header, index, file.checksum(), findings);
            }
        }
    }

    private static void checkFold(final PageHeader header, final PageIndex index, final int stated, final Findings findings) {
        final Checksums checksums = new Checksums();
        int folded = checksums.fold(0, PageFile.headerChecksum(header));
        for (int rank = 0; rank < index.stored().cardinality(); rank++) {
            folded = checksums.fold(folded, index.checksum(rank));
        }
        if (folded != stated) {
            findings.add(PageIndex.FILE_NAME, 0, -1, "its page checksums fold to " + Checksums.hex(folded) + ", the manifest says " +
                Checksums.hex(stated) + " for " + PageFile.FILE_NAME + ": files of two snapshots are mixed");
        }
    }

    /** Checks that the records of the index make up exactly the page file of the manifest. */
    void checkRecords() {
        final long needed = PageFile.HEADER_LENGTH + index.lengthBytes(0, header.storedPages());
        if (needed != lengthBytes) {
            findings.add(PageFile.FILE_NAME, Math.min(needed, lengthBytes), -1, "the file has " + lengthBytes + " bytes, its pages need " + needed);
        } else {
            checkFold(header, index, checksum, findings);
        }
    }

    /** Takes every remaining page that is stored here, and removes it from what remains. */
    void assign(final PageBitmap remaining) {
        assigned.reset(header.pageCount());
        assigned.takeFrom(remaining, index.stored());
    }

    /** Where the pages are that the chain takes from here. The caller closes the result. */
    public PagePlaces places() {
        if (header.hasRecords()) {
            PageDecoder.prepare();
        }
        return new PagePlaces(assigned, index.share());
    }

    public StorageFile openPages() {
        return io.open(dir.resolve(PageFile.FILE_NAME), OpenMode.READ);
    }

    /** Records a failed read of the page file if it shows damage, and throws it otherwise. */
    public void onReadFailed(final long position, final int page, final StorageException failure) {
        findings.add(PageFile.FILE_NAME, position, page, FileBytes.requireDamage(io, dir, failure));
    }

    PageHeader header() {
        return header;
    }

    /** What is wrong with this snapshot. */
    public Findings findings() {
        return findings;
    }

    public PageIndex index() {
        return index;
    }

    /** Pages that the top of the chain takes from here. */
    PageBitmap assigned() {
        return assigned;
    }

    /** Of the page file. */
    long lengthBytes() {
        return lengthBytes;
    }

    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            index.close();
        }
    }
}

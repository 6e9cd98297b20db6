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
import io.cairn.snapshot.parity.RepairingFile;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * One snapshot of a chain, opened for reading with its header, file length and page index verified. It also records which live pages the chain reads
 * from this snapshot. Not thread-safe until {@link #assign} has been called, and read-only afterwards.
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

    /**
     * Opens a snapshot and verifies everything except the pages. Returns null if it is damaged. Damage found now or later is added to
     * {@code findings}.
     */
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
        FileBytes.readVerified(io, dir, PageFile.FILE_NAME, findings, (pages, found) -> {
            checkPageFile(pages, file, layout.header(), index, found);
            return null;
        });
    }

    private static void checkPageFile(
        final StorageFile pages, final StoredFile file, final PageHeader header, final PageIndex index, final Findings findings) {
        final long length = header.hasRecords() ? Math.max(PageFile.HEADER_LENGTH, file.lengthBytes()) : PageFile.lengthBytes(header);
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
        // From format 3 on, only a full verification checks the combined checksum, so that opening does no per-page work.
        if (findings.total() == before && !header.hasRecords()) {
            checkFileChecksum(header, index, file.checksum(), findings);
        }
    }

    private static void checkFileChecksum(final PageHeader header, final PageIndex index, final int stated, final Findings findings) {
        int folded = Checksums.fold(0, PageFile.headerChecksum(header));
        for (int rank = 0; rank < index.stored().cardinality(); rank++) {
            folded = Checksums.fold(folded, index.checksum(rank));
        }
        if (folded != stated) {
            findings.add(PageIndex.FILE_NAME, 0, -1, "its page checksums fold to " + Checksums.hex(folded) + ", the manifest says " +
                Checksums.hex(stated) + " for " + PageFile.FILE_NAME + ": files of two snapshots are mixed");
        }
    }

    /** Checks that the records in the page index add up to the length and checksum that the manifest gives for the page file. */
    void checkRecords() {
        final long needed = PageFile.HEADER_LENGTH + index.lengthBytes(0, header.storedPages());
        if (needed != lengthBytes) {
            findings.add(PageFile.FILE_NAME, Math.min(needed, lengthBytes), -1, "the file has " + lengthBytes + " bytes, its pages need " + needed);
        } else {
            checkFileChecksum(header, index, checksum, findings);
        }
    }

    /** Moves the pages that this snapshot stores from {@code remaining} to its own assigned set. */
    void assign(final PageBitmap remaining) {
        assigned.reset(header.pageCount());
        assigned.moveFrom(remaining, index.stored());
    }

    /** Returns the file locations of the pages assigned to this snapshot. The caller must close the result. */
    public StoredLocations locations() {
        if (header.hasRecords()) {
            PageDecoder.prepare();
        }
        return new StoredLocations(assigned, index.retain());
    }

    /** Returns what a reader needs to repair the page file, or null if it must not. */
    public RepairingFile.Origin origin() {
        return findings.origin(io, dir, PageFile.FILE_NAME);
    }

    public StorageFile openPages() {
        return io.open(dir.resolve(PageFile.FILE_NAME), OpenMode.READ);
    }

    /** Records a failed read of the page file as a finding if it indicates damage, and rethrows it otherwise. */
    public void onReadFailed(final long position, final int page, final StorageException failure) {
        findings.add(PageFile.FILE_NAME, position, page, FileBytes.requireDamage(io, dir, failure));
    }

    PageHeader header() {
        return header;
    }

    /** Returns the damage found in this snapshot. */
    public Findings findings() {
        return findings;
    }

    public PageIndex index() {
        return index;
    }

    /** Returns the live pages that the chain reads from this snapshot. */
    PageBitmap assigned() {
        return assigned;
    }

    /** Returns the length of the page file. */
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

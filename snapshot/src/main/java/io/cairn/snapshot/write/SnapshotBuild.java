package io.cairn.snapshot.write;

import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotParity;
import io.cairn.snapshot.directory.Publication;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.MachineFileWriter;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageFileWriter;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageProvider;
import io.cairn.snapshot.format.SnapshotBuffers;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.snapshot.parity.ParityWriter;
import io.cairn.snapshot.plan.DiskUse;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes the files of one local snapshot (pages, then the state machine's files) and commits them through a {@link Publication}. Runs on the
 * Snapshotter.
 */
public final class SnapshotBuild {
    private static final long UNCACHED_BYTES_MIN = 32L << 20;
    /** The size of a direct I/O write. Each one waits for the device, so it must be large. */
    private static final int UNCACHED_WRITE_BYTES = 4 << 20;
    /** A smaller direct I/O write, for when page cache misses use the same device and queue behind each write. */
    private static final int SHARED_WRITE_BYTES = 1 << 20;

    private final SnapshotContext context;
    private final StorageIo io;
    private final SnapshotBuffers buffers;
    private final SnapshotManifest.Builder manifest;
    private final Publication publication;
    private final long contentBytes;
    private final List<SnapshotFile> files = new ArrayList<>();
    private PageFileWriter pages;
    private MachineSink machine;
    private ParityWriter parity;

    /**
     * The manifest's page image and base must be set, and the buffers must hold the live and stored page sets.
     *
     * @param manifest counts the bytes of the live pages that stay in older files; the build adds those that it writes.
     * @param contentBytes the estimated size of the page records.
     */
    public SnapshotBuild(
        final SnapshotContext context, final SnapshotBuffers buffers, final SnapshotManifest.Builder manifest, final long contentBytes) {
        this.contentBytes = contentBytes;
        this.context = context;
        this.buffers = buffers;
        this.manifest = manifest;
        io = context.storageIo();
        publication = new Publication(io, context.dir(), name());
    }

    /** Returns an upper bound on the size of the headers, the page index and the manifest. */
    public static long overheadBytes(final int pageCount, final int storedPages) {
        return PageFile.HEADER_LENGTH + storedPages * 8L + pageCount / 4L + 8192L;
    }

    /** Returns about what the header and the bitmaps take in a snapshot of any size. */
    public static long fixedBytes(final int pageCount) {
        return 2L * PageFile.HEADER_LENGTH + pageCount / 4L;
    }

    /** Throws before anything is written if the snapshot would use up the disk's reserved free space. */
    public static void checkSpace(final SnapshotContext context, final long neededBytes) {
        checkSpace(context, neededBytes, context.usableBytes());
    }

    private static void checkSpace(final SnapshotContext context, final long neededBytes, final long usable) {
        if (usable < neededBytes + context.spaceReserveBytes()) {
            throw new StorageException(StorageException.Kind.NO_SPACE, context.dir(), "a snapshot of " + neededBytes + " bytes does not fit into " +
                usable + " usable bytes while " + context.spaceReserveBytes() + " are kept free: make room");
        }
    }

    /** Returns the free space that the snapshot needs beyond its pages and their parity. */
    long bytesBesidePages(final long machineBytes) {
        final long bytes = overheadBytes(manifest.pages.pageCount(), manifest.pages.storedPages()) + machineBytes;
        return context.spaceReserveBytes() + DiskUse.withParity(bytes) + SnapshotParity.fixedBytes(io, bytes);
    }

    /** Creates the temporary directory and the page files. */
    public void open() {
        open(0);
    }

    /** @param freedBytes the space that the volume gains while the pages are written. */
    void open(final long freedBytes) {
        final long overheadBytes = overheadBytes(manifest.pages.pageCount(), manifest.pages.storedPages());
        final long parityBytes = ParityLayout.of(io).bytesFor(PageFile.FILE_NAME, contentBytes + overheadBytes);
        checkSpace(context, contentBytes + overheadBytes + parityBytes, context.usableBytes(freedBytes));
        publication.open();
        final PageHeader header = manifest.header();
        final Path dir = publication.directory();
        parity = new ParityWriter(io, dir);
        pages = new PageFileWriter(io, dir, header, buffers, context::syncIntervalBytes, this::uncachedBytes, parity);
        pages.begin();
        machine = new MachineSink(context, dir, new MachineFileWriter(io, dir, header, buffers, context.syncIntervalBytes(), parity));
    }

    /**
     * Returns the write size for direct I/O, or 0 to write through the OS page cache, which costs a copy, an allocation and a release per page. That
     * cost is wasted if the state is so large that the OS evicts the pages before they are read. A state that fits its own cache rereads them only
     * after a restart, so it also uses direct I/O under heavy load.
     */
    private int uncachedBytes() {
        final long liveBytes = (long)manifest.pages.livePages() * manifest.pages.pageSize();
        if (exceedsSystemCache(context, liveBytes)) {
            return SHARED_WRITE_BYTES;
        }
        final boolean isWorthIt = context.isUnthrottled() && context.allStatesBytes(liveBytes) < context.cacheBytes() &&
            contentBytes >= UNCACHED_BYTES_MIN;
        return isWorthIt ? UNCACHED_WRITE_BYTES : 0;
    }

    static boolean exceedsSystemCache(final SnapshotContext context, final long liveBytes) {
        return context.allStatesBytes(liveBytes) > context.memoryBytes() / 2;
    }

    String name() {
        return SnapshotNames.of(manifest.index, manifest.term, manifest.createdMs);
    }

    PageFileWriter pages() {
        return pages;
    }

    /** Opens the page file for reading while the snapshot is still unpublished. */
    StorageFile openPages() {
        return io.open(publication.directory().resolve(PageFile.FILE_NAME), OpenMode.READ);
    }

    /** Writes the next slice of pages. Returns the bytes written, or -1 once all pages are written and fsynced. */
    public int pagesSlice(final PageProvider provider) {
        if (pages.isComplete()) {
            manifest.liveRecordBytes += pages.recordBytes();
            pages.finish().forEach(file -> files.add(SnapshotFile.unshared(file)));
            return -1;
        }
        return pages.writeSlice(provider);
    }

    /** Returns the sink for the state machine's own files. */
    public MachineSink machine() {
        return machine;
    }

    /** Finishes the state machine's files and publishes the snapshot. */
    public SnapshotManifest publish() {
        machine.finish(files);
        manifest.files = files;
        final SnapshotManifest published = manifest.build();
        publication.publish(SnapshotParity.finish(parity, published));
        return published;
    }

    /** Closes all files and deletes what was written. */
    public void discard() {
        // The files are being discarded, so a failed close must not prevent deleting the directory.
        CloseHelper.quietCloseAll(pages, machine, parity);
        publication.discard();
    }
}

package io.cairn.snapshot;

import io.cairn.snapshot.directory.Publication;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.MachineFileWriter;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageFileWriter;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageProvider;
import io.cairn.snapshot.format.SnapshotBuffers;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * One snapshot that is written here, from pages and a machine's files to its {@link Publication}.
 *
 * <p>Owner: the Snapshotter.
 */
final class SnapshotBuild {
    private static final long UNCACHED_BYTES_MIN = 32L << 20;
    /** A write that bypasses the system's cache waits for the device, so it has to be large. */
    private static final int UNCACHED_WRITE_BYTES = 4 << 20;
    /** Where page misses use the same device, they wait for such a write. */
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

    /**
     * A build of the manifest's name. Its page image and base must be known, and the page sets be in the buffers.
     *
     * @param manifest     with the bytes of the live pages that stay in older files; those written here are added.
     * @param contentBytes the estimated size of the records.
     */
    SnapshotBuild(final SnapshotContext context, final SnapshotBuffers buffers, final SnapshotManifest.Builder manifest, final long contentBytes) {
        this.contentBytes = contentBytes;
        this.context = context;
        this.buffers = buffers;
        this.manifest = manifest;
        io = context.storageIo();
        publication = new Publication(io, context.dir(), name());
    }

    /** The most that headers, the index and the manifest take. */
    static long overheadBytes(final int pageCount, final int storedPages) {
        return PageFile.HEADER_LENGTH + storedPages * 8L + pageCount / 4L + 8192L;
    }

    /** Refuses before anything is written what would take the last bytes of the disk. */
    static void checkSpace(final SnapshotContext context, final long neededBytes) {
        final long usable = context.storageIo().usableSpaceBytes(context.dir());
        if (usable < neededBytes + context.spaceReserveBytes()) {
            throw new StorageException(StorageException.Kind.NO_SPACE, context.dir(), "a snapshot of " + neededBytes + " bytes does not fit into " +
                usable + " usable bytes while " + context.spaceReserveBytes() + " are kept free: make room");
        }
    }

    /** Makes the directory and begins the page files. */
    void open() {
        checkSpace(context, contentBytes + overheadBytes(manifest.pages.pageCount(), manifest.pages.storedPages()));
        publication.open();
        final PageHeader header = manifest.header();
        final Path dir = publication.directory();
        pages = new PageFileWriter(io, dir, header, buffers, context::syncIntervalBytes, this::uncachedBytes);
        pages.begin();
        machine = new MachineSink(context, dir, new MachineFileWriter(io, dir, header, buffers, context.syncIntervalBytes()));
    }

    /**
     * The system's page cache costs a copy, an allocation and a release for each page. That is wasted on a state so large that the system would
     * evict the pages before anybody reads them. A state that fits its own cache needs them only after a restart, so it skips the cache under load.
     */
    private int uncachedBytes() {
        final long liveBytes = (long)manifest.pages.livePages() * manifest.pages.pageSize();
        if (exceedsSystemCache(context, liveBytes)) {
            return SHARED_WRITE_BYTES;
        }
        final boolean isWorthIt = context.isUnthrottled() && liveBytes < context.cacheBytes() && contentBytes >= UNCACHED_BYTES_MIN;
        return isWorthIt ? UNCACHED_WRITE_BYTES : 0;
    }

    static boolean exceedsSystemCache(final SnapshotContext context, final long liveBytes) {
        return liveBytes > context.memoryBytes() / 2;
    }

    String name() {
        return SnapshotNames.of(manifest.index, manifest.term, manifest.createdMs);
    }

    PageFileWriter pages() {
        return pages;
    }

    /** Opens the page file for reading, before the publication. */
    StorageFile openPages() {
        return io.open(publication.directory().resolve(PageFile.FILE_NAME), OpenMode.READ);
    }

    /** Writes the next pages; returns bytes, or −1 when all are written and forced. */
    int pagesSlice(final PageProvider provider) {
        if (pages.isComplete()) {
            manifest.liveRecordBytes += pages.recordBytes();
            pages.finish().forEach(file -> files.add(SnapshotFile.own(file)));
            return -1;
        }
        return pages.writeSlice(provider);
    }

    /** Takes the machine's own files. */
    MachineSink machine() {
        return machine;
    }

    /** Ends the machine's files and publishes. */
    SnapshotManifest publish() {
        machine.finish(files);
        manifest.files = files;
        final SnapshotManifest published = manifest.build();
        publication.publish(ManifestText.renderBounded(published));
        return published;
    }

    /** Closes everything and removes what was written. */
    void discard() {
        try {
            if (pages != null) {
                pages.close();
            }
            if (machine != null) {
                machine.close();
            }
        } catch (final RuntimeException ignore) {
            // The files are given up; what counts is that the directory goes.
        }
        publication.discard();
    }
}

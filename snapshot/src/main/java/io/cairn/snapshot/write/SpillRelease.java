package io.cairn.snapshot.write;

import io.cairn.snapshot.cache.CachedPages;
import io.cairn.snapshot.cache.PageLocations.UnpublishedFile;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.format.PageFileWriter;
import io.cairn.snapshot.plan.DiskUse;

/**
 * Hands the space of the spill file to a snapshot that needs it, so that a changed page takes disk space once, as it was reserved. After each slice,
 * the stored pages are read from the snapshot's file instead, and the spill file shrinks by their slots. Runs on the Snapshotter.
 *
 * <p>A crash loses nothing, because recovery reads neither file. If the snapshot fails, its deleted file stays open for those pages, and takes space
 * until a later snapshot has stored them. So nothing is released if the snapshot fits anyway, or might not fit even then.
 */
final class SpillRelease {
    private final SnapshotContext context;
    private final CachedPages cached;
    private final long otherBytes;
    private boolean hasBegun;

    /** @param otherBytes the space that the snapshot needs beyond its pages. */
    SpillRelease(final SnapshotContext context, final CachedPages cached, final long otherBytes) {
        this.context = context;
        this.cached = cached;
        this.otherBytes = otherBytes;
    }

    /** Returns the space that a snapshot with at most this many bytes of pages left can expect from the spill file. */
    long expectedBytes(final long bytesLeftMax) {
        final long fileBytes = cached.spillFileBytes();
        final boolean suffices = fileBytes > 0 && freeBytes() >= bytesLeftMax - fileBytes;
        return hasBegun || suffices ? fileBytes : 0;
    }

    /** Call it before each slice. Returns true if it has freed some space; then call it again first. */
    boolean doWork(final PageFileWriter pages, final UnpublishedFile file, final long bytesLeftMax) {
        if (expectedBytes(bytesLeftMax) == 0 || freeBytes() >= DiskUse.withParity(bytesLeftMax) + otherBytes) {
            return false;
        }
        hasBegun = true;
        pages.syncAndVisitNew((pageId, place, checksum) -> cached.onSynced(pageId, file, place, checksum, true));
        return cached.shrinkSpillFile();
    }

    /** Ignores {@code disk.max}, which does not count the spill file. */
    private long freeBytes() {
        return context.storageIo().usableSpaceBytes(context.dir());
    }
}

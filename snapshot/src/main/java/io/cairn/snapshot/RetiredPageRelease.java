package io.cairn.snapshot;

import io.cairn.memory.NativeBlock;
import io.cairn.snapshot.cache.CachedPages;
import io.cairn.snapshot.cache.PageLocations.UnpublishedFile;
import io.cairn.snapshot.format.PageFileWriter;

/**
 * Frees the memory of old page versions while their snapshot is still being written. A page that changes during a snapshot exists twice. Once the
 * old version is in the fsynced part of the snapshot's file, whoever still pins it can read it from there.
 *
 * <p>Owner: the Snapshotter, while the snapshot's root is pinned.
 */
final class RetiredPageRelease implements AutoCloseable {
    /** Each pass scans the page table, so there are only so many, and only where old versions are more than a small share of it. */
    private static final int PASSES_MAX = 32;
    private static final int SHARE_MIN = 16;

    private final CachedPages cached;
    private final PageFileWriter pages;
    private final UnpublishedFile file;
    private final NativeBlock records;
    private int passedPages;

    RetiredPageRelease(final CachedPages cached, final SnapshotBuild build) {
        this.cached = cached;
        pages = build.pages();
        records = pages.keepRecords();
        file = new UnpublishedFile(build.name(), build::openPages);
    }

    void onPageWritten(final int pageId) {
        cached.onWritten(pageId);
    }

    /** After each slice. */
    void doWork() {
        final int synced = pages.syncedPages();
        final int stored = pages.stored().cardinality();
        final boolean isDue = synced > passedPages && (synced == stored || synced - passedPages >= stored / PASSES_MAX);
        if (isDue && cached.retiredPages() * SHARE_MIN >= pages.stored().pageCount()) {
            passedPages = synced;
            pages.forEachSynced((pageId, place, checksum) -> cached.onSynced(pageId, file, place, checksum));
            cached.evictRetired(pageId -> !pages.isAhead(pageId));
        }
    }

    @Override
    public void close() {
        records.close();
    }
}

package io.cairn.snapshot.write;

import io.cairn.memory.NativeBlock;
import io.cairn.snapshot.cache.CachedPages;
import io.cairn.snapshot.cache.PageLocations.UnpublishedFile;
import io.cairn.snapshot.format.PageFileWriter;

/**
 * Frees old page versions while their snapshot is still being written. A page that changes during a snapshot is in memory twice. Once the old version
 * is in the fsynced part of the snapshot file, it can be evicted and read back from there. Runs on the Snapshotter while the snapshot's root is
 * pinned.
 */
final class RetiredPageRelease implements AutoCloseable {
    /**
     * Each pass scans the whole page table, so the number of passes is limited, and a pass runs only if at least 1 / SHARE_MIN of the pages are old
     * versions.
     */
    private static final int PASSES_MAX = 32;
    private static final int SHARE_MIN = 16;

    private final CachedPages cached;
    private final PageFileWriter pages;
    private final UnpublishedFile file;
    private final NativeBlock records;
    private int pagesAtLastPass;

    RetiredPageRelease(final CachedPages cached, final SnapshotBuild build) {
        this.cached = cached;
        pages = build.pages();
        records = pages.keepRecords();
        file = new UnpublishedFile(build.name(), build::openPages);
    }

    UnpublishedFile file() {
        return file;
    }

    void onPageWritten(final int pageId) {
        cached.onWritten(pageId);
    }

    /** Evicts the old versions that have been fsynced, if a pass is due. Call it after each slice of the snapshot. */
    void doWork() {
        final int synced = pages.syncedPages();
        final int stored = pages.stored().cardinality();
        final boolean isDue = synced > pagesAtLastPass && (synced == stored || synced - pagesAtLastPass >= stored / PASSES_MAX);
        if (isDue && cached.retiredPages() * SHARE_MIN >= pages.stored().pageCount()) {
            pagesAtLastPass = synced;
            pages.forEachSynced((pageId, place, checksum) -> cached.onSynced(pageId, file, place, checksum, false));
            cached.evictRetired(pageId -> !pages.isAhead(pageId));
        }
    }

    @Override
    public void close() {
        records.close();
    }
}

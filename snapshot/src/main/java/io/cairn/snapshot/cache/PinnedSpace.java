package io.cairn.snapshot.cache;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Measures the disk space that an arena's views keep in use: the pages that are dead in the newest snapshot but still readable, and the deleted
 * files that are still open. Runs on the snapshot store's thread.
 */
public final class PinnedSpace {
    private final Predicate<String> isRemoved;
    private final List<OpenFile> files = new ArrayList<>();
    private long scannedChanges = -1;
    private long scannedNs;
    private long pinnedBytes;
    private boolean isFreeing;

    /** @param isRemoved tells whether the snapshot of the given name has been deleted. */
    public PinnedSpace(final Predicate<String> isRemoved) {
        this.isRemoved = isRemoved;
    }

    /**
     * Returns the stored size of the dead pages that views need. Cleaning their files frees nothing.
     *
     * @param hasViews false if no view is open, so that every deleted file is about to be closed.
     */
    public long measure(final CachedPages pages, final boolean hasViews, final long liveStoredBytes, final long nowNs) {
        // A snapshot renews the page locations. Between snapshots they can only overstate what is held.
        if (pinnedBytes > 0 && pages.changeCount() != scannedChanges && Math.abs(nowNs - scannedNs) >= RemovedFiles.intervalNs(pages)) {
            scannedChanges = pages.changeCount();
            scannedNs = nowNs;
            pages.closeUnneededFiles();
        }
        files.clear();
        pages.locations().addFilesTo(files);
        long locatedBytes = 0;
        isFreeing = false;
        for (int i = 0; i < files.size(); i++) {
            final OpenFile file = files.get(i);
            locatedBytes += file.neededBytes;
            final boolean mayCloseSoon = !hasViews || file.isCopyTarget || file.checkCount < RemovedFiles.CHECKS_BEFORE_COPY;
            isFreeing |= isDeleted(file) && mayCloseSoon;
        }
        pinnedBytes = hasViews ? Math.max(0, locatedBytes - liveStoredBytes) : 0;
        isFreeing |= pinnedBytes > 0 && pages.changeCount() != scannedChanges;
        return pinnedBytes;
    }

    /** Returns the size of the deleted files that the arena keeps open. */
    public long deletedOpenBytes(final CachedPages pages) {
        files.clear();
        pages.locations().addFilesTo(files);
        long bytes = 0;
        for (int i = 0; i < files.size(); i++) {
            bytes += isDeleted(files.get(i)) ? files.get(i).file.size() : 0;
        }
        return bytes;
    }

    private boolean isDeleted(final OpenFile file) {
        return file.kind == OpenFile.Kind.SCRATCH || isRemoved.test(file.snapshot);
    }

    /** Returns true if a file is about to be closed or copied, or if the result of {@link #measure} may be about to fall. */
    public boolean isFreeing() {
        return isFreeing;
    }
}

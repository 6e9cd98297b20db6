package io.cairn.snapshot.cache;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Bounds the files that one arena keeps open after their snapshots were removed.
 * <p>
 * Cleaning moves a page from file to file while it is live, so the pages that a pinned root keeps end up in every file written since. Once such files
 * take more than twice what is needed of them, a {@link ScratchCopy} empties those that are less than half needed. Each copy thus frees at least
 * twice what it writes. If there are too many files, it also empties the smallest. Scratch files count as removed files themselves.
 * <p>
 * Owner: the thread of the snapshot store.
 */
public final class RemovedFiles {
    public static final int FILES_MAX = 16;
    /** A check scans the page table, so a large arena is checked less often. */
    private static final long INTERVAL_NS_PER_PAGE = 500;
    private static final long INTERVAL_MIN_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long INTERVAL_MAX_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(5);
    /** A file that cannot be read stays open until its pages are freed. */
    private static final int FAILED_COPIES_MAX = 3;

    private final CachedPages pages;
    private final Store store;
    private final List<OpenFile> removed = new ArrayList<>();
    private ScratchCopy copy;
    private long seenChanges = -1;
    private long checkedNs;
    private boolean hasFailed;
    private long failedNs;

    /** What the snapshot store provides. */
    public interface Store {
        /** Whether the files of a snapshot are deleted, so that closing them frees their space. */
        boolean isRemoved(String snapshot);

        /** The most that a scratch file may take now. */
        long roomBytes();

        int sliceBytes();

        /** A new file without a name. */
        StorageFile createScratch(long lengthBytes);

        void onWritten(long bytes);

        void onError(String message);
    }

    public RemovedFiles(final CachedPages pages, final Store store) {
        this.pages = pages;
        this.store = store;
    }

    /** A check if one is due, and a slice of a copy. @return the amount of work done. */
    public int doWork(final long nowNs) {
        try {
            final long intervalNs = Math.max(INTERVAL_MIN_NS, Math.min(INTERVAL_MAX_NS, pages.pageCount() * INTERVAL_NS_PER_PAGE));
            if (Math.abs(nowNs - checkedNs) >= intervalNs) {
                checkedNs = nowNs;
                hasFailed &= Math.abs(nowNs - failedNs) < RETRY_NS;
                check();
            }
            return copy == null ? 0 : copySlice();
        } catch (final StorageException ex) {
            hasFailed = true;
            failedNs = nowNs;
            if (ex.kind() != StorageException.Kind.NO_SPACE && !pages.isClosed()) {
                store.onError("pages of open views could not be copied, so removed snapshots keep their space for now: " + ex.getMessage());
            }
            endCopy();
            return 1;
        }
    }

    /** Closes the removed files whose pages were freed. */
    public void closeUnneeded() {
        findRemoved();
        final long changes = pages.changeCount();
        if (!removed.isEmpty() && changes != seenChanges) {
            seenChanges = changes;
            pages.forgetUnneeded();
            findRemoved();
        }
    }

    private void findRemoved() {
        removed.clear();
        pages.locations().addFilesTo(removed);
        for (int i = removed.size() - 1; i >= 0; i--) {
            final OpenFile file = removed.get(i);
            if (file.kind != OpenFile.Kind.SCRATCH && !store.isRemoved(file.snapshot)) {
                removed.remove(i);
            }
        }
    }

    private void check() {
        closeUnneeded();
        long spareBytes = 0;
        for (int i = removed.size() - 1; i >= 0; i--) {
            final OpenFile file = removed.get(i);
            if (file.lengthBytes < 0) {
                // It waits for the next check: its pages may be unpinned already, and only not freed yet.
                file.lengthBytes = file.file.size();
                removed.remove(i);
            } else if (file.failedCopies >= FAILED_COPIES_MAX) {
                removed.remove(i);
            } else {
                spareBytes += 2 * file.neededBytes - file.lengthBytes;
            }
        }
        if (copy == null && !hasFailed && (spareBytes < 0 || removed.size() > FILES_MAX)) {
            beginCopy();
        }
    }

    private void beginCopy() {
        // Where room is short, what frees the most for each byte copied goes first, and makes room for the rest.
        final List<OpenFile> wanted = new ArrayList<>(removed.stream().filter(RemovedFiles::isSparse)
            .sorted(Comparator.comparingDouble(file -> (double)file.neededBytes / file.lengthBytes)).toList());
        if (removed.size() > FILES_MAX) {
            removed.stream().filter(file -> !isSparse(file)).sorted(Comparator.comparingLong(file -> -file.neededBytes))
                .skip(FILES_MAX / 2).forEach(wanted::add);
        }
        final long roomBytes = store.roomBytes();
        final List<OpenFile> sources = new ArrayList<>();
        long lengthBytes = 0;
        for (final OpenFile file : wanted) {
            if (lengthBytes + file.neededBytes <= roomBytes) {
                lengthBytes += file.neededBytes;
                sources.add(file);
            }
        }
        if (sources.size() > 1 || sources.size() == 1 && isSparse(sources.get(0))) {
            copy = new ScratchCopy(pages, sources, store.createScratch(lengthBytes), store.sliceBytes());
        }
    }

    private static boolean isSparse(final OpenFile file) {
        return 2 * file.neededBytes < file.lengthBytes;
    }

    private int copySlice() {
        store.onWritten(copy.copySlice());
        if (copy.isDone()) {
            endCopy();
        }
        return 1;
    }

    private void endCopy() {
        final ScratchCopy ended = copy;
        copy = null;
        if (ended != null) {
            ended.close();
        }
    }
}

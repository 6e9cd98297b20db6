package io.cairn.snapshot.cache;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Limits the number and size of the files that one arena keeps open after their snapshots were deleted.
 *
 * <p>Cleaning moves live pages from file to file, so the old page versions of a pinned root end up spread over many files. Once these files take more
 * than twice the bytes that are needed from them, a {@link ScratchCopy} empties those that are less than half needed. Each copy therefore frees at
 * least twice what it writes. If there are too many files, it also empties the smallest. Scratch files are subject to the same rules.
 *
 * <p>Runs on the snapshot store's thread.
 *
 * <p>A copy needs space beyond these limits, and takes at most half of the free space. Since it frees more than it writes, {@code snapshot.rate} does
 * not apply.
 */
public final class RemovedFiles {
    public static final int FILES_MAX = 16;

    /** The first check of a deleted file only notes it, and the second may start to copy it. */
    static final int CHECKS_BEFORE_COPY = 2;
    /** A check scans the page table, so a large arena is checked less often. */
    private static final long INTERVAL_NS_PER_PAGE = 500;
    private static final long INTERVAL_MIN_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long INTERVAL_MAX_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(5);
    /** After this many failed copies, a file is left open until its pages are freed. */
    private static final int FAILED_COPIES_MAX = 3;

    private final CachedPages pages;
    private final Store store;
    private final List<OpenFile> removed = new ArrayList<>();
    private ScratchCopy copy;
    private long seenChanges = -1;
    private long checkedNs;
    private boolean hasFailed;
    private long failedNs;

    /** The services that this class needs from the snapshot store. */
    public interface Store {
        /** Returns true if the snapshot's files have been deleted, so that closing them frees disk space. */
        boolean isRemoved(String snapshot);

        /** Returns the disk space currently available for a scratch file. */
        long availableBytes();

        int sliceBytes();

        /** Creates an unlinked temporary file. */
        StorageFile createScratch(long lengthBytes);

        void onWritten(long bytes);

        void onError(String message);
    }

    public RemovedFiles(final CachedPages pages, final Store store) {
        this.pages = pages;
        this.store = store;
    }

    /** Checks the open files if that is due, and copies one slice if a copy is running. Returns the amount of work done. */
    public int doWork(final long nowNs) {
        try {
            if (Math.abs(nowNs - checkedNs) >= intervalNs(pages)) {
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

    static long intervalNs(final CachedPages pages) {
        return Math.max(INTERVAL_MIN_NS, Math.min(INTERVAL_MAX_NS, pages.pageCount() * INTERVAL_NS_PER_PAGE));
    }

    /** Closes the deleted files whose pages have all been freed. */
    public void closeUnneeded() {
        findRemoved();
        final long changes = pages.changeCount();
        if (!removed.isEmpty() && changes != seenChanges) {
            seenChanges = changes;
            pages.closeUnneededFiles();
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
            file.checkCount = Math.min(CHECKS_BEFORE_COPY, file.checkCount + 1);
            if (file.lengthBytes < 0) {
                // Skip a newly deleted file until the next check, because its pages may be unpinned already and about to be freed.
                file.lengthBytes = file.file.size();
                removed.remove(i);
            } else if (file.failedCopies >= FAILED_COPIES_MAX) {
                removed.remove(i);
            } else {
                spareBytes += 2 * file.neededBytes - file.lengthBytes;
            }
        }
        final boolean isOverLimit = spareBytes < 0 || removed.size() > FILES_MAX;
        if (copy == null && !hasFailed && isOverLimit) {
            beginCopy();
        }
    }

    private void beginCopy() {
        // If space is short, start with the files that free the most per byte copied, which makes room for the rest.
        final List<OpenFile> wanted = new ArrayList<>(removed.stream().filter(RemovedFiles::isSparse)
            .sorted(Comparator.comparingDouble(file -> (double)file.neededBytes / file.lengthBytes)).toList());
        if (removed.size() > FILES_MAX) {
            removed.stream().filter(file -> !isSparse(file)).sorted(Comparator.comparingLong(file -> -file.neededBytes))
                .skip(FILES_MAX / 2).forEach(wanted::add);
        }
        final long roomBytes = store.availableBytes();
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

package io.cairn.snapshot.cache;

import io.cairn.wal.io.IoBudget;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Has the kernel read the page files of a restored arena ahead of the {@link CacheWarmer}. They were written past the OS page cache, and the warmer
 * needs processor time for each page, so on a busy machine misses would go to the device for seconds.
 *
 * <p>An fsync of the log would queue behind these reads. While the log is {@linkplain IoBudget#isLogLoaded loaded}, the prefetch therefore reads one
 * slice at a time, and pauses after each. The pauses are bounded, so it ends under any load.
 *
 * <p>This changes neither a file nor the cache. The store's thread requests and claims it, and any one thread then runs it.
 *
 * <p>It needs Linux, native code, background threads and live pages that fit in the cache. Files and pages together must fit in the available memory
 * of both the machine and the control group. The open does not wait for it. A read-only open does not prefetch, nor does a single command on a
 * directory, such as {@code cairn kv put}.
 */
public final class FilePrefetch {
    /** Linux cuts a request down to the device's read-ahead size, which is this by default. */
    private static final int REQUEST_LENGTH = 128 << 10;
    /** At most two windows are in flight, which bounds the device queue in front of a miss or the first fsync. */
    private static final int WINDOW_LENGTH = 2 << 20;

    private final CachedPages pages;
    private Supplier<IoBudget> logBudget = () -> null;
    private long liveBytes;
    private boolean isRequested;

    FilePrefetch(final CachedPages pages) {
        this.pages = pages;
    }

    /**
     * Notes that a restore has left this many bytes of pages on disk.
     *
     * @param budget is asked when the prefetch runs, because it is set after the first restore. It returns null if there are no commits to yield to.
     */
    public void request(final long bytes, final Supplier<IoBudget> budget) {
        logBudget = budget;
        liveBytes = bytes;
        isRequested = bytes > 2 * WINDOW_LENGTH && bytes <= pages.pool().capacityBytes();
    }

    /** Returns true, once, if there is something to prefetch. */
    boolean tryClaim() {
        final boolean wasRequested = isRequested;
        isRequested = false;
        return wasRequested;
    }

    /** Prefetches the files if they fit in {@code freeBytes} together with the pages that the warmer loads from them. Waits for the device. */
    void run(final long freeBytes, final BooleanSupplier isCancelled) {
        final List<OpenFile> files = new ArrayList<>();
        pages.locations().addFilesTo(files);
        long neededBytes = liveBytes;
        for (final OpenFile file : files) {
            neededBytes += sizeOf(file.file);
        }
        if (neededBytes <= freeBytes) {
            for (final OpenFile file : files) {
                prefetch(file.file, logBudget.get(), isCancelled);
            }
        }
    }

    private void prefetch(final StorageFile file, final IoBudget budget, final BooleanSupplier isCancelled) {
        final ByteBuffer oneByte = ByteBuffer.allocate(1);
        final long size = sizeOf(file);
        try {
            for (long start = 0; start < size; ) {
                final long startNs = System.nanoTime();
                final boolean isYielding = budget != null && budget.isLogLoaded(startNs);
                final long end = Math.min(size, start + (isYielding ? budget.sliceBytes() / REQUEST_LENGTH * REQUEST_LENGTH : WINDOW_LENGTH));
                if (!requestRange(file, start, end, isCancelled)) {
                    return;
                }
                // Reading the last byte of a range waits for it: for this slice, or else for the window before this one.
                if (isYielding) {
                    file.read(end - 1, oneByte.clear());
                    budget.pace(startNs);
                } else if (start > 0 && end < size) {
                    file.read(start - 1, oneByte.clear());
                }
                start = end;
            }
        } catch (final StorageException ex) {
            // The file was closed because no page needs it, or it has damage, which the reader of that page reports.
        }
    }

    /** Returns false if the prefetch is no longer wanted. */
    private boolean requestRange(final StorageFile file, final long start, final long end, final BooleanSupplier isCancelled) {
        for (long position = start; position < end; position += REQUEST_LENGTH) {
            if (!pages.mayMiss() || isCancelled.getAsBoolean()) {
                return false;
            }
            file.prefetch(position, (int)Math.min(REQUEST_LENGTH, end - position));
        }
        return true;
    }

    private static long sizeOf(final StorageFile file) {
        try {
            return file.size();
        } catch (final StorageException closed) {
            return 0;
        }
    }
}

package io.cairn.snapshot.cache;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Has the kernel read the page files of a restored arena ahead of the {@link CacheWarmer}. They were written past the OS page cache, and the warmer
 * needs processor time for each page, so on a busy machine misses would go to the device for seconds.
 *
 * <p>This changes neither a file nor the cache. The store's thread requests and claims it, and any one thread then runs it.
 *
 * <p>It needs Linux, native code, background threads and live pages that fit in the cache. Files and pages together must fit in the available memory
 * of both the machine and the control group. The open does not wait for it. A read-only open does not prefetch, nor does a single command on a
 * directory, such as {@code cairn kv put}.
 */
final class FilePrefetch {
    /** Linux cuts a request down to the device's read-ahead size, which is this by default. */
    private static final int REQUEST_LENGTH = 128 << 10;
    /** At most two windows are in flight, which bounds the device queue in front of a miss or an fsync. */
    private static final int WINDOW_LENGTH = 2 << 20;

    private final CachedPages pages;
    private long liveBytes;
    private boolean isRequested;

    FilePrefetch(final CachedPages pages) {
        this.pages = pages;
    }

    void request(final long bytes) {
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
                prefetch(file.file, isCancelled);
            }
        }
    }

    private void prefetch(final StorageFile file, final BooleanSupplier isCancelled) {
        final ByteBuffer oneByte = ByteBuffer.allocate(1);
        final long size = sizeOf(file);
        for (long position = 0; position < size && pages.mayMiss() && !isCancelled.getAsBoolean(); position += REQUEST_LENGTH) {
            try {
                if (position > WINDOW_LENGTH && position % WINDOW_LENGTH == 0) {
                    // Waits for the window before the last.
                    file.read(position - WINDOW_LENGTH - 1, oneByte.clear());
                }
                file.prefetch(position, (int)Math.min(REQUEST_LENGTH, size - position));
            } catch (final StorageException ex) {
                // The file was closed because no page needs it, or it has damage, which the reader of that page reports.
                return;
            }
        }
    }

    private static long sizeOf(final StorageFile file) {
        try {
            return file.size();
        } catch (final StorageException closed) {
            return 0;
        }
    }
}

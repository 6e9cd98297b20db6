package io.cairn.engine.readonly;

import io.cairn.engine.replay.LogReplay;
import io.cairn.threads.SharedTask;
import io.cairn.threads.Threads;
import io.cairn.wal.io.StorageException;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Closes a reader's deleted snapshot files when the writer needs their disk space, by the same rule as a backup. It runs in the background, because
 * the reader may be idle for days. The task ends once the reader and its last version are closed. Thread-safe.
 */
final class SpaceWatch implements AutoCloseable {
    private static final long INTERVAL_MIN_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long INTERVAL_MAX_NS = TimeUnit.SECONDS.toNanos(5);
    /** The next check comes before a writer of this speed, 2 GB a second, could fill the volume. */
    private static final long FILL_BYTES_PER_NS = 2;

    private final LogReplay replay;
    private final LongSupplier freeBytes;
    private final SharedTask task = new SharedTask("cairn-read-only", this::run, Threads::reportUncaught);
    private volatile boolean isClosed;

    /** @param freeBytes returns the free space on the volume of the snapshots. */
    SpaceWatch(final LogReplay replay, final LongSupplier freeBytes) {
        this.replay = replay;
        this.freeBytes = freeBytes;
    }

    void start() {
        task.start();
    }

    private long run() {
        final boolean wasClosed = isClosed;
        try {
            final boolean holdsFiles = replay.releaseFilesIfNeeded();
            if (!wasClosed) {
                return Math.max(INTERVAL_MIN_NS, Math.min(INTERVAL_MAX_NS, freeBytes.getAsLong() / FILL_BYTES_PER_NS));
            }
            if (!holdsFiles) {
                task.close();
            }
        } catch (final StorageException | OutOfMemoryError unknown) {
            // The reader has just closed a file, the directory is gone, or the heap is full. The next check sees which.
        }
        return INTERVAL_MIN_NS;
    }

    @Override
    public void close() {
        isClosed = true;
        task.wake();
    }
}

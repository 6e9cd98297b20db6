package io.cairn.engine.readonly;

import io.cairn.snapshot.cache.HeldFiles;
import io.cairn.snapshot.directory.HeldSpace;
import io.cairn.threads.Threads;
import io.cairn.wal.io.StorageException;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Closes a reader's deleted snapshot files when the writer needs their disk space, by the same rule as a backup. It has a thread of its own, because
 * the reader may be idle for days. The thread ends once the reader and its last version are closed. Thread-safe.
 */
final class SpaceWatch implements AutoCloseable {
    private static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Supplier<HeldFiles> files;
    private final Thread thread = Threads.daemon(this::run, "cairn-read-only");
    private volatile boolean isClosed;
    private volatile boolean hasReleased;

    /** @param files supplies those of the reader's present state. */
    SpaceWatch(final Supplier<HeldFiles> files) {
        this.files = files;
    }

    void start() {
        thread.start();
    }

    /** Returns true if files have been closed, so that a page which cannot be read is not damaged. */
    boolean hasReleased() {
        return hasReleased;
    }

    private void run() {
        while (!isClosed || !files.get().isEmpty()) {
            LockSupport.parkNanos(INTERVAL_NS);
            // A pending interrupt would end every later pause at once.
            Thread.interrupted();
            try {
                check(files.get());
            } catch (final StorageException unknown) {
                // The reader has just closed a file, or the directory is gone. The next check sees which.
            }
        }
    }

    private void check(final HeldFiles held) {
        final HeldSpace space = held.measure();
        if (space.isNeededByNode()) {
            hasReleased = true;
            held.release(space.deleted());
        }
    }

    @Override
    public void close() {
        isClosed = true;
        LockSupport.unpark(thread);
    }
}

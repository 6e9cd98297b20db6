package io.cairn.engine.readonly;

import io.cairn.engine.replay.LogReplay;
import io.cairn.threads.Threads;
import io.cairn.wal.io.StorageException;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Closes a reader's deleted snapshot files when the writer needs their disk space, by the same rule as a backup. It has a thread of its own, because
 * the reader may be idle for days. The thread ends once the reader and its last version are closed. Thread-safe.
 */
final class SpaceWatch implements AutoCloseable {
    private static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final LogReplay replay;
    private final Thread thread = Threads.daemon(this::run, "cairn-read-only");
    private volatile boolean isClosed;

    SpaceWatch(final LogReplay replay) {
        this.replay = replay;
    }

    void start() {
        thread.start();
    }

    private void run() {
        boolean holdsFiles = true;
        while (!isClosed || holdsFiles) {
            LockSupport.parkNanos(INTERVAL_NS);
            // A pending interrupt would end every later pause at once.
            Thread.interrupted();
            try {
                holdsFiles = replay.releaseFilesIfNeeded();
            } catch (final StorageException unknown) {
                // The reader has just closed a file, or the directory is gone. The next check sees which.
            }
        }
    }

    @Override
    public void close() {
        isClosed = true;
        LockSupport.unpark(thread);
    }
}

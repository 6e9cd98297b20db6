package io.cairn.wal.io;

import io.cairn.wal.platform.OperatingSystem;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;

/**
 * Repeats a rename or delete that Windows refuses because somebody else has the file or directory open for a moment: the thread that measures the
 * disk usage, a virus scanner or an indexer. A refused attempt has changed nothing. Any thread.
 */
final class SharingRetry {
    /** The pauses double, and add up to about two seconds. */
    private static final int RETRIES = 11;
    private static final long FIRST_PAUSE_NS = 1_000_000;

    /** A call to the operating system. */
    interface Change {
        void run() throws IOException;
    }

    private SharingRetry() {
    }

    static void run(final Change change) throws IOException {
        run(change, OperatingSystem.CURRENT.renamesFilesInUse() ? 0 : RETRIES, LockSupport::parkNanos);
    }

    static void run(final Change change, final int retries, final LongConsumer pauseNs) throws IOException {
        for (int attempt = 0; ; attempt++) {
            try {
                change.run();
                return;
            } catch (final FileSystemException failure) {
                // The JDK has no exception of its own for a sharing violation, and its text depends on the language.
                final boolean mayPass = failure.getClass() == FileSystemException.class || failure instanceof AccessDeniedException;
                if (!mayPass || attempt == retries) {
                    throw failure;
                }
                pauseNs.accept(FIRST_PAUSE_NS << attempt);
            }
        }
    }
}

package io.cairn.wal.io.disk;

import io.cairn.wal.platform.OperatingSystem;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.util.function.LongConsumer;

/**
 * Retries a rename or delete that Windows refuses because the file or directory is briefly open elsewhere, for example in the thread that measures
 * disk usage, a virus scanner or an indexer. A refused attempt changes nothing. Thread-safe.
 */
final class SharingRetry {
    /** The backoff doubles with each retry, and adds up to about two seconds. */
    private static final int RETRIES = 11;
    private static final long FIRST_PAUSE_NS = 1_000_000;

    /** The rename or delete to attempt. */
    interface Change {
        void run() throws IOException;
    }

    private SharingRetry() {
    }

    static void run(final Change change) throws IOException {
        run(change, OperatingSystem.CURRENT.renamesFilesInUse() ? 0 : RETRIES, ReadRetry::pause);
    }

    static void run(final Change change, final int retries, final LongConsumer pauseNs) throws IOException {
        for (int attempt = 0; ; attempt++) {
            try {
                change.run();
                return;
            } catch (final FileSystemException failure) {
                // Retry any generic file system error, because the JDK has no specific exception for a sharing violation and the message is
                // localised.
                final boolean mayPass = failure.getClass() == FileSystemException.class || failure instanceof AccessDeniedException;
                if (!mayPass || attempt == retries) {
                    throw failure;
                }
                pauseNs.accept(FIRST_PAUSE_NS << attempt);
            }
        }
    }
}

package io.cairn.wal;

import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/**
 * Changes the incarnation of a log that is not open.
 *
 * @hidden
 */
public final class LogIncarnation {
    private LogIncarnation() {
    }

    /**
     * Gives the log a new incarnation, so that its earlier votes and acknowledgements no longer count. The directory is locked during the call.
     *
     * @return the new incarnation.
     */
    public static long renew(final StorageIo storageIo, final Path dir) {
        final DirectoryLock held = LogFormat.lock(storageIo, dir);
        try {
            return LogIdentity.read(storageIo, dir).renew(storageIo, dir).incarnation();
        } finally {
            held.close();
        }
    }
}

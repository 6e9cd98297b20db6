package io.cairn.engine.sim;

import io.cairn.wal.WalContext;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.ScratchStorageIo;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/** The log on the simulated disk of a member that is down. */
final class StoredLog {
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final int RECORD_BYTES = 4 << 10;

    private StoredLog() {
    }

    /**
     * Opens a scratch copy. The engine that crashed cannot be asked: it may have stored a new first index without having updated its own.
     *
     * @return the index at which the log will begin after the next start.
     */
    static long firstIndex(final StorageIo disk, final Path dir) {
        if (!WriteAheadLog.isFormatted(disk, dir)) {
            return 1;
        }
        try (ScratchStorageIo scratch = new ScratchStorageIo(disk, dir)) {
            final WalContext context = new WalContext().dir(dir).storageIo(scratch).segmentBytes(SEGMENT_BYTES).recordBytesMax(RECORD_BYTES);
            try (WriteAheadLog log = new WriteAheadLog(context.preTouchPages(0).conclude())) {
                return log.firstIndex();
            }
        }
    }
}

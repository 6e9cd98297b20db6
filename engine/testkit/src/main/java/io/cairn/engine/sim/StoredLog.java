package io.cairn.engine.sim;

import io.cairn.wal.WalContext;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.ScratchStorageIo;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/** Inspects the log on the simulated disk of a stopped member. */
final class StoredLog {
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final int RECORD_BYTES = 4 << 10;

    private StoredLog() {
    }

    /**
     * Returns the first index that the log will have after the next start, by opening a scratch copy of it. The crashed engine's value may be stale,
     * because it persists a new first index before it updates its own.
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

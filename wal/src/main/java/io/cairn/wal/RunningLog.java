package io.cairn.wal;

import io.cairn.wal.io.StorageIo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Confirms the end that a {@link JudgedLog} has found in the log of a single node that may be running. It reads only the metadata, and never the
 * lock, so it does not know whether there is a writer.
 *
 * <p>The end may be too early, if the writer has zeroed a segment for reuse while it was scanned. The writer raises the first index before that, so
 * the metadata shows it afterwards.
 *
 * <p>The end may also be too late, because the page cache shows records before their fsync. The durable index cannot serve as the end instead: it is
 * written without an fsync, so after a power loss acknowledged entries lie above it. A running writer raises it within one fsync. If it does not, the
 * writer is dead or suspended, and the reader has to fsync the records itself. Recovery keeps every intact record.
 */
record RunningLog(StorageIo io, Path dir) {
    /** Far longer than an fsync, so that a reader leaves that to a writer which is running. */
    private static final long SYNC_WAIT_NS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(1);

    /**
     * Throws if entries that were appended before the judgement may follow its end unnoticed.
     *
     * @param durableIndex the durable index as it was before the judgement.
     */
    void checkEnd(final JudgedLog judged, final long durableIndex) {
        if (judged.refusal() != null) {
            return;
        }
        final boolean isCompacted = LogMetadata.read(io, dir).firstIndex() > Math.max(judged.firstIndex(), judged.lastIndex() + 1);
        if (isCompacted || judged.lastIndex() < durableIndex && judged.warnings().isEmpty()) {
            throw new WalException(
                WalException.Kind.USAGE, dir + ": the entries after " + judged.lastIndex() + " were removed while they were read; open it again");
        }
    }

    /** Returns true if the reader must fsync the entries up to an index, because the writer promises durability and has not done so in time. */
    boolean needsSync(final long index) {
        // No other process writes to a simulated disk meanwhile.
        final long deadlineNs = System.nanoTime() + (io.isSystem() ? SYNC_WAIT_NS : 0);
        while (true) {
            final LogMetadata metadata = LogMetadata.read(io, dir);
            if (metadata.durableIndex() >= index || metadata.acknowledgedBeforeSync()) {
                return false;
            }
            if (System.nanoTime() - deadlineNs >= 0) {
                return !isOnReadOnlyVolume();
            }
            LockSupport.parkNanos(POLL_NS);
        }
    }

    /** The file systems of images, such as SquashFS, have no fsync. */
    private boolean isOnReadOnlyVolume() {
        try {
            return io.isSystem() && Files.getFileStore(dir).isReadOnly();
        } catch (final IOException unknown) {
            return false;
        }
    }
}

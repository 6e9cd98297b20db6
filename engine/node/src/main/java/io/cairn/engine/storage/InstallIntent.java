package io.cairn.engine.storage;

import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.file.Path;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The file {@code install.intent}, which is made durable before a snapshot from another member is published. It records that the snapshot may be
 * ahead of the log. Without it, recovery must assume that a log which ends before the newest snapshot has lost entries.
 *
 * <pre>
 *  0 magic i64 | 8 index i64 | 16 term i64 | 24 CRC32C of all preceding bytes i32
 * </pre>
 *
 * <p>A snapshot chain is published oldest first, and each snapshot's intent replaces the previous one. If recovery finds an intent, and the newest
 * snapshot is at or before it but not in the log, that snapshot is either the intended one or an earlier one of its chain. Both are handled alike. An
 * intent therefore outlives an interrupted transfer, until the next installation or restart removes it. It has no effect as long as the log contains
 * the newest snapshot's last entry.
 *
 * <p>A crash after each step of an installation is recovered as follows:
 * <ol>
 * <li>The intent is written, fsynced and renamed, and the directory is fsynced. The snapshot is not published yet, so recovery removes the intent and
 * continues with the old state and log.</li>
 * <li>The snapshot is published. Recovery restores it, finds that the log lacks its last entry, resets the log to it, and removes the intent.</li>
 * <li>The log's own reset intent is durable. The log's recovery completes the reset; the rest is as in step 2, with nothing left to reset.</li>
 * <li>The log is reset. Recovery is as in step 3.</li>
 * <li>The intent is removed. The next start is an ordinary one.</li>
 * </ol>
 * If the snapshot turns out to be damaged in step 2, it is set aside and the node continues with its previous state, because the log is not touched
 * until the snapshot has been restored.
 *
 * @param index the last entry that the snapshot includes.
 * @param term the term of that entry.
 */
record InstallIntent(long index, long term) {
    private static final String FILE_NAME = "install.intent";
    private static final long MAGIC = 0x544E_4549_5243_4E43L;
    private static final int INDEX_OFFSET = 8;
    private static final int TERM_OFFSET = 16;
    private static final int LENGTH = 28;

    static void write(final StorageIo io, final Path dir, final InstallIntent intent) {
        final UnsafeBuffer buffer = new UnsafeBuffer(new byte[LENGTH]);
        buffer.putLong(INDEX_OFFSET, intent.index, LITTLE_ENDIAN);
        buffer.putLong(TERM_OFFSET, intent.term, LITTLE_ENDIAN);
        new SmallFile(io, dir, FILE_NAME).writeChecked(MAGIC, buffer);
    }

    /**
     * Returns the stored intent, or null if there is none. A damaged file is ignored; it cannot be a torn write, because the file is complete before
     * it is renamed.
     */
    static InstallIntent read(final StorageIo io, final Path dir) {
        final UnsafeBuffer buffer = new SmallFile(io, dir, FILE_NAME).readChecked(MAGIC, LENGTH);
        return buffer == null ? null : new InstallIntent(buffer.getLong(INDEX_OFFSET, LITTLE_ENDIAN), buffer.getLong(TERM_OFFSET, LITTLE_ENDIAN));
    }

    static void remove(final StorageIo io, final Path dir) {
        new SmallFile(io, dir, FILE_NAME).delete();
    }
}

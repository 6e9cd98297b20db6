package io.cairn.engine.node.backup;

import io.cairn.engine.client.EngineException;
import org.agrona.CloseHelper;

/**
 * Reads a range of consecutive entries from a backup's log files, and verifies each. Files that a running backup merges meanwhile are found again.
 * Not thread-safe.
 */
public final class ArchiveCursor implements AutoCloseable {
    private final LogArchive archive;
    private final long toIndex;
    /** The entry before the first that {@link #reader} is to deliver. */
    private LogPoint start;
    /** Null between two files. */
    private LogFile.Reader reader;

    public ArchiveCursor(final LogArchive archive, final LogPoint from, final long toIndex) {
        this.archive = archive;
        this.toIndex = toIndex;
        start = from;
    }

    /**
     * Moves to the next entry, or returns false after the one at {@code toIndex}.
     *
     * @throws EngineException if an entry is damaged or missing.
     */
    public boolean next() {
        if (reader != null && reader.isAtEnd()) {
            close();
        }
        if ((reader == null ? start.index() : reader.entry().index()) >= toIndex) {
            return false;
        }
        if (reader == null) {
            reader = archive.openAfter(start);
        }
        do {
            if (!reader.next()) {
                throw LogArchive.damageError(reader.file());
            }
        } while (reader.entry().index() <= start.index());
        return true;
    }

    public EntryCursor entry() {
        return reader.entry();
    }

    /** Returns the current entry, or the one before the range. */
    public LogPoint point() {
        return reader == null ? start : reader.entry().point();
    }

    @Override
    public void close() {
        start = point();
        CloseHelper.close(reader);
        reader = null;
    }
}

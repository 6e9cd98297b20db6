package io.cairn.wal;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Copies verified entries out of the log of a {@link LogStore}. Its idle cursors keep their places, so that reading in order needs no seeks.
 * Thread-safe, but the caller must keep the entries from being deleted meanwhile.
 */
final class StoreReader {
    private static final int IDLE_MAX = 16;
    private static final String REMEDY = "delete the entry with deleteBefore or deleteFrom before you close the store";

    private final Path dir;
    private final WriteAheadLog log;
    /** The cursor that has been idle for longest comes first. */
    private final List<LogCursor> idle = new ArrayList<>();

    StoreReader(final Path dir, final WriteAheadLog log) {
        this.dir = dir;
        this.log = log;
    }

    byte[] copy(final long index) {
        final LogCursor cursor = take(index);
        try {
            return copyNext(cursor, index);
        } finally {
            giveBack(cursor);
        }
    }

    List<byte[]> copyRange(final long from, final long to, final long bytesMax) {
        final List<byte[]> entries = new ArrayList<>();
        final LogCursor cursor = take(from);
        try {
            long bytes = 0;
            for (long index = from; index <= to && bytes <= bytesMax; index++) {
                final byte[] entry = copyNext(cursor, index);
                bytes += entry.length;
                if (bytes <= bytesMax || index == from) {
                    entries.add(entry);
                }
            }
            return entries;
        } finally {
            giveBack(cursor);
        }
    }

    private byte[] copyNext(final LogCursor cursor, final long index) {
        if (cursor.nextIndex() != index || !moveOn(cursor)) {
            throw new WalException(WalException.Kind.IO, dir + ": entry " + index + " is gone after a deletion that failed; open the store again");
        }
        if (!cursor.verifyRecord()) {
            final String location = cursor.location();
            // The record's length may be wrong too, so the next entry is looked up anew.
            cursor.release();
            throw new WalException(WalException.Kind.CORRUPT, location + ": the record of index " + index + " is damaged", REMEDY);
        }
        return cursor.copyPayload();
    }

    private static boolean moveOn(final LogCursor cursor) {
        try {
            return cursor.next();
        } catch (final WalException failure) {
            throw failure.withRemedyForDamage(REMEDY);
        }
    }

    private LogCursor take(final long index) {
        final LogCursor found = poll(index);
        final LogCursor cursor = found == null ? log.newCursor().readCopies() : found;
        if (cursor.nextIndex() != index) {
            cursor.seek(index);
        }
        return cursor;
    }

    private synchronized LogCursor poll(final long index) {
        for (int i = idle.size() - 1; i >= 0; i--) {
            if (idle.get(i).nextIndex() == index) {
                return idle.remove(i);
            }
        }
        return idle.size() < IDLE_MAX ? null : idle.remove(0);
    }

    private synchronized void giveBack(final LogCursor cursor) {
        idle.add(cursor);
        if (idle.size() > IDLE_MAX) {
            idle.remove(0).close();
        }
    }

    /** Unpins the segments of the idle cursors. */
    synchronized void releaseCursors() {
        for (final LogCursor cursor : idle) {
            cursor.release();
        }
    }
}

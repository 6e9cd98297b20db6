package io.cairn.wal;

import java.util.Arrays;

/**
 * Tracks the open cursors of a log, so that a segment is not unmapped or recycled while a cursor has it pinned. Thread-safe.
 *
 * <p>A cursor publishes its pin and then checks whether the segment is retired. The retiring thread marks the segment as retired and then checks for
 * pins. All four accesses are volatile, so at least one thread sees the other's write, and memory is never unmapped under a reader.
 */
final class CursorRegistry {
    /** The open cursors. The array is replaced under the monitor and never modified, so readers need no lock. */
    private volatile LogCursor[] cursors = new LogCursor[0];

    synchronized void add(final LogCursor cursor) {
        final LogCursor[] grown = Arrays.copyOf(cursors, cursors.length + 1);
        grown[cursors.length] = cursor;
        cursors = grown;
    }

    synchronized void remove(final LogCursor cursor) {
        final LogCursor[] before = cursors;
        for (int i = 0; i < before.length; i++) {
            if (before[i] == cursor) {
                final LogCursor[] fewer = Arrays.copyOf(before, before.length - 1);
                if (i < fewer.length) {
                    fewer[i] = before[before.length - 1];
                }
                cursors = fewer;
                return;
            }
        }
    }

    boolean isPinned(final Segment segment) {
        for (final LogCursor cursor : cursors) {
            if (cursor.pinned() == segment) {
                return true;
            }
        }
        return false;
    }

    /** Returns true if any cursor has a segment pinned and is positioned at or above {@code index}. */
    boolean isAnyAtOrAbove(final long index) {
        for (final LogCursor cursor : cursors) {
            if (cursor.pinned() != null && cursor.currentIndex() >= index) {
                return true;
            }
        }
        return false;
    }

    /** Tells every cursor that entries have been removed from the end of the log, or all of them. */
    void onEntriesRemoved() {
        for (final LogCursor cursor : cursors) {
            cursor.onEntriesRemoved();
        }
    }

    /** Closes every cursor, because the segments are about to be unmapped. */
    void closeAll() {
        for (final LogCursor cursor : cursors) {
            cursor.close();
        }
    }

    long firstUnreadIndex() {
        long index = Long.MAX_VALUE;
        for (final LogCursor cursor : cursors) {
            if (cursor.pinned() != null) {
                index = Math.min(index, cursor.currentIndex() + 1);
            }
        }
        return index;
    }

    /** Prefetches the log pages that the cursors will read next, and returns the work count. Runs on the allocator thread. */
    int prefetch() {
        int work = 0;
        for (final LogCursor cursor : cursors) {
            work += cursor.prefetch();
        }
        return work;
    }
}

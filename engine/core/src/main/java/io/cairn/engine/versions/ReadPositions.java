package io.cairn.engine.versions;

import io.cairn.engine.client.StreamPosition;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Remembers the positions of the last states whose bare index this process has given to the application: those of iterators, read views and
 * exports. A stream that starts after such an index is checked like one from the position.
 *
 * <p>A position names its history, so one list serves all engines and clients. Thread-safe.
 */
public final class ReadPositions {
    private static final int COUNT_MAX = 256;
    /** Oldest first. Guarded by the class's monitor. */
    private static final Deque<StreamPosition> POSITIONS = new ArrayDeque<>(COUNT_MAX);

    private ReadPositions() {
    }

    /** @param position null if the state has none. */
    public static synchronized void add(final StreamPosition position) {
        if (position != null && !position.equals(POSITIONS.peekLast())) {
            if (POSITIONS.size() == COUNT_MAX) {
                POSITIONS.removeFirst();
            }
            POSITIONS.addLast(position);
        }
    }

    /** Returns the position, or null if no such state was read. If a power loss has given the index two terms, it returns the undone one. */
    public static synchronized StreamPosition find(final long historyId, final long index) {
        return POSITIONS.stream().filter(position -> position.historyId() == historyId && position.index() == index).findFirst().orElse(null);
    }
}

package io.cairn.fsm.state;

import java.util.Arrays;

/**
 * Maps log indexes to the epochs that were frozen at those indexes. The changes since a log entry can then be found from the epochs of the current
 * pages, without keeping the old state pinned. Owned by the Applier thread.
 *
 * <p>The history is bounded. When it is full, every second record in the older half is dropped, so it reaches far back with decreasing resolution. A
 * coarser record can only make the set of changed pages larger; it never hides a change.
 */
public final class EpochHistory {
    /** The maximum number of (index, epoch) records. */
    static final int CAPACITY = 1_024;

    private final long[] indexes = new long[CAPACITY];
    private final long[] epochs = new long[CAPACITY];
    private int count;

    /** Creates an empty history. */
    public EpochHistory() {
    }

    /** Discards all records. Call this when the state is replaced, because the new state's epochs are unrelated. */
    public void clear() {
        count = 0;
    }

    /**
     * Records that the state was frozen.
     *
     * @param index the last log entry in the frozen state; must not be less than in the previous call.
     * @param epoch the epoch of the frozen root; must be greater than in the previous call.
     */
    public void add(final long index, final long epoch) {
        if (count > 0 && (index < indexes[count - 1] || epoch <= epochs[count - 1])) {
            throw new IllegalArgumentException("entry " + index + " in epoch " + epoch + " after entry " + indexes[count - 1] + " in epoch " +
                epochs[count - 1]);
        }
        if (count > 0 && index == indexes[count - 1]) {
            epochs[count - 1] = epoch;
            return;
        }
        if (count == CAPACITY) {
            downsample();
        }
        indexes[count] = index;
        epochs[count] = epoch;
        count++;
    }

    private void downsample() {
        int kept = 0;
        for (int i = 0; i < count; i++) {
            if (i >= CAPACITY / 2 || i % 2 == 0) {
                indexes[kept] = indexes[i];
                epochs[kept] = epochs[i];
                kept++;
            }
        }
        count = kept;
    }

    /**
     * Returns the last recorded epoch that was frozen at or before a log index, or 0 if there is none. Every change after that index is in a page
     * with a later epoch.
     */
    public long epochAt(final long index) {
        final int at = floorPosition(index);
        return at < 0 ? 0 : epochs[at];
    }

    /** Returns the log index at which the epoch from {@link #epochAt} was frozen, which is at most {@code index}, or -1 if there is none. */
    public long indexAt(final long index) {
        final int at = floorPosition(index);
        return at < 0 ? -1 : indexes[at];
    }

    private int floorPosition(final long index) {
        final int found = Arrays.binarySearch(indexes, 0, count, index);
        return found >= 0 ? found : ~found - 1;
    }
}

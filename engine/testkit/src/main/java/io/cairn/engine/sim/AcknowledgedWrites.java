package io.cairn.engine.sim;

import java.util.LinkedHashMap;
import java.util.Map;

/** Checks that no acknowledged write is lost. It tracks keys that are written once and never removed. Single-threaded. */
final class AcknowledgedWrites {
    private final Map<String, Long> indexByKey = new LinkedHashMap<>();
    private final Coverage coverage;
    private long lastIndex;

    AcknowledgedWrites(final Coverage coverage) {
        this.coverage = coverage;
    }

    /** Records the log index of an acknowledged command of any kind. */
    void onCommand(final long index) {
        lastIndex = Math.max(lastIndex, index);
    }

    void onWrite(final String key, final long index) {
        indexByKey.put(key, index);
    }

    /** Returns the highest log index of any acknowledged command. */
    long lastIndex() {
        return lastIndex;
    }

    /** Checks that a state contains every tracked write that was acknowledged at or before {@code upToIndex}. */
    void check(final Rows rows, final long upToIndex, final String where) {
        indexByKey.forEach((key, index) -> {
            if (index <= upToIndex) {
                if (!rows.table(0).containsKey(key)) {
                    throw new AssertionError("acknowledged write is missing: " + key + ", acknowledged at entry " + index + ", is not in " + where);
                }
                coverage.add(Coverage.Event.WRITE_FOUND);
            }
        });
    }

    /** Forgets the writes after {@code restoredIndex}, which a restore from backup has rolled back. */
    void onRestored(final long restoredIndex) {
        final int before = indexByKey.size();
        indexByKey.values().removeIf(index -> index > restoredIndex);
        coverage.add(Coverage.Event.WRITE_ROLLED_BACK, before - indexByKey.size());
        lastIndex = restoredIndex;
    }
}

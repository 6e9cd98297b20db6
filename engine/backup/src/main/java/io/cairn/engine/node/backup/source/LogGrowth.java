package io.cairn.engine.node.backup.source;

import io.cairn.snapshot.pace.ClientActivity;

import java.util.function.LongSupplier;

/**
 * Counts, for a {@link ClientActivity}, the writes of a node in another process, from the end of its log. The node counts as busy until
 * {@link SegmentLogSource#tail} has found that end, and for good once it is lost. Following the end reads every new entry, so a node that has
 * written many stays busy too. Not thread-safe.
 */
public final class LogGrowth implements LongSupplier {
    private static final long FOLLOWED_ENTRIES_MAX = 1_000;

    private final SegmentLogSource log;
    /** The first and the latest end that was found, or -1. */
    private long firstIndex = -1;
    private long lastIndex = -1;

    public LogGrowth(final SegmentLogSource log) {
        this.log = log;
    }

    @Override
    public long getAsLong() {
        final long index = lastIndex - firstIndex > FOLLOWED_ENTRIES_MAX ? -1 : log.appendedIndex();
        if (index < 0) {
            return ClientActivity.BUSY;
        }
        firstIndex = firstIndex < 0 ? index : firstIndex;
        lastIndex = index;
        return index;
    }
}

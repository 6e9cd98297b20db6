package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.signal.Position;
import io.cairn.snapshot.plan.WriteLimit;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class BacklogLimitTest {
    private static final long MS = 1_000_000;
    private static final int SMALL_BYTES = 100;

    private final Position entriesMax = new Position(Integer.MAX_VALUE);
    /** Its budget is 500 ms. */
    private final BacklogLimit limit = new BacklogLimit(10_000 * MS, entriesMax);
    private long entries;
    private long logBytes;
    private long workNs;

    private void apply(final int count, final int bytesEach, final long eachNs) {
        for (int i = 0; i < count; i++) {
            logBytes += bytesEach;
            workNs += eachNs;
            limit.update(++entries, logBytes, workNs);
        }
    }

    @Test
    void shouldNotLimitEntriesWhoseWorkFollowsTheirBytes() {
        apply(1_000, 1 << 20, WriteLimit.REPLAY_NS_PER_LOG_BYTE << 20);

        assertEquals(Integer.MAX_VALUE, entriesMax.get());
    }

    @Test
    void shouldLimitSlowEntriesHoweverManyCheapBytesCameBefore() {
        apply(10_000, 1 << 20, MS);
        apply(20, SMALL_BYTES, 100 * MS);

        assertTrue(entriesMax.get() <= 5, entriesMax.get() + " entries");
    }

    @Test
    void shouldKeepAWideWindowThroughOneSlowEntryAmongMany() {
        apply(100_000, SMALL_BYTES, 1_000);
        apply(1, SMALL_BYTES, 1_000 * MS);

        assertTrue(entriesMax.get() >= 50_000, entriesMax.get() + " entries");
    }
}

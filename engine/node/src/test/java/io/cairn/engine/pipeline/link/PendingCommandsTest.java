package io.cairn.engine.pipeline.link;

import org.junit.jupiter.api.Test;

import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertEquals;

class PendingCommandsTest {
    private static final int CAPACITY = 1 << 12;

    private long applied;
    private final PendingCommands pending = new PendingCommands(CAPACITY, () -> applied);

    @Test
    void shouldStayShortWhileFewEntriesAreUnapplied() {
        final int slots = pending.slots();
        for (long index = 1; index < 4 * CAPACITY; index++) {
            put(index, 1);
            if (index - applied == slots) {
                applyNext(1);
            }
        }
        assertEquals(slots, pending.slots());
    }

    @Test
    void shouldKeepEveryUnappliedEntryWhileItGrows() {
        final SplittableRandom random = new SplittableRandom(1);
        long last = 0;
        while (last < 8 * CAPACITY) {
            if (last - applied < CAPACITY && (last == applied || random.nextInt(3) > 0)) {
                put(++last, 1);
            } else {
                applyNext(1);
            }
        }
        assertEquals(CAPACITY, pending.slots());
    }

    @Test
    void shouldNameNoClientOfATruncatedEntry() {
        for (long index = 1; index <= 100; index++) {
            put(index, 1);
        }
        pending.clear(99);
        pending.clear(100);
        for (long index = 100; index <= 1_000; index++) {
            put(index, 2);
        }
        assertEquals(98, pending.clientId(98, 1));
        assertEquals(-1, pending.clientId(99, 1));
        assertEquals(-1, pending.clientId(100, 1));
        applied = 99;
        applyNext(2);
    }

    private void put(final long index, final long term) {
        pending.put(index, term, (int)index, -index, 2 * (int)index);
    }

    private void applyNext(final long term) {
        final long index = applied + 1;
        assertEquals(index, pending.clientId(index, term));
        assertEquals(-index, pending.correlationId(index));
        assertEquals(2 * index, pending.reservedPages(index, term));
        applied = index;
    }
}

package io.cairn.engine.pipeline.snapshotter;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class ReaderPriorityTest {
    private static final long SLICE_NS = 1_000_000;
    private static final int TURNS = 3_200;

    private long nowNs = -5 * SLICE_NS;
    private long misses;
    private final ReaderPriority priority = new ReaderPriority(() -> nowNs);

    /** Returns how many of the turns, each as long as a slice, did background work. */
    private int run(final int missesPerTurn, final boolean isOptional) {
        int slices = 0;
        for (int turn = 0; turn < TURNS; turn++) {
            final long startNs = nowNs;
            misses += missesPerTurn;
            priority.update(startNs, misses, isOptional);
            nowNs += SLICE_NS;
            slices += priority.mayWork(startNs) ? priority.charge(startNs, 1) : 0;
        }
        return slices;
    }

    @Test
    void shouldSlowOptionalWorkOnlyWhileReadersMissPages() {
        assertEquals(TURNS, run(0, true));
        assertEquals(TURNS / (ReaderPriority.PAUSE_FACTOR + 1), run(1, true));
        run(0, true);
        assertEquals(TURNS, run(0, true));
    }

    @Test
    void shouldNotSlowWorkThatSomebodyWaitsFor() {
        run(1, true);
        assertEquals(TURNS, run(1, false));
    }
}

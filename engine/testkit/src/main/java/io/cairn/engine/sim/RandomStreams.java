package io.cairn.engine.sim;

import java.util.SplittableRandom;

/**
 * The random number streams of a simulation. Each scheduled fault has its own number and stream, so skipping one fault does not change the others.
 * Single-threaded.
 */
final class RandomStreams {
    private final long seed;
    private final Reduction reduction;
    private final SplittableRandom main;
    private SplittableRandom current;
    private int scheduledCount;

    RandomStreams(final long seed, final Reduction reduction) {
        this.seed = seed;
        this.reduction = reduction;
        main = new SplittableRandom(seed);
        current = main;
    }

    /** Returns the stream of the scheduled fault being injected, or the main stream between faults. */
    SplittableRandom current() {
        return current;
    }

    /** Switches to the stream of the next scheduled fault. Returns false if the {@link Reduction} skips that fault. */
    boolean beginFault(final long nowNs) {
        scheduledCount++;
        current = new SplittableRandom(seed * 1_000_003 + scheduledCount);
        return reduction.keepsFault(scheduledCount, nowNs);
    }

    void endFaults() {
        current = main;
    }

    /** Returns the number of scheduled faults that fell due, including skipped ones. */
    int scheduledCount() {
        return scheduledCount;
    }
}

package io.cairn.engine.embedded.call;

import java.util.concurrent.atomic.AtomicIntegerArray;

/** A counter with cache lines of its own, so that changing it does not slow the readers of neighbouring objects. Thread-safe. */
final class PaddedCounter {
    /** Two cache lines on each side, because processors fetch lines in pairs. */
    private static final int VALUE = 32;

    private final AtomicIntegerArray cells = new AtomicIntegerArray(2 * VALUE);

    int get() {
        return cells.get(VALUE);
    }

    void increment() {
        cells.getAndAdd(VALUE, 1);
    }

    void decrement() {
        cells.getAndAdd(VALUE, -1);
    }
}

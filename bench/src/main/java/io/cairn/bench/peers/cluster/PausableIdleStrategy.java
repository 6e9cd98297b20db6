package io.cairn.bench.peers.cluster;

import org.agrona.concurrent.IdleStrategy;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Yields like Agrona's {@code YieldingIdleStrategy}, but sleeps while another product is measured. Thread-safe. */
final class PausableIdleStrategy implements IdleStrategy {
    private static final long SLEEP_NS = TimeUnit.MILLISECONDS.toNanos(50);

    private volatile boolean isPaused;

    void setPaused(final boolean value) {
        isPaused = value;
    }

    @Override
    public void idle(final int workCount) {
        if (workCount <= 0) {
            idle();
        }
    }

    @Override
    public void idle() {
        if (isPaused) {
            LockSupport.parkNanos(SLEEP_NS);
        } else {
            Thread.yield();
        }
    }

    @Override
    public void reset() {
        // There is no backoff state to reset.
    }
}

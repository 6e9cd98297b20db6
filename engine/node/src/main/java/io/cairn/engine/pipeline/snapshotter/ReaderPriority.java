package io.cairn.engine.pipeline.snapshotter;

import io.cairn.wal.io.IoBudget;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;

/**
 * Limits optional background work to a small share of the time while readers wait for the disk. The work is slowed rather than stopped, so that a
 * node that is only ever read still frees its disk space. Runs on the Snapshotter.
 */
final class ReaderPriority {
    /** The pause after a slice of work lasts this many times as long as the slice took. */
    static final int PAUSE_FACTOR = 31;
    /** Readers count as active for this long after a cache miss. It also bounds a pause. */
    static final long ACTIVE_NS = TimeUnit.SECONDS.toNanos(1);

    private final IoBudget budget = new IoBudget(PAUSE_FACTOR, ACTIVE_NS, ACTIVE_NS);
    private final NanoClock clock;
    /** The cache misses at the last {@link #update}. */
    private long missCount;
    /** True if, at the last {@link #update}, the work was optional and readers were active. */
    private boolean isYielding;

    ReaderPriority(final NanoClock clock) {
        this.clock = clock;
        update(clock.nanoTime(), 0, false);
    }

    /**
     * Notes whether readers are active.
     *
     * @param misses the cache misses so far.
     * @param isOptional true if the background work can wait.
     */
    void update(final long nowNs, final long misses, final boolean isOptional) {
        if (misses != missCount) {
            missCount = misses;
            budget.onForegroundIo(nowNs);
        }
        isYielding = isOptional && budget.isForegroundBusy(nowNs);
    }

    /** Returns true if the next slice of work may start. */
    boolean mayWork(final long nowNs) {
        return !isYielding || !budget.isPausing(nowNs);
    }

    /** Begins the pause for a slice that started at {@code startNs}, if {@code work} is positive. Returns {@code work}. */
    int charge(final long startNs, final int work) {
        if (isYielding && work > 0) {
            budget.charge(startNs, clock.nanoTime());
        }
        return work;
    }
}

package io.cairn.engine.raft;

/**
 * Monotonic time without the pauses of the thread that owns it, by which a member measures the silence of the others. It could not listen during a
 * pause, and the others may have been paused too. This time can be slower than real time, so it must not decide whether something is still valid.
 */
public final class RunningTime {
    /** More long steps in a row are no pause, but the rate at which the owner is run. They count in full, so that its timeouts keep their length. */
    private static final int PAUSES_IN_A_ROW_MAX = 2;

    private final long stepMaxNs;
    /** The monotonic time of the last step, and the sum of what all steps have left out. */
    private long monotonicNs;
    private long pausedNs;
    /** The pauses since the last short step. */
    private int pauseCount;

    /** @param stepMaxNs how much of a pause counts. The owner must not sleep for longer. */
    public RunningTime(final long stepMaxNs, final long startNs) {
        this.stepMaxNs = stepMaxNs;
        monotonicNs = startNs;
    }

    /** Takes a step to the given monotonic time, and returns the running time. */
    public long advance(final long toNs) {
        final long excessNs = toNs - monotonicNs - stepMaxNs;
        monotonicNs = toNs;
        if (excessNs <= 0) {
            pauseCount = 0;
        } else if (pauseCount < PAUSES_IN_A_ROW_MAX) {
            pauseCount++;
            pausedNs += excessNs;
        }
        return toNs - pausedNs;
    }

    /** Returns by how much the running time is behind the monotonic time. */
    public long pausedNs() {
        return pausedNs;
    }
}

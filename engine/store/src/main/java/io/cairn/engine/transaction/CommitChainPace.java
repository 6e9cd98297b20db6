package io.cairn.engine.transaction;

import java.util.concurrent.TimeUnit;

/**
 * Decides how far the commits on one key may run ahead, and when they pause for writers outside the queue. Guarded by its {@link CommitChains}.
 *
 * <p>The failed batches of other writers leave gaps between the chain's log indexes. If there was a gap within {@link #GAP_MEMORY_NS}, the chain
 * drains after {@link #ROUNDS_PER_PAUSE} commit latencies, and leaves the key alone for a third of that time.
 */
final class CommitChainPace {
    private static final int ROUNDS_PER_PAUSE = 8;
    /** The pause lasts nearly three rounds, so that it holds a whole attempt of another writer. */
    private static final int RUN_TO_PAUSE_RATIO = 3;
    /** Well below the length of a turn. */
    private static final long PAUSE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(250);
    /** Longer than the longest backoff of a transaction, during which it leaves no gaps. */
    private static final long GAP_MEMORY_NS = TimeUnit.MILLISECONDS.toNanos(250);

    private long inFlightMax = Integer.MAX_VALUE;
    private long lastIndex = -1;
    private boolean hasSeenGap;
    private long lastGapNs;
    /** A round is the latency of one commit that has others behind it. Rounds do not overlap. */
    private int rounds;
    private long roundEndNs;
    private long runNs;
    private long pauseNs;

    boolean hasRoom(final int inFlight) {
        return inFlight < inFlightMax;
    }

    void onSuccess() {
        inFlightMax++;
    }

    void onFailure() {
        inFlightMax = 1;
    }

    /**
     * Called for each answered commit, in the order in which they were sent.
     *
     * @param index its log index, or -1 if none is known.
     */
    void onAnswer(final long index, final long sentNs, final long nowNs, final boolean hasSuccessor) {
        if (lastIndex >= 0 && index > lastIndex + 1) {
            hasSeenGap = true;
            lastGapNs = nowNs;
        }
        lastIndex = index;
        final boolean isNewRound = rounds == 0 || sentNs - roundEndNs >= 0;
        if (!hasSuccessor || !isNewRound || pauseNs > 0) {
            return;
        }
        roundEndNs = nowNs;
        runNs += nowNs - sentNs;
        if (++rounds == ROUNDS_PER_PAUSE) {
            pauseNs = hasSeenGap ? Math.min(runNs / RUN_TO_PAUSE_RATIO, PAUSE_MAX_NS) : 0;
            hasSeenGap &= nowNs - lastGapNs < GAP_MEMORY_NS;
            rounds = 0;
            runNs = 0;
        }
    }

    /** Returns the length of the pause that is due, or 0. The caller must then make it. */
    long takePauseNs() {
        final long dueNs = pauseNs;
        pauseNs = 0;
        return dueNs;
    }
}

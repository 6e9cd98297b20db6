package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.link.CombinerLock;
import io.cairn.engine.pipeline.link.WakeupIdleStrategy;
import org.agrona.concurrent.Agent;

/**
 * What the engine's own thread runs where callers drive too: the same agent, while it has the lock. Where callers drove a moment ago, and nobody
 * called this thread, it sleeps again at once: they do what they wait for themselves, and one that is about to be put aside for another thread must
 * not hold the lock meanwhile. What nobody waits for is found at the end of the first sleep in which no caller drove; where there is more and more of
 * it, such as the commands of clients elsewhere, this thread waits for work as it does in other modes.
 */
final class CombinerAgent implements Agent {
    /** Cycles with work and without a caller between them, after which this thread is the one that drives. */
    private static final int ALONE_MIN = 8;

    private final Agent delegate;
    private final CombinerLock combinerLock;
    private final WakeupIdleStrategy idleStrategy;
    private final IdlePark park;
    private boolean isResting;
    private int aloneCount;

    /**
     * @param delegate     that is run.
     * @param combinerLock         of who runs it.
     * @param idleStrategy of the thread.
     * @param park         of that strategy.
     */
    CombinerAgent(final Agent delegate, final CombinerLock combinerLock, final WakeupIdleStrategy idleStrategy, final IdlePark park) {
        this.park = park;
        this.delegate = delegate;
        this.combinerLock = combinerLock;
        this.idleStrategy = idleStrategy;
    }

    @Override
    public void onStart() {
        delegate.onStart();
    }

    @Override
    public int doWork() throws Exception {
        final boolean isCalled = combinerLock.isWanted();
        // A thread looks for work twice before it parks. A caller whose core it has taken cannot have run in between.
        final boolean wasLent = combinerLock.wasLent() || park.isStandingBy();
        park.standBy(wasLent && !isCalled && idleStrategy.parks());
        aloneCount = wasLent ? 0 : aloneCount;
        isResting = !isCalled && (wasLent || isResting && aloneCount < ALONE_MIN);
        if (isResting) {
            idleStrategy.rest();
        }
        if (wasLent && !isCalled) {
            return 0;
        }
        if (!combinerLock.takeBack()) {
            // The caller who drives calls again where something is left.
            idleStrategy.rest();
            return 0;
        }
        try {
            final int work = delegate.doWork();
            aloneCount += work == 0 ? 0 : 1;
            return work;
        } finally {
            combinerLock.leave();
        }
    }

    /** No caller drives after this. */
    @Override
    public void onClose() {
        combinerLock.keep();
        delegate.onClose();
    }

    @Override
    public String roleName() {
        return delegate.roleName();
    }
}

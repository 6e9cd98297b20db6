package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.link.CombinerLock;
import io.cairn.engine.pipeline.link.WakeupIdleStrategy;
import org.agrona.concurrent.Agent;

/**
 * Runs the engine on its own thread in {@code callers} mode, under the {@link CombinerLock}. If callers have just run the engine and have not
 * signalled this thread, it parks again at once. They do their own work, and this thread could block them by being preempted while it holds the lock.
 *
 * <p>Work that no caller waits for is picked up after the first park during which no caller ran the engine. If such work keeps arriving, for example
 * from remote clients, this thread idles as it does in the other modes.
 */
final class CombinerAgent implements Agent {
    /** After this many busy cycles with no caller in between, this thread resumes spinning and yielding before it parks. */
    private static final int SOLO_CYCLES_MIN = 8;

    private final Agent delegate;
    private final CombinerLock combinerLock;
    private final WakeupIdleStrategy idleStrategy;
    private final IdlePark park;
    /** True while this thread parks without spinning first, because callers have run the engine recently and none has signalled it. */
    private boolean skipsSpinning;
    /** The duty cycles with work that this thread has run since a caller last ran the engine. */
    private int soloCycleCount;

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
        final boolean isSignalled = combinerLock.isEngineSignalled();
        // This method runs twice before each park. If this thread has preempted the callers, the second call sees no activity of theirs, so the
        // first call's decision to stand by is kept until the park.
        final boolean haveCallersRun = combinerLock.haveCallersRun() || park.isStandingBy();
        park.standBy(haveCallersRun && !isSignalled && idleStrategy.parks());
        soloCycleCount = haveCallersRun ? 0 : soloCycleCount;
        final boolean areCallersActive = haveCallersRun || skipsSpinning && soloCycleCount < SOLO_CYCLES_MIN;
        skipsSpinning = !isSignalled && areCallersActive;
        // Polling would keep taking the lock from callers that apply their own writes.
        if (skipsSpinning || park.areCallersApplying()) {
            idleStrategy.skipToPark();
        }
        if (haveCallersRun && !isSignalled) {
            return 0;
        }
        if (!combinerLock.tryLockForEngine()) {
            // The caller that holds the lock signals this thread again if work remains.
            idleStrategy.skipToPark();
            return 0;
        }
        try {
            final int work = delegate.doWork();
            soloCycleCount += work == 0 ? 0 : 1;
            return work;
        } finally {
            combinerLock.unlock();
        }
    }

    /** Takes the lock permanently, so that no caller runs the engine after it has closed. */
    @Override
    public void onClose() {
        combinerLock.lockPermanently();
        delegate.onClose();
    }

    @Override
    public String roleName() {
        return delegate.roleName();
    }
}

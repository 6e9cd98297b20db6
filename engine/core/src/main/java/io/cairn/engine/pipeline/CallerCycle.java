package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.applier.ApplierAgent;
import io.cairn.engine.pipeline.link.CombinerLock;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.EngineFailure;
import io.cairn.engine.pipeline.link.LocalWrites;
import io.cairn.engine.pipeline.link.StackGuard;
import io.cairn.engine.pipeline.link.Wakeup;
import io.cairn.engine.pipeline.sequencer.SequencerAgent;
import io.cairn.engine.pipeline.syncer.SyncerAgent;
import org.agrona.concurrent.Agent;

/**
 * The duty cycle of {@code callers} mode, which is also its group commit: publish what was appended, fsync it, apply it. A waiting caller or the
 * engine's thread runs it under the {@link CombinerLock}. It takes the writer's lock for the first and the last step, so other callers append during
 * the fsync.
 *
 * <p>A failure is recorded before the writer's lock is released, and checked after it is taken. So no thread sees a change that is half done.
 */
final class CallerCycle implements Agent {
    final SequencerAgent sequencer;
    final ApplierAgent applier;

    private final SyncerAgent syncer;
    private final CommandPath path;
    private final LocalWrites writes;
    private final EngineFailure failure;
    private final CombinerLock combinerLock;
    private final Wakeup engineWakeup;
    private final IdlePark park;

    /** @param syncer null if the Syncer has its own thread. */
    CallerCycle(
        final SequencerAgent sequencer,
        final ApplierAgent applier,
        final SyncerAgent syncer,
        final CommandPath path,
        final EngineFailure failure,
        final Threading threading,
        final IdlePark park) {
        this.sequencer = sequencer;
        this.applier = applier;
        this.syncer = syncer;
        this.path = path;
        this.failure = failure;
        this.park = park;
        writes = path.localWrites();
        combinerLock = threading.combinerLock;
        engineWakeup = threading.sequencerWakeup;
    }

    /**
     * Runs one cycle on a thread that is waiting for the engine, unless another thread is running one. If the caller's stack is nearly full, wakes
     * the engine's thread instead. A pending interrupt is cleared during the cycle, because it would fail file operations.
     *
     * @return the amount of work done.
     */
    int tryRun() {
        if (!combinerLock.isFree() || hasEnded()) {
            return 0;
        }
        if (!StackGuard.hasRoomForCycle(combinerLock.callerCycleCount())) {
            engineWakeup.signal();
            return 0;
        }
        if (!combinerLock.tryLockForCaller()) {
            return 0;
        }
        final boolean wasInterrupted = Thread.interrupted();
        try {
            return doWork();
        } catch (final Throwable ex) {
            failure.report(ex);
            return 0;
        } finally {
            final boolean isEngineWaiting = combinerLock.unlockForCaller();
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
            if (isEngineWaiting && hasWorkLeft() || isEngineNeeded()) {
                engineWakeup.signal();
            }
            path.clients().signalReplies();
        }
    }

    private boolean hasWorkLeft() {
        return !path.areRequestsDrained() || !path.isEverythingApplied();
    }

    /** Returns true if the engine's thread must wake up after a caller has run: to see a new timer, or to stop. */
    boolean isEngineNeeded() {
        return park.isLongPark() || hasEnded();
    }

    void wakeEngine() {
        engineWakeup.signal();
    }

    /** Returns true once the agents must not run any more. */
    boolean hasEnded() {
        return failure.isFailed() || writes.hasEnded();
    }

    @Override
    public int doWork() {
        int work = 0;
        if (syncer != null) {
            work += runSequencer();
            work += hasEnded() ? 0 : syncer.doWork();
        }
        writes.lock.lockForCycle();
        try {
            if (hasEnded()) {
                return 0;
            }
            work += syncer == null ? sequencer.doWork() : sequencer.advanceCommit();
            final int applied = applier.applyCommitted(ApplierAgent.NO_ENTRY);
            return work + applied + applier.serveRequests(applied == 0 && !park.areCallersApplying());
        } catch (final Throwable ex) {
            failure.report(ex);
            return 0;
        } finally {
            writes.unlock();
        }
    }

    private int runSequencer() {
        writes.lock.lockForCycle();
        try {
            return hasEnded() ? 0 : sequencer.doWork();
        } catch (final Throwable ex) {
            failure.report(ex);
            return 0;
        } finally {
            writes.unlock();
        }
    }

    @Override
    public void onClose() {
        writes.finishAll();
        sequencer.onClose();
    }

    @Override
    public String roleName() {
        return "cairn-engine";
    }
}

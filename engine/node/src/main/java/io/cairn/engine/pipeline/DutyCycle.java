package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.applier.ApplierAgent;
import io.cairn.engine.pipeline.local.LocalWrites;
import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.pipeline.sequencer.SequencerAgent;
import io.cairn.engine.pipeline.syncer.SyncerAgent;
import org.agrona.concurrent.Agent;

/**
 * Runs the Sequencer, the Syncer and the Applier in turn on one thread, so that a command completes in one cycle: append, fsync, commit, apply.
 *
 * <p>If callers append on their own threads, it takes the writer's lock before and after the fsync, so that they append during it. A failure is
 * recorded before that lock is released, and checked after it is taken. So no thread sees a change that is half done.
 *
 * @param syncer null if the Syncer has its own thread.
 * @param isShared true if callers may append on their own threads.
 */
record DutyCycle(
    String roleName, SequencerAgent sequencer, SyncerAgent syncer, ApplierAgent applier, SequencerTurns turns, LocalWrites writes,
    EngineFailure failure, boolean isShared)
    implements Agent {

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
        lock();
        try {
            if (hasEnded()) {
                return 0;
            }
            work += syncer == null ? sequencer.doWork() : sequencer.advanceCommit();
            turns.beforeApplying();
            final int applied = applier.applyCommitted(ApplierAgent.NO_ENTRY);
            work += applied + applier.serveRequests(applied == 0 && !writes.areCallersApplying());
            return applied > 0 && !failure.isFailed() ? work + sequencer.sendRemoteReplies() : work;
        } catch (final Throwable ex) {
            failure.report(ex);
            throw ex;
        } finally {
            unlock();
        }
    }

    private int runSequencer() {
        lock();
        try {
            return hasEnded() ? 0 : sequencer.doWork();
        } catch (final Throwable ex) {
            failure.report(ex);
            throw ex;
        } finally {
            unlock();
        }
    }

    private void lock() {
        if (isShared) {
            writes.lock.lockForCycle();
        }
    }

    private void unlock() {
        if (isShared) {
            writes.unlockAndDeliverAll();
        }
    }

    @Override
    public void onClose() {
        writes.finishAll();
        sequencer.onClose();
    }
}

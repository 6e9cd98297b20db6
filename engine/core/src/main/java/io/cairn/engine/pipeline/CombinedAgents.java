package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.applier.ApplierAgent;
import io.cairn.engine.pipeline.sequencer.SequencerAgent;
import io.cairn.engine.pipeline.syncer.SyncerAgent;
import org.agrona.concurrent.Agent;

/**
 * Runs the Sequencer and then the Applier on one thread, which saves a handoff between threads. If fsyncs run inline, the Syncer runs between them
 * and the Sequencer then advances the commit index, so that a command completes in one duty cycle.
 */
final class CombinedAgents implements Agent {
    private final String roleName;
    private final SequencerAgent sequencer;
    private final ApplierAgent applier;
    private final SyncerAgent syncer;

    /** @param syncer null if the Syncer has its own thread. */
    CombinedAgents(final String roleName, final SequencerAgent sequencer, final ApplierAgent applier, final SyncerAgent syncer) {
        this.roleName = roleName;
        this.sequencer = sequencer;
        this.applier = applier;
        this.syncer = syncer;
    }

    @Override
    public int doWork() {
        int work = sequencer.doWork();
        if (syncer != null) {
            work += syncer.doWork();
            work += sequencer.advanceCommit();
        }
        final int applied = applier.doWork();
        return work + applied + (applied > 0 ? sequencer.sendRemoteReplies() : 0);
    }

    @Override
    public void onClose() {
        sequencer.onClose();
    }

    @Override
    public String roleName() {
        return roleName;
    }
}

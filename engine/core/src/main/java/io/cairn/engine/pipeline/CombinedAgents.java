package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.applier.ApplierAgent;
import io.cairn.engine.pipeline.sequencer.SequencerAgent;
import io.cairn.engine.pipeline.syncer.SyncerAgent;
import org.agrona.concurrent.Agent;

/**
 * Sequencer and Applier on one thread, the application's or the engine's own, so that the hop between them disappears; and between them the Syncer,
 * where a command waits for its force. After it the Sequencer looks again at what is durable, so that one cycle takes a command all the way.
 */
final class CombinedAgents implements Agent {
    private final String roleName;
    private final SequencerAgent sequencer;
    private final ApplierAgent applier;
    private final SyncerAgent syncer;

    /**
     * @param roleName  of the thread.
     * @param sequencer first.
     * @param applier   last.
     * @param syncer    the Syncer, or null where that has a thread of its own.
     */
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
        return work + applied + (applied > 0 ? sequencer.answer() : 0);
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

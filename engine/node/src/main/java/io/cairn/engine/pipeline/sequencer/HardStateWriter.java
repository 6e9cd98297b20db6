package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.mailbox.RequestSlot;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.raft.RaftCore;

/** Asks the Syncer to persist Raft's hard state (term and vote), and notifies the Raft core when it is durable. Owner: the Sequencer. */
final class HardStateWriter {
    private final RaftCore core;
    private final RequestSlot<SyncerRequests.HardState, Void> slot;
    /** True from submitting a hard state to {@link #slot} until the Raft core has been told that it is durable. */
    private boolean isWritePending;

    HardStateWriter(final RaftCore core, final RequestSlot<SyncerRequests.HardState, Void> slot) {
        this.core = core;
        this.slot = slot;
    }

    int doWork() {
        if (!core.isHardStatePending() || isWritePending && !slot.isDone()) {
            return 0;
        }
        if (isWritePending) {
            core.onHardStatePersisted(slot.request().term(), slot.request().vote());
        } else {
            slot.submit(new SyncerRequests.HardState(core.term(), core.vote()));
        }
        isWritePending = !isWritePending;
        return 1;
    }
}

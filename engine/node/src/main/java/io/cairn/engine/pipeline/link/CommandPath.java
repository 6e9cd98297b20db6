package io.cairn.engine.pipeline.link;

import io.cairn.engine.pipeline.local.CycleArbiter;
import io.cairn.engine.pipeline.local.LocalWrites;
import io.cairn.fsm.state.StateAdmission;
import org.agrona.concurrent.ringbuffer.ManyToOneRingBuffer;
import org.agrona.concurrent.ringbuffer.RingBuffer;

/**
 * The structures that carry a request from a client through the Sequencer and the Applier, and the reply back.
 *
 * @param ingress carries requests from all clients in this process to the Sequencer.
 * @param localWrites holds the writes that stores make on their callers' threads.
 * @param remote supplies requests from other processes; null if the node serves none.
 * @param pending records which client waits for each entry that is appended but not yet applied.
 * @param admission reserves state pages for those entries.
 * @param positions publishes the progress of each agent.
 */
public record CommandPath(
    ManyToOneRingBuffer ingress,
    LocalWrites localWrites,
    RequestSource remote,
    RingBuffer queries,
    PendingCommands pending,
    StateAdmission admission,
    ClientRegistry clients,
    PipelinePositions positions) implements CycleArbiter.RequestPath {
    public CommandPath {
        clients.space(positions.space);
    }

    /** True if the Sequencer has processed the whole ingress ring, and the Applier has answered all queries and local writes. */
    public boolean areRequestsDrained() {
        return localWrites.unfinishedCount() == 0 && positions.ingressConsumed.get() == ingress.producerPosition() && queries.size() == 0;
    }

    public boolean isEverythingApplied() {
        return positions.applied.get() >= positions.appended.get();
    }

    @Override
    public boolean hasWorkLeft() {
        return !areRequestsDrained() || !isEverythingApplied();
    }

    @Override
    public void signalReplies() {
        clients.signalReplies();
    }
}

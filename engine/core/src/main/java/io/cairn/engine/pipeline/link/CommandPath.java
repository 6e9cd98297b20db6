package io.cairn.engine.pipeline.link;

import io.cairn.fsm.StateAdmission;
import org.agrona.concurrent.ringbuffer.ManyToOneRingBuffer;
import org.agrona.concurrent.ringbuffer.OneToOneRingBuffer;

/**
 * What joins clients, Sequencer and Applier on the way of a request to its answer.
 *
 * @param ingress   requests of this process: any number of clients to the Sequencer.
 * @param remote    those of other processes; null where none is served.
 * @param pending   who waits for an entry that is logged and not applied.
 * @param admission pages of the state that are promised to such entries.
 * @param positions how far each agent is.
 */
public record CommandPath(
    ManyToOneRingBuffer ingress,
    RequestSource remote,
    OneToOneRingBuffer queries,
    PendingCommands pending,
    StateAdmission admission,
    ClientRegistry clients,
    PipelinePositions positions) {
    /** True if the Sequencer has processed the whole ingress ring and the Applier has answered all queries. */
    public boolean isEveryRequestTaken() {
        return positions.taken.get() == ingress.producerPosition() && queries.size() == 0;
    }

    public boolean isEverythingApplied() {
        return positions.applied.get() >= positions.appended.get();
    }
}

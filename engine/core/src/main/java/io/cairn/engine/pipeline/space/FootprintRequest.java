package io.cairn.engine.pipeline.space;

import io.cairn.fsm.census.BatchFootprint;
import org.agrona.DirectBuffer;

/** The Sequencer's request that the Applier locate a batch in the state, before the batch is logged. */
public final class FootprintRequest {
    public final DirectBuffer command;
    /** The last entry of the log, which must be applied first. */
    public final long afterIndex;

    /** Null until the answer, and if the heap was too full to find it. Writer: Applier, before {@link #isAnswered}. */
    public volatile BatchFootprint footprint;
    public volatile boolean isAnswered;

    public FootprintRequest(final DirectBuffer command, final long afterIndex) {
        this.command = command;
        this.afterIndex = afterIndex;
    }
}

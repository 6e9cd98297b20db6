package io.cairn.engine.pipeline.space;

import io.cairn.fsm.census.BatchFootprint;
import org.agrona.DirectBuffer;

/** The Sequencer's request that the Applier locate a batch in the state, before the batch is logged. */
public final class FootprintRequest {
    private static final byte[] EMPTY = new byte[0];

    /** A view that belongs to this request. It is empty after {@link #answer}. */
    public final DirectBuffer command;
    public final int commandLength;
    /** The last entry of the log, which must be applied first. */
    public final long afterIndex;

    /** Null until the answer, and if the heap was too full to find it. Writer: Applier, before {@link #isAnswered}. */
    public volatile BatchFootprint footprint;
    public volatile boolean isAnswered;

    public FootprintRequest(final DirectBuffer command, final long afterIndex) {
        this.command = command;
        this.afterIndex = afterIndex;
        commandLength = command.capacity();
    }

    /** Detaches the view from the client's buffer. If the heap is full, the bound by rows decides, because waiting might block every write. */
    void copyCommand() {
        try {
            final byte[] copy = new byte[commandLength];
            command.getBytes(0, copy);
            command.wrap(copy);
        } catch (final OutOfMemoryError ex) {
            answer(null);
        }
    }

    /** The Applier's decoder still refers to the view, which would keep a refused batch on the heap until the next one is applied. */
    public void answer(final BatchFootprint found) {
        command.wrap(EMPTY);
        footprint = found;
        isAnswered = true;
    }
}

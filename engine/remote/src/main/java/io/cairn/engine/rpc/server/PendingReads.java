package io.cairn.engine.rpc.server;

import io.cairn.engine.pipeline.link.PipelinePositions;
import org.agrona.concurrent.NanoClock;

import java.util.ArrayList;
import java.util.List;

/**
 * Holds administrative requests until this member has applied what they must see. The Sequencer owns it, because it is the first to learn that a
 * quorum has confirmed a read index (ReadIndex). Each wait has a deadline.
 */
public final class PendingReads {
    private static final long UNCONFIRMED = -1;

    private final PipelinePositions positions;
    private final NanoClock clock;
    private final List<Read> reads = new ArrayList<>();

    /** Called once, on the Sequencer's thread. It must neither block nor throw. */
    @FunctionalInterface
    interface Outcome {
        /** @param isCurrent false if the wait has timed out, or no quorum will confirm the read. */
        void onEnded(boolean isCurrent);
    }

    private static final class Read {
        private final long ticket;
        private final long deadlineNs;
        private final Outcome outcome;
        /** The entry that this member must apply, or {@link #UNCONFIRMED}. */
        private long index;

        Read(final long ticket, final long index, final long deadlineNs, final Outcome outcome) {
            this.ticket = ticket;
            this.index = index;
            this.deadlineNs = deadlineNs;
            this.outcome = outcome;
        }
    }

    public PendingReads(final PipelinePositions positions, final NanoClock clock) {
        this.positions = positions;
        this.clock = clock;
    }

    /**
     * Waits until this member has every write that was acknowledged before the ticket was issued.
     *
     * @param ticket the ticket of a request for a read index; not positive if none could be made.
     */
    void awaitReadIndex(final long ticket, final long timeoutNs, final Outcome outcome) {
        add(new Read(ticket, UNCONFIRMED, clock.nanoTime() + timeoutNs, outcome));
    }

    void awaitApplied(final long index, final long timeoutNs, final Outcome outcome) {
        add(new Read(0, Math.max(0, index), clock.nanoTime() + timeoutNs, outcome));
    }

    private void add(final Read read) {
        if (!tryEnd(read)) {
            reads.add(read);
        }
    }

    /** Ends the waits that are over, oldest first, and returns their number. */
    int doWork() {
        final int count = reads.size();
        if (count > 0) {
            reads.removeIf(this::tryEnd);
        }
        return count - reads.size();
    }

    private boolean tryEnd(final Read read) {
        if (read.index == UNCONFIRMED && read.ticket > 0 && positions.readConfirmed.get() >= read.ticket) {
            read.index = positions.readIndex.get();
        }
        final boolean isCurrent = read.index != UNCONFIRMED && positions.applied.get() >= read.index;
        final boolean isAborted = read.index == UNCONFIRMED && read.ticket <= positions.readAborted.get();
        if (isCurrent || isAborted || clock.nanoTime() - read.deadlineNs >= 0) {
            read.outcome.onEnded(isCurrent);
            return true;
        }
        return false;
    }
}

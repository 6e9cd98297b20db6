package io.cairn.engine.rpc.server;

import io.cairn.engine.node.changes.LogTerms;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.rpc.protocol.ChangesReply;

/** Answers a request for the current position as a linearizable read, on any member. Owned by the {@link ChangeThread}. */
final class PositionRead {
    private final PipelinePositions positions;
    /** The ticket of the request for a read index; not positive if none could be made. */
    private final long ticket;
    /** The index that this member must apply, or -1 until a quorum has confirmed it. */
    private long readIndex = -1;

    PositionRead(final PipelinePositions positions, final long ticket) {
        this.positions = positions;
        this.ticket = ticket;
    }

    /** Returns the reply, or null if the request must keep waiting. */
    ChangesReply reply(final boolean isLate) {
        if (readIndex < 0 && ticket > 0 && positions.readConfirmed.get() >= ticket) {
            readIndex = positions.readIndex.get();
        }
        final long applied = positions.applied.get();
        if (readIndex >= 0 && applied >= readIndex) {
            final long term = positions.appliedTerms.termOf(applied);
            return ChangesReply.empty(ChangesReply.OK, applied + 1, "").withTerms(new LogTerms(term, applied, term));
        }
        final boolean isAborted = readIndex < 0 && ticket <= positions.readAborted.get();
        return isLate || isAborted ? ChangesReply.empty(ChangesReply.ELSEWHERE, 0, "this member cannot confirm that it is up to date") : null;
    }
}

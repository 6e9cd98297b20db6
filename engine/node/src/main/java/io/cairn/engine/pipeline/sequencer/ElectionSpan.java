package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.raft.RaftCore;
import io.cairn.telemetry.Operation;
import io.cairn.telemetry.Span;

/**
 * Emits a JFR event for each period in which this member knows no leader. A direct change from one leader to another gives an event of zero length.
 * The election timeout before that period is not included. Owner: the Sequencer.
 */
final class ElectionSpan {
    private final Span span = new Span(Operation.ELECTION);
    private final int selfId;

    /** The arguments of the last {@link #update}. */
    private long knownTerm;
    private int knownLeaderId = RaftCore.NONE;

    ElectionSpan(final int selfId) {
        this.selfId = selfId;
    }

    void update(final long term, final int leaderId) {
        if (leaderId == RaftCore.NONE) {
            span.beginUnlessOpen();
        } else if (leaderId != knownLeaderId || term != knownTerm) {
            span.beginUnlessOpen();
            if (span.end()) {
                span.commit("member " + selfId + (leaderId == selfId ? " leads" : " follows member " + leaderId) + " in term " + term);
            }
        }
        knownTerm = term;
        knownLeaderId = leaderId;
    }
}

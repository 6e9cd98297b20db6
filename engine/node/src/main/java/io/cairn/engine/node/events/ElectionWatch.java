package io.cairn.engine.node.events;

import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.raft.RaftCore;
import org.slf4j.event.Level;

/**
 * Logs leader changes, based on the term and leader that the Sequencer publishes. Elections between two polls are not logged individually, but show
 * as a jump in the term.
 *
 * <p>The Sequencer writes the term and the leader separately, so one poll may see an inconsistent pair. A pair is logged only after two consecutive
 * polls agree.
 *
 * <p>Owned by the monitor thread.
 */
final class ElectionWatch {
    private final EventLog log;
    private final PipelineCounts counts;
    private final int selfId;
    private long seenTerm = -1;
    private int seenLeader = RaftCore.NONE;
    private long loggedTerm = -1;
    private int loggedLeader = RaftCore.NONE;
    /** The term of the last known leader, which the message about the next leader mentions. */
    private long lastTerm;
    private int lastLeader = RaftCore.NONE;

    ElectionWatch(final EventLog log, final PipelineCounts counts, final int selfId) {
        this.log = log;
        this.counts = counts;
        this.selfId = selfId;
    }

    void tick() {
        final long term = counts.term.get();
        final int leader = (int)counts.leader.get();
        if (term != seenTerm || leader != seenLeader) {
            seenTerm = term;
            seenLeader = leader;
            return;
        }
        if (term == loggedTerm && leader == loggedLeader) {
            return;
        }
        if (leader != RaftCore.NONE) {
            log.emit(EventTopic.ELECTION, Level.INFO, (
                leader == selfId ? "leads" : "follows member " + leader) + " in term " + term + describeLastLeader());
            lastTerm = term;
            lastLeader = leader;
        } else if (loggedLeader != RaftCore.NONE) {
            log.emit(EventTopic.ELECTION, Level.INFO,
                (loggedLeader == selfId ? "" : "member " + loggedLeader + " ") + "is no longer the leader: no leader is known in term " + term);
        } else if (loggedTerm >= 0) {
            log.emit(EventTopic.ELECTION, Level.DEBUG, "no leader is known in term " + term);
        }
        loggedTerm = term;
        loggedLeader = leader;
    }

    private String describeLastLeader() {
        return lastLeader == RaftCore.NONE ? "" : "; the last leader was member " + lastLeader + " in term " + lastTerm;
    }
}

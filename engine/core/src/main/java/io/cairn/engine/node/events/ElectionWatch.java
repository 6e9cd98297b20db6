package io.cairn.engine.node.events;

import io.cairn.engine.pipeline.link.PipelineCounts;
import io.cairn.engine.raft.RaftCore;
import org.slf4j.event.Level;

/**
 * Says who leads, from what the Sequencer publishes of term and leader. However many elections there were between two looks, the terms tell.
 *
 * <p>The Sequencer writes the two one after the other, so a look may find one of them old and one new. What is said was the same in two looks.
 *
 * <p>Owner: the monitor's thread.
 */
final class ElectionWatch {
    private final EventLog log;
    private final PipelineCounts counts;
    private final int selfId;
    private long seenTerm = -1;
    private int seenLeader = RaftCore.NONE;
    private long toldTerm = -1;
    private int toldLeader = RaftCore.NONE;
    /** The last one that was known, for what comes behind it. */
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
        if (term == toldTerm && leader == toldLeader) {
            return;
        }
        if (leader != RaftCore.NONE) {
            log.tell(EventTopic.ELECTION, Level.INFO, (leader == selfId ? "leads" : "follows member " + leader) + " in term " + term + before());
            lastTerm = term;
            lastLeader = leader;
        } else if (toldLeader != RaftCore.NONE) {
            log.tell(EventTopic.ELECTION, Level.INFO,
                (toldLeader == selfId ? "" : "member " + toldLeader + " ") + "is no longer the leader: no leader is known in term " + term);
        } else if (toldTerm >= 0) {
            log.tell(EventTopic.ELECTION, Level.DEBUG, "no leader is known in term " + term);
        }
        toldTerm = term;
        toldLeader = leader;
    }

    private String before() {
        return lastLeader == RaftCore.NONE ? "" : "; the last leader was member " + lastLeader + " in term " + lastTerm;
    }
}

package io.cairn.engine.pipeline.link;

import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.PeerProgress;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.raft.Role;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Coordinates snapshot transfers. The Sequencer publishes which members need a snapshot, and the Snapshotter publishes which transfers have begun and
 * ended. Each field has one writer.
 */
public final class TransferMailbox {
    private static final long OTHERS_MASK = (1L << Membership.MEMBERS_MAX) - 1;

    /** A bit mask of the members that need a snapshot from this member. Writer: Sequencer. */
    private final Position due = new Position(0);
    /** 1 while this member is the leader. Writer: Sequencer. */
    private final Position leading = new Position(0);
    /** Writer: Sequencer. */
    private final Position leaderId = new Position(RaftCore.NONE);
    /** Two bit masks: the other members in the low bits, and those that this leader has not heard from in the high bits. Writer: Sequencer. */
    private final Position others = new Position(0);
    /** Writer: Sequencer. */
    private final Position term = new Position(0);
    /** For each member, the number of transfers begun, and the snapshot index of the latest. Writer: Snapshotter. */
    private final AtomicLongArray begun = new AtomicLongArray(Membership.MEMBERS_MAX);
    private final AtomicLongArray index = new AtomicLongArray(Membership.MEMBERS_MAX);
    /** For each member, the number of transfers ended. Writer: Snapshotter. */
    private final AtomicLongArray ended = new AtomicLongArray(Membership.MEMBERS_MAX);
    /** The values of {@link #begun} and {@link #ended} that the Raft core has been told of. Owner: the Sequencer. */
    private final long[] begunSeen = new long[Membership.MEMBERS_MAX];
    private final long[] endedSeen = new long[Membership.MEMBERS_MAX];

    /** Reports begun and ended transfers to the Raft core, and publishes which members need a snapshot. The Sequencer calls this periodically. */
    public void exchange(final RaftCore core, final int selfId) {
        final boolean leads = core.role() == Role.LEADER;
        final long members = core.membership().members() & ~(1L << selfId);
        long needed = 0;
        long unheard = 0;
        for (long rest = members; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            final PeerProgress peer = core.peer(id);
            if (begun.get(id) != begunSeen[id]) {
                begunSeen[id] = begun.get(id);
                if (leads && peer.isSnapshotDue()) {
                    peer.onSnapshotStarted(index.get(id));
                }
            }
            if (ended.get(id) != endedSeen[id]) {
                endedSeen[id] = ended.get(id);
                peer.onSnapshotFailed();
            }
            if (core.isSnapshotDue(id)) {
                needed |= 1L << id;
            }
            if (leads && !core.isHeard(id)) {
                unheard |= 1L << id;
            }
        }
        // Both masks share one store, so monitoring the unreachable members costs the Sequencer no extra write.
        others.set(members | unheard << Membership.MEMBERS_MAX);
        term.set(core.term());
        leaderId.set(core.leaderId());
        leading.set(leads ? 1 : 0);
        due.set(needed);
    }

    public void begun(final int peer, final long snapshotIndex) {
        index.set(peer, snapshotIndex);
        begun.set(peer, begun.get(peer) + 1);
    }

    public void ended(final int peer) {
        ended.set(peer, ended.get(peer) + 1);
    }

    public long due() {
        return due.get();
    }

    public boolean isLeading() {
        return leading.get() != 0;
    }

    public int leaderId() {
        return (int)leaderId.get();
    }

    public long others() {
        return others.get() & OTHERS_MASK;
    }

    /** Returns a bit mask of the members that this leader has not heard from within the maximum election timeout. Any thread may call this. */
    public long unheard() {
        return others.get() >>> Membership.MEMBERS_MAX;
    }

    public long term() {
        return term.get();
    }
}

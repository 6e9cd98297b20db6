package io.cairn.engine.pipeline.mailbox;

import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.PeerProgress;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.raft.Role;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Coordinates snapshot transfers. The Sequencer publishes which members need a snapshot and how far each has come, and the Snapshotter
 * publishes which transfers have begun and ended. Each field has one writer.
 */
public final class TransferMailbox {
    private static final long OTHERS_MASK = (1L << Membership.MEMBERS_MAX) - 1;

    /** A bit mask of the members that need a snapshot from this member. Writer: Sequencer. */
    private final Position snapshotDueMask = new Position(0);
    /** The index that such a snapshot must include. Writer: Sequencer, before {@link #snapshotDueMask}. */
    private final Position snapshotIndexMin = new Position(0);
    /** 1 while this member is the leader. Writer: Sequencer. */
    private final Position leading = new Position(0);
    /** Writer: Sequencer. */
    private final Position leaderId = new Position(RaftCore.NONE);
    /** Two bit masks: the other members in the low bits, and those that this leader has not heard from in the high bits. Writer: Sequencer. */
    private final Position otherMembers = new Position(0);
    /** Writer: Sequencer. */
    private final Position term = new Position(0);
    /** For each member, the number of transfers begun, and the snapshot index of the latest. Writer: Snapshotter. */
    private final AtomicLongArray begunCounts = new AtomicLongArray(Membership.MEMBERS_MAX);
    private final AtomicLongArray snapshotIndices = new AtomicLongArray(Membership.MEMBERS_MAX);
    /** For each member, the number of transfers ended. Writer: Snapshotter. */
    private final AtomicLongArray endedCounts = new AtomicLongArray(Membership.MEMBERS_MAX);
    /** The values of {@link #begunCounts} and {@link #endedCounts} that the Raft core has been told of. Owner: the Sequencer. */
    private final long[] begunSeen = new long[Membership.MEMBERS_MAX];
    private final long[] endedSeen = new long[Membership.MEMBERS_MAX];
    /** For each member, the values of {@link #matchIndex} and {@link #behindNs}. Writer: Sequencer. */
    private final AtomicLongArray matchIndices = new AtomicLongArray(Membership.MEMBERS_MAX);
    private final AtomicLongArray behindTimesNs = new AtomicLongArray(Membership.MEMBERS_MAX);
    /** For each member, when it was last not known to lack a committed entry. Owner: the Sequencer. */
    private final long[] upToDateNs = new long[Membership.MEMBERS_MAX];

    /** Reports begun and ended transfers to the Raft core, and publishes which members need a snapshot. The Sequencer calls this periodically. */
    public void exchange(final RaftCore core, final int selfId, final long nowNs) {
        final boolean leads = core.role() == Role.LEADER;
        final long members = core.membership().members() & ~(1L << selfId);
        long needed = 0;
        long unreachable = 0;
        for (long rest = members; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            final PeerProgress peer = core.peer(id);
            if (begunCounts.get(id) != begunSeen[id]) {
                begunSeen[id] = begunCounts.get(id);
                if (leads && peer.isSnapshotDue()) {
                    peer.onSnapshotStarted(snapshotIndices.get(id));
                }
            }
            if (endedCounts.get(id) != endedSeen[id]) {
                endedSeen[id] = endedCounts.get(id);
                peer.onSnapshotFailed();
            }
            if (core.isSnapshotDue(id)) {
                needed |= 1L << id;
            }
            if (leads && !core.hasRecentContact(id)) {
                unreachable |= 1L << id;
            }
            final boolean isNew = (otherMembers() & 1L << id) == 0;
            if (!leads || isNew || peer.match() >= core.commitIndex()) {
                upToDateNs[id] = nowNs;
            }
            behindTimesNs.lazySet(id, nowNs - upToDateNs[id]);
            matchIndices.lazySet(id, leads && peer.state() == PeerProgress.REPLICATE ? peer.match() : 0);
        }
        // Both masks share one store, so monitoring the unreachable members costs the Sequencer no extra write.
        otherMembers.set(members | unreachable << Membership.MEMBERS_MAX);
        term.set(core.term());
        leaderId.set(core.leaderId());
        leading.set(leads ? 1 : 0);
        if (needed != 0) {
            snapshotIndexMin.set(core.snapshotIndexMin());
        }
        snapshotDueMask.set(needed);
    }

    public void onBegun(final int peer, final long snapshotIndex) {
        snapshotIndices.set(peer, snapshotIndex);
        begunCounts.set(peer, begunCounts.get(peer) + 1);
    }

    public void onEnded(final int peer) {
        endedCounts.set(peer, endedCounts.get(peer) + 1);
    }

    /** Returns the highest index that the peer has acknowledged, or 0 unless this member is replicating its log to it. */
    public long matchIndex(final int peer) {
        return matchIndices.get(peer);
    }

    /** Returns for how long the peer has lacked committed entries without a break. Read it after {@link #matchIndex}, so that it is as recent. */
    public long behindNs(final int peer) {
        return behindTimesNs.get(peer);
    }

    public long snapshotDueMask() {
        return snapshotDueMask.get();
    }

    /** Read it after {@link #snapshotDueMask}. */
    public long snapshotIndexMin() {
        return snapshotIndexMin.get();
    }

    public boolean isLeading() {
        return leading.get() != 0;
    }

    public int leaderId() {
        return (int)leaderId.get();
    }

    public long otherMembers() {
        return otherMembers.get() & OTHERS_MASK;
    }

    /** Returns a bit mask of the members that this leader has not heard from within the maximum election timeout. Any thread may call this. */
    public long unreachableMembers() {
        return otherMembers.get() >>> Membership.MEMBERS_MAX;
    }

    public long term() {
        return term.get();
    }
}

package io.cairn.engine.pipeline.replication;

import io.cairn.engine.cluster.membership.Bootstrap;
import io.cairn.engine.cluster.membership.PeerTable;
import io.cairn.engine.net.peer.Hello;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.RaftCore;

/**
 * Builds the message that tells an operator why a member is not taking part in its cluster, and what to do about it. No message advises deleting
 * data, because a member cannot be sure that any copy is no longer needed. Owned by the Sequencer's thread.
 *
 * @param reachableNs how recently a peer must have sent a Hello to count as reachable.
 */
record MemberNotice(int selfId, long incarnation, String endpoint, PeerTable peerTable, long reachableNs) {
    private static final String CHECK_MEMBERSHIP = "keep its data, and stop it only if 'cairn cluster members' no longer lists it";

    /**
     * Returns the notice for a member whose data directory belongs to a cluster, or an empty string if there is no problem.
     *
     * @param isUnverified true if the member's log may lack acknowledged entries.
     */
    String describe(final ClusterConfiguration configuration, final int leaderId, final boolean isUnverified, final long nowNs) {
        final Membership membership = configuration.membership();
        final boolean isLed = leaderId != RaftCore.NONE;
        if (membership.incarnation(selfId) != incarnation || !membership.isMember(selfId)) {
            // A leader replicates only to members, so this one is joining even if the configuration it has received so far does not list it.
            return isLed ?
                "member " + selfId + " is joining: it does not vote or acknowledge writes until it has caught up with member " + leaderId :
                describeNonMember(membership);
        }
        final long foreign = otherClusterPeers(configuration.clusterId(), nowNs);
        if (foreign != 0) {
            return "members " + formatIds(foreign) + " belong to another cluster than this directory, whose cluster is " +
                Long.toHexString(configuration.clusterId()) +
                ": check the member lists and data directories on both sides, and keep all data until you know which cluster is current";
        }
        return isLed ? "" : describeLeaderless(configuration, isUnverified, nowNs);
    }

    private String describeNonMember(final Membership membership) {
        return membership.isMember(selfId) ?
            "this directory is not the one that the cluster knows as member " + selfId +
                ": it neither votes nor acknowledges until the leader has readmitted it; if a majority lost their data, no leader can be elected: "
                    + "see 'cairn cluster recover'" :
            "member " + selfId + " is not in the cluster: add it with 'cairn cluster add', or stop it";
    }

    /**
     * Explains why no leader is known. A removed member is never notified, so removal can only be suspected: its own log may show it, or a majority
     * is reachable but no leader contacts this member.
     */
    private String describeLeaderless(final ClusterConfiguration configuration, final boolean isUnverified, final long nowNs) {
        final Membership membership = configuration.membership();
        if (((membership.voters() | membership.learners()) & 1L << selfId) == 0) {
            // The entry that removes this member may be uncommitted, so the others may still need its vote and log.
            return "by its own log, member " + selfId + " was removed from the cluster: " + CHECK_MEMBERSHIP;
        }
        long present = 0;
        for (long rest = membership.voters() & ~(1L << selfId); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            present |= peerTable.hasRecentHello(id, nowNs, reachableNs) ? 1L << id : 0;
        }
        final long absent = membership.voters() & ~present & ~(1L << selfId);
        if (isUnverified && absent != 0) {
            return "no leader is known: member " + selfId + " stopped uncleanly under durability os or interval and may have lost entries, so its " +
                "vote counts only if all voters take part: start members " + formatIds(absent) +
                ", with an empty directory if theirs is lost";
        }
        if (Long.bitCount(present) > Long.bitCount(membership.voters()) / 2) {
            return "no leader has contacted member " + selfId + " although members " + formatIds(present) +
                " are reachable: they are electing one, or it was removed from the cluster; wait for the election, " + CHECK_MEMBERSHIP;
        }
        final String place = configuration.endpoint(selfId);
        return "no leader is known: a majority of " + membership + " must be running" +
            (place == null || place.equals(endpoint) ? "" :
                ", and this one must listen where the others expect it, at " + place + " and not at " + endpoint);
    }

    /** Returns the bit mask of the reachable peers whose Hello reports a different cluster id. All their other messages are dropped. */
    private long otherClusterPeers(final long clusterId, final long nowNs) {
        long mask = 0;
        for (int id = 0; id < Membership.MEMBERS_MAX; id++) {
            final long reported = peerTable.clusterId(id);
            if (id != selfId && clusterId != 0 && reported != 0 && reported != clusterId && peerTable.hasRecentHello(id, nowNs, reachableNs)) {
                mask |= 1L << id;
            }
        }
        return mask;
    }

    /** Returns a notice that explains what a member with an empty data directory is waiting for. */
    static String describe(final Bootstrap bootstrap) {
        if (bootstrap.conflictingMembers() != 0) {
            return "members " + formatIds(
                bootstrap.conflictingMembers()) + " were started with a different member list: give all of them the same list";
        }
        if (bootstrap.clusterId() != 0) {
            return "the data directory is empty: waiting for the leader to add this member (run 'cairn cluster add' if it is new)";
        }
        if (bootstrap.status() == Hello.BOOTSTRAPPING && bootstrap.silentMembers() == 0) {
            return "the data directory is empty: listening for a cluster that lists this member before bootstrapping a new one (2 s, or " +
                "35 s under a host name)";
        }
        return bootstrap.status() == Hello.BOOTSTRAPPING ?
            "waiting for members " + formatIds(bootstrap.silentMembers()) + " to bootstrap the cluster" :
            "the data directory is empty: waiting for a cluster to add this member (use --bootstrap to create a new cluster)";
    }

    private static String formatIds(final long mask) {
        final StringBuilder text = new StringBuilder();
        for (long rest = mask; rest != 0; rest &= rest - 1) {
            text.append(text.length() == 0 ? "" : ", ").append(Long.numberOfTrailingZeros(rest));
        }
        return text.toString();
    }
}

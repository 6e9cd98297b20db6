package io.cairn.engine.cluster.membership;

import io.cairn.engine.net.peer.Hello;
import io.cairn.engine.raft.Membership;
import io.cairn.fsm.rules.FeatureLevel;

/** The contents of the latest {@link Hello} from each peer. Not thread-safe. Allocates only for a new endpoint. */
public final class PeerTable {
    private final long[] incarnations = new long[Membership.MEMBERS_MAX];
    private final long[] clusterIds = new long[Membership.MEMBERS_MAX];
    private final long[] incarnationSinceNs = new long[Membership.MEMBERS_MAX];
    private final long[] lastHelloNs = new long[Membership.MEMBERS_MAX];
    private final boolean[] isUnreachableFromHere = new boolean[Membership.MEMBERS_MAX];
    private final int[] featureLevels = new int[Membership.MEMBERS_MAX];
    private final String[] endpoints = new String[Membership.MEMBERS_MAX];

    /** Records a peer's Hello, received at the monotonic time {@code nowNs}. */
    public void onHello(final Hello hello, final long nowNs) {
        final int id = hello.from;
        if (incarnations[id] != hello.incarnation) {
            incarnations[id] = hello.incarnation;
            incarnationSinceNs[id] = nowNs;
        }
        clusterIds[id] = hello.clusterId;
        featureLevels[id] = hello.featureLevel;
        isUnreachableFromHere[id] = hello.isReceiverSilent;
        lastHelloNs[id] = nowNs;
        if (!hello.endpoint.isEmpty() && !hello.endpoint.equals(endpoints[id])) {
            endpoints[id] = hello.endpoint;
        }
    }

    /** Returns the incarnation that a peer last reported, or 0 if it has never sent a Hello. */
    public long incarnation(final int id) {
        return incarnations[id];
    }

    /** Returns the bit mask of the given members that have never sent a Hello. */
    public long silentMembers(final long members) {
        long unheard = 0;
        for (long rest = members; rest != 0; rest &= rest - 1) {
            unheard |= incarnations[Long.numberOfTrailingZeros(rest)] == 0 ? Long.lowestOneBit(rest) : 0;
        }
        return unheard;
    }

    /** Returns true if a peer last reported that this member's messages do not reach it. */
    public boolean isUnreachableFromHere(final int id) {
        return isUnreachableFromHere[id];
    }

    /** Returns the cluster id that a peer last reported, or 0 for none. */
    public long clusterId(final int id) {
        return clusterIds[id];
    }

    /** Returns true if a peer has sent a Hello and last advertised a feature level below {@code level}. */
    public boolean isBelowLevel(final int id, final int level) {
        return incarnations[id] != 0 && featureLevels[id] < level;
    }

    /**
     * Returns the highest feature level that this program and all peers in the bit mask {@code members} are known to support.
     *
     * @param forNs how recently each peer must have sent a Hello. A silent peer may come back with a lower level, so it counts as the base level.
     */
    public int commonLevel(final long members, final long nowNs, final long forNs) {
        int level = FeatureLevel.CURRENT;
        for (long rest = members; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            level = Math.min(level, hasRecentHello(id, nowNs, forNs) ? featureLevels[id] : FeatureLevel.BASE);
        }
        return level;
    }

    /** Returns the endpoint that a peer last advertised, or null if it has never sent a Hello or uses shared memory. */
    public String endpoint(final int id) {
        return endpoints[id];
    }

    /**
     * Returns a peer's incarnation if it has been unchanged for {@code forNs} and was reported within the last {@code forNs}, or else 0. If two
     * processes run with the same member id, the incarnation keeps alternating and the result stays 0.
     */
    public long stableIncarnation(final int id, final long nowNs, final long forNs) {
        final boolean settled = incarnations[id] != 0 && nowNs - incarnationSinceNs[id] >= forNs && nowNs - lastHelloNs[id] <= forNs;
        return settled ? incarnations[id] : 0;
    }

    /** Returns true if a peer has sent a Hello within the last {@code forNs}. */
    public boolean hasRecentHello(final int id, final long nowNs, final long forNs) {
        return incarnations[id] != 0 && nowNs - lastHelloNs[id] <= forNs;
    }
}

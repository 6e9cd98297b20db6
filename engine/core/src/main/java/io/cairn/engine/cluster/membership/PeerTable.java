package io.cairn.engine.cluster.membership;

import io.cairn.engine.raft.FeatureLevel;
import io.cairn.engine.raft.Membership;

/**
 * Whom this member has heard of, with what they said last. Owner: one thread. Allocates only for a name that is new.
 */
public final class PeerTable {
    private final long[] incarnations = new long[Membership.MEMBERS_MAX];
    private final long[] clusterIds = new long[Membership.MEMBERS_MAX];
    private final long[] sinceNs = new long[Membership.MEMBERS_MAX];
    private final long[] heardNs = new long[Membership.MEMBERS_MAX];
    private final int[] featureLevels = new int[Membership.MEMBERS_MAX];
    private final String[] endpoints = new String[Membership.MEMBERS_MAX];

    /** Nobody is known. */
    public PeerTable() {
    }

    /**
     * A member introduced itself.
     *
     * @param nowNs monotonic time.
     */
    public void onIntroduction(final Hello introduction, final long nowNs) {
        final int id = introduction.from;
        if (incarnations[id] != introduction.incarnation) {
            incarnations[id] = introduction.incarnation;
            sinceNs[id] = nowNs;
        }
        clusterIds[id] = introduction.clusterId;
        featureLevels[id] = introduction.featureLevel;
        heardNs[id] = nowNs;
        if (!introduction.endpoint.isEmpty() && !introduction.endpoint.equals(endpoints[id])) {
            endpoints[id] = introduction.endpoint;
        }
    }

    /** @return incarnation it said last; 0 where it was never heard. */
    public long incarnation(final int id) {
        return incarnations[id];
    }

    /** @return those of the members that have never introduced themselves. */
    public long unheard(final long members) {
        long unheard = 0;
        for (long rest = members; rest != 0; rest &= rest - 1) {
            unheard |= incarnations[Long.numberOfTrailingZeros(rest)] == 0 ? Long.lowestOneBit(rest) : 0;
        }
        return unheard;
    }

    /** @return cluster it says it belongs to; 0 for none. */
    public long clusterId(final int id) {
        return clusterIds[id];
    }

    /** @return true if the member was heard and last advertised a lower level. */
    public boolean isBelow(final int id, final int level) {
        return incarnations[id] != 0 && featureLevels[id] < level;
    }

    /**
     * @param members mask of other members.
     * @param nowNs   monotonic time.
     * @param forNs   how recently each must have been heard: a silent member may come back with an older program.
     * @return the highest feature level that this program and all of them are known to understand.
     */
    public int commonLevel(final long members, final long nowNs, final long forNs) {
        int level = FeatureLevel.CURRENT;
        for (long rest = members; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            level = Math.min(level, isPresent(id, nowNs, forNs) ? featureLevels[id] : FeatureLevel.BASE);
        }
        return level;
    }

    /** @return where it says it is to be found; null where it was never heard or is in shared memory. */
    public String endpoint(final int id) {
        return endpoints[id];
    }

    /**
     * @param nowNs monotonic time.
     * @param forNs how long it must have said the same, and how recently it must have said anything.
     * @return the incarnation that it has been saying all that time; 0 where it has not. Two processes under one id contradict each other for ever.
     */
    public long settledIncarnation(final int id, final long nowNs, final long forNs) {
        final boolean settled = incarnations[id] != 0 && nowNs - sinceNs[id] >= forNs && nowNs - heardNs[id] <= forNs;
        return settled ? incarnations[id] : 0;
    }

    /**
     * @param nowNs monotonic time.
     * @param forNs how recently.
     * @return true when it was heard since.
     */
    public boolean isPresent(final int id, final long nowNs, final long forNs) {
        return incarnations[id] != 0 && nowNs - heardNs[id] <= forNs;
    }
}

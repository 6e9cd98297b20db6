package io.cairn.engine.cluster.membership;

import io.cairn.engine.net.peer.Hello;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;

import java.util.Objects;

/**
 * Decides how a member with an empty data directory gets into a cluster. From the {@link Hello} messages of the other initial members, it either
 * bootstraps a new cluster with them, or learns the id of their existing cluster and waits to be added.
 *
 * <p><b>Bootstrap needs no election.</b> Each member persists its random incarnation before it sends anything. The cluster id is a hash of all
 * incarnations, so every member that has heard from all the others computes the same id and first configuration, in any order and again after a
 * crash. If a data directory is lost between two attempts, the attempts have different cluster ids, and members of different clusters ignore each
 * other.
 * <ul>
 * <li>{@link #firstConfiguration} is set once every other listed member is empty, is bootstrapping with the same list, or already belongs to the
 * cluster that this member would create.</li>
 * <li>{@link #clusterId} is set once any member reports that it belongs to a cluster.</li>
 * </ul>
 *
 * <p>Not thread-safe.
 */
public final class Bootstrap {
    private static final long FNV_BASIS = 0xCBF2_9CE4_8422_2325L;
    private static final long FNV_PRIME = 0x100_0000_01B3L;

    private final int selfId;
    private final long incarnation;
    private final ClusterConfiguration initialMembers;
    private final boolean isBootstrapping;
    private final long listHash;
    private final int[] peerStatuses = new int[Membership.MEMBERS_MAX];
    private final long[] incarnations = new long[Membership.MEMBERS_MAX];
    private final long[] clusterIds = new long[Membership.MEMBERS_MAX];
    private final long[] listHashes = new long[Membership.MEMBERS_MAX];
    private long clusterId;
    private ClusterConfiguration firstConfiguration;

    /**
     * @param initialMembers the initial members with their endpoints. All are voters, and this member must be among them.
     * @param isBootstrapping true if this member was configured to bootstrap a cluster.
     */
    public Bootstrap(final int selfId, final long incarnation, final ClusterConfiguration initialMembers, final boolean isBootstrapping) {
        if (incarnation == 0 || !initialMembers.membership().isMember(selfId)) {
            throw new IllegalArgumentException("member " + selfId + " has no incarnation, or is not in its own list");
        }
        this.selfId = selfId;
        this.incarnation = incarnation;
        this.initialMembers = initialMembers;
        this.isBootstrapping = isBootstrapping;
        listHash = hashOf(initialMembers);
        tryBootstrap();
    }

    /** Returns a hash of the member ids and endpoints, by which members check that they were started with the same list. */
    public static long hashOf(final ClusterConfiguration initialMembers) {
        long hash = FNV_BASIS;
        for (long rest = initialMembers.membership().members(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            final String text = id + "=" + Objects.toString(initialMembers.endpoint(id), "") + ",";
            for (int i = 0; i < text.length(); i++) {
                hash = (hash ^ text.charAt(i)) * FNV_PRIME;
            }
        }
        return hash;
    }

    /** Records a peer's {@link Hello} and checks whether the cluster can now be bootstrapped. */
    public void onHello(final Hello hello) {
        final int from = hello.from;
        if (from == selfId || from < 0 || from >= Membership.MEMBERS_MAX || hello.incarnation == 0) {
            return;
        }
        peerStatuses[from] = hello.status;
        incarnations[from] = hello.incarnation;
        clusterIds[from] = hello.clusterId;
        listHashes[from] = hello.listHash;
        if (hello.status == Hello.MEMBER) {
            clusterId = hello.clusterId;
        }
        tryBootstrap();
    }

    private void tryBootstrap() {
        if (firstConfiguration != null || !isBootstrapping && clusterId == 0) {
            return;
        }
        Membership membership = initialMembers.membership().withIncarnation(selfId, incarnation);
        for (long rest = otherMembers(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (peerStatuses[id] == 0 || peerStatuses[id] == Hello.BOOTSTRAPPING && listHashes[id] != listHash) {
                return;
            }
            membership = membership.withIncarnation(id, incarnations[id]);
        }
        final long candidate = clusterIdOf(membership);
        for (long rest = otherMembers(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (peerStatuses[id] == Hello.MEMBER && clusterIds[id] != candidate) {
                return;
            }
        }
        firstConfiguration = initialMembers.withMembership(membership).withClusterId(candidate);
    }

    private long otherMembers() {
        return initialMembers.membership().members() & ~(1L << selfId);
    }

    private static long clusterIdOf(final Membership membership) {
        long hash = FNV_BASIS;
        for (long rest = membership.members(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            hash = (hash ^ id) * FNV_PRIME;
            for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
                hash = (hash ^ membership.incarnation(id) >>> shift & 0xFF) * FNV_PRIME;
            }
        }
        return hash >>> 1 | 1;
    }

    /** Returns the first configuration, with the cluster id and every member's incarnation, or null while the cluster cannot be bootstrapped yet. */
    public ClusterConfiguration firstConfiguration() {
        return firstConfiguration;
    }

    /** Returns the id of the cluster that a peer reports belonging to, or 0 if no peer has reported one. */
    public long clusterId() {
        return clusterId;
    }

    /** Returns the status that this member announces: {@link Hello#JOINING} or {@link Hello#BOOTSTRAPPING}. */
    public int status() {
        return isBootstrapping ? Hello.BOOTSTRAPPING : Hello.JOINING;
    }

    public long listHash() {
        return listHash;
    }

    /** Returns the bit mask of the initial members that have not sent a {@link Hello} yet. */
    public long silentMembers() {
        long unheard = otherMembers();
        for (long rest = unheard; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (peerStatuses[id] != 0) {
                unheard &= ~(1L << id);
            }
        }
        return unheard;
    }

    /** Returns the bit mask of the initial members that are bootstrapping with a different member list. */
    public long conflictingMembers() {
        long mask = 0;
        for (long rest = otherMembers(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (peerStatuses[id] == Hello.BOOTSTRAPPING && listHashes[id] != listHash) {
                mask |= 1L << id;
            }
        }
        return mask;
    }
}

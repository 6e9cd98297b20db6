package io.cairn.engine.cluster.membership;

import io.cairn.engine.raft.FeatureLevel;

/**
 * What a member says of itself, unasked and again and again, to every member that it knows of. Binds nobody. Reused, never kept.
 */
public final class Hello {
    /** The directory has never been part of a cluster, and waits for one that takes it up. */
    public static final int BLANK = 1;
    /** As {@link #BLANK}, and told to found a cluster with the others of its list. */
    public static final int FOUNDING = 2;
    /** The directory belongs to a cluster. */
    public static final int MEMBER = 3;

    /** Member that says it. */
    public int from;
    /** Member that it is for. */
    public int to;
    /** {@link #BLANK}, {@link #FOUNDING} or {@link #MEMBER}. */
    public int standing;
    /** Identity of the sender's directory. */
    public long incarnation;
    /** Of the sender's cluster; 0 where it has none. */
    public long clusterId;
    /** Equal wherever the list of members at the first start is. */
    public long listHash;
    /** The highest {@link FeatureLevel} that the sender understands. */
    public int featureLevel = FeatureLevel.CURRENT;
    /** The sender has had no introduction from the receiver lately. Set by the transport. */
    public boolean isUnheard;
    /** What the sender says of its state machine. */
    public final MachineReport machine = new MachineReport();
    /** HOST:PORT, the first of the sender's ports; empty in shared memory. */
    public String endpoint = "";

    @Override
    public String toString() {
        final String word = switch (standing) {
            case BLANK -> "blank";
            case FOUNDING -> "founding";
            case MEMBER -> "member";
            default -> "unknown(" + standing + ")";
        };
        return from + "->" + to + " " + word + " incarnation=" + Long.toHexString(incarnation) + " cluster=" + Long.toHexString(clusterId) +
            " endpoint=" + endpoint;
    }
}

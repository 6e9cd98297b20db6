package io.cairn.engine.net.peer;

import io.cairn.engine.raft.FeatureLevel;

/**
 * The status message that each member periodically sends to every peer it knows. It is informational and changes no Raft state. Instances are reused,
 * so receivers must not retain them.
 */
public final class Hello {
    /** The sender's data directory has never been part of a cluster, and the sender is waiting to be added to one. */
    public static final int JOINING = 1;
    /** The sender's data directory is empty, and the sender is configured to bootstrap a cluster with the other initial members. */
    public static final int BOOTSTRAPPING = 2;
    /** The sender's data directory belongs to a cluster. */
    public static final int MEMBER = 3;

    public int from;
    public int to;
    /** The sender's status: {@link #JOINING}, {@link #BOOTSTRAPPING} or {@link #MEMBER}. */
    public int status;
    /** The random id of the sender's data directory. */
    public long incarnation;
    /** The id of the sender's cluster, or 0 if it has none. */
    public long clusterId;
    /** The hash of the sender's initial member list; see {@code Bootstrap.hashOf}. */
    public long listHash;
    /** The highest {@link FeatureLevel} that the sender supports. */
    public int featureLevel = FeatureLevel.CURRENT;
    /** True if the sender has not received a Hello from the receiver recently. Set by the transport. */
    public boolean isReceiverSilent;
    /** The name, version and recent effect hashes of the sender's state machine. */
    public final MachineReport machine = new MachineReport();
    /** The sender's HOST:PORT, where PORT is its base port. Empty for the shared-memory transport. */
    public String endpoint = "";

    @Override
    public String toString() {
        final String word = switch (status) {
            case JOINING -> "blank";
            case BOOTSTRAPPING -> "founding";
            case MEMBER -> "member";
            default -> "unknown(" + status + ")";
        };
        return from + "->" + to + " " + word + " incarnation=" + Long.toHexString(incarnation) + " cluster=" + Long.toHexString(clusterId) +
            " endpoint=" + endpoint;
    }
}

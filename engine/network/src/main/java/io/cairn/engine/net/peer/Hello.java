package io.cairn.engine.net.peer;

import io.cairn.engine.net.ProtocolVersion;
import io.cairn.fsm.rules.FeatureLevel;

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
    /** The sender's {@link ProtocolVersion}. */
    public int protocolVersion = ProtocolVersion.CURRENT;
    /** The highest {@link FeatureLevel} that the sender supports. */
    public int featureLevel = FeatureLevel.CURRENT;
    /** True if the sender has not received a Hello from the receiver recently. Set by the transport. */
    public boolean isReceiverSilent;
    /** The term of the sender's last entry. */
    public long logTerm;
    /** The index of the sender's configuration, or 0 if it has none. The next two fields describe it. */
    public long configurationIndex;
    /** True if that configuration lists the sender with its {@link #incarnation} and {@link #endpoint}. */
    public boolean isSenderListed;
    public boolean isReceiverListed;
    /** The name, version and recent effect hashes of the sender's state machine. */
    public final MachineReport machine = new MachineReport();
    /** The sender's HOST:PORT, where PORT is its base port. Empty for the shared-memory transport. */
    public String endpoint = "";

    /** Returns a copy, for a transport that does not encode its Hellos. */
    public Hello copy() {
        final Hello copy = new Hello();
        copy.from = from;
        copy.to = to;
        copy.status = status;
        copy.incarnation = incarnation;
        copy.clusterId = clusterId;
        copy.listHash = listHash;
        copy.protocolVersion = protocolVersion;
        copy.featureLevel = featureLevel;
        copy.isReceiverSilent = isReceiverSilent;
        copy.logTerm = logTerm;
        copy.configurationIndex = configurationIndex;
        copy.isSenderListed = isSenderListed;
        copy.isReceiverListed = isReceiverListed;
        copy.machine.set(machine);
        copy.endpoint = endpoint;
        return copy;
    }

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

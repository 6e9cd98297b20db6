package io.cairn.engine.pipeline.replication;

import io.cairn.engine.cluster.membership.Bootstrap;
import io.cairn.engine.net.peer.Transport;
import io.cairn.engine.pipeline.link.RequestSource;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.RaftSettings;

/**
 * The settings that make a node a member of a cluster.
 *
 * @param initial the configuration given at startup; one in the log or a snapshot takes precedence.
 * @param endpoint the address that this member actually listens on, which may differ from the configuration's; null if it does not listen.
 * @param incarnation the random id of the data directory.
 * @param transport the connection to the other members; null for a single node.
 * @param bootstrap null unless the data directory belongs to no cluster yet.
 * @param remoteClients creates the request source for clients in other processes; null if they are not served.
 * @param foundersLevel the feature level that all founders supported when this member bootstrapped the cluster, or the base level.
 */
public record MemberSettings(
    int selfId,
    ClusterConfiguration initial,
    String endpoint,
    long incarnation,
    RaftSettings raftSettings,
    Transport transport,
    Bootstrap bootstrap,
    RequestSource.Factory remoteClients,
    int foundersLevel) {
}

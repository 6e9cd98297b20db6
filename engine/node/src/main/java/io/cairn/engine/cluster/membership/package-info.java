/**
 * Cluster bootstrap and membership: members exchange Hello messages, empty members bootstrap a cluster, and the leader readmits a member that has
 * lost its data directory. Also contains the encoding of configurations. Like {@code engine.raft}, this package uses no threads, clocks, files or
 * sockets.
 */
package io.cairn.engine.cluster.membership;

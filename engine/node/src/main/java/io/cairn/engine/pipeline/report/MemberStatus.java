package io.cairn.engine.pipeline.report;

import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Role;

/**
 * The status of a cluster member at one moment, as that member sees it.
 *
 * @param leader the leader's id; -1 if none is known.
 * @param snapshotIndex the last entry in the newest snapshot; 0 if there is none.
 * @param faultyRanges the number of damaged log ranges that await repair.
 * @param sessions the number of open client sessions.
 * @param transfers counts the snapshots exchanged with other members.
 * @param configuration the cluster configuration in effect.
 * @param notice why the member cannot take part in its cluster; empty if it can.
 */
public record MemberStatus(
    int id,
    long incarnation,
    Role role,
    int leader,
    long term,
    long firstIndex,
    long lastIndex,
    long commitIndex,
    long appliedIndex,
    long snapshotIndex,
    int faultyRanges,
    long sessions,
    TransferCounts transfers,
    ClusterConfiguration configuration,
    String notice) {
}

package io.cairn.engine.raft;

import java.util.Arrays;

/** The content of a configuration entry: the cluster id, the members and their endpoints, and the feature level. Immutable. */
public final class ClusterConfiguration {
    private final long clusterId;
    private final Membership membership;
    private final String[] endpoints;
    private final int featureLevel;
    private final long singleHistoryId;

    private ClusterConfiguration(
        final long clusterId, final Membership membership, final String[] endpoints, final int featureLevel, final long singleHistoryId) {
        this.clusterId = clusterId;
        this.membership = membership;
        this.endpoints = endpoints;
        this.featureLevel = featureLevel;
        this.singleHistoryId = singleHistoryId;
    }

    /** Creates a configuration without endpoints or a cluster id, as a single node has. */
    public static ClusterConfiguration of(final Membership membership) {
        return new ClusterConfiguration(0, membership, new String[Membership.MEMBERS_MAX], 0, 0);
    }

    /** Returns a copy with a member's endpoint set to HOST:PORT, where PORT is the member's base port. */
    public ClusterConfiguration withEndpoint(final int id, final String endpoint) {
        final String[] copy = endpoints.clone();
        copy[id] = endpoint;
        return new ClusterConfiguration(clusterId, membership, copy, featureLevel, singleHistoryId);
    }

    /** Returns a copy with the given membership. Endpoints of removed members are dropped. */
    public ClusterConfiguration withMembership(final Membership changed) {
        final String[] copy = endpoints.clone();
        for (int id = 0; id < copy.length; id++) {
            if (!changed.isMember(id)) {
                copy[id] = null;
            }
        }
        return new ClusterConfiguration(clusterId, changed, copy, featureLevel, singleHistoryId);
    }

    public ClusterConfiguration withClusterId(final long id) {
        return new ClusterConfiguration(id, membership, endpoints, featureLevel, singleHistoryId);
    }

    public ClusterConfiguration withFeatureLevel(final int level) {
        return new ClusterConfiguration(clusterId, membership, endpoints, level, singleHistoryId);
    }

    /** Returns a copy with the history id of a single node, which has no cluster id to identify its history. */
    public ClusterConfiguration withSingleHistoryId(final long id) {
        return new ClusterConfiguration(clusterId, membership, endpoints, featureLevel, id);
    }

    /** Returns the feature level that log entries after this configuration entry may use. */
    public int featureLevel() {
        return featureLevel;
    }

    /** @return the cluster id, or the history id of a single node; 0 if neither is known. */
    public long historyId() {
        return clusterId == 0 ? singleHistoryId : clusterId;
    }

    /** Returns the cluster id that the members derived at bootstrap, or 0 if there is none yet. */
    public long clusterId() {
        return clusterId;
    }

    public Membership membership() {
        return membership;
    }

    /** Returns a member's endpoint as HOST:PORT, or null if it is unknown. */
    public String endpoint(final int id) {
        return endpoints[id];
    }

    @Override
    public boolean equals(final Object other) {
        return other instanceof ClusterConfiguration that &&
            clusterId == that.clusterId &&
            membership.equals(that.membership) &&
            Arrays.equals(endpoints, that.endpoints) &&
            featureLevel == that.featureLevel &&
            historyId() == that.historyId();
    }

    @Override
    public int hashCode() {
        return 31 * (31 * Long.hashCode(clusterId) + membership.hashCode()) + Arrays.hashCode(endpoints);
    }

    @Override
    public String toString() {
        final StringBuilder text = new StringBuilder(membership.toString());
        for (int id = 0; id < endpoints.length; id++) {
            if (endpoints[id] != null) {
                text.append(' ').append(id).append('=').append(endpoints[id]);
            }
        }
        return text.toString();
    }
}

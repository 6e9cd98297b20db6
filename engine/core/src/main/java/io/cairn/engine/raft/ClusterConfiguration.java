package io.cairn.engine.raft;

import java.util.Arrays;

/**
 * What a configuration entry says: which cluster it is, who the members are, and where they are to be found. Immutable.
 */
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

    /** Members without endpoints: a single node. */
    public static ClusterConfiguration of(final Membership membership) {
        return new ClusterConfiguration(0, membership, new String[Membership.MEMBERS_MAX], FeatureLevel.BASE, 0);
    }

    /** @param endpoint HOST:PORT, the first of its ports. */
    public ClusterConfiguration withEndpoint(final int id, final String endpoint) {
        final String[] copy = endpoints.clone();
        copy[id] = endpoint;
        return new ClusterConfiguration(clusterId, membership, copy, featureLevel, singleHistoryId);
    }

    /** @return the configuration with them, endpoints of those that are no members any more left out. */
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

    /** @param id of the history of a single node, which has no cluster id. */
    public ClusterConfiguration withSingleHistoryId(final long id) {
        return new ClusterConfiguration(clusterId, membership, endpoints, featureLevel, id);
    }

    /** @return the {@link FeatureLevel} that later entries may use. */
    public int featureLevel() {
        return featureLevel;
    }

    /** @return the cluster id, or the history id of a single node; 0 if neither is known. */
    public long historyId() {
        return clusterId == 0 ? singleHistoryId : clusterId;
    }

    /** @return identity of the cluster, agreed on when it was bootstrapped; 0 where there is none yet. */
    public long clusterId() {
        return clusterId;
    }

    /** @return the members. */
    public Membership membership() {
        return membership;
    }

    /** @return HOST:PORT, or null where none is known. */
    public String endpoint(final int id) {
        return endpoints[id];
    }

    @Override
    public boolean equals(final Object other) {
        return other instanceof ClusterConfiguration that && clusterId == that.clusterId && membership.equals(that.membership) &&
            Arrays.equals(endpoints, that.endpoints) &&
            featureLevel == that.featureLevel && historyId() == that.historyId();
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

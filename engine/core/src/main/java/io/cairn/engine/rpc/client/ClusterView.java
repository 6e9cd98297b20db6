package io.cairn.engine.rpc.client;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * What a client knows of its cluster: where it was told that members are, where members say that members are, and who leads. Owner: the thread of the
 * client; any may read {@link #targets()}.
 */
final class ClusterView {
    private final RemoteSettings settings;
    private final Map<Integer, String> endpoints = new TreeMap<>();
    private volatile List<String> targets;
    private int leaderId = -1;
    private long members;
    private long clusterId;
    private boolean isSurveyDue;

    ClusterView(final RemoteSettings settings) {
        this.settings = settings;
        clusterId = settings.clusterId();
        targets = List.copyOf(settings.targets());
    }

    /** @return the cluster that this client uses; 0 until a {@link ClusterSurvey} has chosen one. */
    long clusterId() {
        return clusterId;
    }

    /** @return whether the application has named the cluster, so that members of any other refuse this client. */
    boolean isFixed() {
        return settings.clusterId() != 0;
    }

    /** @return whether a member of another cluster was met since the last survey. */
    boolean isSurveyDue() {
        return isSurveyDue;
    }

    void onSurveyed(final long chosenClusterId) {
        leaderId = chosenClusterId == clusterId ? leaderId : -1;
        clusterId = chosenClusterId;
        isSurveyDue = false;
    }

    /**
     * Takes a member's list of members, unless it belongs to another cluster.
     *
     * @return false if it does.
     */
    boolean learn(final long ofCluster, final Map<Integer, String> members) {
        if (ofCluster != clusterId) {
            isSurveyDue |= ofCluster != 0 && !isFixed();
            return false;
        }
        if (!members.isEmpty() && !members.equals(endpoints)) {
            endpoints.clear();
            endpoints.putAll(members);
            final Set<String> all = new LinkedHashSet<>(settings.targets());
            this.members = 0;
            members.forEach((id, endpoint) -> {
                if (!targetOf(id).isEmpty()) {
                    all.add(targetOf(id));
                    this.members |= maskOf(id);
                }
            });
            targets = List.copyOf(all);
        }
        return true;
    }

    void leader(final int id) {
        leaderId = id;
    }

    /** @return mask of the members whose address is known. */
    long members() {
        return members;
    }

    /** @return the member's bit; 0 for an id that no member can have. */
    static long maskOf(final int id) {
        return id >= 0 && id < Long.SIZE ? 1L << id : 0;
    }

    /** @return the member that the cluster knows by this address, or −1. */
    int idOf(final String target) {
        return endpoints.keySet().stream().filter(id -> targetOf(id).equals(target)).findFirst().orElse(-1);
    }

    /** @return where a member is, or empty. */
    String targetOf(final int id) {
        return settings.isSharedMemory() ? Integer.toString(id) : endpoints.getOrDefault(id, "");
    }

    /** @return where the leader is, or empty. */
    String leader() {
        return leaderId < 0 ? "" : targetOf(leaderId);
    }

    /** @return everywhere that a member may be. */
    List<String> targets() {
        return targets;
    }
}

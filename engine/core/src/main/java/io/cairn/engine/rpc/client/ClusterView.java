package io.cairn.engine.rpc.client;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * What a client knows about its cluster: the configured endpoints, the endpoints that members have reported, and the leader. Owned by the client's
 * network thread; any thread may call {@link #targets()}.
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

    /** Returns the id of the cluster that this client uses, or 0 until a {@link ClusterSurvey} has chosen one. */
    long clusterId() {
        return clusterId;
    }

    /** Returns true if the application configured a cluster id, so that members of other clusters refuse this client. */
    boolean isFixed() {
        return settings.clusterId() != 0;
    }

    /** Returns true if the client has met a member of another cluster since the last survey. */
    boolean isSurveyDue() {
        return isSurveyDue;
    }

    void onSurveyed(final long chosenClusterId) {
        leaderId = chosenClusterId == clusterId ? leaderId : -1;
        clusterId = chosenClusterId;
        isSurveyDue = false;
    }

    /** Adopts the member list that a member sent. Returns false, and ignores the list, if that member belongs to another cluster. */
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

    /** Returns the bit set of the members whose address is known. */
    long members() {
        return members;
    }

    /** Returns the member's bit in a bit set, or 0 if the id is out of range. */
    static long maskOf(final int id) {
        return id >= 0 && id < Long.SIZE ? 1L << id : 0;
    }

    /** Returns the id of the member with this endpoint, or -1 if there is none. */
    int idOf(final String target) {
        return endpoints.keySet().stream().filter(id -> targetOf(id).equals(target)).findFirst().orElse(-1);
    }

    /** Returns the member's endpoint, or an empty string if it is unknown. */
    String targetOf(final int id) {
        return settings.isSharedMemory() ? Integer.toString(id) : endpoints.getOrDefault(id, "");
    }

    /** Returns the leader's endpoint, or an empty string if it is unknown. */
    String leader() {
        return leaderId < 0 ? "" : targetOf(leaderId);
    }

    /** Returns all endpoints at which a member may be: the configured ones, then the reported ones. */
    List<String> targets() {
        return targets;
    }
}

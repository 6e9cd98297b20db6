package io.cairn.engine.rpc.client;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What a client knows about its cluster: the configured endpoints, the endpoints that members have reported, and the leader. Owned by the client's
 * network thread; any thread may call {@link #targets()}.
 *
 * <p>Members send their list when a connection opens or closes, and whenever it changes. A member that lags or was removed sends an outdated one, and
 * the client must not lose the way to the real members through it. So an endpoint that leaves the list is only tried last, until a leader confirms
 * that it is gone. Configured endpoints are never forgotten.
 */
final class ClusterView {
    private static final int FORMER_ENDPOINTS_MAX = 64;

    private final RemoteSettings settings;
    private final MemberAddresses addresses;
    private final Map<Integer, String> endpoints = new TreeMap<>();

    /** The endpoints that were in an earlier list but are not in the latest, oldest first. */
    private final Set<String> formerEndpoints = new LinkedHashSet<>();
    private volatile List<String> targets;

    /** The configured endpoints and those of the current members: {@link #targets} without the endpoints of former members. */
    private List<String> currentTargets;

    /** The highest term whose leader has sent its list. Lists from earlier terms are ignored. */
    private long listTerm;
    private long contactCount;
    private final AtomicLong leaderContactCount = new AtomicLong();
    private int leaderId = -1;
    private long members;
    private long clusterId;
    private boolean isSurveyDue;
    /** The endpoint that last lost or refused a version, or null. */
    private String lostVersionTarget;

    ClusterView(final RemoteSettings settings) {
        this.settings = settings;
        addresses = new MemberAddresses(target -> settings.addresses().resolve(target));
        clusterId = settings.clusterId();
        targets = List.copyOf(settings.targets());
        currentTargets = targets;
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
        listTerm = chosenClusterId == clusterId ? listTerm : 0;
        clusterId = chosenClusterId;
        isSurveyDue = false;
    }

    /**
     * Adopts the member list that a member sent. Returns false, and ignores the list, if that member belongs to another cluster.
     *
     * @param term the member's term.
     */
    boolean updateMembers(final long ofCluster, final Map<Integer, String> listed, final long term, final boolean isFromLeader) {
        if (ofCluster != clusterId) {
            isSurveyDue |= ofCluster != 0 && !isFixed();
            return false;
        }
        if (!listed.isEmpty() && (term >= listTerm || term == 0)) {
            listTerm = isFromLeader ? Math.max(term, listTerm) : listTerm;
            replaceEndpoints(listed, isFromLeader);
        }
        return true;
    }

    private void replaceEndpoints(final Map<Integer, String> listed, final boolean isFromLeader) {
        formerEndpoints.addAll(listedTargets());
        endpoints.clear();
        endpoints.putAll(listed);
        listedTargets().forEach(formerEndpoints::remove);
        for (final Iterator<String> oldest = formerEndpoints.iterator(); oldest.hasNext();) {
            if (!settings.targets().contains(oldest.next()) && (isFromLeader || formerEndpoints.size() > FORMER_ENDPOINTS_MAX)) {
                oldest.remove();
            }
        }
        members = endpoints.keySet().stream().filter(id -> !targetOf(id).isEmpty()).mapToLong(ClusterView::maskOf).sum();

        final Set<String> all = new LinkedHashSet<>(settings.targets());
        all.addAll(listedTargets());
        all.removeAll(formerEndpoints);
        currentTargets = List.copyOf(all);
        all.addAll(formerEndpoints);
        targets = List.copyOf(all);
        addresses.retain(targets);
    }

    MemberAddresses addresses() {
        return addresses;
    }

    /** Returns true if the target is listed for one member, but another member of this cluster has answered there. */
    boolean isOtherMember(final String target, final long ofCluster, final int memberId) {
        final int listedId = idOf(target);
        return ofCluster == clusterId && listedId >= 0 && listedId != memberId;
    }

    private List<String> listedTargets() {
        return endpoints.keySet().stream().map(this::targetOf).filter(target -> !target.isEmpty()).toList();
    }

    /** Records a message on an open connection, over which the member will also report any change of the list. */
    void onContact(final long ofCluster, final boolean isFromLeader) {
        contactCount += ofCluster == clusterId ? 1 : 0;
        if (isFromLeader && ofCluster == clusterId) {
            leaderContactCount.setRelease(leaderContactCount.getPlain() + 1);
        }
    }

    /** Returns a number that grows while this client hears from a member of its cluster that accepts commands. Any thread may call this. */
    long leaderContactCount() {
        return leaderContactCount.get();
    }

    /** Returns a number that grows while this client has an open connection to its cluster. */
    long contactCount() {
        return contactCount;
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

    /** Returns all endpoints at which a member may be: the configured ones, then the reported ones, and last those of former members. */
    List<String> targets() {
        return targets;
    }

    /** Returns the endpoints to try after this many failures in a row. Former members get their turn only after the current ones. */
    List<String> candidates(final int failureCount) {
        return failureCount < currentTargets.size() ? currentTargets : targets;
    }

    void onVersionLost(final String target) {
        lostVersionTarget = target;
    }

    /** Returns the endpoint to ask first for a version. Asking one that has just failed would cost another liveness timeout. */
    String versionTarget() {
        return lostVersionTarget == null ? targets.get(0) : targetAfter(lostVersionTarget, 0);
    }

    /** Returns the endpoint to try after the one that has failed. */
    String targetAfter(final String failed, final int failureCount) {
        final List<String> candidates = candidates(failureCount);
        return candidates.get((candidates.indexOf(failed) + 1) % candidates.size());
    }
}

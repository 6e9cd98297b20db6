package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.CloseReason;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Decides which cluster a client uses, by connecting to all endpoints at once and comparing their cluster ids. It runs when the client connects, and
 * again when the client meets a member of another cluster. It also keeps the member list of a client without open connections up to date. Owned by
 * the client's network thread.
 * <ul>
 * <li>If all responding members have the same id, the client uses that cluster. So it follows a restore or recovery once the old members are stopped.
 * <li>If the ids differ, the client keeps its current cluster if that is among them, and otherwise uses none.
 * </ul>
 */
public final class ClusterSurvey implements MemberConnection.Listener {
    /**
     * How long to wait for an endpoint that a responding member lists in its own cluster. Other endpoints are awaited until their connection fails.
     */
    private static final long GRACE_NS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long REFRESH_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long CONFLICT_PAUSE_NS = TimeUnit.SECONDS.toNanos(1);
    /** A conflict stops being reported as the cause of failures if the other cluster is not met again for this long. */
    private static final long CONFLICT_EXPIRY_NS = TimeUnit.SECONDS.toNanos(10);

    /**
     * The outcome of a survey.
     *
     * @param isAdmitted true if any member accepted this client.
     * @param isAnyDown true if an endpoint neither accepted nor rejected this client.
     * @param explanation the reason, if no member accepted it.
     * @param conflict the error if the endpoints belong to different clusters, otherwise null.
     */
    public record Result(boolean isAdmitted, boolean isAnyDown, String explanation, String conflict) {
    }

    private final RemoteAgent agent;
    private final ClusterView view;
    private final List<Subchannel> probes = new ArrayList<>();
    private final List<Subchannel> answeredProbes = new ArrayList<>();
    private final Map<String, Long> clusterIds = new TreeMap<>();
    private final List<CompletableFuture<Result>> pendingResults = new ArrayList<>();
    private boolean isRunning;
    /** True once the client uses the cluster. A client that only administers single members needs no survey. */
    private boolean isEnabled;
    /** The first probe connection that reported a cluster id. */
    private Subchannel firstProbe;
    private long firstAnswerNs;
    private boolean isAdmitted;
    private boolean isAnyDown;
    private long contactCount;
    private long contactNs;
    private String explanation;
    private volatile String conflict;
    private long endedNs;
    private long deadlineNs;

    ClusterSurvey(final RemoteAgent agent, final ClusterView view, final long nowNs) {
        contactNs = nowNs;
        this.agent = agent;
        this.view = view;
    }

    /** Requests a survey. An endpoint that has not answered by {@code deadlineNs} counts as down. */
    void request(final CompletableFuture<Result> result, final long deadlineNs) {
        this.deadlineNs = deadlineNs;
        pendingResults.add(result);
    }

    /** Returns true if the member on this open connection belongs to the client's cluster. */
    boolean isOwnCluster(final Subchannel connection) {
        return connection.historyId() == view.clusterId();
    }

    /** Returns true if a survey is running or due, which may change the result of {@link #isOwnCluster}. */
    boolean isPending(final long nowNs) {
        return isRunning || isDue(nowNs);
    }

    /** Enables automatic surveys, because the client has started to use the cluster. */
    void enable() {
        isEnabled = true;
    }

    private boolean isDue(final long nowNs) {
        if (!isEnabled || !view.isSurveyDue()) {
            return false;
        }
        return conflict == null || nowNs - endedNs > CONFLICT_PAUSE_NS;
    }

    /** Returns the error if the last survey found different clusters, otherwise null. Any thread may call this. */
    String conflict() {
        return conflict;
    }

    int doWork(final long nowNs) {
        if (!isRunning && pendingResults.isEmpty() && !isDue(nowNs) && !isListStale(nowNs)) {
            if (conflict != null && nowNs - endedNs > CONFLICT_EXPIRY_NS) {
                conflict = null;
            }
            return 0;
        }
        int work = isRunning ? 0 : begin(nowNs);
        for (int i = probes.size() - 1; i >= 0; i--) {
            work += poll(i, nowNs);
        }
        if (probes.isEmpty() || isDecided(nowNs) && probes.stream().noneMatch(Subchannel::isInTlsHandshake)) {
            end(nowNs);
            work++;
        }
        return work;
    }

    /** Returns true if no member could have reported a change of the list for a long time, because the client has no open connection. */
    private boolean isListStale(final long nowNs) {
        if (contactCount != view.contactCount() || view.clusterId() == 0) {
            contactCount = view.contactCount();
            contactNs = nowNs;
        }
        return nowNs - contactNs > REFRESH_NS;
    }

    private int begin(final long nowNs) {
        isRunning = true;
        isAdmitted = false;
        firstProbe = null;
        explanation = null;
        clusterIds.clear();
        answeredProbes.clear();
        isAnyDown = false;
        for (final String target : view.targets()) {
            final Subchannel probe = agent.connect(target, ClientMessage.FLAG_ANY_MEMBER, true, this, nowNs);
            if (probe != null) {
                probes.add(probe);
            }
        }
        return 1;
    }

    private int poll(final int at, final long nowNs) {
        final Subchannel probe = probes.get(at);
        try {
            final int work = probe.doWork(nowNs);
            final boolean isConnecting = !probe.isOpen() && !probe.isClosed();
            if (isConnecting && (pendingResults.isEmpty() || nowNs - deadlineNs < 0)) {
                return work;
            }
            onAnswer(probe, nowNs);
        } catch (final RuntimeException ex) {
            explanation = "member " + probe.target() + " cannot be reached: " + ex.getMessage();
        }
        probes.remove(at).close();
        return 1;
    }

    private void onAnswer(final Subchannel probe, final long nowNs) {
        isAdmitted |= probe.isOpen();
        if (!probe.isOpen()) {
            agent.onRefused(probe);
            isAnyDown |= !CloseReason.isFinal(probe.closeReason());
            // Prefer a member's stated reason to a timeout.
            explanation = explanation == null || explanation.endsWith(RemoteAgent.NO_RESPONSE_TEXT) ? probe.explanation() : explanation;
        }
        if (probe.members() != null && probe.historyId() != 0 && !view.isFixed()) {
            clusterIds.put(probe.target(), probe.historyId());
            answeredProbes.add(probe);
            firstAnswerNs = firstProbe == null ? nowNs : firstAnswerNs;
            firstProbe = firstProbe == null ? probe : firstProbe;
        }
    }

    private boolean isDecided(final long nowNs) {
        if (!isAdmitted) {
            return false;
        }
        final boolean isGraceOver = nowNs - firstAnswerNs > GRACE_NS;
        if (view.isFixed() || clusterIds.containsValue(view.clusterId())) {
            return view.isFixed() || isConflict() || isGraceOver;
        }
        return firstProbe != null && !isConflict() && isGraceOver && probes.stream().allMatch(this::isListed);
    }

    private boolean isConflict() {
        return clusterIds.values().stream().anyMatch(id -> id != firstProbe.historyId());
    }

    private boolean isListed(final Subchannel probe) {
        return firstProbe.members().entrySet().stream()
            .anyMatch(member -> probe.target().equals(member.getValue()) || probe.target().equals(member.getKey().toString()));
    }

    private void end(final long nowNs) {
        conflict = ClusterConflict.describe(clusterIds);
        if (firstProbe != null && conflict == null) {
            final boolean isNew = firstProbe.historyId() != view.clusterId();
            view.onSurveyed(firstProbe.historyId());
            if (isNew) {
                // The view ignored these lists when they arrived, because they were not from its cluster yet.
                answeredProbes.forEach(probe -> view.updateMembers(probe.historyId(), probe.members(), probe.leaderTerm(), false));
            }
            view.leader(firstProbe.leaderId());
        } else {
            view.onSurveyed(view.clusterId());
        }
        if (agent.historyId() == 0 && isAdmitted) {
            agent.onHistory(view.clusterId());
        }
        endedNs = nowNs;
        contactNs = nowNs;
        onNetworkLost();
        final Result result = new Result(isAdmitted, isAnyDown, explanation == null ? "this client has no network" : explanation, conflict);
        pendingResults.forEach(future -> future.complete(result));
        pendingResults.clear();
    }

    /** Abandons the running survey. It restarts if it is still needed. */
    void onNetworkLost() {
        probes.forEach(Subchannel::close);
        probes.clear();
        isRunning = false;
    }
}

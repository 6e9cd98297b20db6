package io.cairn.engine.cli.cluster;

import io.cairn.engine.CairnClient;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.options.ConnectionOptions;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Role;
import io.cairn.engine.rpc.client.ClusterConflict;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** An administrative client for a cluster. It discovers the members, queries their status, and sends requests to the leader. Not thread-safe. */
public final class ClusterConsole implements AutoCloseable {
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long STATUS_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long SINGLE_ATTEMPT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(8);
    /** A query takes up to this many rounds of requests. */
    private static final int ROUNDS = 4;

    private final CairnClient client;
    private final MemberRequests requests;
    private final List<String> targets;
    private final long statusTimeoutMinNs;
    private long deadlineNs;
    /** How long to wait for a member's status before the member is considered unreachable. It is longer while all members are slow. */
    private long statusTimeoutNs;
    private boolean mayExtendDeadline;
    private boolean awaitsLostMembers;

    /**
     * The result of querying one member's status.
     *
     * @param id the member's id, or -1 if it is unknown.
     * @param endpoint the member's address as HOST:PORT.
     * @param status null if the member did not respond.
     * @param failureReason the reason why the member did not respond; empty if it did.
     * @param properties the member's {@link AdminReply#properties()}.
     */
    public record MemberResult(int id, String endpoint, MemberStatus status, String failureReason, Map<String, String> properties) {
        static MemberResult unreachable(final int id, final String endpoint, final Object reason) {
            return new MemberResult(id, endpoint, null, String.valueOf(reason), Map.of());
        }
    }

    /**
     * The result of querying all members of a cluster.
     *
     * @param members the members ordered by id, followed by those whose id is unknown.
     * @param conflict an error message if the given endpoints belong to different clusters; otherwise null.
     */
    public record View(List<MemberResult> members, String conflict) {
        /** Returns the leader with the highest term, or null if no member reports that it is the leader. */
        public MemberResult leader() {
            return reachable().filter(member -> member.status().role() == Role.LEADER)
                .max(Comparator.comparingLong(member -> member.status().term())).orElse(null);
        }

        /** Returns the reason why no member responded, or null if at least one did. */
        public String failureReason() {
            return reachable().findAny().isPresent() ? null : members.get(0).failureReason();
        }

        public void requireReply() {
            if (failureReason() != null) {
                throw new CliFailure("no member answers: " + failureReason());
            }
        }

        /** Returns the members that have responded. */
        Stream<MemberResult> reachable() {
            return members.stream().filter(member -> member.status() != null);
        }

        /** Returns the leader's configuration, or else that of the member with the highest commit index. Returns null if no member responded. */
        ClusterConfiguration configuration() {
            final MemberResult leader = leader();
            if (leader != null) {
                return leader.status().configuration();
            }
            return reachable().map(MemberResult::status).max(Comparator.comparingLong(MemberStatus::commitIndex)).map(MemberStatus::configuration)
                .orElse(null);
        }
    }

    public ClusterConsole(final String members, final ConnectionOptions connection, final long timeoutNs) {
        this(members, connection, timeoutNs, STATUS_TIMEOUT_NS);
    }

    ClusterConsole(final String members, final ConnectionOptions connection, final long timeoutNs, final long statusTimeoutNs) {
        this.statusTimeoutNs = Math.max(STATUS_TIMEOUT_NS, statusTimeoutNs);
        statusTimeoutMinNs = this.statusTimeoutNs;
        targets = new ArrayList<>(new LinkedHashSet<>(List.of(members.replace(" ", "").split(","))));
        deadlineNs = System.nanoTime() + timeoutNs;
        client = CairnClient.unconnected(connection.context(members).timeout(Duration.ofNanos(timeoutNs)));
        requests = new MemberRequests(client);
    }

    /**
     * Opens a console for a command that looks for the members only once, and then works on those that answered. It waits longer for each than a
     * command that polls, because a TLS handshake on a busy machine can take seconds.
     */
    public static ClusterConsole forEachMember(final String members, final ConnectionOptions connection, final long timeoutNs) {
        return new ClusterConsole(members, connection, timeoutNs, Math.min(timeoutNs / 4, SINGLE_ATTEMPT_TIMEOUT_NS));
    }

    /** Lets the timeout grow once if the members answer slowly. For a timeout that the user has not chosen. */
    public ClusterConsole extendIfSlow() {
        mayExtendDeadline = true;
        return this;
    }

    /**
     * Waits for a member that falls silent during a request for as long as that request may take. For a timeout that the user has chosen. Otherwise
     * such a member counts as down as soon as one that never answered would.
     */
    ClusterConsole awaitLostMembers() {
        awaitsLostMembers = true;
        return this;
    }

    private long remainingNs(final long atMostNs) {
        return Math.max(PAUSE_NS, Math.min(atMostNs, deadlineNs - System.nanoTime()));
    }

    public boolean isTimedOut() {
        return System.nanoTime() - deadlineNs >= 0;
    }

    public void pause() {
        LockSupport.parkNanos(PAUSE_NS);
    }

    /** Sends a request to several members in parallel. Maps each endpoint to its reply, or to a string that explains the failure. */
    private Map<String, Object> sendToAll(final Collection<String> endpoints, final AdminRequest request, final long atMostNs) {
        final Map<String, Object> answers = new LinkedHashMap<>();
        ask(endpoints, request, atMostNs).forEach((endpoint, answer) -> answers.put(endpoint, answer.join()));
        return answers;
    }

    private Map<String, CompletableFuture<Object>> ask(final Collection<String> endpoints, final AdminRequest request, final long atMostNs) {
        final Map<String, CompletableFuture<Object>> asked = new LinkedHashMap<>();
        final long untilNs = System.nanoTime() + remainingNs(atMostNs);
        final long comebackNs = awaitsLostMembers ? Long.MAX_VALUE : statusTimeoutNs;
        for (final String endpoint : endpoints) {
            asked.put(endpoint, requests.send(endpoint, request, untilNs, comebackNs));
        }
        return asked;
    }

    /** Asks the given endpoints for their status. A silent member counts as down once others have answered; if none has, all may just be slow. */
    private Map<String, Object> queryTargets() {
        final Map<String, Object> answers = new LinkedHashMap<>();
        final AdminRequest request = AdminRequest.withOperation(AdminRequest.STATUS);
        if (statusTimeoutNs == statusTimeoutMinNs) {
            answers.putAll(sendToAll(targets, request, statusTimeoutNs));
            if (answers.values().stream().anyMatch(AdminReply.class::isInstance) || client.refusal() != null || isTimedOut()) {
                return answers;
            }
        }
        final long startNs = System.nanoTime();
        final Map<String, CompletableFuture<Object>> asked = ask(targets, request, ROUNDS * statusTimeoutMinNs);
        final boolean isAnswered = awaitFirstReply(asked.values());
        if (isAnswered) {
            statusTimeoutNs = Math.max(statusTimeoutMinNs, 2 * (System.nanoTime() - startNs));
            deadlineNs += mayExtendDeadline ? ROUNDS * statusTimeoutNs : 0;
            mayExtendDeadline = false;
        }
        asked.forEach((endpoint, answer) -> {
            final Object earlier = answers.getOrDefault(endpoint, "member " + endpoint + " does not answer");
            final Object late = answer.completeOnTimeout(earlier, startNs + statusTimeoutNs - System.nanoTime(), TimeUnit.NANOSECONDS).join();
            answers.merge(endpoint, late, (first, second) -> second instanceof AdminReply ? second : first);
        });
        return answers;
    }

    /** Returns false if all requests have failed. */
    private static boolean awaitFirstReply(final Collection<CompletableFuture<Object>> answers) {
        final CompletableFuture<Boolean> result = new CompletableFuture<>();
        CompletableFuture.allOf(answers.stream().map(answer -> answer.thenAccept(value -> {
            if (value instanceof AdminReply) {
                result.complete(true);
            }
        })).toArray(CompletableFuture[]::new)).thenRun(() -> result.complete(false));
        return result.join();
    }

    /**
     * Queries all members like {@link #queryMembers}.
     *
     * @throws CliFailure if the given endpoints belong to different clusters.
     */
    public View queryOneCluster() {
        final View view = queryMembers();
        if (view.conflict() != null) {
            throw new CliFailure(view.conflict());
        }
        return view;
    }

    /** Queries the given endpoints and all other members that they know. A member of another cluster is reported as unreachable. */
    public View queryMembers() {
        final Map<String, Object> answers = queryTargets();
        final Map<String, Long> clusterIds = new LinkedHashMap<>();
        answers.forEach((endpoint, answer) -> clusterIds.put(endpoint, clusterIdOf(answer)));
        clusterIds.values().removeIf(id -> id == 0);
        final long clusterId = clusterIds.values().stream()
            .max(Comparator.comparingInt(id -> Collections.frequency(clusterIds.values(), id))).orElse(0L);
        excludeOtherClusters(answers, clusterId);
        final Set<String> others = new LinkedHashSet<>(endpointsById(answers).values());
        others.removeAll(answers.keySet());
        answers.putAll(sendToAll(others, AdminRequest.withOperation(AdminRequest.STATUS), statusTimeoutNs));
        excludeOtherClusters(answers, clusterId);

        final Map<Integer, MemberResult> byId = new TreeMap<>();
        final List<MemberResult> nameless = new ArrayList<>();
        endpointsById(answers).forEach((id, endpoint) -> byId.put(id, MemberResult.unreachable(id, endpoint, answers.get(endpoint))));
        answers.forEach((endpoint, answer) -> {
            if (answer instanceof AdminReply reply) {
                byId.put(reply.status().id(), new MemberResult(reply.status().id(), endpoint, reply.status(), "", reply.properties()));
            }
        });
        answers.forEach((endpoint, answer) -> {
            if (!(answer instanceof AdminReply) && byId.values().stream().noneMatch(found -> endpoint.equals(found.endpoint()))) {
                nameless.add(MemberResult.unreachable(-1, endpoint, answer));
            }
        });
        final List<MemberResult> members = new ArrayList<>(byId.values());
        members.addAll(nameless);
        return new View(members, ClusterConflict.describe(clusterIds));
    }

    private static long clusterIdOf(final Object answer) {
        return answer instanceof AdminReply reply ? reply.status().configuration().clusterId() : 0;
    }

    /**
     * Replaces replies from other clusters with a warning. The cluster shown is merely the one with the most replies; another may have the only copy
     * of the data.
     */
    private static void excludeOtherClusters(final Map<String, Object> answers, final long clusterId) {
        answers.replaceAll((endpoint, answer) -> clusterId == 0 || clusterIdOf(answer) == 0 || clusterIdOf(answer) == clusterId ? answer :
            endpoint + " belongs to cluster " + Long.toHexString(clusterIdOf(answer)) + ", not to " + Long.toHexString(clusterId) +
                ": check the endpoints and data directories, and keep all data until you know which cluster is current");
    }

    /** Prefers a leader's status, and otherwise the one with the higher commit index. {@code best} may be null. */
    private static boolean isMoreCurrent(final MemberStatus status, final MemberStatus best) {
        if (best == null || status.role() == Role.LEADER) {
            return true;
        }
        return best.role() != Role.LEADER && status.commitIndex() > best.commitIndex();
    }

    /** Returns the members' endpoints by id, according to the newest configuration among the replies. */
    private static Map<Integer, String> endpointsById(final Map<String, Object> answers) {
        MemberStatus best = null;
        for (final Object answer : answers.values()) {
            if (answer instanceof AdminReply reply && isMoreCurrent(reply.status(), best)) {
                best = reply.status();
            }
        }
        final Map<Integer, String> places = new TreeMap<>();
        if (best != null) {
            final Membership membership = best.configuration().membership();
            for (long rest = membership.members(); rest != 0; rest &= rest - 1) {
                final int id = Long.numberOfTrailingZeros(rest);
                final String endpoint = best.configuration().endpoint(id);
                if (endpoint != null) {
                    places.put(id, endpoint);
                }
            }
        }
        return places;
    }

    /**
     * Collects the digests that arrive within half of the remaining time, which leaves time for another status query. A member that is cut off from
     * the leader never reaches the digest's entry.
     */
    Map<Integer, AdminReply> bestEffortDigests(final View view) {
        final Map<Integer, AdminReply> digests = digests(view, (deadlineNs - System.nanoTime()) / 2);
        digests.values().removeIf(reply -> reply.code() != AdminReply.OK);
        return digests;
    }

    /**
     * Returns each member's digest at one common log entry, which the leader appends for this purpose. The map is keyed by member id, and is empty if
     * there is no leader.
     */
    Map<Integer, AdminReply> digests(final View view) {
        final Map<Integer, AdminReply> digests = digests(view, Long.MAX_VALUE);
        for (final AdminReply reply : digests.values()) {
            if (reply.code() != AdminReply.OK) {
                throw new CliFailure("no digest from member " + reply.status().id() + ": " + reply.text());
            }
        }
        return digests;
    }

    private Map<Integer, AdminReply> digests(final View view, final long atMostNs) {
        final Map<Integer, AdminReply> digests = new TreeMap<>();
        final MemberResult leader = view.leader();
        if (leader == null) {
            return digests;
        }
        final Object marked = sendToAll(Set.of(leader.endpoint()), AdminRequest.withOperation(AdminRequest.MARK), statusTimeoutNs).get(
            leader.endpoint());
        if (atMostNs == Long.MAX_VALUE) {
            requirePermitted(marked);
        }
        if (marked instanceof AdminReply refusal && refusal.code() == AdminReply.REFUSED) {
            digests.put(leader.id(), refusal);
        }
        if (!(marked instanceof AdminReply mark) || mark.code() != AdminReply.OK) {
            return digests;
        }
        sendToAll(endpointsOf(view), AdminRequest.digest(mark.index()), atMostNs).values().forEach(answer -> {
            if (answer instanceof AdminReply reply) {
                digests.put(reply.status().id(), reply);
            }
        });
        return digests;
    }

    /** Sends a request to the leader, retrying until a leader completes it, rejects it permanently, or the timeout expires. */
    AdminReply sendToLeader(final AdminRequest request) {
        String reason = "no member answers";
        do {
            final View view = requireAdmitted(queryOneCluster());
            final MemberResult leader = view.leader();
            if (leader != null) {
                final Object answer = sendToAll(Set.of(leader.endpoint()), request, Long.MAX_VALUE).get(leader.endpoint());
                if (answer instanceof AdminReply reply) {
                    if (reply.code() == AdminReply.OK) {
                        return reply;
                    }
                    if (reply.code() == AdminReply.REFUSED) {
                        throw new CliFailure(reply.text());
                    }
                    reason = reply.text();
                } else {
                    requirePermitted(answer);
                    reason = String.valueOf(answer);
                }
            } else {
                reason = view.members().stream().map(ClusterConsole::describe).filter(text -> !text.isEmpty()).findFirst()
                    .orElse("there is no leader");
            }
            pause();
        } while (!isTimedOut());
        throw new CliFailure("no leader completed the request in time: " + reason);
    }

    /** Fails immediately if permission was denied, because retrying or asking another member would not help. */
    private static void requirePermitted(final Object answer) {
        if (MemberRequests.isDenied(answer)) {
            throw new CliFailure(answer.toString());
        }
    }

    static String describe(final MemberResult member) {
        return member.status() == null ? member.failureReason() : member.status().notice();
    }

    /** Fails immediately if no member responded and one rejected the connection, for example because of a wrong secret. */
    private View requireAdmitted(final View view) {
        if (client.refusal() != null && view.members().stream().allMatch(member -> member.status() == null)) {
            throw new CliFailure(client.refusal());
        }
        return view;
    }

    /** Polls the cluster until the condition holds. Returns the matching view, or null on timeout. */
    View await(final Predicate<View> condition) {
        while (true) {
            final View view = requireAdmitted(queryOneCluster());
            if (condition.test(view)) {
                return view;
            }
            if (isTimedOut()) {
                return null;
            }
            pause();
        }
    }

    /** Requests a snapshot from each member that has responded. */
    Map<String, Object> snapshot(final View view) {
        return sendToAll(endpointsOf(view), AdminRequest.withOperation(AdminRequest.SNAPSHOT), Long.MAX_VALUE);
    }

    private static List<String> endpointsOf(final View view) {
        return view.reachable().map(MemberResult::endpoint).distinct().toList();
    }

    /** Sends a request to one member. Returns its reply, or a string that explains the failure. */
    public Object send(final String endpoint, final AdminRequest request) {
        return sendToAll(Set.of(endpoint), request, Math.max(statusTimeoutNs, SINGLE_ATTEMPT_TIMEOUT_NS)).get(endpoint);
    }

    @Override
    public void close() {
        client.close();
    }
}

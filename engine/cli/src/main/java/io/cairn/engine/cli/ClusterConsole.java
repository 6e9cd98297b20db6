package io.cairn.engine.cli;

import io.cairn.engine.CairnClient;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.pipeline.link.MemberStatus;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Role;
import io.cairn.engine.rpc.client.ClusterConflict;
import io.cairn.engine.rpc.protocol.CloseReason;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * A cluster, asked over the network: who its members are, and what the leader is to do. One thread.
 */
final class ClusterConsole implements AutoCloseable {
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long LOOK_NS = TimeUnit.SECONDS.toNanos(2);

    private final CairnClient client;
    private final List<String> targets;
    private final long deadlineNs;
    /** After this a member that has not answered counts as absent. */
    private final long lookNs;

    /**
     * A member as it was found.
     *
     * @param id       −1 where it is not known.
     * @param endpoint HOST:PORT.
     * @param status   null where it did not answer.
     * @param absence  why not; empty where it did.
     * @param properties as of {@link AdminReply#properties()}.
     */
    record Found(int id, String endpoint, MemberStatus status, String absence, Map<String, String> properties) {
        static Found absent(final int id, final String endpoint, final Object reason) {
            return new Found(id, endpoint, null, String.valueOf(reason), Map.of());
        }
    }

    /**
     * What was found of the whole cluster.
     *
     * @param members by id; those whose id nobody knows come last.
     * @param conflict says which clusters the named endpoints belong to, if to more than one; otherwise null.
     */
    record View(List<Found> members, String conflict) {
        /** @return the member that leads in the highest term, or null. */
        Found leader() {
            Found leader = null;
            for (final Found member : members) {
                if (member.status() != null && member.status().role() == Role.LEADER &&
                    (leader == null || member.status().term() > leader.status().term())) {
                    leader = member;
                }
            }
            return leader;
        }

        /** @return why nobody answered; null where somebody did. */
        String absence() {
            return members.stream().anyMatch(member -> member.status() != null) ? null : members.get(0).absence();
        }

        /** @return what the newest configuration that anybody knows says; null where nobody answered. */
        ClusterConfiguration configuration() {
            final Found leader = leader();
            MemberStatus best = leader == null ? null : leader.status();
            for (final Found member : members) {
                if (member.status() != null && (best == null || leader == null && member.status().commitIndex() > best.commitIndex())) {
                    best = member.status();
                }
            }
            return best == null ? null : best.configuration();
        }
    }

    ClusterConsole(final String members, final ConnectionOptions connection, final long timeoutNs) {
        this(members, connection, timeoutNs, LOOK_NS);
    }

    ClusterConsole(final String members, final ConnectionOptions connection, final long timeoutNs, final long lookNs) {
        this.lookNs = Math.max(LOOK_NS, lookNs);
        targets = new ArrayList<>(new LinkedHashSet<>(List.of(members.replace(" ", "").split(","))));
        deadlineNs = System.nanoTime() + timeoutNs;
        client = CairnClient.unconnected(connection.context(members).timeout(Duration.ofNanos(timeoutNs)));
    }

    private long patienceNs(final long atMostNs) {
        return Math.max(PAUSE_NS, Math.min(atMostNs, deadlineNs - System.nanoTime()));
    }

    boolean isOver() {
        return System.nanoTime() - deadlineNs >= 0;
    }

    void pause() {
        LockSupport.parkNanos(PAUSE_NS);
    }

    /** Ask several at once. @return by endpoint: the reply, or the reason why there is none. */
    private Map<String, Object> ask(final Set<String> endpoints, final AdminRequest request, final long atMostNs) {
        final Map<String, CompletableFuture<Object>> asked = new LinkedHashMap<>();
        final Duration patience = Duration.ofNanos(patienceNs(atMostNs));
        for (final String endpoint : endpoints) {
            asked.put(endpoint, client.administer(endpoint, request, patience).handle((reply, failure) -> failure == null ? reply : reason(failure)));
        }
        final Map<String, Object> answers = new LinkedHashMap<>();
        asked.forEach((endpoint, answer) -> answers.put(endpoint, answer.join()));
        return answers;
    }

    private static String reason(final Throwable failure) {
        return Explanation.of(failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure);
    }

    /**
     * @return as {@link #survey}.
     * @throws CliFailure if the named endpoints belong to different clusters.
     */
    View look() {
        final View view = survey();
        if (view.conflict() != null) {
            throw new CliFailure(view.conflict());
        }
        return view;
    }

    /** @return every member that those who answer know of, and those that were named. A member of another cluster counts as absent. */
    View survey() {
        final Map<String, Object> answers = new LinkedHashMap<>(ask(new LinkedHashSet<>(targets), AdminRequest.of(AdminRequest.STATUS), lookNs));
        final Map<String, Long> clusterIds = new LinkedHashMap<>();
        answers.forEach((endpoint, answer) -> clusterIds.put(endpoint, clusterIdOf(answer)));
        clusterIds.values().removeIf(id -> id == 0);
        final long clusterId = clusterIds.values().stream()
            .max(Comparator.comparingInt(id -> Collections.frequency(clusterIds.values(), id))).orElse(0L);
        excludeOtherClusters(answers, clusterId);
        final Set<String> others = new LinkedHashSet<>(places(answers).values());
        others.removeAll(answers.keySet());
        answers.putAll(ask(others, AdminRequest.of(AdminRequest.STATUS), lookNs));
        excludeOtherClusters(answers, clusterId);

        final Map<Integer, Found> byId = new TreeMap<>();
        final List<Found> nameless = new ArrayList<>();
        places(answers).forEach((id, endpoint) -> byId.put(id, Found.absent(id, endpoint, answers.get(endpoint))));
        answers.forEach((endpoint, answer) -> {
            if (answer instanceof AdminReply reply) {
                byId.put(reply.status().id(), new Found(reply.status().id(), endpoint, reply.status(), "", reply.properties()));
            }
        });
        answers.forEach((endpoint, answer) -> {
            if (!(answer instanceof AdminReply) && byId.values().stream().noneMatch(found -> endpoint.equals(found.endpoint()))) {
                nameless.add(Found.absent(-1, endpoint, answer));
            }
        });
        final List<Found> members = new ArrayList<>(byId.values());
        members.addAll(nameless);
        return new View(members, ClusterConflict.describe(clusterIds));
    }

    private static long clusterIdOf(final Object answer) {
        return answer instanceof AdminReply reply ? reply.status().configuration().clusterId() : 0;
    }

    /** The cluster that is shown is only the one with the most answers. The other may have the only copy of the data. */
    private static void excludeOtherClusters(final Map<String, Object> answers, final long clusterId) {
        answers.replaceAll((endpoint, answer) -> clusterId == 0 || clusterIdOf(answer) == 0 || clusterIdOf(answer) == clusterId ? answer :
            endpoint + " belongs to cluster " + Long.toHexString(clusterIdOf(answer)) + ", not to " + Long.toHexString(clusterId) +
                ": check the endpoints and data directories, and keep all data until you know which cluster is current");
    }

    /** Where the newest configuration says that members are. */
    private static Map<Integer, String> places(final Map<String, Object> answers) {
        MemberStatus best = null;
        for (final Object answer : answers.values()) {
            if (answer instanceof AdminReply reply && (best == null || reply.status().role() == Role.LEADER ||
                best.role() != Role.LEADER && reply.status().commitIndex() > best.commitIndex())) {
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

    /** As the other, with time left to look once more: a member that answers, and whom no leader speaks to, never gets to that entry. */
    Map<Integer, AdminReply> digestsInPassing(final View view) {
        final Map<Integer, AdminReply> digests = digests(view, (deadlineNs - System.nanoTime()) / 2);
        digests.values().removeIf(reply -> reply.code() != AdminReply.OK);
        return digests;
    }

    /** The digest of every member at one and the same entry, which the leader logs for it. @return by id; empty without a leader. */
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
        final Found leader = view.leader();
        if (leader == null) {
            return digests;
        }
        final Object marked = ask(Set.of(leader.endpoint()), AdminRequest.of(AdminRequest.MARK), lookNs).get(leader.endpoint());
        if (atMostNs == Long.MAX_VALUE) {
            requirePermitted(marked);
        }
        if (marked instanceof AdminReply refusal && refusal.code() == AdminReply.REFUSED) {
            digests.put(leader.id(), refusal);
        }
        if (!(marked instanceof AdminReply mark) || mark.code() != AdminReply.OK) {
            return digests;
        }
        final Set<String> present = new LinkedHashSet<>();
        view.members().stream().filter(member -> member.status() != null).forEach(member -> present.add(member.endpoint()));
        ask(present, AdminRequest.digest(mark.index()), atMostNs).values().forEach(answer -> {
            if (answer instanceof AdminReply reply) {
                digests.put(reply.status().id(), reply);
            }
        });
        return digests;
    }

    /** Have the leader do something: looked for until there is one that does it, or refuses it for good. */
    AdminReply lead(final AdminRequest request) {
        String reason = "no member answers";
        do {
            final View view = letIn(look());
            final Found leader = view.leader();
            if (leader != null) {
                final Object answer = ask(Set.of(leader.endpoint()), request, Long.MAX_VALUE).get(leader.endpoint());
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
        } while (!isOver());
        throw new CliFailure("no leader completed the request in time: " + reason);
    }

    /** No other member or later attempt would answer differently. */
    private static void requirePermitted(final Object answer) {
        if (answer instanceof String text && text.startsWith(CloseReason.PERMISSION_DENIED_TEXT)) {
            throw new CliFailure(text);
        }
    }

    private static String describe(final Found member) {
        return member.status() == null ? member.absence() : member.status().notice();
    }

    /** Nobody answers, and one says why it never will: a wrong secret. */
    private View letIn(final View view) {
        if (client.refusal() != null && view.members().stream().allMatch(member -> member.status() == null)) {
            throw new CliFailure(client.refusal());
        }
        return view;
    }

    /** Look until something is so. @return whether it became so in time. */
    View await(final Predicate<View> condition) {
        while (true) {
            final View view = letIn(look());
            if (condition.test(view)) {
                return view;
            }
            if (isOver()) {
                return null;
            }
            pause();
        }
    }

    /** Ask one member for a snapshot. */
    Map<String, Object> snapshot(final Set<String> endpoints) {
        return ask(endpoints, AdminRequest.of(AdminRequest.SNAPSHOT), Long.MAX_VALUE);
    }

    /** @return the reply of one member, or the reason why there is none. */
    Object ask(final String endpoint, final AdminRequest request) {
        return ask(Set.of(endpoint), request, 4 * LOOK_NS).get(endpoint);
    }

    @Override
    public void close() {
        client.close();
    }
}

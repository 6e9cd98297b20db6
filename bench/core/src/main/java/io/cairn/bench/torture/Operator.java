package io.cairn.bench.torture;

import io.cairn.bench.process.Threads;
import io.cairn.engine.CairnClient;
import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.net.tls.TlsRole;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Role;
import io.cairn.wal.io.disk.FileRefusal;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Inspects and changes the membership of a torture run's cluster, with the requests that {@code cairn cluster} sends. Not thread-safe. */
final class Operator implements AutoCloseable {
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(15);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(250);
    /** Cairn's own words, which are the same in every locale. */
    private static final Pattern NO_SPACE = Pattern.compile("(?i)no space|make room");

    private final TortureCluster cluster;
    private final CairnClient client;
    private List<MemberStatus> statuses = List.of();
    private String lastRefusal = "";

    Operator(final TortureCluster cluster) {
        this.cluster = cluster;
        client = CairnClient.unconnected(cluster.context(TlsRole.ADMIN));
    }

    /** Asks all members for their status. Returns the leader's, or null if there is no leader. */
    private MemberStatus pollStatuses() {
        final List<CompletableFuture<AdminReply>> replies =
            cluster.ids().stream().map(id -> sendRequest(id, AdminRequest.withOperation(AdminRequest.STATUS), STATUS_TIMEOUT)).toList();
        statuses = replies.stream().map(CompletableFuture::join).filter(Objects::nonNull).map(AdminReply::status).toList();
        return statuses.stream().filter(status -> status.role() == Role.LEADER).findFirst().orElse(null);
    }

    private CompletableFuture<AdminReply> sendRequest(final int id, final AdminRequest request, final Duration timeout) {
        return client.administer(cluster.endpoint(id), request, timeout).exceptionally(unanswered -> null);
    }

    /** Returns true if every member is a voter that follows one leader and reports no problem, so that the cluster can lose any one of them. */
    boolean isHealthy() {
        final MemberStatus leader = pollStatuses();
        return leader != null && statuses.size() == cluster.members().size() && isSettled(leader) &&
            statuses.stream().allMatch(status -> isHealthyFollower(status, leader));
    }

    private static boolean isHealthyFollower(final MemberStatus member, final MemberStatus leader) {
        return member.leader() == leader.id() && member.role() != Role.LEARNER && member.notice().isEmpty() &&
            member.configuration().equals(leader.configuration());
    }

    private static boolean isSettled(final MemberStatus leader) {
        final Membership membership = leader.configuration().membership();
        return !membership.isJoint() && !membership.isStaging();
    }

    /** Asks a member for a snapshot, without waiting for it. */
    void requestSnapshot(final int id) {
        sendRequest(id, AdminRequest.withOperation(AdminRequest.SNAPSHOT), STATUS_TIMEOUT);
    }

    /** Asks a member for a snapshot. Returns true if it answers that the snapshot or its log has found the disk full. */
    boolean reportsNoSpaceAtSnapshot(final int id) {
        final AdminReply reply = sendRequest(id, AdminRequest.withOperation(AdminRequest.SNAPSHOT), STATUS_TIMEOUT).join();
        return reply != null &&
            (FileRefusal.mentionsFullDisk(reply.text()) || NO_SPACE.matcher(reply.text()).find() || reply.status().notice().contains("is full"));
    }

    void awaitHealth() {
        await("the cluster did not become healthy", this::isHealthy);
    }

    /**
     * Requests a change until the leader's membership shows it, and waits until it is complete.
     *
     * @param onAccepted called with the leader's id when it has accepted the request.
     */
    void change(final List<AdminRequest.Edit> edits, final Predicate<Membership> isDone, final IntConsumer onAccepted) {
        await("the change " + edits + " did not complete", () -> {
            final MemberStatus leader = pollStatuses();
            if (leader == null || !isSettled(leader)) {
                return false;
            }
            if (isDone.test(leader.configuration().membership())) {
                return true;
            }
            final AdminReply reply = sendRequest(leader.id(), AdminRequest.change(edits, false), CHANGE_TIMEOUT).join();
            if (reply != null && reply.code() == AdminReply.OK) {
                onAccepted.accept(leader.id());
            }
            lastRefusal = reply == null || reply.text().isEmpty() ? lastRefusal : "; last refusal: " + reply.text();
            return false;
        });
    }

    private void await(final String failure, final BooleanSupplier condition) {
        lastRefusal = "";
        if (!Threads.await(Torture.TIMEOUT_NS, POLL_NS, condition)) {
            throw new IllegalStateException(failure + lastRefusal + "; " + describe());
        }
    }

    /** Returns the state of the members in one line. */
    String describe() {
        pollStatuses();
        return "of the members " + cluster.ids() + " these answer: " + statuses.stream().map(status -> status.id() + " " + status.role() + " term " +
            status.term() + " applied " + status.appliedIndex() + " " + status.configuration().membership() + " " + status.notice()).toList();
    }

    @Override
    public void close() {
        client.close();
    }
}

package io.cairn.bench.torture;

import io.cairn.bench.cluster.MemberProcess;
import io.cairn.bench.process.Threads;
import io.cairn.engine.admin.AdminRequest.Edit;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.net.tls.CertificateAuthority;
import io.cairn.engine.raft.Membership;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * What operators do to a running cluster: they change its members and its certificates. Each kind takes its operations in turn, so that a short run
 * covers as many as possible. Not thread-safe.
 */
final class OperatorFaults {
    static final List<String> MEMBERSHIP = List.of("replace member", "add member", "replace disk", "remove member", "add learner and promote");
    static final List<String> CERTIFICATES = List.of("rotate CA", "expired certificate", "renew certificates");

    /** Members and clients read their files once a second. */
    private static final long RELOAD_NS = TimeUnit.MILLISECONDS.toNanos(1_500);
    private static final Duration SHORT_VALIDITY = Duration.ofSeconds(6);
    private static final int MEMBERS_MIN = 3;

    private final TortureCluster cluster;
    private final Operator operator;
    private final FaultSchedule schedule;
    private final ProgressCheck progress;
    private final boolean mayKill;
    private int membershipFaultCount;
    private int certificateFaultCount;

    /** @param mayKill true if the leader may be killed in the middle of a change. */
    OperatorFaults(
        final TortureCluster cluster, final Operator operator, final FaultSchedule schedule, final ProgressCheck progress, final boolean mayKill) {
        this.cluster = cluster;
        this.operator = operator;
        this.schedule = schedule;
        this.progress = progress;
        this.mayKill = mayKill;
    }

    /** Changes the membership of a healthy cluster, which keeps its original size or has one member more. */
    void changeMembers() {
        operator.awaitHealth();
        final int turn = membershipFaultCount++;
        if (turn % 2 == 0 && (turn % 4 == 0 || cluster.members().size() < MEMBERS_MIN)) {
            replaceOldest();
        } else if (turn % 2 == 0) {
            schedule.count("replace disk");
            cluster.replaceDisk(victim());
        } else if (cluster.members().size() > cluster.originalCount()) {
            schedule.count("remove member");
            final MemberProcess member = victim();
            change(List.of(new Edit(MemberChange.REMOVE, member.id(), "")), membership -> !membership.isMember(member.id()));
            cluster.onRemoved(member);
        } else {
            add(schedule.random().nextBoolean());
        }
        operator.awaitHealth();
    }

    /** Replaces the original members that are left, and stops the last one removed, so that the clients must do without all of them. */
    void replaceOriginals() {
        while (cluster.hasOriginalMember()) {
            operator.awaitHealth();
            replaceOldest();
        }
        cluster.stopRemoved();
    }

    private void replaceOldest() {
        schedule.count("replace member");
        final MemberProcess old = cluster.members().get(0);
        final int id = cluster.startNew().id();
        change(
            List.of(new Edit(MemberChange.ADD, id, cluster.endpoint(id)), new Edit(MemberChange.REMOVE, old.id(), "")),
            membership -> membership.isVoter(id) && !membership.isMember(old.id()));
        cluster.onRemoved(old);
    }

    private void add(final boolean isLearnerFirst) {
        schedule.count(isLearnerFirst ? "add learner and promote" : "add member");
        final int id = cluster.startNew().id();
        if (isLearnerFirst) {
            change(List.of(new Edit(MemberChange.ADD_LEARNER, id, cluster.endpoint(id))), membership -> membership.isMember(id));
        }
        final Edit edit = isLearnerFirst ? new Edit(MemberChange.PROMOTE, id, "") : new Edit(MemberChange.ADD, id, cluster.endpoint(id));
        change(List.of(edit), membership -> membership.isVoter(id));
    }

    private void change(final List<Edit> edits, final Predicate<Membership> isDone) {
        operator.change(edits, isDone, leaderId -> {
            if (mayKill && schedule.addsSecondFault()) {
                schedule.count("kill during a change");
                final MemberProcess leader = cluster.members().get(cluster.ids().indexOf(leaderId));
                leader.kill();
                leader.startAndAwait(Torture.TIMEOUT_NS);
            }
        });
    }

    void changeCertificates() {
        final int turn = certificateFaultCount++ % CERTIFICATES.size();
        final CertificateFiles files = cluster.certificates();
        schedule.count(CERTIFICATES.get(turn));
        switch (turn) {
            case 0 -> List.<Runnable>of(files::addNewAuthority, files::renewAll, files::removeOldAuthority).forEach(OperatorFaults::distribute);
            case 1 -> expire(files);
            default -> distribute(files::renewAll);
        }
    }

    private static void distribute(final Runnable change) {
        change.run();
        Threads.sleep(RELOAD_NS);
    }

    /** Lets the certificate of a member expire under its open sessions. Another member may restart before the certificate is renewed. */
    private void expire(final CertificateFiles files) {
        final MemberProcess member = victim();
        final Instant expiry = Instant.now().plus(SHORT_VALIDITY);
        files.renew(member.id(), expiry);
        restart(member);
        Threads.sleep(Duration.between(Instant.now(), expiry).toNanos() + RELOAD_NS);
        progress.checkDuringSingleFault("expired certificate");
        if (schedule.random().nextBoolean()) {
            restart(victim());
        }
        distribute(() -> files.renew(member.id(), Instant.now().plus(CertificateAuthority.LONG_VALIDITY)));
    }

    private static void restart(final MemberProcess member) {
        TortureCluster.stop(member);
        member.startAndAwait(Torture.TIMEOUT_NS);
    }

    private MemberProcess victim() {
        return schedule.victims(cluster.members(), 1).get(0);
    }
}

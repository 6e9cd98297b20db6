package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.pipeline.link.MemberStatus;
import io.cairn.engine.pipeline.replication.PendingChange;
import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Proposal;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/**
 * Promotes a learner whose disk hangs. If it hung before the request, the learner must not get a vote. If it hangs just after its last proof of
 * progress and blocks the change, abandoning the change must let the cluster commit again. Single-threaded.
 */
final class SickLearner {
    private static final long STEP_MAX_NS = 5_000 * Timeline.MS;
    private static final long PROGRESS_MAX_NS = 30_000 * Timeline.MS;
    private static final long FOREVER_NS = Long.MAX_VALUE / 4;
    private static final int UNANSWERED = Integer.MIN_VALUE;

    private final SimulatedCluster cluster;
    private final List<SimulatedMember> members;
    private final Timeline timeline;
    private final SplittableRandom random;
    private final Coverage coverage;
    private final long observationNs;

    private SimulatedMember learner;

    SickLearner(final SimulatedCluster.Shared shared, final SimulatedCluster cluster) {
        this.cluster = cluster;
        members = shared.members();
        timeline = shared.timeline();
        random = shared.random().current().split();
        coverage = shared.coverage();
        observationNs = 2 * cluster.mix.timeoutMaxMs() * Timeline.MS;
    }

    /** Runs the check. Returns false if no member can be the learner; otherwise the caller must let the cluster converge again. */
    boolean check() {
        final boolean isIntact = members.stream().noneMatch(member -> member.isDamaged() || cluster.isPermanentlyDown(member.id()));
        // As in MemberChanges, the initial members leave only in runs that allow it.
        final int firstId = cluster.mix.isChanging() ? 0 : cluster.mix.members();
        final List<SimulatedMember> candidates = members.stream().filter(member -> member.id() >= firstId && member != leader()).toList();
        if (!isIntact || candidates.isEmpty()) {
            return false;
        }
        learner = candidates.get(random.nextInt(candidates.size()));
        if (makeLearner()) {
            if (random.nextBoolean()) {
                promoteAfterHang();
            } else {
                hangDuringPromotion();
            }
            learner.healDisk();
            timeline.event("the disk of member " + learner.id() + " is well again");
        }
        return true;
    }

    private boolean makeLearner() {
        final int id = learner.id();
        if (!await(this::isStable, STEP_MAX_NS)) {
            return false;
        }
        if (membership().isVoter(id) && !removeFromCluster()) {
            return false;
        }
        if (!membership().isMember(id) && !requestChange(MemberChange.ADD_LEARNER, false)) {
            return false;
        }
        return await(() -> isStable() && membership().isLearner(id) && isReady(learner), STEP_MAX_NS);
    }

    private boolean removeFromCluster() {
        final int id = learner.id();
        return requestChange(MemberChange.REMOVE, false) && await(() -> isStable() && !membership().isMember(id), STEP_MAX_NS);
    }

    private void promoteAfterHang() {
        hang();
        if (!requestChange(MemberChange.PROMOTE, random.nextBoolean())) {
            return;
        }
        if (await(this::isVoter, observationNs)) {
            throw new AssertionError("member " + learner.id() + " got a vote while its disk hangs; " + SimulatedMember.describe(members));
        }
        awaitCommit();
        coverage.add(Coverage.Event.SICK_LEARNER_NOT_PROMOTED);
        if (random.nextBoolean()) {
            requestChange(MemberChange.ABANDON, false);
        }
    }

    private void hangDuringPromotion() {
        if (!requestChange(MemberChange.PROMOTE, false) || !await(this::isVoter, STEP_MAX_NS)) {
            return;
        }
        hang();
        final long term = status(leader()).term();
        if (await(this::isStable, observationNs) || !requestChange(MemberChange.ABANDON, false)) {
            return;
        }
        // A leader that is deposed before it has logged the withdrawal loses it.
        if (await(() -> leader() != null && status(leader()).term() == term && !isVoter(), observationNs)) {
            awaitCommit();
            coverage.add(Coverage.Event.BLOCKED_CHANGE_ABANDONED);
        }
    }

    private void hang() {
        learner.hooks().block(MemberHooks.WRITING_AGENTS, FOREVER_NS);
        timeline.event("the disk of member " + learner.id() + " hangs from now on");
    }

    private void awaitCommit() {
        if (!await(this::isAllCommitted, PROGRESS_MAX_NS)) {
            throw new AssertionError("nothing commits beside a learner whose disk hangs; " + SimulatedMember.describe(members));
        }
    }

    /** Asks the leader for a change of the learner, and returns true if it was accepted. */
    private boolean requestChange(final int action, final boolean isForced) {
        final SimulatedMember leader = leader();
        if (leader == null) {
            return false;
        }
        final int[] verdict = {UNANSWERED};
        final PendingChange.Edit edit =
            new PendingChange.Edit(action, learner.id(), action == MemberChange.ADD_LEARNER ? MemberChanges.endpoint(learner.id()) : "");
        timeline.event("change " + edit + " is asked for, of " + membership());
        EngineAccess.control(leader.engine()).changeMembership(new PendingChange(List.of(edit), isForced, (text, code) -> verdict[0] = code));
        return await(() -> verdict[0] != UNANSWERED, STEP_MAX_NS) && verdict[0] == Proposal.ACCEPTED;
    }

    private boolean await(final BooleanSupplier condition, final long limitNs) {
        final long endNs = timeline.nowNs() + limitNs;
        while (!condition.getAsBoolean()) {
            if (timeline.nowNs() >= endNs) {
                return false;
            }
            do {
                cluster.step();
            } while ((timeline.stepCount() & 15) != 0);
        }
        return true;
    }

    private boolean isVoter() {
        return leader() != null && membership().isVoter(learner.id());
    }

    private boolean isStable() {
        return isAllCommitted() && !membership().isJoint() && !membership().isStaging();
    }

    private boolean isAllCommitted() {
        return leader() != null && leader().engine().committedIndex() == leader().engine().appendedIndex();
    }

    private static boolean isReady(final SimulatedMember member) {
        return member.isUp() && EngineAccess.control(member.engine()).condition() == MemberCondition.READY;
    }

    /** Returns a member that believes it leads, or null. */
    private SimulatedMember leader() {
        for (final SimulatedMember member : members) {
            if (member.isUp() && member.engine().isLeader()) {
                return member;
            }
        }
        return null;
    }

    private Membership membership() {
        return status(leader()).configuration().membership();
    }

    private static MemberStatus status(final SimulatedMember member) {
        return EngineAccess.control(member.engine()).status();
    }
}

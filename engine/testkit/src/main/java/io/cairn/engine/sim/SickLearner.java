package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.cluster.membership.MemberChange;

import java.util.List;
import java.util.SplittableRandom;

/**
 * Promotes a learner whose disk hangs. If it hung before the request, the learner must not get a vote. If it hangs just after its last proof of
 * progress and blocks the change, abandoning the change must let the cluster commit again. Single-threaded.
 */
final class SickLearner {
    private static final long STEP_MAX_NS = ClusterOperator.STEP_MAX_NS;
    private static final long PROGRESS_MAX_NS = 30_000 * Timeline.MS;
    private static final long FOREVER_NS = Long.MAX_VALUE / 4;

    private final ClusterOperator operator;
    private final List<SimulatedMember> members;
    private final Timeline timeline;
    private final SplittableRandom random;
    private final Coverage coverage;
    private final long observationNs;

    private SimulatedMember learner;

    SickLearner(final SimulatedCluster.Shared shared, final SimulatedCluster cluster) {
        operator = new ClusterOperator(cluster, shared.members(), shared.timeline());
        members = shared.members();
        timeline = shared.timeline();
        random = shared.random().current().split();
        coverage = shared.coverage();
        observationNs = 2 * cluster.mix.timeoutMaxMs() * Timeline.MS;
    }

    /** Runs the check. Returns false if no member can be the learner; otherwise the caller must let the cluster converge again. */
    boolean check() {
        final List<SimulatedMember> candidates = operator.removableMembers();
        if (candidates.isEmpty()) {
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
        if (!operator.await(operator::isStable, STEP_MAX_NS)) {
            return false;
        }
        if (operator.membership().isVoter(id) && !operator.change(MemberChange.REMOVE, id)) {
            return false;
        }
        if (!operator.membership().isMember(id) && !operator.requestChange(MemberChange.ADD_LEARNER, learner.id(), false)) {
            return false;
        }
        return operator.await(() -> operator.isStable() && operator.membership().isLearner(id) && ClusterOperator.isReady(learner), STEP_MAX_NS);
    }

    private void promoteAfterHang() {
        hang();
        if (!operator.requestChange(MemberChange.PROMOTE, learner.id(), random.nextBoolean())) {
            return;
        }
        if (operator.await(this::isVoter, observationNs)) {
            throw new AssertionError("member " + learner.id() + " got a vote while its disk hangs; " + SimulatedMember.describe(members));
        }
        awaitCommit();
        coverage.add(Coverage.Event.SICK_LEARNER_NOT_PROMOTED);
        if (random.nextBoolean()) {
            operator.requestChange(MemberChange.ABANDON, learner.id(), false);
        }
    }

    private void hangDuringPromotion() {
        if (!operator.requestChange(MemberChange.PROMOTE, learner.id(), false) || !operator.await(this::isVoter, STEP_MAX_NS)) {
            return;
        }
        hang();
        final long term = term();
        if (operator.await(operator::isStable, observationNs) || !operator.requestChange(MemberChange.ABANDON, learner.id(), false)) {
            return;
        }
        // A leader that is deposed before it has logged the withdrawal loses it.
        if (operator.await(() -> operator.leader() != null && term() == term && !isVoter(), observationNs)) {
            awaitCommit();
            coverage.add(Coverage.Event.BLOCKED_CHANGE_ABANDONED);
        }
    }

    private void hang() {
        learner.hooks().block(MemberHooks.WRITING_AGENTS, FOREVER_NS);
        timeline.event("the disk of member " + learner.id() + " hangs from now on");
    }

    private void awaitCommit() {
        if (!operator.await(operator::isAllCommitted, PROGRESS_MAX_NS)) {
            throw new AssertionError("nothing commits beside a learner whose disk hangs; " + SimulatedMember.describe(members));
        }
    }

    private long term() {
        return EngineAccess.control(operator.leader().engine()).status().term();
    }

    private boolean isVoter() {
        return operator.leader() != null && operator.membership().isVoter(learner.id());
    }
}

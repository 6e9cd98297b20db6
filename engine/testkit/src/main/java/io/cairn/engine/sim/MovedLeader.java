package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.cluster.membership.MemberChange;

import java.util.List;
import java.util.SplittableRandom;

/**
 * Moves a member to a new address while another is cut off, and makes it the leader. The other member then knows only the old address, and must still
 * catch up. Single-threaded.
 */
final class MovedLeader {
    /** With fewer voters besides the moving one, the changes could not commit without the member that is cut off. */
    private static final int VOTERS_MIN = 3;

    private final SimulatedCluster cluster;
    private final ClusterOperator operator;
    private final List<SimulatedMember> members;
    private final SplittableRandom random;
    private final Coverage coverage;

    MovedLeader(final SimulatedCluster.Shared shared, final SimulatedCluster cluster) {
        this.cluster = cluster;
        operator = new ClusterOperator(cluster, shared.members(), shared.timeline());
        members = shared.members();
        random = shared.random().current().split();
        coverage = shared.coverage();
    }

    /** Returns false if the cluster has too few members; otherwise the caller must let it converge again. */
    boolean run() {
        final List<SimulatedMember> candidates = operator.removableMembers();
        if (candidates.isEmpty() || members.size() < VOTERS_MIN || cluster.volume != null || !operator.isStable()) {
            return false;
        }
        final SimulatedMember moving = candidates.get(random.nextInt(candidates.size()));
        final boolean mayLoseVoter = Long.bitCount(operator.membership().voters() & ~(1L << moving.id())) >= VOTERS_MIN;
        final SimulatedMember absent = members.stream()
            .filter(member -> member != moving && member != operator.leader() && (mayLoseVoter || !operator.membership().isVoter(member.id())))
            .findFirst().orElse(null);
        if (absent == null) {
            return false;
        }
        if (join(moving) && join(absent)) {
            cluster.partitions.isolate(absent.id(), true);
            coverage.add(Coverage.Event.MOVED_LEADER_MET_A_MEMBER_BEHIND, move(moving) && elect(moving) ? 1 : 0);
            cluster.partitions.isolate(absent.id(), false);
        }
        return true;
    }

    private boolean join(final SimulatedMember member) {
        return (operator.membership().isMember(member.id()) || operator.change(MemberChange.ADD_LEARNER, member.id())) &&
            operator.await(() -> operator.isStable() && ClusterOperator.isReady(member), ClusterOperator.STEP_MAX_NS);
    }

    private boolean move(final SimulatedMember member) {
        if (!operator.change(MemberChange.REMOVE, member.id()) || !member.isUp()) {
            return false;
        }
        cluster.changes.move(member.id());
        cluster.restart(member);
        return operator.await(member::isUp, ClusterOperator.STEP_MAX_NS) && operator.change(MemberChange.ADD, member.id());
    }

    private boolean elect(final SimulatedMember member) {
        EngineAccess.control(operator.leader().engine()).transferLeadership(member.id());
        return operator.await(() -> operator.leader() == member, ClusterOperator.STEP_MAX_NS);
    }
}

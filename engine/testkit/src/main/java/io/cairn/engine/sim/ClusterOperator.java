package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.pipeline.replication.PendingChange;
import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Proposal;

import java.util.List;
import java.util.function.BooleanSupplier;

/** Changes the members of a healed cluster step by step, and runs the cluster while it waits. Single-threaded. */
record ClusterOperator(SimulatedCluster cluster, List<SimulatedMember> members, Timeline timeline) {
    static final long STEP_MAX_NS = 5_000 * Timeline.MS;

    private static final int UNANSWERED = Integer.MIN_VALUE;

    /** Returns the members other than the leader that may leave the cluster; none if a member is damaged or gone. */
    List<SimulatedMember> removableMembers() {
        final boolean isIntact = members.stream().noneMatch(member -> member.isDamaged() || cluster.isPermanentlyDown(member.id()));
        // As in MemberChanges, the initial members leave only in runs that allow it.
        final int firstId = cluster.mix.isChanging() ? 0 : cluster.mix.members();
        return members.stream().filter(member -> isIntact && member.id() >= firstId && member != leader()).toList();
    }

    /** Asks the leader for a change, and returns true if it was accepted. */
    boolean requestChange(final int action, final int id, final boolean isForced) {
        final SimulatedMember leader = leader();
        if (leader == null) {
            return false;
        }
        final int[] verdict = {UNANSWERED};
        final boolean isNew = action == MemberChange.ADD || action == MemberChange.ADD_LEARNER;
        final PendingChange.Edit edit = new PendingChange.Edit(action, id, isNew ? cluster.changes.endpoint(id) : "");
        timeline.event("change " + edit + " is asked for, of " + membership());
        EngineAccess.control(leader.engine()).changeMembership(new PendingChange(List.of(edit), isForced, (text, code) -> verdict[0] = code));
        return await(() -> verdict[0] != UNANSWERED, STEP_MAX_NS) && verdict[0] == Proposal.ACCEPTED;
    }

    /** Adds or removes a member, and returns true once that change has finished. */
    boolean change(final int action, final int id) {
        return requestChange(action, id, false) &&
            await(() -> isStable() && membership().isMember(id) != (action == MemberChange.REMOVE), STEP_MAX_NS);
    }

    boolean await(final BooleanSupplier condition, final long limitNs) {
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

    boolean isStable() {
        return isAllCommitted() && !membership().isJoint() && !membership().isStaging();
    }

    boolean isAllCommitted() {
        return leader() != null && leader().engine().committedIndex() == leader().engine().appendedIndex();
    }

    static boolean isReady(final SimulatedMember member) {
        return member.isUp() && EngineAccess.control(member.engine()).condition() == MemberCondition.READY;
    }

    /** Returns a member that believes it leads, or null. */
    SimulatedMember leader() {
        return members.stream().filter(member -> member.isUp() && member.engine().isLeader()).findFirst().orElse(null);
    }

    Membership membership() {
        return membershipOf(leader());
    }

    static Membership membershipOf(final SimulatedMember member) {
        return EngineAccess.control(member.engine()).status().configuration().membership();
    }
}

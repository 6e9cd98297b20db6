package io.cairn.engine.sim;

import io.cairn.engine.EngineAccess;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.cluster.membership.MemberChange;
import io.cairn.engine.pipeline.replication.MemberControl;
import io.cairn.engine.pipeline.replication.PendingChange;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Proposal;
import io.cairn.engine.raft.Role;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Simulates an operator who changes and moves members, abandons changes, transfers leadership, and requests snapshots. Single-threaded. */
final class MemberChanges {
    private final List<SimulatedMember> members;
    private final SimulatedNetwork network;
    private final FaultMix mix;
    private final SplittableRandom random;
    private final Coverage coverage;
    /** For each member, the highest term whose leader was asked to add it; 0 once it was seen as a member in that term or a later one. */
    private final long[] additionTerms = new long[Membership.MEMBERS_MAX];
    /** Bit mask of the members that a committed configuration has listed since they last moved. */
    private long listedAtPresentAddress;
    /** The highest term of a leader that {@link #moveRemovedMember} has seen. Earlier leaders may have an outdated configuration. */
    private long highestTerm;

    MemberChanges(final SimulatedCluster.Shared shared, final SimulatedNetwork network, final FaultMix mix, final SplittableRandom random) {
        this.network = network;
        this.mix = mix;
        this.random = random;
        members = shared.members();
        coverage = shared.coverage();
    }

    String endpoint(final int id) {
        return network.endpoint(id);
    }

    /**
     * Gives a new address to a member whose removal has been committed, unless a leader may be adding it at the old one. Later changes add it at the
     * new address. Returns that member, which must be restarted if it is running, or null.
     */
    SimulatedMember moveRemovedMember() {
        for (final SimulatedMember leader : members) {
            if (leader.isAwake() && leader.engine().isLeader()) {
                final SimulatedMember moved = moveRemovedMember(EngineAccess.control(leader.engine()).status());
                if (moved != null) {
                    return moved;
                }
            }
        }
        return null;
    }

    void move(final int id) {
        listedAtPresentAddress &= ~(1L << id);
        network.move(id);
        coverage.add(Coverage.Event.MEMBER_MOVED);
    }

    private SimulatedMember moveRemovedMember(final MemberStatus leader) {
        highestTerm = Math.max(highestTerm, leader.term());
        // A member that has just learnt of a later term reports that term, while isLeader() holds until its next poll.
        if (leader.role() != Role.LEADER || leader.term() < highestTerm || leader.commitIndex() < leader.lastIndex()) {
            return null;
        }
        for (final SimulatedMember member : members) {
            final int id = member.id();
            if (leader.configuration().membership().isMember(id)) {
                additionTerms[id] = additionTerms[id] > leader.term() ? additionTerms[id] : 0;
                listedAtPresentAddress |= 1L << id;
            } else if ((listedAtPresentAddress & 1L << id) != 0 && additionTerms[id] < leader.term() && (member.isAwake() || !member.isUp())) {
                move(id);
                return member;
            }
        }
        return null;
    }

    /** Requests one random operation from the leader, and returns its description for the event log. */
    String change(final int leader, final StorageEngine engine) {
        final MemberControl control = EngineAccess.control(engine);
        final int all = mix.members() + mix.spares();
        switch (random.nextInt(mix.isChanging() || mix.spares() > 0 ? 6 : 2)) {
            case 0 -> {
                engine.takeSnapshot();
                coverage.add(Coverage.Event.SNAPSHOT_DEMANDED);
                return "member " + leader + " is asked for a snapshot";
            }
            case 1 -> {
                final int verdict = control.transferLeadership(random.nextBoolean() ? -1 : random.nextInt(mix.members()));
                if (verdict == Proposal.ACCEPTED) {
                    coverage.add(Coverage.Event.LEADERSHIP_TRANSFER);
                    maybeSnapshot(Coverage.Event.SNAPSHOT_BESIDE_A_TRANSFER);
                }
                return "member " + leader + " is to hand over: " + verdict;
            }
            default -> {
                return edit(leader, control, all);
            }
        }
    }

    private String edit(final int leader, final MemberControl control, final int all) {
        final Membership membership = control.status().configuration().membership();
        final List<PendingChange.Edit> edits = new ArrayList<>();
        if ((membership.isJoint() || membership.isStaging()) && random.nextInt(3) == 0) {
            edits.add(new PendingChange.Edit(MemberChange.ABANDON, 0, ""));
        } else if (mix.isChanging() && random.nextBoolean()) {
            replaceMembers(leader, membership, all, edits);
        } else {
            // Unless isChanging is set, change only spares: removing healthy members could make those with damaged disks a majority.
            edits.add(edit(membership, mix.isChanging() ? random.nextInt(all) : mix.members() + random.nextInt(mix.spares())));
        }
        trackAdditions(control.status().term(), edits);
        control.changeMembership(new PendingChange(edits, random.nextInt(4) == 0, (text, code) -> {
            if (code == Proposal.ACCEPTED) {
                edits.forEach(this::recordCoverage);
                maybeSnapshot(Coverage.Event.SNAPSHOT_BESIDE_A_CHANGE);
                if (edits.size() > 1) {
                    coverage.add(Coverage.Event.MEMBERS_EXCHANGED);
                }
            }
        }));
        return "changes " + edits + " are asked for, of " + membership;
    }

    private void trackAdditions(final long term, final List<PendingChange.Edit> edits) {
        for (final PendingChange.Edit edit : edits) {
            additionTerms[edit.id()] = edit.endpoint().isEmpty() ? additionTerms[edit.id()] : Math.max(term, additionTerms[edit.id()]);
        }
    }

    /** Adds edits that replace the membership with one to three random members, or with the leader alone. */
    private void replaceMembers(final int leader, final Membership membership, final int all, final List<PendingChange.Edit> edits) {
        final boolean isAlone = random.nextInt(3) == 0;
        long wanted = isAlone ? 1L << leader : 0;
        for (int left = isAlone ? 0 : 1 + random.nextInt(Math.min(3, all)); left > 0; left--) {
            wanted |= 1L << random.nextInt(all);
        }
        for (int id = 0; id < all; id++) {
            final boolean isWanted = (wanted & 1L << id) != 0;
            if (isWanted && !membership.isMember(id)) {
                edits.add(new PendingChange.Edit(MemberChange.ADD, id, endpoint(id)));
            } else if (!isWanted && membership.isMember(id)) {
                edits.add(new PendingChange.Edit(MemberChange.REMOVE, id, ""));
            }
        }
    }

    /** With probability one half, requests a snapshot on a random member so that it overlaps another operation. */
    void maybeSnapshot(final Coverage.Event event) {
        final SimulatedMember member = members.get(random.nextInt(members.size()));
        if (random.nextBoolean() && member.isAwake() && member.engine().isServing()) {
            member.engine().takeSnapshot();
            coverage.add(event);
        }
    }

    private PendingChange.Edit edit(final Membership membership, final int id) {
        if (!membership.isMember(id)) {
            return new PendingChange.Edit(random.nextBoolean() ? MemberChange.ADD : MemberChange.ADD_LEARNER, id, endpoint(id));
        }
        return new PendingChange.Edit(
            membership.isLearner(id) && random.nextInt(4) > 0 ? MemberChange.PROMOTE : MemberChange.REMOVE, id, "");
    }

    private void recordCoverage(final PendingChange.Edit edit) {
        coverage.add(switch (edit.action()) {
            case MemberChange.REMOVE -> Coverage.Event.MEMBER_REMOVED;
            case MemberChange.ABANDON -> Coverage.Event.CHANGE_ABANDONED;
            case MemberChange.PROMOTE -> Coverage.Event.MEMBER_PROMOTED;
            case MemberChange.ADD_LEARNER -> Coverage.Event.LEARNER_ADDED;
            default -> Coverage.Event.MEMBER_ADDED;
        });
    }
}

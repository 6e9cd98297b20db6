package io.cairn.engine.cluster.membership;

import io.cairn.engine.raft.Membership;

/**
 * Computes the leader's steps for readmitting a member whose incarnation differs from the one in the configuration, because its disk was replaced or
 * it may have lost acknowledged entries (dissertation chapter 4, extended with incarnations). Members are readmitted one at a time. Each step is a
 * configuration entry that commits before the next. If the member now reports incarnation B:
 *
 * <pre>
 *  voter, incarnation A    ──► demoted by joint consensus to a learner without incarnation; neither A nor B counts
 *  learner, no incarnation ──► learner with incarnation B, promoted by joint consensus once it has caught up
 *  learner, incarnation A  ──► learner with incarnation B; a pending promotion stays pending
 * </pre>
 *
 * <p>While another change is staged, a voter becomes a learner with incarnation B in a single step. It stays in the target of that change, and gets
 * its vote back even if the other new voters never arrive. It is marked as {@linkplain Membership#readmitted() readmitted}, so that it also gets its
 * vote back if that change is abandoned.
 *
 * <p><b>Why not in one step.</b> B may have none of the entries that A acknowledged. If B became a voter immediately, B and a second member could
 * form a quorum that lacks an entry committed by A and a third. B therefore votes only after it has caught up as a learner.
 *
 * <p><b>Availability does not decrease.</b> A voter with the wrong incarnation already counts in no quorum, so demoting it loses no vote. The change
 * and all later entries need a majority of the remaining voters, which the leader already has.
 */
public final class Readmission {
    /** Supplies the incarnation that each peer currently reports. */
    @FunctionalInterface
    public interface PeerIncarnations {
        /** Returns the incarnation that a peer has reported consistently for a while, or 0 if there is none. */
        long incarnation(int id);
    }

    private Readmission() {
    }

    /**
     * Returns the membership that the leader {@code selfId} should propose next, or null if no step is due.
     *
     * @param membership the current membership, which must be committed.
     */
    public static Membership nextMembership(final Membership membership, final int selfId, final PeerIncarnations peers) {
        if (membership.isJoint()) {
            return null;
        }
        for (long rest = membership.members() & ~(1L << selfId); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            final long reported = peers.incarnation(id);
            if (reported != 0 && reported != membership.incarnation(id)) {
                final Membership step = readmissionStep(membership, id, reported);
                if (step != null) {
                    return step;
                }
            }
        }
        return null;
    }

    private static Membership readmissionStep(final Membership membership, final int id, final long reported) {
        final long bit = 1L << id;
        final Membership named = membership.withIncarnation(id, reported);
        if (!membership.isVoter(id)) {
            final long voters = membership.isStaging() ? membership.target() : membership.voters();
            final long learners = membership.isStaging() ? membership.targetLearners() : membership.learners();
            final boolean wasDemoted = membership.incarnation(id) == 0 && (learners & bit) != 0;
            return wasDemoted ? named.withReadmitted(bit).change(voters | bit, learners & ~bit) : named;
        }
        return membership.voters() == bit ? null : demotion(membership.isStaging() ? named : membership.withIncarnation(id, 0), id);
    }

    /**
     * Returns the first step for a member whose directory was reverted to an older copy, or null if it just catches up. A voter is demoted and loses
     * its incarnation, and the usual steps follow. Unlike a replaced directory it still counts in quorums, so it keeps its vote if the other voters
     * could not commit that step: the cluster would never commit again.
     *
     * @param working bit mask of the other members that acknowledge entries.
     */
    public static Membership ofRevertedMember(final Membership membership, final int id, final long working) {
        final boolean hasQuorumWithout = Long.bitCount(membership.voters() & working) > Long.bitCount(membership.voters()) / 2;
        return membership.isVoter(id) && hasQuorumWithout ? demotion(membership.withIncarnation(id, 0), id) : null;
    }

    private static Membership demotion(final Membership membership, final int id) {
        final long bit = 1L << id;
        final Membership demoted =
            membership.isStaging() ? membership.withVoter(id, false) : membership.change(membership.voters() & ~bit, membership.learners() | bit);
        return demoted.withReadmitted(bit);
    }
}

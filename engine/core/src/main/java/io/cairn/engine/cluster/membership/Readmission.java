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
 * its vote back even if the other new voters never arrive.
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
            return wasDemoted ? named.change(voters | bit, learners & ~bit) : named;
        }
        if (membership.voters() == bit) {
            return null;
        }
        if (membership.isStaging()) {
            return named.withVoter(id, false);
        }
        return membership.withIncarnation(id, 0).change(membership.voters() & ~bit, membership.learners() | bit);
    }
}

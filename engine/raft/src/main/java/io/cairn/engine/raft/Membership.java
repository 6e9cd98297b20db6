package io.cairn.engine.raft;

import java.util.Arrays;

/**
 * The voters and learners of a cluster. During joint consensus (dissertation §4.3) it also holds the outgoing voters. While new voters catch up as
 * learners (§4.2.1), the membership is <i>staging</i> and also holds the target of the change. Learners receive the log but count in no quorum. Each
 * member may have an incarnation: the id of the data directory that it was admitted with.
 *
 * <p>Immutable. Sets are bit masks by member id, so memberships compare equal on every replica regardless of the order in which members were listed.
 * A change passes through these steps:
 *
 * <pre>
 *  stable {voters}
 *    └─ staging {voters, learners + new voters, target}   only if voters are added; lasts until they have caught up
 *    └─ joint {voters', outgoing = voters}                decisions need both majorities
 *         └─ stable {voters', learners'}                  appended by the leader once the joint entry is committed
 * </pre>
 *
 * <p>While a change is staged, single members can gain or lose their vote ({@link #withVoter}), and the change stays pending.
 */
public final class Membership {
    /** The maximum number of members; ids range from 0 to this value − 1. More voters would only add messages to every round. */
    public static final int MEMBERS_MAX = 32;

    private static final long[] NO_INCARNATIONS = new long[MEMBERS_MAX];

    private final long voters;
    private final long outgoing;
    private final long learners;
    private final long target;
    private final long targetLearners;
    private final long readmitted;
    private final long[] incarnations;

    private Membership(
        final long voters,
        final long outgoing,
        final long learners,
        final long target,
        final long targetLearners,
        final long readmitted,
        final long[] incarnations) {
        if (voters == 0) {
            throw new IllegalArgumentException("a membership needs at least one voter: name the members that are to remain");
        }
        if (((voters | outgoing | learners | target | targetLearners) >>> MEMBERS_MAX) != 0) {
            throw new IllegalArgumentException("member ids are 0 to " + (MEMBERS_MAX - 1));
        }
        if ((voters & learners) != 0) {
            throw new IllegalArgumentException(
                "member " + Long.numberOfTrailingZeros(voters & learners) + " cannot be a voter and a learner at once");
        }
        if ((target & targetLearners) != 0) {
            throw new IllegalArgumentException(
                "member " + Long.numberOfTrailingZeros(target & targetLearners) + " cannot become a voter and a learner at once");
        }
        if (outgoing != 0 && target != 0) {
            throw new IllegalArgumentException("a membership is staging or joint, not both");
        }
        this.voters = voters;
        this.outgoing = outgoing;
        this.learners = learners;
        this.target = target;
        this.targetLearners = targetLearners;
        this.readmitted = readmitted & learners;
        this.incarnations = incarnations;
    }

    /** Creates a membership of voters only. There must be at least one id, and no duplicates. */
    public static Membership of(final int... voters) {
        return new Membership(mask(voters), 0, 0, 0, 0, 0, NO_INCARNATIONS);
    }

    /**
     * Recreates a membership, without incarnations, from its stored bit masks. {@code target} and {@code targetLearners} are 0 unless it is staging.
     */
    public static Membership ofMasks(
        final long voters, final long outgoing, final long learners, final long target, final long targetLearners) {
        return new Membership(voters, outgoing, learners, target, targetLearners, 0, NO_INCARNATIONS);
    }

    private static long mask(final int... ids) {
        long mask = 0;
        for (final int id : ids) {
            if (id < 0 || id >= MEMBERS_MAX) {
                throw new IllegalArgumentException("member id " + id + " is outside 0 to " + (MEMBERS_MAX - 1));
            }
            if ((mask & 1L << id) != 0) {
                throw new IllegalArgumentException("member id " + id + " is listed twice");
            }
            mask |= 1L << id;
        }
        return mask;
    }

    /** Returns a copy that records the incarnation (data directory id) of a member; 0 means none. */
    public Membership withIncarnation(final int id, final long incarnation) {
        final long[] copy = incarnations.clone();
        copy[id] = incarnation;
        return new Membership(voters, outgoing, learners, target, targetLearners, readmitted, copy);
    }

    /** Returns a copy in which the learners of a bit mask are {@link #readmitted} too. */
    public Membership withReadmitted(final long mask) {
        return new Membership(voters, outgoing, learners, target, targetLearners, readmitted | mask, incarnations);
    }

    /**
     * Returns the first step of a change to the given bit masks of voters and learners.
     *
     * @return a staging membership if voters are added, a joint one if voters are only removed, and the final one if the voters do not change.
     * @throws IllegalArgumentException if no voter would remain, or a member would be both voter and learner.
     * @throws IllegalStateException if this membership is joint.
     */
    public Membership change(final long newVoters, final long newLearners) {
        if (isJoint()) {
            throw new IllegalStateException("a change is under way: " + this);
        }
        if (newVoters == 0) {
            throw new IllegalArgumentException("the change would leave no voter: name at least one member that stays");
        }
        if (newVoters == voters) {
            return new Membership(voters, 0, newLearners, 0, 0, readmitted, incarnations);
        }
        if ((newVoters & ~voters) == 0) {
            return new Membership(newVoters, voters, newLearners, 0, 0, readmitted, incarnations);
        }
        return new Membership(voters, 0, (newVoters | newLearners | learners) & ~voters, newVoters, newLearners, readmitted, incarnations);
    }

    /**
     * Returns this staging membership with one learner made a voter, or one voter made a learner. The step needs no joint consensus, because every
     * majority before it overlaps every majority after it (§4.1).
     */
    public Membership withVoter(final int id, final boolean votes) {
        final long bit = 1L << id;
        return new Membership(
            votes ? voters | bit : voters & ~bit, 0, votes ? learners & ~bit : learners | bit, target, targetLearners, readmitted, incarnations);
    }

    /** Returns the same change, staged: {@code oldVoters} vote, and all other members are learners. This membership is staging or joint. */
    Membership asStaging(final long oldVoters) {
        return new Membership(
            oldVoters, 0, members() & ~oldVoters, isJoint() ? voters : target, isJoint() ? learners : targetLearners, readmitted, incarnations);
    }

    /** Returns the joint membership that follows staging, once all new voters have caught up. */
    Membership enterJoint() {
        return new Membership(target, voters, targetLearners, 0, 0, readmitted, incarnations);
    }

    /** Returns the final membership that follows joint consensus, without the outgoing voters. */
    Membership leaveJoint() {
        return new Membership(voters, 0, learners, 0, 0, readmitted, incarnations);
    }

    /** Returns true during joint consensus, when decisions need a majority of both the old and the new voters. */
    public boolean isJoint() {
        return outgoing != 0;
    }

    /** Returns true while future voters are catching up as learners. */
    public boolean isStaging() {
        return target != 0;
    }

    /** Returns true if the member is a voter, including an outgoing voter during joint consensus. */
    public boolean isVoter(final int id) {
        return has(voters | outgoing, id);
    }

    /** Returns true if the member receives the log but does not vote. */
    public boolean isLearner(final int id) {
        return has(learners & ~outgoing, id);
    }

    public boolean isMember(final int id) {
        return has(members(), id);
    }

    private static boolean has(final long mask, final int id) {
        return id >= 0 && id < MEMBERS_MAX && (mask & 1L << id) != 0;
    }

    /** Returns the bit mask of the voters; during joint consensus, only the incoming ones. */
    public long voters() {
        return voters;
    }

    /** Returns the bit mask of the outgoing voters, or 0 outside joint consensus. */
    public long outgoing() {
        return outgoing;
    }

    /** Returns the bit mask of the learners. It may include outgoing voters, which still vote until joint consensus ends. */
    public long learners() {
        return learners;
    }

    /** Returns the bit mask of the voters after the change that is being staged, or 0 if there is none. */
    public long target() {
        return target;
    }

    /** Returns the bit mask of the learners after the change that is being staged, or 0 if there is none. */
    public long targetLearners() {
        return targetLearners;
    }

    /** Returns the bit mask of the learners that were voters until they lost their data. The mark ends when a member stops being a learner. */
    public long readmitted() {
        return readmitted;
    }

    /** Returns the bit mask of all voters, outgoing voters and learners. */
    public long members() {
        return voters | outgoing | learners;
    }

    /** Returns the bit mask of the members that are in both memberships with the same incarnation. */
    long sameMembers(final Membership other) {
        long same = members() & other.members();
        for (long rest = same; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (incarnations[id] != other.incarnations[id]) {
                same &= ~(1L << id);
            }
        }
        return same;
    }

    /** Returns the incarnation (data directory id) that a member was admitted with, or 0 if none is recorded. */
    public long incarnation(final int id) {
        return incarnations[id];
    }

    @Override
    public boolean equals(final Object other) {
        return other instanceof Membership that &&
            voters == that.voters &&
            outgoing == that.outgoing &&
            learners == that.learners &&
            target == that.target &&
            targetLearners == that.targetLearners &&
            readmitted == that.readmitted &&
            Arrays.equals(incarnations, that.incarnations);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(voters * 31 + outgoing * 17 + learners * 13 + target * 7 + targetLearners) + Arrays.hashCode(incarnations);
    }

    @Override
    public String toString() {
        return "voters=" + text(voters) +
            (isJoint() ? " outgoing=" + text(outgoing) : "") +
            (learners != 0 ? " learners=" + text(learners) : "") +
            (isStaging() ? " target=" + text(target) : "");
    }

    /** Formats a bit mask as a list of member ids, such as {@code [0, 2]}. */
    public static String text(final long mask) {
        final StringBuilder text = new StringBuilder("[");
        for (long rest = mask; rest != 0; rest &= rest - 1) {
            text.append(text.length() > 1 ? ", " : "").append(Long.numberOfTrailingZeros(rest));
        }
        return text.append(']').toString();
    }
}

package io.cairn.engine.cluster.membership;

import io.cairn.engine.raft.Membership;

/** Validates an operator's membership edits against the current membership and combines them into one change. Not thread-safe. */
public final class MemberChange {
    /** Adds a member that becomes a voter once it has caught up. */
    public static final int ADD = 1;
    /** Adds a member that stays a learner. */
    public static final int ADD_LEARNER = 2;
    public static final int REMOVE = 3;
    /** Promotes a learner to a voter. */
    public static final int PROMOTE = 4;
    /** Gives up the pending change. It refers to no member. */
    public static final int ABANDON = 5;
    public static final String CHANGE_IN_PROGRESS =
        "another change is under way: try again when it is done, or give it up with 'cairn cluster abandon'";

    private final Membership current;
    private Membership withIncarnations;
    private long voters;
    private long learners;
    private boolean isAbandoning;

    /** @param current the current membership. If it is staging, the edits apply to its target; see {@link #refusal}. */
    public MemberChange(final Membership current) {
        this.current = current;
        withIncarnations = current;
        voters = current.isStaging() ? current.target() : current.voters();
        learners = current.isStaging() ? current.targetLearners() : current.learners();
    }

    /**
     * Applies one edit to the change.
     *
     * @param action {@link #ADD}, {@link #ADD_LEARNER}, {@link #REMOVE}, {@link #PROMOTE} or {@link #ABANDON}.
     * @param incarnation the incarnation of a new member, or 0 if it is unknown.
     * @return null on success, or else a message that explains why the edit is invalid.
     */
    public String edit(final int action, final int id, final long incarnation) {
        if (id < 0 || id >= Membership.MEMBERS_MAX) {
            return "member ids are 0 to " + (Membership.MEMBERS_MAX - 1) + ", not " + id;
        }
        final long bit = 1L << id;
        final boolean isMember = ((voters | learners) & bit) != 0;
        switch (action) {
            case ADD, ADD_LEARNER -> {
                if (isMember) {
                    return "member " + id + " is in the cluster already: remove it first, or give the new one another id";
                }
                // A voter that a pending change was to remove keeps its incarnation. If it has a new one, it must be readmitted.
                withIncarnations = current.isVoter(id) ? withIncarnations : withIncarnations.withIncarnation(id, incarnation);
                voters |= action == ADD ? bit : 0;
                learners |= action == ADD ? 0 : bit;
            }
            case REMOVE -> {
                if (!isMember) {
                    return "member " + id + " is not in the cluster";
                }
                voters &= ~bit;
                learners &= ~bit;
            }
            case PROMOTE -> {
                if ((voters & bit) != 0) {
                    return "member " + id + " votes already, or is about to";
                }
                if (!isMember) {
                    return "member " + id + " is not in the cluster: add it";
                }
                voters |= bit;
                learners &= ~bit;
            }
            case ABANDON -> {
                return abandon();
            }
            default -> {
                return "no such change: " + action;
            }
        }
        return null;
    }

    /**
     * Keeps the present voters, and the readmissions of former ones. New members stay as learners, except those that never answered, which would be
     * promoted when they do.
     */
    private String abandon() {
        if (!current.isStaging() && !current.isJoint()) {
            return "no change is pending: the members are " + current;
        }
        isAbandoning = true;
        voters = current.voters() | current.readmitted();
        learners = current.learners() & ~voters;
        for (long rest = learners & ~current.targetLearners(); rest != 0; rest &= rest - 1) {
            learners &= current.incarnation(Long.numberOfTrailingZeros(rest)) == 0 ? ~Long.lowestOneBit(rest) : ~0L;
        }
        return null;
    }

    /**
     * Returns a message that explains why the combined edits cannot be proposed, or null if they can. While an operator's change is staged, edits may
     * only undo it. A staged readmission does not prevent a change, because it cannot be abandoned.
     */
    public String refusal() {
        if (current.isJoint()) {
            return isAbandoning ? "the change (" + current + ") can no longer be abandoned: it finishes once a majority of its voters is working" :
                CHANGE_IN_PROGRESS + " (" + current + ")";
        }
        if (current.isStaging() && changesVoters(current.target()) && changesVoters(voters)) {
            return CHANGE_IN_PROGRESS + " (" + current + ")";
        }
        return voters == 0 ? "the change would leave no voter: keep at least one, or add another first" : null;
    }

    private boolean changesVoters(final long target) {
        return (target & ~current.readmitted()) != current.voters();
    }

    /**
     * Returns an error message if the voters after the change would have no working quorum, or else null.
     *
     * @param working bit mask of the members that are known to acknowledge entries.
     */
    public String quorumLoss(final long working) {
        if (!changesVoters(voters) || Long.bitCount(voters & working) > Long.bitCount(voters) / 2) {
            return null;
        }
        return "the change would leave the cluster without a quorum: of the voters " + Membership.text(voters) + ", " +
            Membership.text(voters & ~working) + " are down, behind or have a failing disk; repair or remove those first, or use --force";
    }

    /** Returns the membership to propose. Call only if {@link #refusal()} returned null. */
    public Membership proposedMembership() {
        return withIncarnations.change(voters, learners);
    }
}

package io.cairn.engine.raft;

/**
 * Majorities over a {@link Membership}, of both halves where it is joint (dissertation §4.3). Pure arithmetic; the scratch array makes an instance
 * belong to one thread.
 */
final class Quorum {
    private final long[] scratch = new long[Membership.MEMBERS_MAX];

    /**
     * The highest value that a quorum has reached: the commit rule, the confirmation of read rounds and the time since which a quorum was heard
     * are all this question.
     *
     * @param membership who counts.
     * @param values     what each has reached, by member id.
     */
    long reached(final Membership membership, final long[] values) {
        final long incoming = majority(membership.voters(), values);
        return membership.isJoint() ? Math.min(incoming, majority(membership.outgoing(), values)) : incoming;
    }

    /**
     * Whether the granted votes win.
     *
     * @param membership who counts.
     * @param granted    mask by member id.
     * @return true with a majority (of both halves, when joint).
     */
    static boolean isWon(final Membership membership, final long granted) {
        return isMajority(membership.voters(), granted) && (!membership.isJoint() || isMajority(membership.outgoing(), granted));
    }

    /**
     * Whether an election is won in which some voters may have lost entries that they acknowledged. Either the others are a majority by themselves,
     * or every voter has taken part: then the candidate's log was compared with every log that could still hold a committed entry.
     *
     * @param granted   mask of the members that gave their vote.
     * @param unsure    those of them whose log is unverified.
     * @param abstained mask of the members that have no vote because they are known to have lost entries, and whose log is no longer.
     */
    static boolean isElected(final Membership membership, final long granted, final long unsure, final long abstained) {
        return isElectedBy(membership.voters(), granted, unsure, abstained) &&
            (!membership.isJoint() || isElectedBy(membership.outgoing(), granted, unsure, abstained));
    }

    private static boolean isElectedBy(final long voters, final long granted, final long unsure, final long abstained) {
        return isMajority(voters, granted & ~unsure) || isMajority(voters, granted) && (voters & ~(granted | abstained)) == 0;
    }

    private static boolean isMajority(final long voters, final long granted) {
        return Long.bitCount(voters & granted) > Long.bitCount(voters) / 2;
    }

    /** The value that more than half of them reach: insertion sort, for at most 32 of them. */
    private long majority(final long voters, final long[] values) {
        int count = 0;
        for (long rest = voters; rest != 0; rest &= rest - 1) {
            final long value = values[Long.numberOfTrailingZeros(rest)];
            int j = count++ - 1;
            while (j >= 0 && scratch[j] > value) {
                scratch[j + 1] = scratch[j];
                j--;
            }
            scratch[j + 1] = value;
        }
        return scratch[(count - 1) / 2];
    }
}

package io.cairn.engine.raft;

/**
 * Quorum arithmetic for a {@link Membership}. A joint membership needs a majority of both the old and the new voters (dissertation §4.3). Not
 * thread-safe, because an instance has a scratch array.
 */
final class Quorum {
    private final long[] scratch = new long[Membership.MEMBERS_MAX];

    /**
     * Returns the highest value that a quorum has reached. Used for the commit index, ReadIndex rounds and CheckQuorum.
     *
     * @param values the value that each member has reached, by member id.
     */
    long quorumValue(final Membership membership, final long[] values) {
        final long incoming = majorityValue(membership.voters(), values);
        return membership.isJoint() ? Math.min(incoming, majorityValue(membership.outgoing(), values)) : incoming;
    }

    /** Returns true if the members in the bit mask {@code granted} form a quorum. */
    static boolean isQuorum(final Membership membership, final long granted) {
        return isMajority(membership.voters(), granted) && (!membership.isJoint() || isMajority(membership.outgoing(), granted));
    }

    /**
     * Returns true if a candidate has won an election in which some voters may have lost acknowledged entries. It needs either a majority of voters
     * with verified logs, or a majority together with a vote or abstention from every other voter. In the second case its log was compared with every
     * log that could still hold a committed entry.
     *
     * @param granted bit mask of the members that granted their vote.
     * @param unverified bit mask of the granting members whose log is unverified.
     * @param abstained bit mask of the members that cannot vote because they have lost entries, and whose log is not more up to date than the
     *     candidate's.
     */
    static boolean isElected(final Membership membership, final long granted, final long unverified, final long abstained) {
        return isElectedBy(membership.voters(), granted, unverified, abstained) &&
            (!membership.isJoint() || isElectedBy(membership.outgoing(), granted, unverified, abstained));
    }

    private static boolean isElectedBy(final long voters, final long granted, final long unverified, final long abstained) {
        return isMajority(voters, granted & ~unverified) || isMajority(voters, granted) && (voters & ~(granted | abstained)) == 0;
    }

    private static boolean isMajority(final long voters, final long granted) {
        return Long.bitCount(voters & granted) > Long.bitCount(voters) / 2;
    }

    /** Returns the highest value that more than half of the voters have reached. Insertion sort is enough for at most 32 voters. */
    private long majorityValue(final long voters, final long[] values) {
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

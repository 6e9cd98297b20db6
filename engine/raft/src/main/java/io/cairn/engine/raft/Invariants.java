package io.cairn.engine.raft;

/**
 * Checks Raft's safety rules a second time, just before a member votes, leads, commits or sends. The checks are always on, and allocate nothing. They
 * count majorities without {@link Quorum}, so that one mistake cannot affect both a decision and its check.
 *
 * <p>They compare only this member's own state, so no message or damaged file can fail them. A failure is a programming error: it throws
 * {@link IllegalStateException}, and the node must stop.
 */
final class Invariants {
    private Invariants() {
    }

    /** Checks that no vote has been cast or persisted in the current term (dissertation §3.4). */
    static void checkVoteUnused(final RaftState state) {
        RaftState.check(state.vote == RaftState.NONE, "a second vote is cast in one term");
        RaftState.check(state.persistedTerm < state.term || state.persistedVote == RaftState.NONE, "a persisted vote is changed within its term");
    }

    /** Checks that a candidate has persisted its own vote, and that the members in the bit mask {@code granted} are a quorum. */
    static void checkElected(final RaftState state, final long granted) {
        RaftState.check(state.role == Role.CANDIDATE, "a member becomes leader without campaigning");
        RaftState.check(isPersisted(state, state.term, state.selfId), "a member becomes leader before its own vote is persisted");
        RaftState.check(isQuorum(state.membership, granted), "a member becomes leader without a majority of the votes");
    }

    /**
     * Checks that the entry which a leader is about to commit is of its term, and that a quorum has stored it (§3.6.2). A sole voter may commit an
     * entry of an earlier term; see {@link Leader#commitAsSoleVoter}.
     *
     * @param match the match index of each peer, by member id.
     */
    static void checkLeaderCommit(final RaftState state, final long[] match, final long index) {
        final long voters = state.membership.voters() | state.membership.outgoing();
        final long peers = voters & ~(1L << state.selfId);
        final boolean isOfOwnTerm = state.lastTerm == state.term && index >= state.lastTermStart;
        RaftState.check(isOfOwnTerm || peers == 0, "a leader commits an entry of an earlier term by counting replicas");
        long replicas = state.durableIndex >= index ? 1L << state.selfId : 0;
        for (long rest = peers; rest != 0; rest &= rest - 1) {
            replicas |= match[Long.numberOfTrailingZeros(rest)] >= index ? Long.lowestOneBit(rest) : 0;
        }
        RaftState.check(isQuorum(state.membership, replicas), "a leader commits an entry that no majority has stored");
    }

    /** Checks that the durable index is within the log. Otherwise the next entries would count as durable before their fsync. */
    static void checkDurableIndex(final RaftState state) {
        RaftState.check(state.durableIndex <= state.lastIndex, "the durable index is above the last index");
    }

    /**
     * Checks that a message claims nothing that a crash could undo. RequestVote alone may precede the hard state; see {@link Elections}.
     *
     * @param matchedIndex the highest index known to match the leader's log.
     */
    static void checkOutgoing(final RaftState state, final long matchedIndex, final Message out) {
        if (out.type != Message.VOTE) {
            RaftState.check(isPersisted(state, state.term, state.vote), "a message is sent although the term or vote is not the persisted one");
        }
        if (out.type == Message.VOTE_RESPONSE && out.isGranted) {
            RaftState.check(isPersisted(state, out.term, out.to), "a vote is granted to another candidate than the persisted one");
        }
        if (out.type == Message.APPEND_RESPONSE) {
            checkDurableIndex(state);
            RaftState.check(out.logIndex <= state.durableIndex, "a follower acknowledges an entry that is not durable");
            RaftState.check(out.logIndex <= matchedIndex, "a follower acknowledges an entry that it has not matched with the leader's log");
        }
    }

    private static boolean isPersisted(final RaftState state, final long term, final int vote) {
        return state.persistedTerm == term && state.persistedVote == vote;
    }

    private static boolean isQuorum(final Membership membership, final long members) {
        final boolean hasOutgoingMajority = membership.outgoing() == 0 || isMajority(membership.outgoing(), members);
        return hasOutgoingMajority && isMajority(membership.voters(), members);
    }

    private static boolean isMajority(final long voters, final long members) {
        return Long.bitCount(voters & members) > Long.bitCount(voters & ~members);
    }
}

package io.cairn.engine.raft;

/**
 * Decides when the learners of a staged membership change become voters (dissertation §4.2.1).
 *
 * <p>A learner must have caught up, and must just have acknowledged the latest configuration entry, which is fsynced at every durability level.
 * Having caught up is not enough: in an idle cluster that stays true after its disk has begun to hang. If the acknowledgement is old, the leader
 * logs the same configuration again to get a new one.
 *
 * <p>The new voters join together, by joint consensus. If the change has waited long for some of them, the others join one at a time, so that one
 * missing member does not keep the rest from voting. Adding a single voter needs no joint consensus, because the majorities overlap (§4.1).
 */
final class Promotions {
    /** How long new voters wait for each other, in maximum election timeouts. */
    private static final int WAIT_TIMEOUTS = 10;
    private static final int DOUBLINGS_MAX = 6;

    private final RaftState state;
    private final PeerProgress[] peers;

    /** When the change was staged, or when this leader's term began if that was later. */
    private long stagedNs;
    /** How often in a row the configuration was logged again. Each time doubles the age that an acknowledgement may have, for slow voters. */
    private int relogCount;

    Promotions(final RaftState state, final PeerProgress[] peers) {
        this.state = state;
        this.peers = peers;
    }

    void begin() {
        stagedNs = state.nowNs;
        relogCount = 0;
    }

    void onConfiguration(final Membership before) {
        stagedNs = before.isStaging() ? stagedNs : state.nowNs;
        relogCount = before.equals(state.membership) ? Math.min(relogCount + 1, DOUBLINGS_MAX) : 0;
    }

    /**
     * Returns the next configuration of a staged change, or null if it must wait. The current configuration must be committed.
     *
     * @param isOfThisTerm whether this leader logged the current configuration. If not, acknowledging it took no recent fsync.
     */
    Membership nextMembership(final boolean isOfThisTerm) {
        final Membership staging = state.membership;
        final long timeoutNs = state.settings.electionTimeoutMaxNs;
        final long waiting = staging.target() & ~staging.voters();
        long ready = 0;
        long recent = 0;
        for (long rest = waiting; rest != 0; rest &= rest - 1) {
            final PeerProgress peer = peers[Long.numberOfTrailingZeros(rest)];
            ready |= peer.isCaughtUp && peer.match >= state.configurationIndex ? Long.lowestOneBit(rest) : 0;
            recent |= isOfThisTerm && state.nowNs - peer.configurationStoredNs <= timeoutNs << relogCount ? Long.lowestOneBit(rest) : 0;
        }
        if (ready == waiting) {
            return recent == waiting ? staging.enterJoint() : staging;
        }
        if (ready == 0 || state.nowNs - stagedNs < WAIT_TIMEOUTS * timeoutNs) {
            return null;
        }
        return (ready & recent) == 0 ? staging : staging.withVoter(Long.numberOfTrailingZeros(ready & recent), true);
    }
}

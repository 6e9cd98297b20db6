package io.cairn.bench.election;

import java.util.Random;

/**
 * The network and disk delays of an election. Each actual delay is drawn at random within 25 % of the given value.
 *
 * <p>Where the delay occurs matters as much as its length. Disk delays overlap, because the candidate and the voters persist their votes
 * concurrently. On a slow network, members time out and campaign before a vote request reaches them, which splits the vote unless PreVote is on.
 *
 * @param networkNs one-way delay of every message.
 * @param storeNs time for a member to persist its hard state or a log entry.
 */
public record Delays(long networkNs, long storeNs) {
    private static final double SPREAD = 0.25;
    private static final long LAN_ROUND_TRIP_NS = 500_000;
    /**
     * Sequential disk writes that the paper's servers (LogCabin) made between an election timeout and the first heartbeat: the candidate's vote, a
     * voter's term, that voter's vote, the new leader's first entry, and the leader's log end position.
     */
    private static final int PAPER_WRITES = 5;

    /**
     * Returns delays for a LAN in which most of the broadcast time is spent persisting votes.
     *
     * @param broadcastNs time until a candidate has collected the votes.
     */
    public static Delays onDisk(final long broadcastNs) {
        final long roundTripNs = Math.min(LAN_ROUND_TRIP_NS, broadcastNs / 2);
        return new Delays(roundTripNs / 2, broadcastNs - roundTripNs);
    }

    /**
     * Returns delays for a LAN with disks as fast as those in the Raft paper. The paper's servers made five sequential writes per election, so
     * members that write less often finish sooner.
     *
     * @param electionNs the paper's time from an election timeout to the first heartbeat, if the first candidate won.
     */
    public static Delays onPaperDisks(final long electionNs) {
        final long roundTripNs = Math.min(LAN_ROUND_TRIP_NS, electionNs / 2);
        return new Delays(roundTripNs / 2, (electionNs - roundTripNs) / PAPER_WRITES);
    }

    /**
     * Returns delays for distant members: the broadcast time is spent entirely in the network, and disk writes are instant.
     *
     * @param broadcastNs time until a candidate has collected the votes.
     */
    public static Delays inNetwork(final long broadcastNs) {
        return new Delays(broadcastNs / 2, 0);
    }

    /** Returns a uniformly random delay within 25 % of {@code aboutNs}. */
    static long draw(final long aboutNs, final Random random) {
        return (long) (aboutNs * (1 - SPREAD + 2 * SPREAD * random.nextDouble()));
    }
}

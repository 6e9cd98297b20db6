package io.cairn.bench.election;

import java.util.Random;

/**
 * What an election waits for. Each delay is drawn anew, a quarter more or less.
 *
 * <p>Where the time passes matters as much as how long it is. Everybody who stores a vote does so at the same time, the candidate too. On a slow
 * network members whose timers run out before they are asked stand as well, and without PreVote the votes of such a term are split.
 *
 * @param networkNs one way, for every message.
 * @param storeNs   until a promise or an entry is on the disk of a member.
 */
public record Delays(long networkNs, long storeNs) {
    private static final double SPREAD = 0.25;
    private static final long LAN_ROUND_TRIP_NS = 500_000;
    /**
     * Of the servers that the paper measured (LogCabin), one after the other, from a timeout to the new leader's first heartbeat: the candidate's own
     * vote; a voter's new term, and its vote; the new leader's first entry, and where its log ends.
     */
    private static final int PAPER_WRITES = 5;

    /**
     * At the disks, in a local network: a candidate asks, and everybody stores a vote.
     *
     * @param broadcastNs until a candidate has the votes.
     */
    public static Delays onDisk(final long broadcastNs) {
        final long roundTripNs = Math.min(LAN_ROUND_TRIP_NS, broadcastNs / 2);
        return new Delays(roundTripNs / 2, broadcastNs - roundTripNs);
    }

    /**
     * At disks as fast as those where the paper measured, in a local network. Its servers wrote five times in an election. Members that write less
     * often wait less often.
     *
     * @param electionNs what an election took there, from a timeout to the first heartbeat, when the first candidate won.
     */
    public static Delays onThePapersDisks(final long electionNs) {
        final long roundTripNs = Math.min(LAN_ROUND_TRIP_NS, electionNs / 2);
        return new Delays(roundTripNs / 2, (electionNs - roundTripNs) / PAPER_WRITES);
    }

    /**
     * On the way, between members far from each other; nobody waits for a disk.
     *
     * @param broadcastNs until a candidate has the votes.
     */
    public static Delays onTheWay(final long broadcastNs) {
        return new Delays(broadcastNs / 2, 0);
    }

    /** One of many that are about as long. */
    static long draw(final long aboutNs, final Random random) {
        return (long) (aboutNs * (1 - SPREAD + 2 * SPREAD * random.nextDouble()));
    }
}

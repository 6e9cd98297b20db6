package io.cairn.engine.raft;

/** The tunable parameters of the Raft core. Durations are in nanoseconds of the monotonic clock passed to {@link RaftCore#onTime}. */
public final class RaftSettings {
    private static final long NS_PER_MS = 1_000_000;

    /** This and the fields below are written by the setters only, before the core is created. */
    long electionTimeoutMinNs = 150 * NS_PER_MS;
    long electionTimeoutMaxNs = 300 * NS_PER_MS;
    long heartbeatNs = 50 * NS_PER_MS;
    int inFlightMessagesMax = 64;
    long inFlightBytesMax = 4 << 20;
    long catchUpBytesPerSecond;
    long preferredLeaders;
    boolean isGatherCommits;
    boolean isPreVote = true;
    long seed = 1;
    long incarnation;

    /**
     * Sets the range from which election timeouts are drawn uniformly (dissertation §9).
     *
     * @param minNs the minimum timeout; also how long a member refuses to vote after hearing from a leader (§4.2.3).
     * @param maxNs the maximum timeout; also how long a leader stays in office without hearing from a quorum (CheckQuorum, §6.2).
     */
    public RaftSettings electionTimeout(final long minNs, final long maxNs) {
        electionTimeoutMinNs = minNs;
        electionTimeoutMaxNs = maxNs;
        return this;
    }

    /** Sets the heartbeat interval, which must be shorter than the minimum election timeout. */
    public RaftSettings heartbeat(final long ns) {
        heartbeatNs = ns;
        return this;
    }

    /**
     * Limits the unacknowledged AppendEntries messages per peer (§10.2.1).
     *
     * @param messages the maximum number of messages; a power of two.
     * @param bytes the maximum total size, which a single message may exceed.
     */
    public RaftSettings inFlight(final int messages, final long bytes) {
        inFlightMessagesMax = messages;
        inFlightBytesMax = bytes;
        return this;
    }

    /**
     * Limits the replication rate of a learner that is catching up (§4.2.1). The limit doubles in each catch-up round, so the learner eventually
     * catches up however fast the log grows.
     *
     * @param bytesPerSecond the limit in the first round, or 0 (the default) for no limit.
     */
    public RaftSettings catchUp(final long bytesPerSecond) {
        catchUpBytesPerSecond = bytesPerSecond;
        return this;
    }

    /**
     * Enables PreVote (§9.6), which is on by default and should be set alike on all members. A member answers PreVote requests regardless of its own
     * setting.
     *
     * <p>Without PreVote, an uncontested election is one round trip shorter. However, a partitioned member returns with a higher term and deposes the
     * leader. Split votes also become more likely if persisting a vote is slow compared with the range of election timeouts.
     */
    public RaftSettings preVote(final boolean enabled) {
        isPreVote = enabled;
        return this;
    }

    /** Sets the seed for election timeouts and nonces. It must differ between members. */
    public RaftSettings seed(final long value) {
        seed = value;
        return this;
    }

    /** Sets the incarnation (data directory id) of this member, which configurations use to recognise it; 0 means none. */
    public RaftSettings incarnation(final long value) {
        incarnation = value;
        return this;
    }

    /**
     * Sets the preferred leaders as a bit mask of member ids; 0 means no preference. Any other leader transfers leadership to a preferred one that
     * has caught up (§3.10).
     */
    public RaftSettings preferredLeaders(final long mask) {
        preferredLeaders = mask;
        return this;
    }

    /**
     * Delays commit index updates until the next entries, or until {@link RaftCore#onTime} finds that none were sent for a millisecond. A follower
     * that has just answered its leader does not answer an update. Off by default, so that each update is sent at once, and is answered.
     *
     * <p>With a client that sends one command at a time, this saves one message per peer and command, but followers apply entries slightly later.
     * Reads are not delayed, because the ReadIndex round carries the commit index.
     */
    public RaftSettings gatherCommits(final boolean enabled) {
        isGatherCommits = enabled;
        return this;
    }

    RaftSettings conclude() {
        check(heartbeatNs > 0, "the heartbeat interval must be positive");
        check(electionTimeoutMinNs > heartbeatNs, "the shortest election timeout must be longer than the heartbeat interval");
        check(electionTimeoutMaxNs >= electionTimeoutMinNs, "the longest election timeout is shorter than the shortest");
        check(inFlightMessagesMax > 0 && Integer.bitCount(inFlightMessagesMax) == 1, "messages in flight must be a power of two");
        check(inFlightBytesMax > 0, "bytes in flight must be positive");
        check(catchUpBytesPerSecond >= 0, "a pace of catching up is not negative");
        return this;
    }

    private static void check(final boolean condition, final String what) {
        if (!condition) {
            throw new IllegalArgumentException(what);
        }
    }

    public long heartbeatNs() {
        return heartbeatNs;
    }

    public long electionTimeoutMaxNs() {
        return electionTimeoutMaxNs;
    }
}

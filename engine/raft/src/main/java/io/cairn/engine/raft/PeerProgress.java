package io.cairn.engine.raft;

/**
 * The leader's view of one peer's replication progress, like {@code Progress} in etcd's raft. In-flight messages are tracked in a fixed-size ring.
 * Owned by the thread that drives the core.
 *
 * <pre>
 *  PROBE ──acknowledged──► REPLICATE ──message rejected or lost──► PROBE
 *    └──needed entries are compacted──► SNAPSHOT ──installed or failed──► PROBE
 * </pre>
 */
public final class PeerProgress {
    /** The peer's match index is unknown, so the leader sends one AppendEntries message at a time. */
    public static final int PROBE = 0;
    /** The peer's match index is known, so the leader pipelines entries up to the in-flight limit. */
    public static final int REPLICATE = 1;
    /** The peer needs compacted entries, so it must install a snapshot before replication continues. */
    public static final int SNAPSHOT = 2;
    private static final double NS_PER_SECOND = 1e9;
    /** Limits each message to a throttled peer to about 4 ms of its rate, so that no message occupies the link or a core for long. */
    private static final int MESSAGES_PER_SECOND = 256;
    /** The number of catch-up rounds after which the rate limit stops doubling. By then it is effectively unlimited. */
    private static final int THROTTLED_ROUNDS_MAX = 20;
    /** An unacknowledged probe up to this length is sent once more, which costs less than waiting for a heartbeat to find it lost. */
    private static final int REPEATED_PROBE_BYTES_MAX = 4 << 10;

    /** {@link #PROBE}, {@link #REPLICATE} or {@link #SNAPSHOT}. */
    int state;
    /** The highest index known to be replicated on the peer, by the peer's durability level. Only {@link #reset} lowers it. */
    long match;
    /** The index of the next entry to send to the peer. Always above {@link #match}. */
    long next;
    /** The highest commit index sent to the peer. */
    long commitSent;
    /** When the last AppendEntries message was sent. A new term or peer starts with a heartbeat, which sets it. */
    long sentNs;
    /** True if a commit index update has waited long enough for entries, and must now be sent without any. */
    boolean isCommitDue;
    /** True until the next AppendEntries message is sent, which is then due even without entries. */
    boolean heartbeatDue;
    /** True if a probe with entries is unanswered. No more entries are sent until the peer answers it or a heartbeat. */
    boolean isProbeSent;
    /** The last index and the length of that probe. Valid while {@link #isProbeSent}. */
    private long probeLastIndex;
    private long probeLength;
    /**
     * True while a snapshot is being sent. {@link #snapshotIndex} is its last index, or 0 before the transfer; both apply only in {@link #SNAPSHOT}.
     */
    boolean isSendingSnapshot;
    long snapshotIndex;
    /**
     * The commit index at {@link #catchUpStartNs}, the start of the current catch-up round (§4.2.1). The round ends when {@link #match}
     * reaches it. Later entries do not count, because the quorum has not stored them either. The first round covers the whole log.
     */
    long catchUpTargetIndex;
    long catchUpStartNs;
    /** True if the peer finished its last catch-up round within the minimum election timeout, and the current one is not overdue. */
    boolean isCaughtUp;
    /** When the peer first acknowledged the latest configuration entry. Meaningful only if its match index has reached that entry. */
    long configurationStoredNs;
    /** True if the peer's latest acknowledgement reported that it should not become leader. */
    boolean isUnfitToLead;
    /** True if the peer's last acknowledgement reported a waiting subscriber. */
    boolean hasSubscribers;
    /** If that acknowledgement reported a full volume, the last entry that is known not to make room there; {@link Long#MAX_VALUE} if none can. */
    long fullAsOfIndex;
    /** The number of completed catch-up rounds, at most {@link #THROTTLED_ROUNDS_MAX}. */
    int catchUpRounds;
    /** A throttled peer is sent no entries before this time. */
    long pausedUntilNs;

    /** A ring with the last index of each in-flight message, in ascending order. {@link #inFlightLengths} has the lengths of the same messages. */
    private final long[] inFlightIndexes;
    private final long[] inFlightLengths;
    private final long inFlightBytesMax;
    /**
     * The ring holds {@link #inFlightCount} messages from this slot on, and {@link #inFlightBytes} is the sum of their lengths. It is empty except in
     * {@link #REPLICATE}.
     */
    private int inFlightHead;
    private int inFlightCount;
    private long inFlightBytes;

    PeerProgress(final int messagesMax, final long inFlightBytesMax) {
        inFlightIndexes = new long[messagesMax];
        inFlightLengths = new long[messagesMax];
        this.inFlightBytesMax = inFlightBytesMax;
    }

    /** Resets the progress when a leader's term starts or the peer joins the cluster. */
    void reset(final long lastIndex, final long nowNs) {
        match = 0;
        commitSent = 0;
        isCommitDue = false;
        catchUpTargetIndex = lastIndex;
        catchUpStartNs = nowNs;
        isCaughtUp = false;
        catchUpRounds = 0;
        isUnfitToLead = false;
        hasSubscribers = false;
        pausedUntilNs = nowNs;
        heartbeatDue = true;
        becomeProbe(lastIndex + 1);
    }

    /** Returns true if the peer has entries that are committed, but has not been sent that commit index yet. */
    boolean lacksCommit(final long commitIndex) {
        return commitSent < Math.min(commitIndex, match);
    }

    /** Records the commit index of a message that was sent to the peer. */
    void onCommitSent(final long commitIndex, final long nowNs) {
        sentNs = nowNs;
        commitSent = Math.max(commitSent, commitIndex);
        isCommitDue = false;
    }

    void becomeProbe(final long nextIndex) {
        state = PROBE;
        next = Math.max(nextIndex, match + 1);
        isProbeSent = false;
        isSendingSnapshot = false;
        inFlightHead = 0;
        inFlightCount = 0;
        inFlightBytes = 0;
    }

    void becomeSnapshot() {
        becomeProbe(next);
        state = SNAPSHOT;
        snapshotIndex = 0;
    }

    /**
     * Switches to pipelined replication. The acknowledgement must cover the probed index; a lower one proves nothing about the entries in between.
     * A long probe's entries may still be on their way, so they are not sent again unless a heartbeat finds them lost.
     */
    private void becomeReplicate() {
        final boolean isProbeInFlight = isProbeSent && probeLastIndex > match && probeLength > REPEATED_PROBE_BYTES_MAX;
        becomeProbe(next);
        state = REPLICATE;
        if (isProbeInFlight) {
            onSent(probeLastIndex, probeLength);
        }
    }

    boolean maySend() {
        return switch (state) {
            case REPLICATE -> inFlightCount < inFlightIndexes.length && inFlightBytes < inFlightBytesMax;
            case PROBE -> !isProbeSent;
            default -> false;
        };
    }

    /**
     * Pauses replication for the time that {@code length} bytes take at the catch-up rate, which doubles in each round.
     *
     * @param bytesPerSecond the rate in the first round, or 0 for no limit.
     */
    void throttle(final long length, final long bytesPerSecond, final long nowNs) {
        if (bytesPerSecond > 0) {
            final double paceNs = length * NS_PER_SECOND / catchUpBytesPerSecond(bytesPerSecond);
            pausedUntilNs = (pausedUntilNs - nowNs > 0 ? pausedUntilNs : nowNs) + (long)paceNs;
        }
    }

    /**
     * Returns the maximum number of entry bytes per message at the catch-up rate, at least 1. Large messages would defeat the throttle, because each
     * one stalls everything that shares the peer's link, disk and cores.
     *
     * @param bytesPerSecond the rate in the first round, or 0 for no limit.
     */
    int messageBytesMax(final long bytesPerSecond) {
        return bytesPerSecond > 0 ? (int)Math.max(
            1, Math.min(Integer.MAX_VALUE, catchUpBytesPerSecond(bytesPerSecond) / MESSAGES_PER_SECOND)) : Integer.MAX_VALUE;
    }

    private double catchUpBytesPerSecond(final long bytesPerSecond) {
        return (double)bytesPerSecond * (1L << catchUpRounds);
    }

    void onSent(final long lastSent, final long length) {
        if (state == REPLICATE) {
            final int at = inFlightHead + inFlightCount & inFlightIndexes.length - 1;
            inFlightIndexes[at] = lastSent;
            inFlightLengths[at] = length;
            inFlightBytes += length;
            inFlightCount++;
            next = lastSent + 1;
        } else {
            isProbeSent = true;
            probeLastIndex = lastSent;
            probeLength = length;
        }
    }

    /** Records that the peer's log matches the leader's up to {@code index}, and frees the in-flight messages up to that index. */
    void onAcknowledged(final long index) {
        match = Math.max(match, index);
        while (inFlightCount > 0 && inFlightIndexes[inFlightHead] <= match) {
            inFlightBytes -= inFlightLengths[inFlightHead];
            inFlightHead = inFlightHead + 1 & inFlightIndexes.length - 1;
            inFlightCount--;
        }
        final boolean isProbeAnswered = state == PROBE && match >= next - 1;
        final boolean isSnapshotInstalled = state == SNAPSHOT && snapshotIndex != 0 && match >= snapshotIndex;
        if (isProbeAnswered || isSnapshotInstalled) {
            becomeReplicate();
        }
        next = Math.max(next, match + 1);
    }

    /**
     * Returns true unless a rejection is stale. A rejection at or below the match index is always stale, unless {@link RevertedPeers} proves
     * otherwise: a peer that has restarted reports lost entries with VERIFY.
     */
    boolean isRejectionCurrent(final long refusedIndex) {
        if (refusedIndex <= match) {
            return false;
        }
        final boolean isOfCurrentProbe = state == PROBE && refusedIndex == next - 1;
        return state == REPLICATE || isOfCurrentProbe;
    }

    /**
     * Tracks catch-up rounds (§4.2.1). The peer is caught up if it completes a round within {@code roundMaxNs}, so that it would not delay commits.
     */
    void trackCatchUp(final long commitIndex, final long nowNs, final long roundMaxNs) {
        if (match >= catchUpTargetIndex) {
            isCaughtUp = state == REPLICATE && nowNs - catchUpStartNs <= roundMaxNs;
            catchUpTargetIndex = commitIndex;
            catchUpStartNs = nowNs;
            catchUpRounds = Math.min(catchUpRounds + 1, THROTTLED_ROUNDS_MAX);
        } else if (nowNs - catchUpStartNs > roundMaxNs) {
            isCaughtUp = false;
        }
    }

    /** Returns {@link #PROBE}, {@link #REPLICATE} or {@link #SNAPSHOT}. */
    public int state() {
        return state;
    }

    /** Returns the highest index known to be replicated on the peer, by the peer's durability level. */
    public long match() {
        return match;
    }

    public boolean isHeartbeatDue() {
        return heartbeatDue;
    }

    /** Returns true if the peer is replicating and close enough to the leader that it would not delay commits. */
    public boolean isKeepingUp(final long commitIndex) {
        return state == REPLICATE && (isCaughtUp || match >= commitIndex);
    }

    /** Returns true if the peer needs no snapshot, and has either completed a catch-up round or had its progress reset since {@code sinceNs}. */
    public boolean hasCaughtUpSince(final long sinceNs) {
        return state != SNAPSHOT && catchUpStartNs - sinceNs >= 0;
    }

    /** Returns true if the peer reported that it is sick, has just recovered or is shutting down. */
    public boolean isUnfitToLead() {
        return isUnfitToLead;
    }

    /** Returns the number of unacknowledged AppendEntries messages that carry entries. */
    public int inFlight() {
        return inFlightCount;
    }

    /** Returns true if the peer needs entries that the leader has compacted, and no snapshot is being sent to it yet. */
    public boolean isSnapshotDue() {
        return state == SNAPSHOT && !isSendingSnapshot;
    }

    /** Records that a snapshot that includes the entries up to {@code index} is being sent to the peer. */
    public void onSnapshotStarted(final long index) {
        isSendingSnapshot = true;
        snapshotIndex = index;
    }

    /** Returns to probing after a failed snapshot transfer, to find out again what the peer needs. */
    public void onSnapshotFailed() {
        if (state == SNAPSHOT) {
            becomeProbe(next);
        }
    }
}

package io.cairn.engine.raft;

/**
 * A Raft message as plain fields. The core fills it in for its owner to encode, or the owner fills it in from a received message. Instances are
 * reused, so callers must not retain them. Entry payloads are not included: the owner reads and writes them directly in its log. Fields that the
 * table does not list for a type are undefined.
 *
 * <pre>
 *  type             logIndex, logTerm               other fields
 *  PRE_VOTE         candidate's last entry          voterIncarnation, needsAllVoters
 *  VOTE             candidate's last entry          voterIncarnation, needsAllVoters, isTransfer
 *  *VOTE_RESPONSE   -, term of an abstention        isGranted, isUnsure
 *  APPEND           prevLogIndex, prevLogTerm       commitIndex, readRound, isRepairingLeader, isKeepAlive
 *  APPEND_RESPONSE  highest acknowledged entry, -   readRound, isUnfit, isVolumeFull, isRoomPending, mayGainRoom, hasSubscribers,
 *                                                   commitIndex (partialBytes)
 *  APPEND_REJECTED  hint: entry to probe next       readRound, refusedIndex, lacksEntry
 *  READ             -                               readTicket
 *  READ_RESPONSE    -                               readTicket, commitIndex (the read index)
 *  TIMEOUT_NOW      -                               -
 *  FETCH            wanted entry                    anchorIndex, anchorChain, nonce; a lost term is sent as 0 or guessed
 *  FETCH_RESPONSE   wanted entry                    fetchResult, isVerified, nonce
 *  VERIFY           sender's last entry, -          nonce
 *  VERIFY_RESPONSE  leader's last entry, -          nonce
 * </pre>
 */
public final class Message {
    /** PreVote (dissertation §9.6): asks whether the receiver would grant its vote in the given term. It changes no hard state. */
    public static final int PRE_VOTE = 1;
    public static final int PRE_VOTE_RESPONSE = 2;
    /** RequestVote (dissertation §3.4). */
    public static final int VOTE = 3;
    public static final int VOTE_RESPONSE = 4;
    /** AppendEntries (dissertation §3.5). Without entries it is a heartbeat. */
    public static final int APPEND = 5;
    /** Acknowledges that the log matches the leader's up to an index and is durable, by the sender's durability level. */
    public static final int APPEND_RESPONSE = 6;
    /** Rejects an AppendEntries message because the consistency check failed or its term is stale. */
    public static final int APPEND_REJECTED = 7;
    /** A follower's ReadIndex request to the leader (dissertation §6.4). */
    public static final int READ = 8;
    public static final int READ_RESPONSE = 9;
    /** TimeoutNow (dissertation §3.10): makes the target of a leadership transfer campaign immediately. */
    public static final int TIMEOUT_NOW = 10;
    /** Requests a copy of an entry that is damaged in the sender's log (Protocol-Aware Recovery, FAST'18). Both members may be in any role. */
    public static final int FETCH = 11;
    /** Answers a {@link #FETCH}. If the sender has the requested entry, the response carries records from that entry on. */
    public static final int FETCH_RESPONSE = 12;
    /** A follower that may have lost acknowledged entries asks how much of the leader's log it needs ({@link LogVerification}). */
    public static final int VERIFY = 13;
    public static final int VERIFY_RESPONSE = 14;

    /** The highest nonce of a {@link #FETCH}, after which nonces wrap around to 0. */
    public static final long NONCE_MAX = Integer.MAX_VALUE;

    private static final Message EMPTY = new Message();

    public int type;
    public int from;
    /** The incarnation (data directory id) of the sender, or 0 if it has none. */
    public long fromIncarnation;
    public int to;
    /** The sender's term. In a PreVote request, the term in which the sender would campaign. */
    public long term;
    /** With {@link #logTerm}, identifies a log entry. The table in the class comment gives the meaning for each message type. */
    public long logIndex;
    public long logTerm;
    /** The sender's commit index. In a {@link #READ_RESPONSE}, the read index; in an {@link #APPEND_RESPONSE}, the partial bytes. */
    public long commitIndex;
    /** The prevLogIndex of the AppendEntries message that is being rejected. */
    public long rejectedIndex;
    /** The last index of the requester's damaged range if the chain checksum at that index is known, or else 0. */
    public long anchorIndex;
    /** The 32-bit chain checksum at {@link #anchorIndex}. */
    public long anchorChain;
    /** Matches a FETCH or VERIFY response to its request. For FETCH it ranges from 0 to {@link #NONCE_MAX}. */
    public long nonce;
    /** The incarnation that the candidate's configuration lists for the receiver of a vote request. */
    public long voterIncarnation;
    /** The leader's ReadIndex round; in a response, the latest one that the follower has seen. */
    public long readRound;
    /** Identifies a follower's ReadIndex request. The leader echoes it in the response. */
    public long readTicket;
    /** The result of a repair request: one of the {@link FetchResult} constants. */
    public int fetchResult;
    /** True if a leadership transfer started the election. The receiver then votes even if it is in contact with a leader. */
    public boolean isTransfer;
    public boolean isGranted;
    /** True if the sender won the election but is still repairing its log, and has not proposed anything. */
    public boolean isRepairingLeader;
    /** True if the sender has verified that the attached records are the requested entries. */
    public boolean isVerified;
    /**
     * True if the voter may have lost entries that it acknowledged. Without {@link #isGranted} this is an abstention: the sender cannot vote, but the
     * candidate's log is at least as up to date as its own.
     */
    public boolean mayHaveLostEntries;
    /** True if the sender is sick, recently recovered or shutting down, and should not become leader. */
    public boolean isUnfitToLead;
    /** True if the sender has no disk space for commands that may grow the state. Releases below feature level 3 neither set nor read this flag. */
    public boolean isVolumeFull;
    /** With {@link #isVolumeFull}: whether the entries up to {@link #logIndex} may yet make room, and whether later ones may. */
    public boolean isRoomPending;
    public boolean mayGainRoom;
    /** True if a subscriber waits for the sender to apply entries. */
    public boolean hasSubscribers;
    /** True if the sender still lacks the entry at {@link #rejectedIndex}, and knows of no lost or damaged entries ({@link RevertedPeers}). */
    public boolean lacksEntry;
    /** True if the candidate had a majority in its previous round, and failed only because not every voter took part. */
    public boolean needsAllVoters;
    /** True for a heartbeat that should overtake the entries in flight ({@link KeepAlive}). */
    public boolean isKeepAlive;

    /** Returns how many bytes of an incomplete message from the leader have reached an acknowledgement's sender. */
    long partialBytes() {
        return commitIndex;
    }

    /** Lets the core's owner complete an {@link #APPEND_RESPONSE} with the length of the incomplete message from the leader. */
    public void partialBytes(final long bytes) {
        commitIndex = bytes;
    }

    /** Resets all fields to zero. */
    Message clear() {
        return copyFrom(EMPTY);
    }

    /** Returns the value of the wire field {@code context}, which holds a different field for each message type. */
    public long wireContext() {
        return switch (type) {
            case PRE_VOTE, VOTE -> voterIncarnation;
            case APPEND, APPEND_RESPONSE, APPEND_REJECTED -> readRound;
            case READ, READ_RESPONSE -> readTicket;
            case FETCH_RESPONSE -> fetchResult;
            case PRE_VOTE_RESPONSE, VOTE_RESPONSE -> mayHaveLostEntries ? 1 : 0;
            case VERIFY, VERIFY_RESPONSE -> nonce;
            default -> 0;
        };
    }

    /** Returns the value of the wire field {@code flags}, which carries at most one of these booleans for each message type. */
    public boolean wireFlag() {
        return isTransfer || isGranted || isRepairingLeader || isVerified || isUnfitToLead || lacksEntry;
    }

    /** Decodes the shared wire fields according to {@link #type}. This is the inverse of {@link #wireContext()} and {@link #wireFlag()}. */
    public void fromWire(final long context, final boolean flag) {
        voterIncarnation = type == PRE_VOTE || type == VOTE ? context : 0;
        readRound = type == APPEND || type == APPEND_RESPONSE || type == APPEND_REJECTED ? context : 0;
        readTicket = type == READ || type == READ_RESPONSE ? context : 0;
        fetchResult = type == FETCH_RESPONSE ? (int)Math.min(context, Integer.MAX_VALUE) : 0;
        isTransfer = flag && type == VOTE;
        isGranted = flag && (type == PRE_VOTE_RESPONSE || type == VOTE_RESPONSE);
        isRepairingLeader = flag && type == APPEND;
        isVerified = flag && type == FETCH_RESPONSE;
        isUnfitToLead = flag && type == APPEND_RESPONSE;
        lacksEntry = flag && type == APPEND_REJECTED;
        mayHaveLostEntries = context != 0 && (type == PRE_VOTE_RESPONSE || type == VOTE_RESPONSE);
        nonce = type == VERIFY || type == VERIFY_RESPONSE ? context : nonce;
    }

    public Message copyFrom(final Message other) {
        type = other.type;
        from = other.from;
        fromIncarnation = other.fromIncarnation;
        to = other.to;
        term = other.term;
        logIndex = other.logIndex;
        logTerm = other.logTerm;
        commitIndex = other.commitIndex;
        rejectedIndex = other.rejectedIndex;
        anchorIndex = other.anchorIndex;
        anchorChain = other.anchorChain;
        nonce = other.nonce;
        needsAllVoters = other.needsAllVoters;
        isVolumeFull = other.isVolumeFull;
        isRoomPending = other.isRoomPending;
        mayGainRoom = other.mayGainRoom;
        hasSubscribers = other.hasSubscribers;
        isKeepAlive = other.isKeepAlive;
        fromWire(other.wireContext(), other.wireFlag());
        return this;
    }

    public static String name(final int type) {
        return switch (type) {
            case PRE_VOTE -> "PreVote";
            case PRE_VOTE_RESPONSE -> "PreVoteResponse";
            case VOTE -> "Vote";
            case VOTE_RESPONSE -> "VoteResponse";
            case APPEND -> "Append";
            case APPEND_RESPONSE -> "AppendResponse";
            case APPEND_REJECTED -> "AppendRejected";
            case READ -> "Read";
            case READ_RESPONSE -> "ReadResponse";
            case TIMEOUT_NOW -> "TimeoutNow";
            case FETCH -> "Fetch";
            case FETCH_RESPONSE -> "FetchResponse";
            case VERIFY -> "Verify";
            case VERIFY_RESPONSE -> "VerifyResponse";
            default -> "unknown(" + type + ")";
        };
    }

    @Override
    public String toString() {
        return from + "->" + to + " " + name(type) + " term=" + term + " log=" + logIndex + "/" + logTerm + " commit=" + commitIndex +
            " context=" + wireContext() + (rejectedIndex == 0 ? "" : " refused=" + rejectedIndex) +
            (type == FETCH ? " anchor=" + anchorIndex + "/" + anchorChain : "") + (nonce == 0 ? "" : " nonce=" + nonce) +
            (wireFlag() ? " flag" : "") + (isKeepAlive ? " keep-alive" : "");
    }
}

package io.cairn.engine.raft;

/**
 * One message between two members, as plain fields: filled by the core for its owner to encode, or by the owner from what arrived. Reused, never
 * kept. The bytes of entries are not part of it: the owner reads and writes them in its log. Fields that a type does not name mean nothing in it.
 *
 * <pre>
 *   type             logIndex, logTerm            other fields
 *   PRE_VOTE         candidate's last entry       voterIncarnation, needsAllVoters
 *   VOTE             candidate's last entry       voterIncarnation, needsAllVoters, isTransfer
 *   *VOTE_RESPONSE   -, term asked for            isGranted, isUnsure
 *   APPEND           entry before the first       commitIndex, readRound, isRepairingLeader
 *   APPEND_RESPONSE  highest entry held           readRound, isUnfit, isVolumeFull
 *   APPEND_REJECTED  hint: entry to try           readRound, refusedIndex
 *   READ             -                            readTicket
 *   READ_RESPONSE    -                            readTicket, commitIndex (the read index)
 *   TIMEOUT_NOW      -                            -
 *   FETCH            entry wanted; term 0: lost   anchorIndex, anchorChain, nonce
 *   FETCH_RESPONSE   entry wanted                 fetchResult, isVerified, nonce
 *   VERIFY           sender's last entry, -       nonce
 *   VERIFY_RESPONSE  leader's last entry, -       nonce
 * </pre>
 */
public final class Message {
    /** Would you vote for me in this term? Binds nobody (dissertation §9.6). */
    public static final int PRE_VOTE = 1;
    /** Answer to {@link #PRE_VOTE}. */
    public static final int PRE_VOTE_RESPONSE = 2;
    /** RequestVote (§3.4). */
    public static final int VOTE = 3;
    /** Answer to {@link #VOTE}. */
    public static final int VOTE_RESPONSE = 4;
    /** AppendEntries, with entries or (heartbeat) without (§3.5). */
    public static final int APPEND = 5;
    /** Everything up to an index is held, by the durability level of the one who says so. */
    public static final int APPEND_RESPONSE = 6;
    /** The entry before the first does not match, or the term is over. */
    public static final int APPEND_REJECTED = 7;
    /** A follower asks for a read index (§6.4). */
    public static final int READ = 8;
    /** Answer to {@link #READ}. */
    public static final int READ_RESPONSE = 9;
    /** Stand for election at once: leadership is handed over (§3.10). */
    public static final int TIMEOUT_NOW = 10;
    /** A member whose record of an entry is damaged asks for it, in any role, of a member in any role (Protocol-Aware Recovery, FAST'18). */
    public static final int FETCH = 11;
    /** Answer to {@link #FETCH}, with records from the wanted one on where they are there. */
    public static final int FETCH_RESPONSE = 12;
    /** A follower that may have lost acknowledged entries asks how much of the leader's log it needs ({@link LogVerification}). */
    public static final int VERIFY = 13;
    /** Answer to {@link #VERIFY}. */
    public static final int VERIFY_RESPONSE = 14;

    /** Highest nonce; the next one is 0. */
    public static final long NONCE_MAX = Integer.MAX_VALUE;

    private static final Message BLANK = new Message();

    /** One of the types above. */
    public int type;
    /** Member that says it. */
    public int from;
    /** Incarnation of the member that says it; 0 when it has none. */
    public long fromIncarnation;
    /** Member that it is for. */
    public int to;
    /** Term of the sender; for PreVote the term it would stand in. */
    public long term;
    /** See the table. */
    public long logIndex;
    /** See the table. */
    public long logTerm;
    /** Highest entry that the sender knows to be committed. */
    public long commitIndex;
    /** First entry of the message that was refused. */
    public long refusedIndex;
    /** Last entry of the damaged ones, where its chain is known; 0 for none. */
    public long anchorIndex;
    /** Chain of {@link #anchorIndex}, 32 bits. */
    public long anchorChain;
    /** Of a question, and of the answers to it; from 0 up to {@link #NONCE_MAX}. */
    public long nonce;
    /** Incarnation of the voter's directory in the candidate's configuration. */
    public long voterIncarnation;
    /** The leader's ReadIndex round; in a response, the latest one that the follower has seen. */
    public long readRound;
    /** Identifies a follower's read. */
    public long readTicket;
    /** A {@link Fetched}. */
    public int fetchResult;
    /** The election is a leadership transfer: vote although a leader is heard. */
    public boolean isTransfer;
    /** The vote is given. */
    public boolean isGranted;
    /** The sender won the election, and repairs its log before it proposes anything. */
    public boolean isRepairingLeader;
    /** The records are proved to be the wanted entries. */
    public boolean isVerified;
    /** The voter may lack entries that it acknowledged. Without {@link #isGranted} it abstains: it cannot vote, and its log is no longer. */
    public boolean isUnsure;
    /** The sender should not be given leadership. */
    public boolean isUnfit;
    /** The sender has no room for commands that may add to the state. Releases below feature level 3 neither set nor read it. */
    public boolean isVolumeFull;
    /** The candidate had a majority in its last round, and failed only because not every voter took part. */
    public boolean needsAllVoters;

    /** Forget everything. */
    Message blank() {
        return copyFrom(BLANK);
    }

    /** @return the field of this type that travels as {@code context}. */
    public long wireContext() {
        return switch (type) {
            case PRE_VOTE, VOTE -> voterIncarnation;
            case APPEND, APPEND_RESPONSE, APPEND_REJECTED -> readRound;
            case READ, READ_RESPONSE -> readTicket;
            case FETCH_RESPONSE -> fetchResult;
            case PRE_VOTE_RESPONSE, VOTE_RESPONSE -> isUnsure ? 1 : 0;
            case VERIFY, VERIFY_RESPONSE -> nonce;
            default -> 0;
        };
    }

    /** @return the field of this type that travels as {@code flags}; a type has at most one. */
    public boolean wireFlag() {
        return isTransfer || isGranted || isRepairingLeader || isVerified || isUnfit;
    }

    /**
     * Sets the fields that share a place on the wire, according to {@link #type}.
     *
     * @param context see {@link #wireContext()}.
     * @param flag    see {@link #wireFlag()}.
     */
    public void fromWire(final long context, final boolean flag) {
        voterIncarnation = type == PRE_VOTE || type == VOTE ? context : 0;
        readRound = type == APPEND || type == APPEND_RESPONSE || type == APPEND_REJECTED ? context : 0;
        readTicket = type == READ || type == READ_RESPONSE ? context : 0;
        fetchResult = type == FETCH_RESPONSE ? (int)Math.min(context, Integer.MAX_VALUE) : 0;
        isTransfer = flag && type == VOTE;
        isGranted = flag && (type == PRE_VOTE_RESPONSE || type == VOTE_RESPONSE);
        isRepairingLeader = flag && type == APPEND;
        isVerified = flag && type == FETCH_RESPONSE;
        isUnfit = flag && type == APPEND_RESPONSE;
        isUnsure = context != 0 && (type == PRE_VOTE_RESPONSE || type == VOTE_RESPONSE);
        nonce = type == VERIFY || type == VERIFY_RESPONSE ? context : nonce;
    }

    /** Take over another message's fields. */
    public Message copyFrom(final Message other) {
        type = other.type;
        from = other.from;
        fromIncarnation = other.fromIncarnation;
        to = other.to;
        term = other.term;
        logIndex = other.logIndex;
        logTerm = other.logTerm;
        commitIndex = other.commitIndex;
        refusedIndex = other.refusedIndex;
        anchorIndex = other.anchorIndex;
        anchorChain = other.anchorChain;
        nonce = other.nonce;
        needsAllVoters = other.needsAllVoters;
        isVolumeFull = other.isVolumeFull;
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
            " context=" + wireContext() + (refusedIndex == 0 ? "" : " refused=" + refusedIndex) +
            (type == FETCH ? " anchor=" + anchorIndex + "/" + anchorChain : "") + (nonce == 0 ? "" : " nonce=" + nonce) +
            (wireFlag() ? " flag" : "");
    }
}

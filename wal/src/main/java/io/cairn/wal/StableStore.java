package io.cairn.wal;

import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Stores Raft's hard state, the current term and vote, which must be durable before the node sends a message that depends on them. They are kept in
 * the log directory's file {@code stable}, in two alternating slots with two copies each.
 *
 * <p>Only the Syncer may store. Any thread may read {@link #term()} and {@link #vote()}, but the two reads together are not atomic.
 */
public final class StableStore {
    /** The value of {@link #vote()} if the node has not voted in the current term. */
    public static final int NO_VOTE = -1;

    private static final int RECORD = 0;
    private static final int TERM_OFFSET = StableFile.FIELDS_OFFSET;
    private static final int VOTE_OFFSET = TERM_OFFSET + 8;
    /** The number of bytes in use in each copy of the record. The remaining bytes before the CRC are zero. */
    static final int USED_LENGTH = VOTE_OFFSET + 4;

    private final StableFile file;
    private final UnsafeBuffer record = new UnsafeBuffer(BufferUtil.allocateDirectAligned(StableFile.COPY_LENGTH, 64));
    /** The stored term, which never decreases. Like {@link #vote}, it changes only after the fsync. */
    private volatile long term;
    /** The stored vote. Within a term it changes at most once, from {@link #NO_VOTE} to a member. */
    private volatile int vote;

    StableStore(final StableFile file) {
        this.file = file;
        file.load(RECORD, record);
        term = record.getLong(TERM_OFFSET);
        vote = record.getInt(VOTE_OFFSET);
    }

    static UnsafeBuffer newRecord() {
        return recordOf(0, NO_VOTE);
    }

    static UnsafeBuffer recordOf(final long term, final int vote) {
        final UnsafeBuffer record = new UnsafeBuffer(BufferUtil.allocateDirectAligned(StableFile.COPY_LENGTH, 64));
        record.putLong(TERM_OFFSET, term);
        record.putInt(VOTE_OFFSET, vote);
        return record;
    }

    static boolean isUnused(final UnsafeBuffer record) {
        return record.getLong(TERM_OFFSET) == 0 && record.getInt(VOTE_OFFSET) == NO_VOTE;
    }

    /** Returns the latest term that has been stored durably. */
    public long term() {
        return term;
    }

    /** Returns the id of the member that this node voted for in {@link #term()}, or {@link #NO_VOTE}. */
    public int vote() {
        return vote;
    }

    /**
     * Stores and fsyncs the term and vote. Once this returns, they survive a power loss.
     *
     * @param newTerm the term, which must not be lower than {@link #term()}.
     * @param newVote the id of the member voted for, or {@link #NO_VOTE}. A vote cannot be changed or withdrawn within a term.
     * @throws WalException of kind {@link WalException.Kind#USAGE} if the term would decrease or the vote would change, or of kind
     *     {@link WalException.Kind#IO} if the write or fsync fails. The node must then not act on the new term or vote.
     */
    public void store(final long newTerm, final int newVote) {
        final boolean changesVote = newTerm == term && vote != NO_VOTE && newVote != vote;
        if (newTerm < term || changesVote) {
            throw new WalException(
                WalException.Kind.USAGE,
                "the hard state (term " + term + ", vote " + vote + ") cannot go back to (term " + newTerm + ", vote " + newVote + ")");
        }
        record.putLong(TERM_OFFSET, newTerm);
        record.putInt(VOTE_OFFSET, newVote);
        file.store(RECORD, record);
        term = newTerm;
        vote = newVote;
    }
}

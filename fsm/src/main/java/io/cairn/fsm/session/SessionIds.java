package io.cairn.fsm.session;

/**
 * Maps the keys under which sessions are stored to the session ids that clients see. An id is the key plus an offset derived from the cluster's
 * history id, which changes on a restore from backup. A restore therefore invalidates all ids without rewriting any row, and named sessions can still
 * be resumed. The offset is between 2^51 and 2^52, so ids differ from the plain log indexes of feature level 0, and remain exact as JSON numbers.
 *
 * @param historyId the cluster's history id, or 0 while ids equal keys.
 * @param firstKey the lowest key that gets the offset, so that sessions opened before an upgrade keep their ids.
 */
record SessionIds(long historyId, long firstKey) {
    static final SessionIds PLAIN = new SessionIds(0, Long.MAX_VALUE);

    private static final long GOLDEN_GAMMA = 0x9E37_79B9_7F4A_7C15L;
    private static final int OFFSET_BITS = 51;
    private static final int TERM_SHIFT = 40;
    private static final long TERM_MASK = 1023;
    private static final int TABLE_GAP = 1 << 20;

    /**
     * Derives a session key from an entry's index and term. The term is included because, without fsync, a log index can be reused after a power
     * loss, but only in a later term.
     */
    long newKey(final long index, final long term) {
        return historyId == 0 ? index : index + ((term & TERM_MASK) << TERM_SHIFT);
    }

    long idOf(final long key) {
        return key < firstKey ? key : key + offset();
    }

    /** Returns the storage key for a session id, or {@link SessionTable#UNKNOWN} if the id cannot have been issued in the current history. */
    long keyOf(final long id) {
        if (id < firstKey) {
            return id;
        }
        final long key = id - offset();
        return key < firstKey ? SessionTable.UNKNOWN : key;
    }

    /**
     * Returns the first table id to issue after a restore from backup. It skips ahead, because clients may still hold ids of tables created after the
     * backup, and those ids must not refer to new tables.
     */
    int firstTableId(final int nextTableId) {
        return nextTableId > Integer.MAX_VALUE - 4 * TABLE_GAP ? nextTableId : nextTableId + TABLE_GAP + (int)(offset() % TABLE_GAP);
    }

    private long offset() {
        return 1L << OFFSET_BITS | historyId * GOLDEN_GAMMA >>> Long.SIZE - OFFSET_BITS;
    }
}

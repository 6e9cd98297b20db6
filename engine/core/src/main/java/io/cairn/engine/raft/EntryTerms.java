package io.cairn.engine.raft;

/** The terms of the entries in an AppendEntries message, in log order. In production this is a flyweight over the message buffer. */
public interface EntryTerms {
    /** The empty list of entries, for heartbeats and all other messages without entries. */
    EntryTerms NONE = new EntryTerms() {
        @Override
        public int count() {
            return 0;
        }

        @Override
        public long term(final int position) {
            throw new IndexOutOfBoundsException("a heartbeat has no entries");
        }
    };

    int count();

    /** Returns the term of the entry at a position from 0 to {@link #count()} − 1. */
    long term(int position);
}

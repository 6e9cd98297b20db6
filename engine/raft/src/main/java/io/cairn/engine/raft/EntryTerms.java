package io.cairn.engine.raft;

/** The terms of the entries in an AppendEntries message, in log order. In production this is a flyweight over the message buffer. */
public interface EntryTerms {
    int count();

    /** Returns the term of the entry at a position from 0 to {@link #count()} − 1. */
    long term(int position);
}

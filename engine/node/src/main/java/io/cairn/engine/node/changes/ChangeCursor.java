package io.cairn.engine.node.changes;

/** Tells where a reader of changes is, and who sent the command that it is delivering. */
public interface ChangeCursor {
    /** Returns the index of the next entry that will be read. */
    long nextIndex();

    /**
     * Returns the id of the client session that sent the current command, or 0 if it was sent without a session. Valid only during {@link
     * Changes.Handler#onCommand}.
     */
    long sessionId();

    /** Returns the current command's sequence number in its session, or 0 if it has no session. Valid as long as {@link #sessionId}. */
    long sequenceNumber();
}

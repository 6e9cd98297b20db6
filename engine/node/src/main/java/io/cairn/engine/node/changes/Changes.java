package io.cairn.engine.node.changes;

import org.agrona.DirectBuffer;

/** A stream of committed commands in log order, read from the local log or from a remote member. Not thread-safe. */
public interface Changes extends ChangeCursor, AutoCloseable {
    /** Poll result: the next entry has been compacted from the log, or its outcome is no longer known. */
    int COMPACTED = -1;
    /** Poll result: the stream is closed and will deliver no more entries. */
    int CLOSED = -2;

    /** The callback that receives the commands of a poll. */
    @FunctionalInterface
    interface Handler {
        /** Receives one committed command. The buffer is valid only during the call. */
        void onCommand(long index, long term, long timestampMs, DirectBuffer command, int offset, int length);

        /** Returns true if {@link #pollEffects} should call {@link #onDetails}. */
        default boolean wantsDetails() {
            return false;
        }

        /**
         * Receives the {@link io.cairn.fsm.ChangeDetails} of an entry that has any. If the entry has a command that took effect, {@link #onCommand}
         * is called next. The buffer is valid until the stream moves past the entry.
         */
        default void onDetails(final long index, final long timestampMs, final DirectBuffer details, final int offset, final int length) {
        }
    }

    /**
     * Passes the commands that took effect in up to {@code limit} applied entries to {@code handler}, which may close this stream. A range delete is
     * narrowed to the keys that it removed. If the handler throws, the poll ends and the same entry is delivered again by the next one.
     *
     * @return the number of entries consumed (0 if there are no new ones), {@link #COMPACTED} or {@link #CLOSED}.
     */
    int pollEffects(Handler handler, int limit);

    /**
     * Like {@link #pollEffects}, but passes every committed command as it was logged, and no details.
     *
     * @throws IllegalArgumentException if the stream is remote, because members send only effects.
     */
    int pollAll(Handler handler, int limit);

    /**
     * Parks after an empty poll until more entries may be available, the timeout passes, or the thread is unparked. May return early, and may run
     * concurrently with {@link #close}.
     */
    void await(long timeoutNs);

    /** Returns the id of the history that this stream's indexes belong to, or 0 while it is unknown. */
    long historyId();

    /** Restricts the stream to one history, so that polling fails if the store has a different one. Must be called before the first poll. */
    void requireHistory(long historyId);

    /** Makes the stream fail unless the entry before its first has this {@link LogTerms term}; 0 accepts any. Call it before the first poll. */
    void requireTerm(long term);

    /** Returns the term of the entry before {@link #nextIndex}, or of one whose details were delivered since; 0 while it is unknown. */
    long termOf(long index);

    @Override
    void close();
}

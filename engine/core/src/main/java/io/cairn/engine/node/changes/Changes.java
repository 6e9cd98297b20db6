package io.cairn.engine.node.changes;

import org.agrona.DirectBuffer;

/**
 * Committed commands in order, wherever they are read from. One thread at a time.
 */
public interface Changes extends AutoCloseable {
    /** The entry wanted next is no longer in the log, or its outcome is unknown. */
    int COMPACTED = -1;
    /** There will be no more. */
    int CLOSED = -2;

    /** Takes commands. */
    @FunctionalInterface
    interface Taker {
        /**
         * One committed command.
         *
         * @param command holds the command; valid during the call only.
         */
        void take(long index, long term, long timestampMs, DirectBuffer command, int offset, int length);

        /** @return whether {@link #pollEffects} is to call {@link #takeDetails}. */
        default boolean wantsDetails() {
            return false;
        }

        /**
         * The {@link io.cairn.fsm.ChangeDetails} of an entry that has some. Its command follows, if it has one that took effect.
         *
         * @param details holds them; valid until the entry has been passed.
         */
        default void takeDetails(final long index, final long timestampMs, final DirectBuffer details, final int offset, final int length) {
        }
    }

    /**
     * Hand over what there is. An exception of the taker ends the call; the entry it was thrown at comes again.
     *
     * @param taker gets the commands; it may close this.
     * @return entries passed, 0 at the end of what is committed, {@link #COMPACTED} or {@link #CLOSED}.
     */
    int poll(Taker taker, int limit);

    /**
     * As {@link #poll}, without the commands that changed nothing, and with range deletes narrowed to what they removed. A member sends only these.
     *
     * @param taker gets the commands; it may close this.
     */
    default int pollEffects(final Taker taker, final int limit) {
        return poll(taker, limit);
    }

    /** Parks after an empty poll until there may be more, or the thread is unparked. May return early, and may run beside {@link #close}. */
    void await(long timeoutNs);

    /** @return the history that the indices belong to; 0 while it is not known. */
    long historyId();

    /** @param historyId the only history to read from. Before the first poll. */
    void requireHistory(long historyId);

    /** @return index of the entry that comes next. */
    long nextIndex();

    /** @return in the taker: session of the command, or 0 when it was sent outside any. */
    long sessionId();

    /** @return in the taker: serial of the command in its session, or 0. */
    long serial();

    @Override
    void close();
}

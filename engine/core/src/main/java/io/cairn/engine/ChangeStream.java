package io.cairn.engine;

import io.cairn.engine.client.PositionLostException;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.node.changes.Changes;
import org.agrona.DirectBuffer;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Delivers the committed log as a stream of changes. An embedded engine's stream reads the mapped segments without copying. A cluster's stream reads
 * from any available member, and continues across failovers without gaps or duplicates.
 *
 * <pre>{@code
 * try (ChangeStream stream = engine.subscribe(saved)) {
 *     while (stream.poll(handler, 1_000, Duration.ofSeconds(1)) != ChangeStream.CLOSED) {
 *         saved = stream.position();
 *     }
 * } catch (PositionLostException ex) {
 *     // Copy the rows again with an iterator, and subscribe from its position.
 * }
 * }</pre>
 *
 * <p>A stream delivers the commands that took effect, in order and once each; {@link Handler#wantsEffectsOnly} says which those are. It treats a
 * command whose outcome is unknown as compacted. {@link KeyValueChanges} decodes key-value commands. To resume after a restart, subscribe from the
 * saved {@link #position()}.
 *
 * <p>Use a stream from one thread at a time. An embedded stream pins its current segment until {@link #poll} moves past it or the stream is closed. A
 * stalled reader therefore keeps one segment from being recycled, but never blocks the engine. Closing the engine or client closes its streams, after
 * waiting for any poll in progress.
 */
public final class ChangeStream implements AutoCloseable {
    /** Poll result of a stream that was opened at an index: the next entry has been compacted, or its outcome is unknown. Read the state again. */
    public static final int COMPACTED = Changes.COMPACTED;
    /** Poll result: the stream or the engine is closed. */
    public static final int CLOSED = Changes.CLOSED;

    private static final long PARK_MAX_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Changes changes;
    private final Consumer<ChangeStream> onClose;
    private final Changes.Handler delivery = new Delivery();
    private Handler handler;
    /** Null for an embedded engine's stream. */
    private WatchedTables watchedTables;
    private boolean isClosed;
    /** True for a stream from a position, which throws where others return {@link #COMPACTED}. */
    private boolean throwsIfCompacted;
    /** True while the stream starts after an entry whose history nobody has named. */
    private boolean isStartAmbiguous;
    private volatile Thread waiter;

    ChangeStream(final Changes changes, final Consumer<ChangeStream> onClose) {
        this.changes = changes;
        this.onClose = onClose;
        isStartAmbiguous = changes.nextIndex() > 1;
    }

    /** Lets a new stream start at its index, whatever history that is from. */
    ChangeStream inAnyHistory() {
        isStartAmbiguous = false;
        return this;
    }

    ChangeStream checking(final WatchedTables tables) {
        watchedTables = tables;
        return this;
    }

    /** Binds a new stream, which starts after the position's index, to its history and term. */
    ChangeStream after(final StreamPosition position) {
        throwsIfCompacted = true;
        return requireHistory(position.historyId()).requireTerm(position.term());
    }

    /** Receives the changes of a stream, on the polling thread. */
    @FunctionalInterface
    public interface Handler {
        /**
         * Called for each command that took effect. A key-value command may be rewritten to say what it did: a range delete with a limit names the
         * range that it removed, and a batch may lack its conditions.
         *
         * @param timestampMs the log time of the entry.
         * @param command the buffer that holds the state machine's command; valid only during this call.
         */
        void onChange(long index, long term, long timestampMs, DirectBuffer command, int offset, int length);

        /**
         * Returns true, the default, to receive only the commands that took effect: those that the state machine executed, and answered with
         * {@link io.cairn.fsm.ApplyStatus#OK} or a status from {@link io.cairn.fsm.ApplyStatus#USER_FIRST} upwards.
         *
         * <p>Return false to receive every committed command as it was logged, also retries, refused commands and those whose condition failed. Only
         * the stream of a {@link StorageEngine} has those.
         */
        default boolean wantsEffectsOnly() {
            return true;
        }

        /**
         * Returns true to receive {@link #onDetails}, which implies {@link #wantsEffectsOnly}. False by default. A remote stream reads this setting
         * only on its first poll.
         */
        default boolean wantsDetails() {
            return false;
        }

        /**
         * Called with the effects of an entry that its command does not show, such as expired keys; {@link KeyValueChanges} decodes them.
         * {@link #onChange} follows if the entry has a command that took effect.
         *
         * @param timestampMs the log time of the entry.
         * @param details the buffer that holds the {@link io.cairn.fsm.ChangeDetails}; valid until the stream moves past this entry.
         */
        default void onDetails(final long index, final long timestampMs, final DirectBuffer details, final int offset, final int length) {
        }
    }

    /**
     * Delivers committed commands in order, skipping the engine's internal entries. If the handler throws, the exception propagates and the next poll
     * delivers the same entry again.
     *
     * @param to the handler, which may close the stream.
     * @param limit the maximum number of entries to read.
     * @return the number of entries consumed, 0 if there are no new ones, {@link #COMPACTED} or {@link #CLOSED}.
     * @throws PositionLostException after a restore, or a power loss that has undone the last entry passed, and if the stream was opened at an index
     *     of unknown history. A stream that was opened at a position also throws this instead of returning {@link #COMPACTED}.
     * @throws io.cairn.engine.client.KeyValueException with {@code UNKNOWN_TABLE} if the stream or handler is filtered by the id that a table had
     *     before its cluster was restored or rebuilt. The first poll with an id from that time waits for a lookup.
     * @throws io.cairn.engine.client.EngineException if an entry fails its checksum, or the cluster permanently refuses this stream.
     * @throws io.cairn.wal.WalException if the log is damaged at the next entry.
     * @throws IllegalArgumentException if the handler asks a remote stream for commands without effect.
     */
    public synchronized int poll(final Handler to, final int limit) {
        if (isStartAmbiguous && !isClosed) {
            throw new PositionLostException("a stream cannot start at the bare index " + nextIndex() + ", which a restore or a power loss may " +
                "have given to another entry: subscribe from a StreamPosition, as position() and forEachWithPosition return, or call " +
                "requireHistory with the id that was saved with the index");
        }
        handler = to;
        checkTables();
        final int passed = to.wantsEffectsOnly() || to.wantsDetails() ? changes.pollEffects(delivery, limit) : changes.pollAll(delivery, limit);
        if (passed == COMPACTED && throwsIfCompacted) {
            throw new PositionLostException("entry " + nextIndex() + " is no longer in the log, or its outcome is not: " +
                "read the current state and start again from there; log.trailing.bytes keeps more of the log");
        }
        return passed;
    }

    /** Also runs before each delivery, because a stream may learn its history with its first entry. */
    private void checkTables() {
        if (watchedTables != null && !isClosed) {
            watchedTables.check(handler, changes.historyId());
        }
    }

    /**
     * Like {@link #poll(Handler, int)}, but blocks until there is a new entry. It does not drive an embedded engine that is in invoker mode.
     *
     * @return the same as the non-blocking form; 0 on timeout or interrupt. The interrupt status stays set.
     */
    public int poll(final Handler to, final int limit, final Duration timeout) {
        final long timeoutNs = Math.max(0, TimeUnit.NANOSECONDS.convert(timeout));
        final long startNs = System.nanoTime();
        waiter = Thread.currentThread();
        try {
            while (true) {
                final int passed = poll(to, limit);
                final long leftNs = timeoutNs - (System.nanoTime() - startNs);
                if (passed != 0 || leftNs <= 0 || Thread.currentThread().isInterrupted()) {
                    return passed;
                }
                changes.await(Math.min(leftNs, PARK_MAX_NS));
            }
        } finally {
            waiter = null;
        }
    }

    /** Returns the id of the history that this stream's indices refer to. May be 0 until the first entry is delivered. */
    public long historyId() {
        return changes.historyId();
    }

    /**
     * Makes polls throw {@link io.cairn.engine.client.HistoryChangedException} unless the store has the given history. A restore starts a new
     * history, in which a saved index refers to a different entry.
     *
     * @param historyId the id that was saved with the index; 0 has no effect.
     * @throws IllegalStateException if called after the first poll.
     */
    public synchronized ChangeStream requireHistory(final long historyId) {
        if (handler != null) {
            throw new IllegalStateException("requireHistory must be called before the first poll");
        }
        if (historyId != 0) {
            changes.requireHistory(historyId);
            isStartAmbiguous = false;
        }
        return this;
    }

    /**
     * Makes polls throw {@link io.cairn.engine.client.HistoryChangedException} unless the entry before the stream's first has the given term.
     * Subscribing from a {@link StreamPosition} includes this check.
     *
     * @param term the {@link #term()} that was saved with the index; 0 accepts any term.
     * @throws IllegalStateException if called after the first poll.
     */
    public synchronized ChangeStream requireTerm(final long term) {
        if (term < 0) {
            throw new IllegalArgumentException("a term must not be negative: " + term);
        }
        if (handler != null) {
            throw new IllegalStateException("requireTerm must be called before the first poll");
        }
        if (term != 0 && nextIndex() > 1) {
            changes.requireTerm(term);
        }
        return this;
    }

    /** Returns the term of the entry before {@link #nextIndex()}, or 0 while the stream has no {@link #position()}. */
    public long term() {
        return termOf(nextIndex() - 1);
    }

    /**
     * Returns the position from which to resume. Call it between polls.
     *
     * @throws IllegalStateException if the stream was opened at an index, and has not advanced yet.
     */
    public StreamPosition position() {
        return positionOf(nextIndex() - 1);
    }

    StreamPosition positionOf(final long index) {
        final long term = termOf(index);
        final boolean isTermKnown = term != 0 || index == 0;
        if (!isTermKnown || historyId() == 0) {
            throw new IllegalStateException("this stream was opened at an index and has no position yet; subscribe from a position, " +
                "or poll until it advances");
        }
        return new StreamPosition(historyId(), index, term);
    }

    long termOf(final long index) {
        return changes.termOf(index);
    }

    /** Returns the session id of the command being delivered, or 0 if it has no session. Valid only inside the handler. */
    public long sessionId() {
        return changes.sessionId();
    }

    /**
     * Returns the sequence number of the command being delivered within its session, or 0 if it has no session. Valid only inside the handler. A
     * retry, which only a handler that {@linkplain Handler#wantsEffectsOnly asks for it} receives, has the number of its original.
     */
    public long serial() {
        return changes.sequenceNumber();
    }

    /** Returns the index of the next entry to be delivered. */
    public long nextIndex() {
        return changes.nextIndex();
    }

    /** Closes the stream. May be called from any thread, and waits for a poll in progress on another thread. */
    @Override
    public synchronized void close() {
        if (!isClosed) {
            isClosed = true;
            changes.close();
            LockSupport.unpark(waiter);
            onClose.accept(this);
        }
    }

    private final class Delivery implements Changes.Handler {
        @Override
        public void onCommand(
            final long index, final long term, final long timestampMs, final DirectBuffer command, final int offset, final int length) {
            checkTables();
            handler.onChange(index, term, timestampMs, command, offset, length);
        }

        @Override
        public boolean wantsDetails() {
            return handler.wantsDetails();
        }

        @Override
        public void onDetails(final long index, final long timestampMs, final DirectBuffer details, final int offset, final int length) {
            checkTables();
            handler.onDetails(index, timestampMs, details, offset, length);
        }
    }
}

package io.cairn.engine;

import io.cairn.engine.changes.Changes;
import org.agrona.DirectBuffer;

import java.util.function.Consumer;

/**
 * The committed log as a stream of changes: of an embedded engine read zero-copy from the mapped segments, of a cluster from any member that is
 * there, over failovers and without a gap or a repetition.
 *
 * <pre>{@code
 * try (ChangeStream stream = engine.subscribe(lastIndexSeen + 1)) {
 *     while (running) {
 *         int passed = stream.poll(handler, 1_000);
 *         if (passed == ChangeStream.COMPACTED) {
 *             // fell behind the released prefix: take the state from a read view, then subscribe behind its index
 *         }
 *     }
 * }
 * }</pre>
 *
 * <p>What comes are the commands as they were logged, in order and each once; {@link KeyValueChanges} makes keys and values of those of the key-value
 * machine. An embedded engine's stream also has those that did not take effect: a condition that did not hold, and within a session a command that
 * was sent again ({@link #sessionId()} and {@link #serial()} tell). They are left out by a member, and for a handler that
 * {@link Handler#wantsEffectsOnly asks for it}, as far as the node knows them: among the last two million entries that it applied since its start.
 * To resume after a restart, subscribe from the last index handled plus one.
 *
 * <p>Owner: one thread at a time. A stream of an embedded engine pins the segment it stands in until {@link #poll} moves it on or {@link #close} ends
 * it, so a reader that stopped keeps one segment from being recycled; otherwise it never holds up the engine. Closing the engine, or the client,
 * closes its streams, and waits for a poll that is under way.
 */
public final class ChangeStream implements AutoCloseable {
    /**
     * The entry wanted next lies behind the released prefix, or behind a snapshot of another member that was installed here: start again from a
     * snapshot or a read view.
     */
    public static final int COMPACTED = Changes.COMPACTED;
    /** The stream, or the engine, was closed. */
    public static final int CLOSED = Changes.CLOSED;

    private final Changes changes;
    private final Consumer<ChangeStream> onClose;
    private final Changes.Taker taker = this::handOver;
    private Handler handler;
    private boolean closed;

    ChangeStream(final Changes changes, final Consumer<ChangeStream> onClose) {
        this.changes = changes;
        this.onClose = onClose;
    }

    /**
     * Takes changes.
     */
    @FunctionalInterface
    public interface Handler {
        /**
         * One committed command.
         *
         * @param index       of the entry.
         * @param term        of the entry.
         * @param timestampMs log time of the entry.
         * @param command     holds the command of the state machine; valid during the call only.
         * @param offset      of the command.
         * @param length      of the command in bytes.
         */
        void onChange(long index, long term, long timestampMs, DirectBuffer command, int offset, int length);

        /**
         * Whether an embedded engine is to leave out the commands that changed nothing, as a member does for its clients.
         *
         * @return false unless it is overridden.
         */
        default boolean wantsEffectsOnly() {
            return false;
        }
    }

    /**
     * Hand over committed commands, in order. Entries of the protocol are passed over. An exception of the handler ends the call; the entry
     * it was thrown at counts as not passed and comes again.
     *
     * @param to    takes them; it may close the stream.
     * @param limit most entries to look at.
     * @return number of entries passed, 0 where there is nothing new, {@link #COMPACTED} or {@link #CLOSED}.
     * @throws io.cairn.engine.client.EngineException when an entry does not match its checksum, or no member will ever serve this stream.
     * @throws io.cairn.wal.WalException              when the log is damaged there.
     */
    public synchronized int poll(final Handler to, final int limit) {
        handler = to;
        return to.wantsEffectsOnly() ? changes.pollEffects(taker, limit) : changes.poll(taker, limit);
    }

    private void handOver(
        final long index, final long term, final long timestampMs, final DirectBuffer command, final int offset, final int length) {
        handler.onChange(index, term, timestampMs, command, offset, length);
    }

    /** @return in the handler: session of the command, or 0 when it was sent outside any. */
    public long sessionId() {
        return changes.sessionId();
    }

    /** @return in the handler: serial of the command in its session, or 0. Only the first entry of a serial took effect. */
    public long serial() {
        return changes.serial();
    }

    /** @return index of the entry that comes next. */
    public long nextIndex() {
        return changes.nextIndex();
    }

    /** Ends the stream. Any thread; waits for a poll of another thread. */
    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            changes.close();
            onClose.accept(this);
        }
    }
}

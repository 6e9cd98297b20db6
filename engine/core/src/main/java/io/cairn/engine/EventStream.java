package io.cairn.engine;

import io.cairn.engine.client.EventGapException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.StreamPosition;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.ChangeDetails;
import io.cairn.fsm.Event;
import io.cairn.fsm.Limits;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.time.Duration;
import java.util.function.Consumer;

/**
 * Delivers the events that a custom state machine {@linkplain io.cairn.fsm.LogEntry#emit emits}, in order and once each, across failovers.
 *
 * <pre>{@code
 * PositionedAnswer state = client.queryWithPosition(request);
 * try (EventStream events = client.subscribeEvents(state.position(), prefix)) {
 *     while (events.poll(view::apply, 1_000, Duration.ofSeconds(1)) != EventStream.CLOSED) {
 *         // The view has every event up to events.position().
 *     }
 * }
 * }</pre>
 *
 * <p>To resume after a restart, save {@link #position()} atomically with what you derived from the events.
 * Use a stream from one thread at a time. It is built on a {@link ChangeStream}, and holds the same resources.
 */
public final class EventStream implements AutoCloseable {
    /** Poll result: the stream, or its engine or client, is closed. */
    public static final int CLOSED = ChangeStream.CLOSED;

    private final ChangeStream changes;
    private final Bytes prefix = new Bytes();
    private final Decoder decoder = new Decoder();
    /** The last entry whose events were all delivered. A change stream that is closed inside an entry does not move past it. */
    private long deliveredIndex;

    EventStream(final ChangeStream changes, final byte[] keyPrefix) {
        this.changes = changes;
        prefix.wrap(new UnsafeBuffer(keyPrefix.clone()), 0, keyPrefix.length);
    }

    /** Binds a new stream, which starts after the position's index, to its history and term. */
    EventStream after(final StreamPosition position) {
        return requireHistory(position.historyId()).requireTerm(position.term());
    }

    /**
     * Delivers the events of whole entries, without waiting. If the consumer throws, the next poll delivers all events of that entry again.
     *
     * @param limit the maximum number of entries to read.
     * @return a positive number if the stream has advanced, even without events; 0 if there is no new entry; or {@link #CLOSED}.
     * @throws EventGapException if the events of the next entry are not available, or a power loss has undone earlier ones.
     * @throws io.cairn.engine.client.HistoryChangedException if the store was restored or replaced.
     * @throws io.cairn.engine.client.PositionLostException if the stream was opened at an index of unknown history.
     * @throws io.cairn.engine.client.EngineException if the log is damaged, or the cluster permanently refuses this stream.
     */
    public int poll(final Consumer<Event> consumer, final int limit) {
        return poll(consumer, limit, Duration.ZERO);
    }

    /**
     * Like {@link #poll(Consumer, int)}, but waits for a new entry. It does not drive an embedded engine that is in invoker mode.
     *
     * @return the same as the non-blocking form; 0 on timeout or interrupt. The interrupt status stays set.
     */
    public int poll(final Consumer<Event> consumer, final int limit, final Duration timeout) {
        decoder.consumer = consumer;
        try {
            return requireNoGap(timeout.isZero() ? changes.poll(decoder, limit) : changes.poll(decoder, limit, timeout));
        } catch (final HistoryChangedException ex) {
            final boolean isUndone = ex.expectedId() == ex.actualId();
            throw isUndone ? new EventGapException(changes.nextIndex(), "do not follow those delivered, which a power loss has undone") : ex;
        }
    }

    private int requireNoGap(final int result) {
        if (result == ChangeStream.COMPACTED) {
            throw new EventGapException(changes.nextIndex(), "are no longer stored (log.trailing.bytes keeps more, if the disk has room)");
        }
        return result;
    }

    /** Returns the index from which to resume. The events of all earlier entries have been delivered. */
    public long nextIndex() {
        return Math.max(changes.nextIndex(), deliveredIndex + 1);
    }

    /**
     * Returns the position from which to resume. Call it between polls.
     *
     * @throws IllegalStateException if the stream was opened at an index, and has not advanced yet.
     */
    public StreamPosition position() {
        return changes.positionOf(nextIndex() - 1);
    }

    /** Returns the term of the entry before {@link #nextIndex()}. May be 0 until the stream has advanced. */
    public long term() {
        return changes.termOf(nextIndex() - 1);
    }

    /**
     * Makes polls throw {@link EventGapException} unless the entry before the stream's first has the given term. Without group durability, a power
     * loss can undo entries whose events were delivered, and other entries then take their indices.
     *
     * @param term the {@link #term()} that was saved with the index; 0 accepts any term.
     * @throws IllegalStateException if called after the first poll.
     */
    public EventStream requireTerm(final long term) {
        changes.requireTerm(term);
        return this;
    }

    /** Returns the id of the history that this stream's indices refer to. May be 0 until the stream has advanced. */
    public long historyId() {
        return changes.historyId();
    }

    /**
     * Makes polls throw {@link io.cairn.engine.client.HistoryChangedException} unless the store has the given history.
     *
     * @param historyId the id that was saved with the index; 0 has no effect.
     * @throws IllegalStateException if called after the first poll.
     */
    public EventStream requireHistory(final long historyId) {
        changes.requireHistory(historyId);
        return this;
    }

    /** Closes the stream, from any thread. A consumer that calls this still gets the remaining events of its entry. */
    @Override
    public void close() {
        changes.close();
    }

    private final class Decoder implements ChangeStream.Handler {
        private final Bytes items = new Bytes();
        private Consumer<Event> consumer;

        @Override
        public boolean wantsDetails() {
            return true;
        }

        @Override
        public void onDetails(final long index, final long timestampMs, final DirectBuffer details, final int offset, final int length) {
            if (ChangeDetails.hasLostEvents(items.wrap(details, offset, length))) {
                throw new EventGapException(index, "exceeded the limit of " + Limits.EVENT_BYTES_PER_ENTRY + " bytes");
            }
            ChangeDetails.forEachEvent(items, prefix, index, timestampMs, consumer);
            deliveredIndex = index;
        }

        @Override
        public void onChange(
            final long index, final long term, final long timestampMs, final DirectBuffer command, final int offset, final int length) {
            // A command is no event.
        }
    }
}

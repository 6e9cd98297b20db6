package io.cairn.fsm;

import io.cairn.fsm.page.FrozenRoot;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.page.Tables;

/**
 * Freezes the state together with what it stands for (index and log time), and opens read views of the newest frozen state. The engine freezes
 * through this class only, so that a view knows its moment. {@link #freeze} belongs to the Applier, {@link #open} to any thread.
 * <p>
 * The moment is published before the root, and the previous one is kept: a reader that meets a freeze halfway finds its root's moment there, and
 * does not wait for the Applier. It tries again only if two freezes overtook it.
 */
public final class ReadViews {
    private static final int ATTEMPTS_MAX = 1_000;

    private final Tables tables;
    private volatile Moment moment;
    private volatile Moment previousMoment;
    private volatile int expectedReaders;
    private volatile LiveState live;
    private WriteBuffer buffer;

    /**
     * Over the tables of a state.
     *
     * @param tables of the state.
     */
    public ReadViews(final Tables tables) {
        this.tables = tables;
    }

    /**
     * Freezes the state as it is. O(1). Called between two entries.
     *
     * @param index       of the last entry applied.
     * @param timestampMs log time of that entry.
     * @return the frozen root, now the newest.
     */
    public FrozenRoot freeze(final long index, final long timestampMs) {
        flush();
        final long epoch = tables.arena().epoch();
        previousMoment = moment;
        moment = new Moment(epoch, index, timestampMs);
        final FrozenRoot root = tables.freeze();
        if (root.epoch() != epoch) {
            throw new IllegalStateException("froze epoch " + root.epoch() + " where the arena was in epoch " + epoch);
        }
        return root;
    }

    /**
     * Pins the newest frozen state. Any thread.
     *
     * @return a view to be closed by its user, or null when nothing was frozen yet.
     */
    public ReadView open() {
        for (int i = 0; i < ATTEMPTS_MAX; i++) {
            final Pin pin = tables.pinNewest();
            if (pin == null) {
                return null;
            }
            final Moment latest = moment;
            final Moment seen = latest != null && latest.epoch == pin.root().epoch() ? latest : previousMoment;
            if (seen != null && seen.epoch == pin.root().epoch()) {
                try {
                    return new ReadView(tables.view(pin), tables.arena(), pin, seen.index, seen.timestampMs);
                } catch (final RuntimeException unreadable) {
                    pin.close();
                    throw unreadable;
                }
            }
            pin.close();
            Thread.onSpinWait();
        }
        return null;
    }

    /**
     * Lets other threads read the live state of a {@link KeyValueStateMachine}. Applier, once, between two entries.
     *
     * @param index       of the last entry applied.
     * @param timestampMs its log time.
     */
    public void share(final long index, final long timestampMs) {
        live = new LiveState(tables, index, timestampMs, false);
    }

    /**
     * As {@link #share(long, long)}, and lets the machine buffer its last few puts. From now on its trees may be read only through the machine,
     * through this class, or after {@link #flush()}, and each entry must be {@link #publish published}.
     *
     * @param index         of the last entry applied.
     * @param timestampMs   its log time.
     * @param machine       over these tables.
     * @param headroomPages that admission keeps free. Buffered puts take their pages from them, so nothing is buffered if they are too few.
     */
    public void share(final long index, final long timestampMs, final KeyValueStateMachine machine, final long headroomPages) {
        final LiveState shared = new LiveState(tables, index, timestampMs, headroomPages >= 2 * WriteBuffer.PAGES_BOUND);
        buffer = shared.buffer;
        machine.bufferPuts(buffer);
        live = shared;
    }

    /**
     * Does nothing.
     *
     * @param table ignored.
     * @deprecated every reply is written at once.
     */
    @Deprecated
    public void deferReplies(final SessionTable table) {
    }

    /**
     * Does nothing.
     *
     * @deprecated every reply is written at once.
     */
    @Deprecated
    public void flushReplies() {
    }

    /** @return true if puts are buffered. Applier. */
    public boolean hasBufferedPuts() {
        return buffer != null && buffer.count() > 0;
    }

    /** @return true if no other put can be buffered before a flush. Applier. */
    public boolean isBufferFull() {
        return buffer != null && buffer.count() == WriteBuffer.CAPACITY;
    }

    /** Moves buffered puts to their trees. Applier, between two entries. */
    public void flush() {
        if (hasBufferedPuts()) {
            buffer.flush();
        }
    }

    /**
     * Makes an entry visible in the live state. Applier, after all changes of the entry and before its reply.
     *
     * @param index       of the entry.
     * @param timestampMs its log time.
     */
    public void publish(final long index, final long timestampMs) {
        final LiveState shared = live;
        if (shared != null) {
            shared.publish(index, timestampMs);
            if (tables.newest() != null && expectedReaders == 0) {
                // The frozen state is out of date, so the next reader needs a new one. Unless it is pinned, its pages need no copies.
                tables.forgetNewest();
            }
        }
    }

    /**
     * Keeps frozen states available to {@link #open} while a reader waits for one. Any thread.
     *
     * @param count 1 before the reader asks for a freeze, -1 after it has opened its view.
     */
    public synchronized void expectReaders(final int count) {
        expectedReaders += count;
    }

    /** @return the live state; null unless it is shared. Any thread. */
    public LiveState live() {
        return live;
    }

    private record Moment(long epoch, long index, long timestampMs) {
    }
}

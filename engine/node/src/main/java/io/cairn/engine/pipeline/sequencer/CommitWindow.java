package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.ClientRegistry;
import io.cairn.engine.pipeline.link.InFlightLimit;

/**
 * Bounds a leader's uncommitted commands by what its quorum commits in a short time, because every new entry waits behind them. Clients share the
 * window {@linkplain ClientTurns in turn}. Owner: the Sequencer.
 *
 * <p>A client with very little uncommitted never waits. Lease time advances with the log even while nothing commits, so renewals must be logged.
 *
 * <p>The window is an {@link InFlightLimit}, so it grows by up to 4 MiB within several fsyncs if those are slow. If only the followers' fsyncs take
 * over about 200 ms, entries above 256 KiB may commit one at a time. An entry that is longer than the whole window leaves the path idle for a round
 * trip, and for about 100 ms more if other clients have had to wait.
 */
final class CommitWindow {
    private static final int EXEMPT_BYTES = 4 << 10;
    /** About what a record takes beside its payload. */
    private static final int OVERHEAD_BYTES = 48;
    private static final long NO_INDEX = Long.MAX_VALUE;

    private final InFlightLimit limit = new InFlightLimit();
    private final ClientTurns turns = new ClientTurns(limit);
    /** For each slot of the registry, the sum of its {@link #lengths}. */
    private final long[] clientBytes = new long[ClientRegistry.SLOTS];
    /** A ring of the uncommitted commands of {@link #term}, from {@link #head} up to {@link #tail}, in ascending order. */
    private final long[] indexes;
    private final int[] lengths;
    private final short[] slots;
    private final int mask;
    private int head;
    private int tail;
    private long term;
    /** The sum of {@link #clientBytes}. */
    private long totalBytes;
    /** The time of the current duty cycle. */
    private long nowNs;
    /** The command of {@link #term} whose wait for the leader's own sync is being timed, and when it was logged. */
    private long timedIndex = NO_INDEX;
    private long timedNs;

    /** @param capacity the most commands that can be uncommitted; a power of two. */
    CommitWindow(final int capacity) {
        indexes = new long[capacity];
        lengths = new int[capacity];
        slots = new short[capacity];
        mask = capacity - 1;
    }

    /** Frees what has been committed. Call it once per duty cycle, before any command is offered. */
    void beginCycle(final long currentTerm, final long commitIndex, final long timeNs) {
        nowNs = timeNs;
        final boolean wasFull = isFull();
        if (currentTerm == term) {
            removeUpTo(commitIndex);
            limit.onRemaining(totalBytes, nowNs);
        } else {
            term = currentTerm;
            removeUpTo(Long.MAX_VALUE);
            limit.reset();
            timedIndex = NO_INDEX;
        }
        turns.beginCycle(wasFull, nowNs);
    }

    /** Takes the last entry that the leader itself has synced, or 0 if commits wait for no sync. Call it after {@link #beginCycle}. */
    void onDurable(final long durableIndex) {
        if (durableIndex >= timedIndex) {
            limit.onSynced(nowNs - timedNs);
            timedIndex = NO_INDEX;
        }
    }

    private void removeUpTo(final long index) {
        for (; head != tail && indexes[head & mask] <= index; head++) {
            totalBytes -= lengths[head & mask];
            clientBytes[slots[head & mask]] -= lengths[head & mask];
        }
    }

    /** Returns true if the client's next command may be logged now. Otherwise the client keeps its place as long as it asks in every cycle. */
    boolean admits(final int clientId, final int payloadLength) {
        final int slot = ClientRegistry.slotOf(clientId);
        final int bytes = payloadLength + OVERHEAD_BYTES;
        return clientBytes[slot] + bytes <= EXEMPT_BYTES || turns.request(slot, bytes, !isFull());
    }

    private boolean isFull() {
        return limit.isReached();
    }

    void onLogged(final int clientId, final int payloadLength, final long index) {
        final int slot = ClientRegistry.slotOf(clientId);
        final int bytes = payloadLength + OVERHEAD_BYTES;
        indexes[tail & mask] = index;
        lengths[tail & mask] = bytes;
        slots[tail & mask] = (short)slot;
        tail++;
        totalBytes += bytes;
        clientBytes[slot] += bytes;
        limit.onAdded(bytes, nowNs);
        turns.onServed(slot, bytes);
        if (timedIndex == NO_INDEX) {
            timedIndex = index;
            timedNs = nowNs;
        }
    }
}

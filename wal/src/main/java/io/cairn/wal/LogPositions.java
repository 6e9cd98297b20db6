package io.cairn.wal;

import org.agrona.BitUtil;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The appended and durable positions of the log, each on its own cache line and encoded as {@code generation << 48 | index}. The Sequencer writes
 * {@code appended} and the Syncer writes {@code durable}. During a truncation the Sequencer is paused and the Syncer writes both. Any thread may read
 * them, with acquire semantics.
 */
final class LogPositions {
    static final int GENERATION_SHIFT = 48;
    static final int GENERATION_MASK = 0x7FFF;
    static final long INDEX_MASK = (1L << GENERATION_SHIFT) - 1;
    /** The highest index of an entry. The index after it must fit into a position too. */
    static final long INDEX_MAX = INDEX_MASK - 1;

    private static final int SLOTS_PER_CACHE_LINE = BitUtil.CACHE_LINE_LENGTH / Long.BYTES;
    /** The last published entry. Within a generation it never decreases. */
    private static final int APPENDED = SLOTS_PER_CACHE_LINE;
    /** The last fsynced entry. Within a generation of an open log, it never decreases and never exceeds the appended position. */
    private static final int DURABLE = APPENDED + 1 + SLOTS_PER_CACHE_LINE;

    private final AtomicLongArray slots = new AtomicLongArray(DURABLE + 1 + SLOTS_PER_CACHE_LINE);

    /** The first index after the latest reset, or 0. Written before the positions of that reset. */
    private volatile long discardedBelow;
    /** The number of resets that have ended since the log was opened. Only the Syncer writes it. */
    private volatile long resetCount;

    static long position(final long generation, final long index) {
        return (generation & GENERATION_MASK) << GENERATION_SHIFT | index;
    }

    static long index(final long position) {
        return position & INDEX_MASK;
    }

    static long generation(final long position) {
        return position >>> GENERATION_SHIFT;
    }

    /** Returns the first index after the latest reset of the log, or 0 if there has been no reset since it was opened. */
    long discardedBelow() {
        return discardedBelow;
    }

    void discardedBelow(final long index) {
        discardedBelow = index;
    }

    long resetCount() {
        return resetCount;
    }

    void onReset() {
        resetCount++;
    }

    long appended() {
        return slots.getAcquire(APPENDED);
    }

    void appended(final long position) {
        slots.setRelease(APPENDED, position);
    }

    void appendedVolatile(final long position) {
        slots.set(APPENDED, position);
    }

    long durable() {
        return slots.getAcquire(DURABLE);
    }

    void durable(final long position) {
        slots.setRelease(DURABLE, position);
    }
}

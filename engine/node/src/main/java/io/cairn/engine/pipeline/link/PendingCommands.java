package io.cairn.engine.pipeline.link;

import io.cairn.wal.io.system.NativeMemory;
import org.agrona.BitUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.function.LongSupplier;

/**
 * Maps each appended but unapplied entry to the client that waits for it, in a ring of slots addressed by log index.
 *
 * <pre>
 *   slot:  0 index i64 | 8 term i64 | 16 correlationId i64 | 24 clientId i32 | 28 reservedPages i32
 * </pre>
 *
 * <p>The Sequencer writes a slot before it publishes the entry, and the Applier reads the slot after it sees the entry committed. A slot is reused
 * only after its previous entry has been applied. The committed and applied positions thus order every access, and the slots need no fences.
 *
 * <p>The ring doubles instead of overwriting an unapplied entry. A ring of n slots lies at slots n to 2n of one region, which takes memory only where
 * it is written, so growing allocates nothing. The shorter ring is left as it is, because the Applier may still be reading it.
 */
public final class PendingCommands {
    private static final int SLOTS_MIN = 128;
    private static final int SLOT_BYTES = 32;
    private static final int TERM_OFFSET = 8;
    private static final int CORRELATION_OFFSET = 16;
    private static final int CLIENT_OFFSET = 24;
    private static final int PAGES_OFFSET = 28;

    private final int capacity;
    private final LongSupplier appliedIndex;
    private final UnsafeBuffer memory;
    /** The length of the current ring. The Sequencer raises it after it has filled the longer one. */
    private volatile int slots;
    /** What {@link #appliedIndex} last returned. Owner: the Sequencer. */
    private long knownAppliedIndex;

    /** @param capacity the most entries that may be appended but unapplied; a power of two. */
    public PendingCommands(final int capacity, final LongSupplier appliedIndex) {
        if (!BitUtil.isPowerOfTwo(capacity)) {
            throw new IllegalArgumentException("capacity must be a power of two: " + capacity);
        }
        this.capacity = capacity;
        this.appliedIndex = appliedIndex;
        memory = new UnsafeBuffer(NativeMemory.allocate(2 * capacity * SLOT_BYTES));
        slots = Math.min(capacity, SLOTS_MIN);
    }

    /** Frees the slots, so that a closed engine that is still referenced does not keep them. The agents must have stopped. */
    public void release() {
        NativeMemory.release(memory.byteBuffer());
    }

    public int capacity() {
        return capacity;
    }

    int slots() {
        return slots;
    }

    private static int offsetOf(final long entryIndex, final int ringSlots) {
        return (ringSlots + ((int)entryIndex & ringSlots - 1)) * SLOT_BYTES;
    }

    public void put(final long entryIndex, final long entryTerm, final int client, final long correlation, final int reserved) {
        while (isNeeded(memory.getLong(offsetOf(entryIndex, slots)), entryIndex) && slots < capacity) {
            grow();
        }
        final int at = offsetOf(entryIndex, slots);
        memory.putLong(at, entryIndex);
        memory.putLong(at + TERM_OFFSET, entryTerm);
        memory.putLong(at + CORRELATION_OFFSET, correlation);
        memory.putInt(at + CLIENT_OFFSET, client);
        memory.putInt(at + PAGES_OFFSET, reserved);
    }

    /** An entry at or above the new one has been truncated. */
    private boolean isNeeded(final long heldIndex, final long entryIndex) {
        if (heldIndex <= knownAppliedIndex || heldIndex >= entryIndex) {
            return false;
        }
        knownAppliedIndex = appliedIndex.getAsLong();
        return heldIndex > knownAppliedIndex;
    }

    private void grow() {
        final int count = slots;
        for (int slot = 0; slot < count; slot++) {
            final int from = offsetOf(slot, count);
            final long index = memory.getLong(from);
            if (index != 0) {
                memory.putBytes(offsetOf(index, 2 * count), memory, from, SLOT_BYTES);
            }
        }
        slots = 2 * count;
    }

    /** Returns the id of the client that waits for this entry, or -1 if there is none. */
    public int clientId(final long entryIndex, final long entryTerm) {
        final int at = offsetOf(entryIndex, slots);
        return holds(at, entryIndex, entryTerm) ? memory.getInt(at + CLIENT_OFFSET) : -1;
    }

    /** Returns the state pages reserved for this entry; 0 if this node did not admit it. */
    public int reservedPages(final long entryIndex, final long entryTerm) {
        final int at = offsetOf(entryIndex, slots);
        return holds(at, entryIndex, entryTerm) ? memory.getInt(at + PAGES_OFFSET) : 0;
    }

    private boolean holds(final int at, final long entryIndex, final long entryTerm) {
        return memory.getLong(at) == entryIndex && memory.getLong(at + TERM_OFFSET) == entryTerm;
    }

    /** Forgets the client that waits for this entry. */
    public void clear(final long entryIndex) {
        final int at = offsetOf(entryIndex, slots);
        if (memory.getLong(at) == entryIndex) {
            memory.putLong(at, 0);
        }
    }

    public long correlationId(final long entryIndex) {
        return memory.getLong(offsetOf(entryIndex, slots) + CORRELATION_OFFSET);
    }
}

package io.cairn.engine.pipeline.link;

import org.agrona.BitUtil;

/**
 * Maps each appended but unapplied entry to the client that waits for it, in a ring of slots addressed by log index.
 *
 * <p>The Sequencer writes a slot before it publishes the entry, and the Applier reads the slot after it sees the entry committed. A slot is reused
 * only after its previous entry has been applied. The committed and applied positions thus order every access, and the arrays need no fences.
 */
public final class PendingCommands {
    private int mask;
    private long[] index;
    private long[] term;
    private long[] correlationId;
    private int[] clientId;
    private int[] reservedPages;

    /** @param capacity the most entries that may be appended but unapplied; a power of two. */
    public PendingCommands(final int capacity) {
        if (!BitUtil.isPowerOfTwo(capacity)) {
            throw new IllegalArgumentException("capacity must be a power of two: " + capacity);
        }
        allocate(capacity);
    }

    /** Frees the slots, so that a closed engine that is still referenced does not keep them. The agents must have stopped. */
    public void release() {
        allocate(1);
    }

    private void allocate(final int capacity) {
        mask = capacity - 1;
        index = new long[capacity];
        term = new long[capacity];
        correlationId = new long[capacity];
        clientId = new int[capacity];
        reservedPages = new int[capacity];
    }

    public int capacity() {
        return mask + 1;
    }

    public void put(final long entryIndex, final long entryTerm, final int client, final long correlation, final int reserved) {
        final int slot = (int)entryIndex & mask;
        index[slot] = entryIndex;
        term[slot] = entryTerm;
        clientId[slot] = client;
        correlationId[slot] = correlation;
        reservedPages[slot] = reserved;
    }

    /** Returns the id of the client that waits for this entry, or -1 if there is none. */
    public int clientId(final long entryIndex, final long entryTerm) {
        final int slot = (int)entryIndex & mask;
        return index[slot] == entryIndex && term[slot] == entryTerm ? clientId[slot] : -1;
    }

    /** Returns the state pages reserved for this entry; 0 if this node did not admit it. */
    public int reservedPages(final long entryIndex, final long entryTerm) {
        final int slot = (int)entryIndex & mask;
        return index[slot] == entryIndex && term[slot] == entryTerm ? reservedPages[slot] : 0;
    }

    /** Forgets the client that waits for this entry. */
    public void clear(final long entryIndex) {
        final int slot = (int)entryIndex & mask;
        if (index[slot] == entryIndex) {
            index[slot] = 0;
        }
    }

    public long correlationId(final long entryIndex) {
        return correlationId[(int)entryIndex & mask];
    }
}

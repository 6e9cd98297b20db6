package io.cairn.engine.pipeline.link;

import org.agrona.BitUtil;

/**
 * Who waits for the outcome of an entry that is in the log and not yet applied: a ring of slots by index.
 *
 * <p>The Sequencer writes a slot before it publishes the entry, the Applier reads it after it saw the entry committed; a slot is written
 * again only when the entry {@code capacity} before it has been applied. The two positions order every access, the arrays need no fences.
 */
public final class PendingCommands {
    private final int mask;
    private final long[] index;
    private final long[] term;
    private final long[] correlationId;
    private final int[] clientId;
    private final int[] reservedPages;
    /** Null except during the duty cycle that its caller runs. */
    private DirectCommand direct;

    /**
     * @param capacity most entries between applied and appended; a power of two.
     */
    public PendingCommands(final int capacity) {
        if (!BitUtil.isPowerOfTwo(capacity)) {
            throw new IllegalArgumentException("capacity must be a power of two: " + capacity);
        }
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

    /** @return the client that waits for this entry, or −1. */
    public int clientId(final long entryIndex, final long entryTerm) {
        final int slot = (int)entryIndex & mask;
        return index[slot] == entryIndex && term[slot] == entryTerm ? clientId[slot] : -1;
    }

    /** @return pages reserved when this entry was admitted here; 0 for one that was not. */
    public int reservedPages(final long entryIndex, final long entryTerm) {
        final int slot = (int)entryIndex & mask;
        return index[slot] == entryIndex && term[slot] == entryTerm ? reservedPages[slot] : 0;
    }

    /** @return the command that the caller of this duty cycle brought, or null. */
    public DirectCommand direct() {
        return direct;
    }

    public void direct(final DirectCommand command) {
        direct = command;
    }

    /** @return true if that command was logged as this entry. */
    public boolean isDirect(final long entryIndex) {
        return direct != null && direct.entryIndex() == entryIndex;
    }

    /** Nobody waits for this entry any more. */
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

package io.cairn.bench.peers.cluster;

import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;

/**
 * The state of the SOFAJRaft state machine: fixed-length entries stored contiguously off-heap, with a hash index. It does less work than an ordered
 * tree, so the benchmark's own code does not put SOFAJRaft at a disadvantage.
 *
 * <p>Owned by the apply thread.
 */
final class KeyValueState {
    private final int keyBytes;
    private final int entryBytes;
    private final int entriesMax;
    private final ByteBuffer memory;
    private final UnsafeBuffer entries;
    /** Open-addressing hash table of one-based entry numbers; 0 marks an empty slot. */
    private final int[] index;
    private int count;
    private FrozenEntries frozen;

    KeyValueState(final int entriesMax, final int keyBytes, final int valueBytes) {
        this.keyBytes = keyBytes;
        this.entriesMax = entriesMax;
        entryBytes = keyBytes + valueBytes;
        final long bytes = (long) entriesMax * entryBytes;
        if (bytes > Integer.MAX_VALUE) {
            throw new IllegalArgumentException(entriesMax + " entries of " + entryBytes + " bytes are more than 2 GiB: take fewer keys");
        }
        memory = ByteBuffer.allocateDirect((int) bytes);
        entries = new UnsafeBuffer(memory);
        index = new int[BitUtil.findNextPositivePowerOfTwo(Math.max(2, entriesMax)) * 2];
    }

    /** Inserts or overwrites an entry. At {@code offset}, {@code source} holds the key immediately followed by the value. */
    void put(final DirectBuffer source, final int offset) {
        // A key's first eight bytes are already a hash, so use them directly.
        int place = (int) source.getLong(offset) & index.length - 1;
        while (index[place] != 0) {
            final int entry = (index[place] - 1) * entryBytes;
            if (isKeyAt(entry, source, offset)) {
                if (frozen != null) {
                    frozen.preserve(entry);
                }
                entries.putBytes(entry, source, offset, entryBytes);
                return;
            }
            place = place + 1 & index.length - 1;
        }
        if (count == entriesMax) {
            throw new IllegalStateException("more than " + entriesMax + " keys");
        }
        entries.putBytes(count * entryBytes, source, offset, entryBytes);
        index[place] = ++count;
    }

    private boolean isKeyAt(final int entry, final DirectBuffer source, final int offset) {
        for (int i = 0; i < keyBytes; i++) {
            if (entries.getByte(entry + i) != source.getByte(offset + i)) {
                return false;
            }
        }
        return true;
    }

    /** Returns a snapshot of the current entries, which another thread can write while puts continue. Only one snapshot may be in use at a time. */
    FrozenEntries freeze() {
        frozen = new FrozenEntries(bytes(), entryBytes);
        return frozen;
    }

    /** Returns a view of all entries, which is valid until the next put. */
    ByteBuffer bytes() {
        return memory.duplicate().clear().limit(count * entryBytes);
    }
}

package io.cairn.bench.peers.cluster;

import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;

/**
 * The state that SOFAJRaft is given: keys and values of fixed lengths, one entry behind the other outside the Java heap, found through
 * a hash index. It does less than a tree in order of keys, so that a peer is never slower for what the benchmark adds to it.
 *
 * <p>Owned by the thread that applies commands.
 */
final class KeyValueState {
    private final int keyBytes;
    private final int entryBytes;
    private final int entriesMax;
    private final ByteBuffer memory;
    private final UnsafeBuffer entries;
    /** Number of an entry, from 1; 0 where there is none. */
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

    /**
     * Stores a value.
     *
     * @param source holds the key and right behind it the value.
     */
    void put(final DirectBuffer source, final int offset) {
        // The first bytes of a key are random already.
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

    /** Keys in it. */
    int count() {
        return count;
    }

    /** The entries as of now, for another thread to write while puts go on. One image at a time. */
    FrozenEntries freeze() {
        frozen = new FrozenEntries(bytes(), entryBytes);
        return frozen;
    }

    /** All entries, for a snapshot: a view, valid until the next put. */
    ByteBuffer bytes() {
        return memory.duplicate().clear().limit(count * entryBytes);
    }
}

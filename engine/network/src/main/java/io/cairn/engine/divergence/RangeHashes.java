package io.cairn.engine.divergence;

import java.util.Arrays;

/** A fixed-size ring of the most recent {@link RangeHash}es from one source, in insertion order. Does not allocate. Not thread-safe. */
public final class RangeHashes {
    /** The number of hashes kept per member, which covers about a minute at one mark entry per second. */
    public static final int HISTORY = 64;

    private final RangeHash[] ring;
    private int next;
    private int size;

    public RangeHashes(final int capacity) {
        ring = new RangeHash[capacity];
        Arrays.setAll(ring, slot -> new RangeHash());
    }

    public int size() {
        return size;
    }

    /** Returns the hash at a position, where 0 is the oldest. */
    public RangeHash get(final int position) {
        return ring[Math.floorMod(next - size + position, ring.length)];
    }

    /** Returns the slot for a new hash, which the caller fills in. If the ring is full, it replaces the oldest hash. */
    public RangeHash add() {
        final RangeHash slot = ring[next];
        next = (next + 1) % ring.length;
        size = Math.min(size + 1, ring.length);
        return slot;
    }

    /** Returns the newest hash that ends at the same mark entry as the argument, or null if there is none. */
    public RangeHash find(final RangeHash mark) {
        for (int position = size - 1; position >= 0; position--) {
            if (get(position).hasMarkOf(mark)) {
                return get(position);
            }
        }
        return null;
    }

    /** Replaces this ring's contents with the newest hashes of {@code other}, up to this ring's capacity. */
    public void set(final RangeHashes other) {
        clear();
        for (int position = Math.max(0, other.size - ring.length); position < other.size; position++) {
            add().set(other.get(position));
        }
    }

    public void clear() {
        size = 0;
    }
}

package io.cairn.engine.divergence;

import java.util.Arrays;

/** The newest few {@link RangeHash}es of one source, in the order in which they were added. Allocates nothing. Not thread-safe. */
public final class RangeHashes {
    /** About a minute of marks. */
    public static final int HISTORY = 64;

    private final RangeHash[] ring;
    private int next;
    private int size;

    /** @param capacity how many are kept. */
    public RangeHashes(final int capacity) {
        ring = new RangeHash[capacity];
        Arrays.setAll(ring, slot -> new RangeHash());
    }

    /** @return how many there are. */
    public int size() {
        return size;
    }

    /** @param position 0 for the oldest. */
    public RangeHash get(final int position) {
        return ring[Math.floorMod(next - size + position, ring.length)];
    }

    /** @return the slot of a new hash, to be filled in; it replaces the oldest if all are taken. */
    public RangeHash add() {
        final RangeHash slot = ring[next];
        next = (next + 1) % ring.length;
        size = Math.min(size + 1, ring.length);
        return slot;
    }

    /** @return the newest hash that ends at the same mark as the argument; null if there is none. */
    public RangeHash find(final RangeHash mark) {
        for (int position = size - 1; position >= 0; position--) {
            if (get(position).hasMarkOf(mark)) {
                return get(position);
            }
        }
        return null;
    }

    /** Replaces the content by the newest hashes of another, as many as fit. */
    public void set(final RangeHashes other) {
        clear();
        for (int position = Math.max(0, other.size - ring.length); position < other.size; position++) {
            add().set(other.get(position));
        }
    }

    /** Forgets all. */
    public void clear() {
        size = 0;
    }
}

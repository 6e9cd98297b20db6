package io.cairn.engine.embedded.call;

import org.agrona.BitUtil;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A lock-free multiset of hashes with a fixed size. It may report a hash that it does not hold, but never misses one that it holds.
 *
 * <p>The low half of a hash selects a bucket. A cell of that bucket holds the high half and a count, and changes its hash only while the count is 0,
 * by compare-and-set. So from {@link #add} to {@link #remove} a hash stays in one cell, where a concurrent {@link #mayContain} must pass it. The last
 * cell counts the hashes for which the bucket had no room, and matches any hash.
 */
final class HashCounts {
    private static final int BUCKET_CELLS = 16;
    private static final long COUNT_MASK = 0xFFFF_FFFFL;

    private final AtomicLongArray cells;
    private final int bucketMask;

    /** @param capacity the number of different hashes up to which false reports are negligible. */
    HashCounts(final int capacity) {
        final int buckets = BitUtil.findNextPositivePowerOfTwo(Math.max(1, capacity / 2));
        cells = new AtomicLongArray(buckets * BUCKET_CELLS);
        bucketMask = buckets - 1;
        // The JVM allocates when it first runs an atomic operation. Later, a full heap must not leave a write half recorded.
        remove(add(0));
    }

    /** Adds a hash, and returns the cell to pass to {@link #remove}. */
    int add(final long hash) {
        final int first = firstCell(hash);
        final int last = first + BUCKET_CELLS - 1;
        for (int cell = first; cell < last; cell++) {
            for (long seen = cells.get(cell); isFree(seen) || matches(seen, hash); seen = cells.get(cell)) {
                if (cells.compareAndSet(cell, seen, (hash & ~COUNT_MASK) + (seen & COUNT_MASK) + 1)) {
                    return cell;
                }
            }
        }
        cells.getAndAdd(last, 1);
        return last;
    }

    void remove(final int cell) {
        cells.getAndAdd(cell, -1);
    }

    boolean mayContain(final long hash) {
        final int first = firstCell(hash);
        final int last = first + BUCKET_CELLS - 1;
        for (int cell = first; cell < last; cell++) {
            final long seen = cells.get(cell);
            if (matches(seen, hash) && !isFree(seen)) {
                return true;
            }
        }
        return !isFree(cells.get(last));
    }

    private int firstCell(final long hash) {
        return ((int)hash & bucketMask) * BUCKET_CELLS;
    }

    private static boolean isFree(final long cell) {
        return (cell & COUNT_MASK) == 0;
    }

    private static boolean matches(final long cell, final long hash) {
        return ((cell ^ hash) & ~COUNT_MASK) == 0;
    }
}

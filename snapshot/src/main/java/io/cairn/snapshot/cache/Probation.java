package io.cairn.snapshot.cache;

import org.agrona.collections.LongArrayList;

/**
 * The pages that were last read into a full cache, oldest first. They are evicted before any other, however often they were used meanwhile, so pages
 * that are needed once displace only each other. This is the queue A1in of Johnson and Shasha, <i>2Q</i>, VLDB 1994.
 * <p>
 * An element is only a hint: its page may have been changed, freed or evicted since. Used under the lock of the {@link FramePool}.
 */
final class Probation {
    /** A shorter queue would evict pages before the operations that read them are over. */
    private static final int LENGTH_MIN = 64;

    private final int length;
    private final CachedPages[] owners;
    private final int[] pageIds;
    private int head;
    private int size;

    /** @param length pages that are left in the queue; it has room for as many again between two evictions. */
    Probation(final int length) {
        this.length = length < LENGTH_MIN ? 0 : length;
        owners = new CachedPages[2 * this.length];
        pageIds = new int[owners.length];
    }

    /** A page for which there is no room is treated like any other in the cache. */
    void add(final CachedPages owner, final int pageId) {
        if (size < owners.length) {
            final int tail = (head + size++) % owners.length;
            owners[tail] = owner;
            pageIds[tail] = pageId;
        }
    }

    /** Evicts the oldest pages until the list of unmapped frames has that size, or the queue its length. */
    void evict(final LongArrayList unmapped, final int unmappedMax) {
        for (; size > length && unmapped.size() < unmappedMax; size--) {
            owners[head].evictFromProbation(pageIds[head], unmapped);
            owners[head] = null;
            head = (head + 1) % owners.length;
        }
    }
}

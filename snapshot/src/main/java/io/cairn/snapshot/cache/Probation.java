package io.cairn.snapshot.cache;

import org.agrona.collections.LongArrayList;

/**
 * A FIFO queue of the pages most recently read into a full cache. They are evicted before all others, however often they were used in the meantime,
 * so pages that are needed only once displace only each other. This is the A1in queue of Johnson and Shasha, <i>2Q</i>, VLDB 1994.
 *
 * <p>An entry is only a hint, because its page may since have been modified, freed or evicted. Guarded by the {@link FramePool}'s lock.
 */
final class Probation {
    /** A queue that holds nothing, for a cache that has not been full yet. */
    static final Probation NONE = new Probation(0);

    /** A shorter queue is disabled, because it would evict pages before the operations that read them have finished. */
    private static final int LENGTH_MIN = 64;

    private final int length;
    private final CachedPages[] owners;
    private final int[] pageIds;
    private int head;
    private int size;

    /** @param length how many pages an eviction leaves in the queue. The queue can grow to twice that between evictions. */
    private Probation(final int length) {
        this.length = length < LENGTH_MIN ? 0 : length;
        owners = new CachedPages[2 * this.length];
        pageIds = new int[owners.length];
    }

    /** Returns this queue if it has about this length, and otherwise an empty one that has. */
    Probation fittedTo(final int wanted) {
        try {
            return wanted < LENGTH_MIN ? NONE : Math.abs(wanted - length) <= length / 4 ? this : new Probation(wanted);
        } catch (final OutOfMemoryError ex) {
            // The queue is only a hint, so a full heap need not fail a read.
            return this;
        }
    }

    /** Appends a page. If the queue is full, the page is treated like any other cached page instead. */
    void add(final CachedPages owner, final int pageId) {
        if (size < owners.length) {
            final int tail = (head + size++) % owners.length;
            owners[tail] = owner;
            pageIds[tail] = pageId;
        }
    }

    /** Evicts the oldest pages until {@code unmapped} holds {@code unmappedMax} frames or the queue is back at its target length. */
    void evict(final LongArrayList unmapped, final int unmappedMax) {
        for (; size > length && unmapped.size() < unmappedMax; size--) {
            owners[head].evictFromProbation(pageIds[head], unmapped);
            owners[head] = null;
            head = (head + 1) % owners.length;
        }
    }
}

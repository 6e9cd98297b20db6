package io.cairn.fsm.page;

/**
 * The chains of deleted values whose links are only on disk. Freeing a chain needs the ids of its pages, and the writer must not wait for them. So it
 * queues the chain here, one background thread reads the ids, and the writer then retires those pages. Until then they count as live, and a frozen
 * root lists them as dropped, so no snapshot stores them and a crash leaks nothing.
 *
 * <p>A queued chain never changes. If the writer runs out of pages, it may take a chain that has not been read yet, and the reader may then see any
 * pages and slots. Its result carries the chain's sequence number, and the writer looks at a result only before it takes the chain of that number. So
 * every result that is used was read entirely while its chain was intact.
 *
 * <p>These are the chains from before the last start. The arena keeps the links of those that it has written, in a field that a live page does not
 * otherwise use. The writer still reads a chain itself if the state has three quarters of its maximum size, if this queue is full, and in Kafka
 * Streams stores. While any key has a time to live, it also reads the first page, which holds the expiry time.
 */
final class DroppedOverflowChains {
    private static final int CAPACITY = 4096;

    private final int[] firstPageIds = new int[CAPACITY];
    private final int[] pageCounts = new int[CAPACITY];
    private final Result[] results = new Result[CAPACITY];
    private final int pagesMax;
    /** The sequence numbers of the oldest chain and of the next to be added, and the pages between them. Only the writer changes these three. */
    private volatile long head;
    private volatile long tail;
    private int pages;
    /** Only the reader changes it. Advancing it publishes the result of the chain before. */
    private volatile long nextToRead;

    /** @param pageIds null if the chain could not be read. The writer then reads it, and meets the damage as any operation does. */
    private record Result(long sequence, int[] pageIds) {
    }

    DroppedOverflowChains(final int pagesMax) {
        this.pagesMax = pagesMax;
    }

    int size() {
        return (int)(tail - head);
    }

    int firstPageId(final int position) {
        return firstPageIds[slot(head + position)];
    }

    /** Returns false if the reader is too far behind. */
    boolean offer(final int firstPageId, final int pageCount) {
        if (size() == CAPACITY || pageCount > pagesMax - pages) {
            return false;
        }
        firstPageIds[slot(tail)] = firstPageId;
        pageCounts[slot(tail)] = pageCount;
        pages += pageCount;
        tail++;
        return true;
    }

    /** Retires the oldest chain if it has been read, or if {@code mayRead} lets this thread read it. Returns the number of pages retired. */
    int retireOldest(final PageArena arena, final boolean mayRead) {
        final int slot = slot(head);
        final Result result = head < nextToRead ? results[slot] : null;
        final boolean isRead = result != null && result.sequence == head;
        if (size() == 0 || !(isRead || mayRead)) {
            return 0;
        }
        results[slot] = null;
        pages -= pageCounts[slot];
        head++;
        if (isRead && result.pageIds != null) {
            for (final int pageId : result.pageIds) {
                arena.retire(pageId);
            }
        } else {
            final int guard = arena.enter();
            try {
                OverflowPages.retireValue(arena, firstPageIds[slot], pageCounts[slot], false);
            } finally {
                arena.exit(guard);
            }
        }
        return pageCounts[slot];
    }

    /** Reads the ids of one chain, and returns their number; 0 if no chain waits. Reader thread only. */
    int readNext(final PageMemory memory) {
        nextToRead = Math.max(nextToRead, head);
        if (nextToRead == tail) {
            return 0;
        }
        final int slot = slot(nextToRead);
        final int[] pageIds = new int[pageCounts[slot]];
        pageIds[0] = firstPageIds[slot];
        results[slot] = new Result(nextToRead, readLinks(memory, pageIds) ? pageIds : null);
        nextToRead++;
        return pageIds.length;
    }

    private static boolean readLinks(final PageMemory memory, final int[] pageIds) {
        int window = OverflowPages.WINDOW_MAX;
        for (int i = 1; i < pageIds.length; i++) {
            final int guard = memory.enter();
            try {
                pageIds[i] = OverflowPages.successor(memory.address(pageIds[i - 1]));
                if (pageIds[i] < 0) {
                    return false;
                }
                window = OverflowPages.readAhead(memory, pageIds[i - 1], pageIds[i], pageIds.length - i - 1, window);
            } catch (final DamagedPageException damaged) {
                return false;
            } finally {
                memory.exit(guard);
            }
        }
        return true;
    }

    private static int slot(final long sequence) {
        return (int)sequence & CAPACITY - 1;
    }
}

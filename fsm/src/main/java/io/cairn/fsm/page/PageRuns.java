package io.cairn.fsm.page;

import org.agrona.collections.IntArrayList;

import java.util.function.LongToIntFunction;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/**
 * Reads ahead for a caller that visits many pages in a known order, as when a range is counted or freed. Pages that were written together have nearby
 * ids, and so lie together in a file, where one read fetches them. The reads of others are started early. Each method returns the address of the
 * first page. One thread uses an instance, inside a guard.
 */
final class PageRuns {
    private static final int PAGES_MAX = 64;
    private static final int PREFETCHED_MAX = 16;
    /** A run covers at most this many ids for each page that is wanted. */
    private static final int IDS_PER_PAGE_MAX = 2;

    private final PageMemory memory;
    private final int[] pageIds = new int[PAGES_MAX];
    private final LongToIntFunction successor = page -> nextInRun();
    /** While a run is loaded: its length in {@link #pageIds}, and the position reached. */
    private int runLength;
    private int position;

    PageRuns(final PageMemory memory) {
        this.memory = memory;
    }

    /** For the children of a branch in a range of slots. */
    long child(final long branch, final int from, final int to) {
        final int first = SlottedPage.child(branch, from);
        final int count = Math.min(to - from, window(first));
        for (int i = 0; i < count; i++) {
            pageIds[i] = SlottedPage.child(branch, from + i);
        }
        return read(first, count);
    }

    /** For a linked list of pages. */
    long head(final PageLists lists, final int first) {
        final int countMax = window(first);
        int count = 0;
        for (int pageId = first; pageId != NULL_PAGE && count < countMax; pageId = lists.link(pageId)) {
            pageIds[count++] = pageId;
        }
        return read(first, count);
    }

    /** For a stack of pages, from its end. */
    long top(final IntArrayList stack) {
        final int first = stack.getInt(stack.size() - 1);
        final int count = Math.min(stack.size(), window(first));
        for (int i = 0; i < count; i++) {
            pageIds[i] = stack.getInt(stack.size() - 1 - i);
        }
        return read(first, count);
    }

    private int window(final int first) {
        return memory.addressIfCached(first) == 0 ? PAGES_MAX : 0;
    }

    private long read(final int first, final int count) {
        int low = first;
        int high = first;
        for (runLength = 1; runLength < count; runLength++) {
            final int pageId = pageIds[runLength];
            if (Math.max(high, pageId) - Math.min(low, pageId) > IDS_PER_PAGE_MAX * runLength) {
                break;
            }
            low = Math.min(low, pageId);
            high = Math.max(high, pageId);
        }
        for (int i = runLength; i < Math.min(count, PREFETCHED_MAX); i++) {
            if (memory.addressIfCached(pageIds[i]) == 0) {
                memory.prefetch(pageIds[i]);
            }
        }
        if (runLength > 1) {
            position = 0;
            memory.loadChain(first, first - low, high - first, successor);
        }
        return memory.address(first);
    }

    private int nextInRun() {
        return ++position < runLength ? pageIds[position] : NULL_PAGE;
    }
}

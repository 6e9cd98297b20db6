package io.cairn.fsm.page;

import java.util.Arrays;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/**
 * The free pages of an arena. A doubly linked list yields the page that was freed last, whose memory is the most likely to be cached. A bitmap of the
 * same pages yields runs of consecutive ids. Neither is stored: a restore rebuilds both. Owned by the writer thread.
 */
final class FreePages {
    /** One search examines at most this many runs and empty bitmap words. The next one continues from there. */
    private static final int SEARCH_STEPS_MAX = 128;
    /** Each allocated page earns this many steps. Otherwise a value would pay for a whole search per page when only single pages are free. */
    private static final int SEARCH_STEPS_PER_PAGE = 4;

    private final PageLists lists;
    private long[] words = new long[1];
    private int head = NULL_PAGE;
    private int count;
    private int searchFrom;
    private int searchSteps = SEARCH_STEPS_MAX;

    FreePages(final PageLists lists) {
        this.lists = lists;
    }

    /** Makes room for the ids up to and including {@code pageCount}, so that a clear bit ends every run. */
    void cover(final int pageCount) {
        if (pageCount >>> 6 >= words.length) {
            words = Arrays.copyOf(words, Math.max((pageCount >>> 6) + 1, 2 * words.length));
        }
    }

    int count() {
        return count;
    }

    /** Returns the page that was freed last, or {@link PageArena#NULL_PAGE}. */
    int newest() {
        return head;
    }

    boolean contains(final int pageId) {
        return (words[pageId >>> 6] & 1L << pageId) != 0;
    }

    void add(final int pageId) {
        lists.link(pageId, head);
        if (head != NULL_PAGE) {
            lists.backLink(head, pageId);
        }
        head = pageId;
        words[pageId >>> 6] |= 1L << pageId;
        count++;
    }

    void remove(final int pageId) {
        PageStateException.check(contains(pageId), "the page to allocate is not free");
        final int next = lists.link(pageId);
        if (pageId == head) {
            // The back link of the head is never read.
            head = next;
        } else {
            final int previous = lists.backLink(pageId);
            lists.link(previous, next);
            if (next != NULL_PAGE) {
                lists.backLink(next, previous);
            }
        }
        words[pageId >>> 6] &= ~(1L << pageId);
        count--;
    }

    /** Called for each page that the arena allocates, whether it was free or new. */
    void earnSearchSteps() {
        searchSteps = Math.min(SEARCH_STEPS_MAX, searchSteps + SEARCH_STEPS_PER_PAGE);
    }

    /** Returns the first id of a run of {@code pages} free pages, or else of the longest run that it saw. At least one page must be free. */
    int findRun(final int pages, final int pageCount) {
        int best = head;
        while (best > 0 && head - best < pages && contains(best - 1)) {
            best--;
        }
        int bestLength = runLength(best, pages);
        for (; searchSteps > 0 && bestLength < Math.min(pages, count); searchSteps--) {
            final long bits = words[searchFrom >>> 6] >>> searchFrom;
            long end = (searchFrom | Long.SIZE - 1) + 1L;
            if (bits != 0) {
                final int first = searchFrom + Long.numberOfTrailingZeros(bits);
                final int length = runLength(first, pages);
                if (length > bestLength) {
                    best = first;
                    bestLength = length;
                }
                end = first + length;
            }
            searchFrom = end < pageCount ? (int)end : 0;
        }
        return best;
    }

    /** Returns the number of consecutive free pages from {@code first} on, up to {@code lengthMax}. */
    int runLength(final int first, final int lengthMax) {
        int end = first;
        while (end - first < lengthMax && contains(end)) {
            end += Long.numberOfTrailingZeros(~(words[end >>> 6] >>> end));
        }
        return Math.min(end - first, lengthMax);
    }
}

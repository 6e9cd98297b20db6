package io.cairn.fsm.page;

import org.agrona.DirectBuffer;
import org.agrona.UnsafeApi;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;
import static io.cairn.fsm.page.PageDescriptor.HEADER_LENGTH;
import static io.cairn.fsm.page.PageDescriptor.OVERFLOW_LENGTH_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.OVERFLOW_NEXT_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.TYPE_OVERFLOW;

/**
 * Stores large values and the excess bytes of long keys in linked chains of overflow pages. A chain is written once, within one epoch. It is written
 * from its last page to its first, so each page is complete before it is linked.
 *
 * <p>A long chain takes runs of consecutive ids. A snapshot stores pages in the order of their ids, which lets {@link #readAhead} fetch a run
 * with one read.
 *
 * <p>If a bounded search finds too few consecutive free ids, the chain takes new ids while less than a sixteenth of all ids are free, and otherwise
 * the longest runs found. So a write needs no more pages or disk space, and at worst a get takes one read for each page.
 */
final class OverflowPages {
    /** The first and largest window of {@link #readAhead}, in pages. */
    static final int WINDOW_MAX = 64;

    private static final int WINDOW_PER_LOADED_PAGE = 4;
    /** Fewer bytes take few reads wherever they lie, so they take the pages that were freed last. */
    private static final int RUN_BYTES_MIN = 10 << 10;

    private OverflowPages() {
    }

    static int pieceLengthMax(final int pageSize) {
        return pageSize - HEADER_LENGTH;
    }

    static long pages(final int pageSize, final int valueLength) {
        final int piece = pieceLengthMax(pageSize);
        return ((long)valueLength + piece - 1) / piece;
    }

    /** Writes bytes to a new overflow chain and returns the id of its first page. */
    static int write(final PageArena arena, final Object base, final long address, final int length) {
        return write(arena, null, base, address, length);
    }

    /** @param head replaces the first bytes, which are not read; may be null. */
    static int write(final PageArena arena, final DirectBuffer head, final Object base, final long address, final int length) {
        arena.refillFreeList((int)pages(arena.pageSize(), length));
        final int first = prepend(arena, NULL_PAGE, head, base, address, 0, length);
        PageStateException.check(first != NULL_PAGE, "an empty value does not overflow");
        return first;
    }

    /**
     * Like {@link #write}, but call it without a guard. It opens one for each part of the chain, so that in between the cache can reuse frames, and
     * spill the pages that exceed the memory.
     */
    static int writeInSteps(final PageArena arena, final DirectBuffer head, final Object base, final long address, final int length) {
        final int stepBytes = WINDOW_MAX * pieceLengthMax(arena.pageSize());
        int first = NULL_PAGE;
        for (int end = length; end > 0; ) {
            final int begin = (end - 1) / stepBytes * stepBytes;
            final int guard = arena.enter();
            try {
                if (end == length) {
                    arena.refillFreeList((int)pages(arena.pageSize(), length));
                }
                first = prepend(arena, first, head, base, address, begin, end);
            } finally {
                arena.exit(guard);
            }
            end = begin;
        }
        return first;
    }

    /** Writes the bytes between two offsets, of which the first starts a page, in front of a chain. Returns the new first page. */
    private static int prepend(
        final PageArena arena, final int chain, final DirectBuffer head, final Object base, final long address, final int from, final int to) {
        final int piece = pieceLengthMax(arena.pageSize());
        final int headLength = head == null ? 0 : head.capacity();
        int next = chain;
        int end = to;
        while (end > from) {
            final int begin = (end - 1) / piece * piece;
            final int pageId = to < RUN_BYTES_MIN ? arena.allocateRefilled(TYPE_OVERFLOW, 0) : arena.allocateInRun(next, begin / piece + 1);
            initialize(arena, pageId, end - begin, next);
            final long payload = arena.address(pageId) + HEADER_LENGTH;
            final int skipped = begin == 0 ? headLength : 0;
            if (skipped > 0) {
                Bytes.copy(head.byteArray(), head.addressOffset(), null, payload, skipped);
            }
            Bytes.copy(base, address + begin + skipped, null, payload + skipped, end - begin - skipped);
            next = pageId;
            end = begin;
        }
        return next;
    }

    /** Allocates an overflow page and returns its id. The caller writes the payload. */
    static int allocate(final PageArena arena, final int length, final int next) {
        return initialize(arena, arena.allocate(TYPE_OVERFLOW, 0), length, next);
    }

    private static int initialize(final PageArena arena, final int pageId, final int length, final int next) {
        final long page = arena.address(pageId);
        UnsafeApi.putInt(page + OVERFLOW_LENGTH_OFFSET, length);
        UnsafeApi.putInt(page + OVERFLOW_NEXT_OFFSET, next);
        arena.lists().link(pageId, next);
        return pageId;
    }

    /** Returns the id of the next page of a chain, or {@link PageArena#NULL_PAGE} after the last or if this is no overflow page. */
    static int successor(final long page) {
        return PageDescriptor.type(page) == TYPE_OVERFLOW ? PageDescriptor.overflowNext(page) : NULL_PAGE;
    }

    /**
     * Call this inside a guard before following a link. If the next page is on disk, it is loaded together with its successors. The link suggests
     * where those are: further in the same direction if it joins neighbours, on either side if it is short, and nowhere near otherwise. The window
     * shrinks after a poor guess, so that a scattered chain wastes little.
     *
     * @param pagesLeft the number of pages wanted, including {@code nextId}.
     * @param window the result of the previous call for this chain, or {@link #WINDOW_MAX}.
     */
    static int readAhead(final PageMemory memory, final int pageId, final int nextId, final long pagesLeft, final int window) {
        final int stride = nextId - pageId;
        if (pagesLeft < 2 || nextId < 0 || Math.abs(stride) > pagesLeft || memory.addressIfCached(nextId) != 0) {
            return window;
        }
        final int reach = (int)Math.min(pagesLeft, window) - 1;
        final int loaded = memory.loadChain(nextId, stride == 1 ? 0 : reach, stride == -1 ? 0 : reach, PageArena.CHAIN_SUCCESSOR);
        return Math.min(WINDOW_MAX, WINDOW_PER_LOADED_PAGE * Math.max(1, loaded));
    }

    /** Like {@link #readAhead}, before any link is known. A chain is written from its end, so its ids usually descend. */
    static void readFromStart(final PageMemory memory, final int firstPageId, final long pages) {
        readAhead(memory, firstPageId + 1, firstPageId, pages, WINDOW_MAX);
    }

    /**
     * Retires a value's chain of {@code pages} pages. That reads nothing if this arena has written the chain, because it has kept the links.
     *
     * @param mayDefer true to leave the pages of a restored chain that are on disk to {@link DroppedOverflowChains}, if it takes them.
     */
    static void retireValue(final PageArena arena, final int firstPageId, final int pages, final boolean mayDefer) {
        final boolean hasLinks = !arena.isRestored(firstPageId);
        int pageId = firstPageId;
        int window = WINDOW_MAX;
        for (int left = pages, previous = NULL_PAGE; left > 1; left--) {
            if (!hasLinks && arena.addressIfCached(pageId) == 0) {
                if (mayDefer && arena.tryDropChain(pageId, left)) {
                    return;
                }
                if (previous != NULL_PAGE) {
                    window = readAhead(arena.memory(), previous, pageId, left - 1, window);
                }
            }
            previous = pageId;
            pageId = hasLinks ? arena.lists().link(pageId) : PageDescriptor.overflowNext(arena.address(pageId));
            PageStateException.check(pageId != NULL_PAGE, "a chain is shorter than its value");
            arena.retire(previous);
        }
        arena.retire(pageId);
    }

    /** Retires all pages of a long key's chain. Does nothing for {@link PageArena#NULL_PAGE}. */
    static void retire(final PageArena arena, final int firstPageId) {
        int pageId = firstPageId;
        while (pageId != NULL_PAGE) {
            final int next = PageDescriptor.overflowNext(arena.address(pageId));
            arena.retire(pageId);
            pageId = next;
        }
    }

    /** Copies up to {@code length} bytes from a chain, starting at offset {@code from}, and returns the number of bytes copied. */
    static int read(final PageArena arena, final int firstPageId, final int from, final Object base, final long address, final int length) {
        return read(arena, firstPageId, from, base, address, length, false);
    }

    /** @param isInSteps true if the caller holds no guard. Each part of the chain then gets its own, so that the cache can reuse its frames. */
    static int read(
        final PageArena arena, final int firstPageId, final int from, final Object base, final long address, final int length,
        final boolean isInSteps) {
        int pageId = firstPageId;
        int skip = from;
        int copied = 0;
        int window = WINDOW_MAX;
        int guard = isInSteps ? arena.enter() : 0;
        try {
            for (int count = 1; pageId != NULL_PAGE && copied < length; count++) {
                if (isInSteps && count % WINDOW_MAX == 0) {
                    guard = arena.renewGuard(guard);
                }
                final long page = arena.address(pageId);
                final int pieceLength = PageDescriptor.overflowLength(page);
                if (pieceLength <= 0) {
                    // A valid overflow page is never empty. An empty one means that the reader's pin was released and the memory was freed.
                    break;
                }
                if (skip >= pieceLength) {
                    skip -= pieceLength;
                } else {
                    final int n = Math.min(pieceLength - skip, length - copied);
                    Bytes.copy(null, page + HEADER_LENGTH + skip, base, address + copied, n);
                    copied += n;
                    skip = 0;
                }
                final int next = PageDescriptor.overflowNext(page);
                window = readAhead(arena.memory(), pageId, next, pages(arena.pageSize(), skip + length - copied), window);
                pageId = next;
            }
        } finally {
            if (isInSteps) {
                arena.exit(guard);
            }
        }
        return copied;
    }
}

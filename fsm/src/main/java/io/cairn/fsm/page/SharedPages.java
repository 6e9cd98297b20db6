package io.cairn.fsm.page;

import org.agrona.UnsafeApi;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;
import static io.cairn.fsm.page.PageDescriptor.HEADER_LENGTH;

/**
 * Manages overflow pages that two values of the same leaf share, each storing its leading bytes in one half. Without sharing, a value of just over
 * half a page would occupy a full page. Only one leaf refers to a shared page, and each leaf has at most one shared page with a vacant half.
 *
 * <p>Any leaf to be modified must be in the current epoch, and {@link PageArena#beforeChange} must have been called for it.
 */
final class SharedPages {
    private SharedPages() {
    }

    static int halfLength(final int pageSize) {
        return OverflowPages.pieceLengthMax(pageSize) / 2;
    }

    /**
     * Allocates a shared page, writes the bytes to its first half, and returns its id. The rest is zeroed, because a snapshot stores the whole page
     * and must not keep what its memory held before.
     */
    static int write(final PageArena arena, final Object base, final long address, final int length) {
        final int pieceLength = OverflowPages.pieceLengthMax(arena.pageSize());
        final int pageId = OverflowPages.allocate(arena, pieceLength, NULL_PAGE);
        final long piece = arena.address(pageId) + HEADER_LENGTH;
        Bytes.copy(base, address, null, piece, length);
        UnsafeApi.setMemory(piece + length, pieceLength - length, (byte)0);
        return pageId;
    }

    /**
     * Returns the first slot between {@code from} (inclusive) and {@code to} (exclusive) whose value uses the shared page {@code pageId}, or -1 if
     * there is none.
     */
    static int find(final long leaf, final int from, final int to, final int pageId) {
        for (int i = from; i < to; i++) {
            if (pageOf(leaf, i) == pageId) {
                return i;
            }
        }
        return -1;
    }

    /**
     * Gives the right leaf its own copy of every shared page that both leaves refer to, then repacks both. Call this after moving entries between the
     * leaves.
     */
    static void unshare(final PageArena arena, final long left, final long right) {
        for (int i = 0, count = SlottedPage.count(right); i < count; i++) {
            final int pageId = pageOf(right, i);
            if (pageId != NULL_PAGE && find(left, 0, SlottedPage.count(left), pageId) >= 0) {
                setReference(right, i, write(arena, null, bytesOf(arena, right, i), halfLength(arena.pageSize())), 0);
            }
        }
        pack(arena, left);
        pack(arena, right);
    }

    /** Combines a leaf's half-empty shared pages in pairs, so that at most one remains half empty. */
    static void pack(final PageArena arena, final long leaf) {
        int waiting = -1;
        for (int i = 0, count = SlottedPage.count(leaf); i < count; i++) {
            final int pageId = pageOf(leaf, i);
            if (pageId != NULL_PAGE && find(leaf, 0, i, pageId) < 0 && find(leaf, i + 1, count, pageId) < 0) {
                if (waiting < 0) {
                    waiting = i;
                } else {
                    final boolean isHost = arena.isCurrent(arena.address(pageId));
                    mergeHalves(arena, leaf, isHost ? i : waiting, isHost ? waiting : i);
                    waiting = -1;
                }
            }
        }
    }

    private static void mergeHalves(final PageArena arena, final long leaf, final int host, final int merged) {
        final int half = halfLength(arena.pageSize());
        final int hostHalf = SlottedPage.value(SlottedPage.slot(leaf, host)) & LeafValues.SECOND_HALF;
        int pageId = pageOf(leaf, host);
        if (!arena.isCurrent(arena.address(pageId))) {
            pageId = arena.copy(pageId);
            setReference(leaf, host, pageId, hostHalf);
        }
        arena.beforeChange(pageId);
        UnsafeApi.copyMemory(bytesOf(arena, leaf, merged), arena.address(pageId) + HEADER_LENGTH + (hostHalf == 0 ? half : 0), half);
        arena.retire(pageOf(leaf, merged));
        setReference(leaf, merged, pageId, hostHalf ^ LeafValues.SECOND_HALF);
    }

    private static int pageOf(final long leaf, final int index) {
        final long slot = SlottedPage.slot(leaf, index);
        return LeafValues.isShared(SlottedPage.value(slot)) ? LeafValues.firstPage(SlottedPage.valueAddress(leaf, slot)) : NULL_PAGE;
    }

    private static long bytesOf(final PageArena arena, final long leaf, final int index) {
        final int field = SlottedPage.value(SlottedPage.slot(leaf, index));
        return arena.address(pageOf(leaf, index)) + HEADER_LENGTH + LeafValues.pagedOffset(field, arena.pageSize());
    }

    private static void setReference(final long leaf, final int index, final int pageId, final int secondHalf) {
        final long slot = SlottedPage.slot(leaf, index);
        SlottedPage.value(slot, SlottedPage.value(slot) & ~LeafValues.SECOND_HALF | secondHalf);
        UnsafeApi.putInt(SlottedPage.valueAddress(leaf, slot), pageId);
    }
}

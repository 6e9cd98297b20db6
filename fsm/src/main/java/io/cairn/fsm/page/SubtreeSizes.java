package io.cairn.fsm.page;

/**
 * Maintains the number of entries in each branch's subtree, which lets a range be counted or deleted without reading its leaves. The count is
 * stored in the branch's header. A count of 0 means unknown, as in every non-root branch of format version 1.
 */
final class SubtreeSizes {
    private SubtreeSizes() {
    }

    /** Adds to the entry count of a branch in the current epoch, unless that count is unknown. */
    static void add(final long branch, final long entries) {
        final long size = PageDescriptor.treeSize(branch);
        if (size != 0) {
            PageDescriptor.treeSize(branch, size + entries);
        }
    }

    /** Returns the number of entries in a leaf or in a branch's subtree, or 0 if it is unknown. */
    static long entryCount(final long page) {
        return SlottedPage.isLeaf(page) ? SlottedPage.count(page) : PageDescriptor.treeSize(page);
    }

    /**
     * Divides the entry count of a split branch between its two halves; on entry, {@code left} still holds the total. Reads the headers of the
     * smaller half's children.
     */
    static void afterSplit(final PageArena arena, final long left, final long right) {
        final long total = PageFormat.version(arena) == 1 ? 0 : PageDescriptor.treeSize(left);
        final long smaller = SlottedPage.count(left) < SlottedPage.count(right) ? left : right;
        final long part = total == 0 ? 0 : sumOfChildren(arena, smaller, 0, SlottedPage.count(smaller));
        PageDescriptor.treeSize(smaller, part);
        PageDescriptor.treeSize(smaller == left ? right : left, part == 0 ? 0 : total - part);
    }

    /** Updates the entry count of the left branch after the right branch has been merged into it. */
    static void afterMerge(final long left, final long right) {
        if (PageDescriptor.treeSize(right) == 0) {
            PageDescriptor.treeSize(left, 0);
        } else {
            add(left, PageDescriptor.treeSize(right));
        }
    }

    /** Starts disk reads for the uncached children whose entry counts are about to be needed, so that the reads run in parallel. */
    static void prefetch(final PageArena arena, final long branch, final int from, final int to) {
        for (int i = from; i < to && arena.evicts(); i++) {
            final int pageId = SlottedPage.child(branch, i);
            if (arena.addressIfCached(pageId) == 0) {
                arena.memory().prefetch(pageId);
            }
        }
    }

    /** Returns the entries below a range of children by subtracting those of the others, or 0 if a count is unknown or the others are no fewer. */
    static long byRemainder(final PageArena arena, final long branch, final int from, final int to) {
        final int count = SlottedPage.count(branch);
        if (PageDescriptor.treeSize(branch) == 0 || 2 * (to - from) <= count) {
            return 0;
        }
        final long before = sumOfChildren(arena, branch, 0, from);
        final long after = sumOfChildren(arena, branch, to, count);
        final boolean isBeforeKnown = from == 0 || before > 0;
        final boolean isAfterKnown = to == count || after > 0;
        return isBeforeKnown && isAfterKnown ? PageDescriptor.treeSize(branch) - before - after : 0;
    }

    private static long sumOfChildren(final PageArena arena, final long branch, final int from, final int to) {
        prefetch(arena, branch, from, to);
        long sum = 0;
        for (int i = from; i < to; i++) {
            final long entries = entryCount(arena.runs.child(branch, i, to));
            if (entries == 0) {
                return 0;
            }
            sum += entries;
        }
        return sum;
    }
}

package io.cairn.fsm.page;

import org.agrona.BitUtil;
import org.agrona.UnsafeApi;

import java.util.Arrays;

import static io.cairn.fsm.page.OptimisticTree.ABSENT;
import static io.cairn.fsm.page.OptimisticTree.CONFLICT;
import static io.cairn.fsm.page.OptimisticTree.SEARCH_CONFLICT;

/**
 * Iterates in one direction over the entries of an {@link OptimisticTree} at a fixed version. Not thread-safe.
 *
 * @hidden
 */
public final class OptimisticCursor {
    /** The arrays grow for a higher tree. Each read creates a cursor, so they start small. */
    private static final int USUAL_DEPTH_MAX = 4;

    private final OptimisticTree tree;
    private final long version;
    private final int step;
    private int[] pageIds = new int[USUAL_DEPTH_MAX];
    private short[] indexes = new short[USUAL_DEPTH_MAX];
    private short[] counts = new short[USUAL_DEPTH_MAX];
    private int depth;
    private boolean hasEnteredLeaf;

    /** Creates a cursor that reads a tree as of {@code version}, in descending key order if {@code isReverse} is true. */
    public OptimisticCursor(final OptimisticTree tree, final long version, final boolean isReverse) {
        this.tree = tree;
        this.version = version;
        step = isReverse ? -1 : 1;
    }

    /**
     * Moves to the first key that is greater than or equal to {@code key}. A reverse cursor moves to the last key that is less than {@code key}.
     *
     * @param key the key to seek, or null to start at the first entry in the cursor's direction.
     * @return the entry, {@link OptimisticTree#ABSENT} if there is none, or {@link OptimisticTree#CONFLICT}.
     */
    public long seek(final byte[] key) {
        depth = -1;
        hasEnteredLeaf = false;
        return descend(tree.root(version), key);
    }

    /**
     * Advances and returns the next entry, {@link OptimisticTree#ABSENT} at the end of the tree, or {@link OptimisticTree#CONFLICT} after a
     * concurrent write.
     */
    public long next() {
        if (advance()) {
            return OptimisticTree.entry(pageIds[depth], indexes[depth]);
        }
        while (depth > 0) {
            depth--;
            if (advance()) {
                return descend(tree.child(version, pageIds[depth], indexes[depth]), null);
            }
        }
        return ABSENT;
    }

    /** Returns true if the current entry is the last of its leaf, in the cursor's direction. */
    public boolean isAtEndOfLeaf() {
        return indexes[depth] == endOfLeaf();
    }

    /** Moves to the last entry of the current leaf, in the cursor's direction. */
    public void skipToEndOfLeaf() {
        indexes[depth] = (short)endOfLeaf();
    }

    private int endOfLeaf() {
        return step > 0 ? counts[depth] - 1 : 0;
    }

    private boolean advance() {
        final int index = indexes[depth] + step;
        indexes[depth] = (short)index;
        return index >= 0 && index < counts[depth];
    }

    private long descend(final int fromPageId, final byte[] key) {
        int pageId = fromPageId;
        while (pageId >= 0) {
            final long page = tree.memory.address(pageId);
            final int count = BoundedSearch.count(page, tree.pageSize);
            if (++depth == pageIds.length) {
                pageIds = Arrays.copyOf(pageIds, TreePath.DEPTH_MAX);
                indexes = Arrays.copyOf(indexes, TreePath.DEPTH_MAX);
                counts = Arrays.copyOf(counts, TreePath.DEPTH_MAX);
            }
            pageIds[depth] = pageId;
            counts[depth] = (short)count;
            if (SlottedPage.isLeaf(page)) {
                return enterLeaf(page, count, key);
            }
            final int found = key != null ? tree.search(version, pageId, page, 1, key) : step > 0 ? 0 : Math.max(0, count - 1);
            if (found == SEARCH_CONFLICT) {
                return CONFLICT;
            }
            indexes[depth] = (short)(found >= 0 ? found : ~found - 1);
            pageId = tree.child(version, pageId, indexes[depth]);
        }
        return pageId;
    }

    private long enterLeaf(final long page, final int count, final byte[] key) {
        prefetch(page, count, hasEnteredLeaf && tree.pageSize <= PageDescriptor.PAGE_SIZE_DEFAULT);
        hasEnteredLeaf = true;
        final int found = key != null ? tree.search(version, pageIds[depth], page, 0, key) : step > 0 ? 0 : count;
        if (found == SEARCH_CONFLICT) {
            return CONFLICT;
        }
        final int index = found >= 0 ? found : ~found;
        indexes[depth] = (short)(step > 0 ? index - 1 : index);
        return tree.isUnchanged(pageIds[depth], version) ? next() : CONFLICT;
    }

    /**
     * Prefetches the entries of this leaf and the slots of the next leaf, so that their cache misses overlap.
     *
     * @param isWhole true to load all bytes of each entry rather than only its first cache line. A scan that spans several leaves will probably copy
     *     them all.
     */
    private void prefetch(final long page, final int count, final boolean isWhole) {
        long loaded = 0;
        final int sibling = depth == 0 ? -1 : indexes[depth - 1] + step;
        if (sibling >= 0 && sibling < counts[depth - 1]) {
            final int siblingId = tree.child(version, pageIds[depth - 1], sibling);
            final long siblingPage = siblingId < 0 ? 0 : tree.memory.addressIfCached(siblingId);
            if (siblingPage != 0) {
                loaded = SlottedPage.prefetch(siblingPage, tree.pageSize);
            }
        }
        if (isWhole) {
            for (int at = SlottedPage.heapTop(page) & -BitUtil.CACHE_LINE_LENGTH; at < tree.pageSize; at += BitUtil.CACHE_LINE_LENGTH) {
                loaded += UnsafeApi.getByte(page + at);
            }
        } else {
            for (int i = 0; i < count; i++) {
                loaded += UnsafeApi.getByte(page + (SlottedPage.heapOffset(SlottedPage.slot(page, i)) & tree.pageSize - 1));
            }
        }
        BoundedSearch.consume(loaded);
    }
}

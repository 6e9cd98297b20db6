package io.cairn.fsm.page;

import org.agrona.MutableDirectBuffer;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/**
 * Iterates, in key order, over the leaves of a pinned table that were modified after a base epoch. Each leaf yields a key range that may have
 * changed, and the entries that the range now contains. The result does not depend on another replica's page layout.
 *
 * <p>Every key that was put or removed after the base epoch lies in one of these ranges; {@code TreeShape.copyInheritingLeaf} explains why. All other
 * keys are the same in every state from the base to the pinned root. A replica in any of those states can therefore catch up by replacing just these
 * ranges.
 *
 * <p>A parent page is never older than its children, so the cost is proportional to the amount of change. Iteration does not allocate, and can pause
 * after any leaf as long as the pin is held. Owned by the thread that holds the pin.
 *
 * @hidden
 */
public final class ChangedRanges {
    private final PageArena arena;
    private final int[] pageIds = new int[TreePath.DEPTH_MAX];
    private final int[] indexes = new int[TreePath.DEPTH_MAX];
    private final TreeReader catalog;
    private final TreeRoot catalogRoot = new TreeRoot();
    private final KeyBuffer key;
    private long baseEpoch;
    private int leafId = NULL_PAGE;
    private int depth = -1;
    private int startPageId = NULL_PAGE;
    private boolean isFullRangePending;

    /** Creates an iterator for pinned roots of the given tables. */
    public ChangedRanges(final Tables tables) {
        arena = tables.arena();
        catalog = new TreeReader(arena, catalogRoot);
        key = new KeyBuffer(arena);
    }

    /**
     * Starts iterating over one table of a pinned root. Returns false if the table does not exist.
     *
     * @param base leaves of this epoch or older are skipped; 0 includes all leaves.
     */
    public boolean start(final Pin pin, final int tableId, final long base) {
        catalogRoot.set(pin.root().catalogRoot(), pin);
        final UnsafeBuffer id = new UnsafeBuffer(new byte[TableCatalog.KEY_LENGTH]);
        id.putInt(0, tableId, ByteOrder.BIG_ENDIAN);
        final ValueView view = new ValueView();
        if (tableId <= 0 || !catalog.find(id, 0, TableCatalog.KEY_LENGTH, view)) {
            return false;
        }
        startPageId = view.piece().getInt(TableCatalog.ROOT_OFFSET, ByteOrder.LITTLE_ENDIAN);
        // An empty table has no page whose epoch shows when it was emptied, so report its entire key space as changed.
        isFullRangePending = startPageId == NULL_PAGE;
        baseEpoch = base;
        depth = -1;
        leafId = NULL_PAGE;
        return true;
    }

    /** Advances to the next changed range. Returns false if there are no more ranges. */
    public boolean next() {
        catalogRoot.checkReadable();
        if (isFullRangePending) {
            isFullRangePending = false;
            leafId = NULL_PAGE;
            return true;
        }
        final int guard = arena.enter();
        try {
            if (startPageId != NULL_PAGE) {
                final int pageId = startPageId;
                startPageId = NULL_PAGE;
                if (enter(pageId)) {
                    return true;
                }
            }
            while (depth >= 0) {
                final long branch = arena.address(pageIds[depth]);
                final int index = ++indexes[depth];
                if (index >= SlottedPage.count(branch)) {
                    depth--;
                } else if (enter(SlottedPage.child(branch, index))) {
                    return true;
                }
            }
            return false;
        } finally {
            arena.exit(guard);
        }
    }

    /**
     * Visits a page unless it is unchanged since the base epoch. Returns true for a changed leaf. A changed branch is pushed onto the stack,
     * positioned before its first child.
     */
    private boolean enter(final int pageId) {
        if (!isNewer(pageId)) {
            return false;
        }
        if (SlottedPage.isLeaf(arena.address(pageId))) {
            leafId = pageId;
            return true;
        }
        depth++;
        pageIds[depth] = pageId;
        indexes[depth] = -1;
        return false;
    }

    /**
     * Copies the current range's inclusive lower bound to {@code dst}.
     *
     * @return the bound's length, or 0 if the range starts at the beginning of the table.
     */
    public int low(final MutableDirectBuffer dst, final int dstOffset) {
        final int guard = arena.enter();
        try {
            for (int i = depth; i >= 0; i--) {
                if (indexes[i] > 0) {
                    return copyKey(arena.address(pageIds[i]), indexes[i], dst, dstOffset);
                }
            }
            return 0;
        } finally {
            arena.exit(guard);
        }
    }

    /**
     * Copies the current range's exclusive upper bound to {@code dst}.
     *
     * @return the bound's length, or -1 if the range extends to the end of the table.
     */
    public int high(final MutableDirectBuffer dst, final int dstOffset) {
        final int guard = arena.enter();
        try {
            for (int i = depth; i >= 0; i--) {
                if (indexes[i] + 1 < SlottedPage.count(arena.address(pageIds[i]))) {
                    return copyKey(arena.address(pageIds[i]), indexes[i] + 1, dst, dstOffset);
                }
            }
            return -1;
        } finally {
            arena.exit(guard);
        }
    }

    /** Returns the number of entries in the current range. */
    public int count() {
        final int guard = arena.enter();
        try {
            return leafId == NULL_PAGE ? 0 : SlottedPage.count(arena.address(leafId));
        } finally {
            arena.exit(guard);
        }
    }

    /** Copies the key at a zero-based index in the current range to {@code dst}, and returns its length. */
    public int key(final int index, final MutableDirectBuffer dst, final int dstOffset) {
        final int guard = arena.enter();
        try {
            return copyKey(arena.address(leafId), index, dst, dstOffset);
        } finally {
            arena.exit(guard);
        }
    }

    /** Points {@code view} at the value at a zero-based index in the current range. */
    public void value(final int index, final ValueView view) {
        final int guard = arena.enter();
        try {
            final long leaf = arena.address(leafId);
            view.wrap(arena, leaf, SlottedPage.slot(leaf, index));
        } finally {
            arena.exit(guard);
        }
    }

    /**
     * Returns true if the entry at a zero-based index is known to be unchanged since the base epoch. This can be determined only for a value in
     * overflow pages. Writing such a value, or reusing its page for another key, gives its first page the current epoch, so an old first page implies
     * an unchanged entry.
     */
    public boolean isOld(final int index) {
        final int guard = arena.enter();
        try {
            final long leaf = arena.address(leafId);
            final long slot = SlottedPage.slot(leaf, index);
            return SlottedPage.value(slot) < 0 &&
                !isNewer(UnsafeApi.getInt(SlottedPage.valueAddress(leaf, slot)));
        } finally {
            arena.exit(guard);
        }
    }

    /** Returns true if a page was modified after the base epoch. Checks the epoch that the arena has recorded first, to avoid reading old pages. */
    private boolean isNewer(final int pageId) {
        return arena.birthEpoch(pageId) > baseEpoch && PageDescriptor.epoch(arena.address(pageId)) > baseEpoch;
    }

    private int copyKey(final long page, final int index, final MutableDirectBuffer dst, final int dstOffset) {
        LongKeys.copyKey(arena, page, index, key);
        dst.putBytes(dstOffset, key.bytes, 0, key.length);
        return key.length;
    }
}

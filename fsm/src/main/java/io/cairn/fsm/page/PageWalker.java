package io.cairn.fsm.page;

import org.agrona.UnsafeApi;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/**
 * Visits each page reachable from a pinned root once, parents first, including the catalog, the tables and overflow pages. A page of the base epoch
 * or older is skipped with its entire subtree, which is correct because no page is newer than its parent. The traversal does not allocate, and can
 * pause after any page as long as the pin is held. Owned by the thread that holds the pin.
 *
 * @hidden
 */
public final class PageWalker {
    private static final int DEPTH_MAX = 2 * TreePath.DEPTH_MAX;

    private final PageArena arena;
    private final int[] pageIds = new int[DEPTH_MAX];
    private final int[] indexes = new int[DEPTH_MAX];
    private final boolean[] isCatalogPage = new boolean[DEPTH_MAX];
    private int depth = -1;
    private int startPageId = NULL_PAGE;
    private int chainPageId = NULL_PAGE;
    private long baseEpoch;
    private int currentId;

    /** Creates a walker for the pages of an arena. */
    public PageWalker(final PageArena arena) {
        this.arena = arena;
    }

    /**
     * Starts a traversal from a root that the caller has pinned.
     *
     * @param base pages of this epoch or older are skipped; 0 visits all pages.
     */
    public void start(final FrozenRoot root, final long base) {
        baseEpoch = base;
        depth = -1;
        chainPageId = NULL_PAGE;
        startPageId = root.catalogRoot();
    }

    /** Advances to the next page. Returns false if there are no more pages. */
    public boolean next() {
        final int guard = arena.enter();
        try {
            if (startPageId != NULL_PAGE) {
                final int catalogRoot = startPageId;
                startPageId = NULL_PAGE;
                return enter(catalogRoot, true);
            }
            while (true) {
                if (chainPageId != NULL_PAGE) {
                    currentId = chainPageId;
                    chainPageId = PageDescriptor.overflowNext(arena.address(currentId));
                    return true;
                }
                if (depth < 0) {
                    return false;
                }
                final long parent = arena.address(pageIds[depth]);
                // Each slot takes two steps: first its key's overflow chain, then its value or child.
                final int step = indexes[depth]++;
                if (step >> 1 >= SlottedPage.count(parent)) {
                    depth--;
                } else if ((step & 1) == 0) {
                    enterChain(LongKeys.firstOverflowPage(parent, step >> 1, arena.pageSize()));
                } else if (descend(parent, step >> 1)) {
                    return true;
                }
            }
        } finally {
            arena.exit(guard);
        }
    }

    /** Returns the id of the current page. */
    public int pageId() {
        return currentId;
    }

    /** Returns the address of the current page, which is valid as described for {@link PageArena#address(int)}. */
    public long address() {
        return arena.address(currentId);
    }

    /** Returns the epoch in which the current page was last modified. */
    public long epoch() {
        final int guard = arena.enter();
        try {
            return PageDescriptor.epoch(address());
        } finally {
            arena.exit(guard);
        }
    }

    /** Returns the type of the current page, one of the {@link PageDescriptor} type constants. */
    public int type() {
        final int guard = arena.enter();
        try {
            return PageDescriptor.type(address());
        } finally {
            arena.exit(guard);
        }
    }

    private boolean descend(final long parent, final int index) {
        final long slot = SlottedPage.slot(parent, index);
        final int value = SlottedPage.value(slot);
        if (!SlottedPage.isLeaf(parent)) {
            return enter(value, isCatalogPage[depth]);
        }
        if (isCatalogPage[depth]) {
            final int rootId = UnsafeApi.getInt(SlottedPage.valueAddress(parent, slot) + TableCatalog.ROOT_OFFSET);
            return rootId != NULL_PAGE && enter(rootId, false);
        }
        enterChain(LeafValues.ownedPage(parent, index));
        return false;
    }

    /**
     * Schedules an overflow chain for visiting if it is newer than the base epoch. A chain is written within one epoch, so checking its first page is
     * enough.
     */
    private void enterChain(final int firstPageId) {
        if (firstPageId != NULL_PAGE && PageDescriptor.epoch(arena.address(firstPageId)) > baseEpoch) {
            chainPageId = firstPageId;
        }
    }

    private boolean enter(final int pageId, final boolean catalog) {
        final long child = arena.address(pageId);
        if (PageDescriptor.epoch(child) <= baseEpoch) {
            return false;
        }
        depth++;
        pageIds[depth] = pageId;
        indexes[depth] = 0;
        isCatalogPage[depth] = catalog;
        currentId = pageId;
        return true;
    }
}

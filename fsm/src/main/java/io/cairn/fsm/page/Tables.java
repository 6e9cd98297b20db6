package io.cairn.fsm.page;

import io.cairn.fsm.census.PageLocator;
import io.cairn.fsm.census.TreeCensus;
import io.cairn.fsm.trace.ChangeGate;
import io.cairn.fsm.trace.WriteListener;
import org.agrona.DirectBuffer;

/**
 * A set of named B-trees that share one arena and are frozen together. Owned by the writer thread (the Applier), except for the methods that state
 * otherwise.
 *
 * <p>Running out of pages during a change throws {@link PageStateException}. To prevent that, compare {@link #pagesFor} with
 * {@link PageArena#availablePages()} first.
 */
public final class Tables {
    private final PageArena arena;
    private final RangeWidth rangeWidth;
    private final TableCatalog catalog;

    /** Creates a state without tables in an empty arena. */
    public Tables(final PageArena arena) {
        this(arena, PageArena.NULL_PAGE);
    }

    private Tables(final PageArena arena, final int catalogRoot) {
        this.arena = arena;
        rangeWidth = new RangeWidth(arena);
        catalog = new TableCatalog(arena, catalogRoot);
    }

    /**
     * Verifies the restored pages and completes a restore that {@link PageArena#beginRestore(int)} started. Every page reachable from {@code root}
     * must already have been copied into the arena under its original id. All other pages become free, {@code root} becomes the newest frozen root,
     * and the state continues in the next epoch.
     *
     * @throws PageStateException if the pages do not form a valid state; the message names the page and the reason.
     */
    public static Tables restore(final PageArena arena, final FrozenRoot root) {
        if (root.pageCount() != arena.pageCount() || root.epoch() <= 0) {
            throw new PageStateException("the image has " + root.pageCount() + " pages of epoch " + root.epoch() + ", the arena was made ready for " +
                arena.pageCount());
        }
        return restore(arena, root, TreeVerifier.verify(arena, root));
    }

    /**
     * Like {@link #restore(PageArena, FrozenRoot)}, but skips verification, for pages whose checksums have already been checked. The cost is
     * proportional to the number of pages rather than the number of entries.
     *
     * @param live exactly the pages that are reachable from {@code root}.
     * @throws PageStateException if the page counts of the arena, the root and {@code live} differ.
     */
    public static Tables restore(final PageArena arena, final FrozenRoot root, final LivePages live) {
        if (root.pageCount() != arena.pageCount() || root.epoch() <= 0 || live.pageCount() != root.pageCount()) {
            throw new PageStateException("the image has " + root.pageCount() + " pages of epoch " + root.epoch() + ", the arena was made ready for " +
                arena.pageCount() + ", live pages are given out of " + live.pageCount());
        }
        arena.completeRestore(live, root);
        return new Tables(arena, root.catalogRoot());
    }

    /**
     * Sets the listener that is notified of every later change to a row of any table, or removes it if null. The engine uses this to compare the
     * writes of replicas; it is not part of the public API.
     */
    public void listen(final WriteListener listener) {
        catalog.listener = listener;
    }

    /**
     * Returns the gate by which the engine notices changes outside a log entry.
     *
     * @hidden
     */
    public ChangeGate gate() {
        return catalog.gate;
    }

    /** Returns the arena that holds these tables' pages. */
    public PageArena arena() {
        return arena;
    }

    /**
     * Counts the pages of all trees. Call it on the writer's thread, between changes.
     *
     * @throws DamagedPageException if a root or a branch cannot be read.
     * @hidden
     */
    public TreeCensus census() {
        return TreeCounter.count(this);
    }

    /**
     * Returns a locator for writes to these tables.
     *
     * @hidden
     */
    public PageLocator newLocator() {
        return new TouchedPages(this);
    }

    int catalogRootPageId() {
        return catalog.rootPageId();
    }

    /**
     * Creates an empty table and returns its tree.
     *
     * @param name the table's name, at most 255 bytes in UTF-8 (28 bytes with 256-byte pages).
     * @throws IllegalStateException if a table with this name already exists.
     */
    public BTree create(final String name) {
        return catalog.create(name);
    }

    /** Returns the id of the named table, or -1 if it does not exist. */
    public int tableId(final String name) {
        return catalog.tableId(name);
    }

    /** Returns the name of the table with this id, or null if it does not exist. */
    public String name(final int tableId) {
        return catalog.name(tableId);
    }

    /** Returns the tree of the table with this id, or null if it does not exist. */
    public BTree table(final int tableId) {
        return catalog.tree(tableId);
    }

    /** Returns the tree of the named table, or null if it does not exist. */
    public BTree table(final String name) {
        return catalog.tree(catalog.tableId(name));
    }

    /**
     * Returns the number of leaves that a range of a table reaches after its first, or more. It reads nothing from disk.
     *
     * @hidden
     */
    public int leavesSpanned(final BTree tree, final DirectBuffer bounds, final int from, final int fromLength, final int to, final int toLength) {
        return rangeWidth.of(tree, bounds, from, fromLength, to, toLength);
    }

    /**
     * Drops a table, or returns false if it does not exist. Its id is never reused, and its pages are freed incrementally during later page
     * allocations.
     */
    public boolean drop(final String name) {
        return catalog.drop(name);
    }

    /**
     * Like {@link #create(String)}, but uses a table id that another replica assigned.
     *
     * @throws PageStateException if {@code tableId} is less than {@link #nextTableId()}.
     * @throws IllegalStateException if a table with this name already exists.
     */
    public void create(final String name, final int tableId) {
        catalog.create(name, tableId);
    }

    /** Returns the id that the next new table will get. */
    public int nextTableId() {
        return catalog.nextTableId();
    }

    /**
     * Raises the id that the next new table will get, so that no lower id is ever assigned.
     *
     * @throws PageStateException if {@code tableId} is less than {@link #nextTableId()}.
     */
    public void nextTableId(final int tableId) {
        catalog.nextTableId(tableId);
    }

    /** Returns the number of tables. */
    public int tableCount() {
        return catalog.tableCount();
    }

    /**
     * Returns the id at a position among the ascending ids of all tables.
     *
     * @hidden
     */
    public int tableIdAt(final int position) {
        return catalog.tableIdAt(position);
    }

    /** Passes each table to the consumer, in id order. */
    public void forEach(final TableConsumer consumer) {
        catalog.forEach(consumer);
    }

    /**
     * Returns an upper bound on the pages that a set of changes may allocate, for admission control. Each change may copy and split a root-to-leaf
     * path, both in its tree and in the catalog.
     *
     * @param changes the number of entries that are put or removed.
     * @param valueBytes the total length of the values written.
     */
    public long pagesFor(final long changes, final long valueBytes) {
        final int levels = 8;
        return changes * (2 * levels + 4) + OverflowPages.pages(arena.pageSize(), (int)Math.min(valueBytes, Integer.MAX_VALUE)) + 2 * levels;
    }

    /**
     * Freezes the current state and starts the next epoch. Returns the frozen root, which becomes the newest. Takes O(1) time, under a microsecond,
     * and must be called between changes.
     */
    public FrozenRoot freeze() {
        return arena.freeze(catalog.rootPageId(), true);
    }

    /**
     * Like {@link #freeze()}, but does not list the dropped subtrees, of which range deletes can leave many. No snapshot can be taken of this root.
     *
     * @hidden
     */
    public FrozenRoot freezeForReaders() {
        return arena.freeze(catalog.rootPageId(), false);
    }

    /**
     * Discards the newest frozen root, so that its pages can be reused once no pin holds them. No root can be pinned until the next freeze. Call this
     * when readers are idle; otherwise the root may retain one old version of every page.
     */
    public void forgetNewest() {
        arena.forgetNewest();
    }

    /** Returns the newest frozen root, or null if there is none. May be called from any thread. */
    public FrozenRoot newest() {
        return arena.epochs().newest();
    }

    /** Creates a pin that does not hold a root yet. May be called from any thread. */
    public Pin newPin() {
        return new Pin(arena, arena.epochs());
    }

    /** Returns a new pin on the newest frozen root, or null if there is none. May be called from any thread. */
    public Pin pinNewest() {
        final Pin pin = newPin();
        return pin.acquire() ? pin : null;
    }

    /** Returns read-only access to the tables of the root that a pin holds. May be called from any thread. */
    public ReadTables view(final Pin pin) {
        return new ReadTables(arena, catalog).wrap(pin);
    }

    /**
     * Returns the list of tables of the root that a pin holds. May be called from any thread.
     *
     * @hidden
     */
    public PinnedCatalog catalogOf(final Pin pin) {
        return new PinnedCatalog(catalog, pin);
    }

    /**
     * Returns the means to pin the current state on any thread.
     *
     * @hidden
     */
    public CurrentRoot current() {
        return catalog.current;
    }

    /**
     * Lets readers pin the state as it is now, until the next change. They also get the arguments. Call it between changes.
     *
     * @hidden
     */
    public void publishCurrent(final long index, final long timeMs, final Object attachment) {
        catalog.current.endChange(catalog.rootPageId(), index, timeMs, attachment);
    }

    /**
     * Visits every page of a pinned root that was modified after {@code baseEpoch} (see {@link PageWalker}). Any thread that holds the pin may call
     * this.
     *
     * @param baseEpoch pages of this epoch or older are skipped with their subtrees; 0 visits all pages.
     */
    public void forEachPage(final FrozenRoot root, final long baseEpoch, final PageConsumer consumer) {
        final PageWalker walker = new PageWalker(arena);
        walker.start(root, baseEpoch);
        while (walker.next()) {
            final int guard = arena.enter();
            try {
                consumer.onPage(walker.pageId(), walker.address(), walker.epoch(), walker.type());
            } finally {
                arena.exit(guard);
            }
        }
    }
}

package io.cairn.fsm.page;

import io.cairn.fsm.jit.Outlined;
import org.agrona.DirectBuffer;
import org.agrona.UnsafeApi;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/**
 * Prefetches the pages that the next few tree operations will access. A single descent of a large tree incurs one dependent cache miss per level. A
 * batch descends with all its keys one level at a time, so that their misses overlap (group prefetching: Chen, Ailamaki, Gibbons and Mowry, ICDE
 * 2004).
 *
 * <p>The batch remembers the slots that each descent followed (its route), as a hint for the subsequent operation. The tree verifies the hint, so
 * prefetching never affects results. Does not allocate. Used by one thread: the writer, or a reader of pinned trees.
 *
 * @hidden
 */
public final class LookupBatch {
    /** The maximum number of keys that one batch prefetches into the CPU cache. */
    public static final int CAPACITY = 16;

    /** The bits per tree level in a route. A route packs the slot index taken at each level into a long, with the leaf's slot in the lowest bits. */
    static final int ROUTE_BITS = 12;
    static final int ROUTE_LEVELS = 5;
    static final long NO_ROUTE = -1;

    /** Prefetching is skipped for a state smaller than this many bytes, which fits in a core's private cache. */
    private static final long STATE_LENGTH_MIN = 512 * 1024;

    private static final int LINE_LENGTH = 64;
    /** The number of bytes prefetched per leaf entry, enough for the tail of a typical key and a typical value. */
    private static final int ENTRY_LENGTH = 2 * LINE_LENGTH;
    private static final Outlined<LookupBatch> DESCEND = LookupBatch::descend;
    private static final Outlined<LookupBatch> PREFETCH = (batch, unused) -> batch.prefetch();

    private final PageArena arena;
    private final int pageSize;
    private final boolean mayPrefetch;
    private final int livePagesMin;
    private final KeyBuffer[] keys = new KeyBuffer[CAPACITY + 1];
    private final TreeRoot[] roots = new TreeRoot[CAPACITY + 1];
    /** The page that each key's descent has reached, or {@link PageArena#NULL_PAGE} if its tree is empty. */
    private final int[] pageIds = new int[CAPACITY + 1];
    /** The address of each key's page, or 0 for a leaf that is not in memory. Valid only while a guard is held. */
    private final long[] pages = new long[CAPACITY + 1];
    private final int[] levels = new int[CAPACITY + 1];
    private final long[] routes = new long[CAPACITY + 1];
    private final BranchSearches searches;
    private final int[] searchNumbers = new int[CAPACITY + 1];
    /** The length of the new value for each key that was added as a put, and 0 for other keys. */
    private final int[] valueLengths = new int[CAPACITY + 1];
    /** The siblings of the leaves that a put will overfill or make sparse. Holds their page ids first, which are then replaced by their addresses. */
    private final long[] siblings = new long[2 * CAPACITY];
    private final int[] parentIds = new int[CAPACITY + 1];
    private final long[] hashes = new long[CAPACITY];
    private int count;
    /** The routes from {@code nextRoute} (inclusive) to {@code routeCount} (exclusive) have not been consumed yet. */
    private int nextRoute;
    private int routeCount;
    /** True if a leaf of this batch has to be read from disk. Keys beyond the capacity are then still accepted, to start their disk reads early. */
    private boolean needsDiskRead;
    private boolean isScattered;
    private long prefetchSink;

    /** Creates a batch for trees in the given arena. */
    public LookupBatch(final PageArena arena) {
        this(arena, (int)(STATE_LENGTH_MIN / arena.pageSize()));
    }

    LookupBatch(final PageArena arena, final int livePagesMin) {
        this.arena = arena;
        this.livePagesMin = livePagesMin;
        pageSize = arena.pageSize();
        searches = new BranchSearches(CAPACITY, pageSize);
        mayPrefetch = SlottedPage.mayPrefetchSlots(pageSize);
        for (int i = 0; i < keys.length; i++) {
            keys[i] = new KeyBuffer(PageDescriptor.keyLengthMax(pageSize));
        }
    }

    /** Returns true if further keys would be ignored, because the batch is full or the state is too small to benefit from prefetching. */
    public boolean isFull() {
        if (count == CAPACITY && !needsDiskRead) {
            return true;
        }
        return !mayPrefetch || arena.livePages() < livePagesMin;
    }

    /**
     * Adds a key that is about to be looked up in a live tree of this arena. The key is ignored if it is too long to fit in a page, or if
     * {@link #isFull()} is true.
     */
    public void add(final BTree tree, final DirectBuffer keyBuffer, final int keyOffset, final int keyLength) {
        addPut(tree, keyBuffer, keyOffset, keyLength, 0);
    }

    /**
     * Adds a key that is about to be put into a live tree of this arena. The leaf's siblings are prefetched too if a value of {@code valueLength}
     * bytes is likely to cause a split or merge.
     */
    public void addPut(final BTree tree, final DirectBuffer keyBuffer, final int keyOffset, final int keyLength, final int valueLength) {
        valueLengths[count] = valueLength;
        if (tree.root().lookups != this) {
            tree.root().lookups = this;
        }
        add(tree.root(), keyBuffer, keyOffset, keyLength);
    }

    /** Adds a key that is about to be looked up in a pinned tree of this arena. */
    public void add(final ReadTree tree, final DirectBuffer keyBuffer, final int keyOffset, final int keyLength) {
        valueLengths[count] = 0;
        add(tree.root(), keyBuffer, keyOffset, keyLength);
    }

    private void add(final TreeRoot root, final DirectBuffer keyBuffer, final int keyOffset, final int keyLength) {
        if (isFull() || keyLength > PageDescriptor.keyLengthMax(pageSize)) {
            return;
        }
        routeCount = 0;
        keys[count].load(keyBuffer, keyOffset, keyLength);
        if (roots[count] != root) {
            roots[count] = root;
        }
        if (count == CAPACITY) {
            Outlined.call(DESCEND, this, CAPACITY);
        } else if (++count == CAPACITY) {
            Outlined.call(DESCEND, this, 0);
        }
    }

    /** Prefetches the leaves and entries of the keys added since the previous call, and starts a new batch. */
    public void load() {
        if (count < CAPACITY) {
            Outlined.call(DESCEND, this, 0);
        }
        Outlined.call(PREFETCH, this, 0);
        nextRoute = 0;
        routeCount = count;
        count = 0;
        needsDiskRead = false;
    }

    /** Returns false if most keys in the last {@link #load()} were in the same leaf as the preceding key, so that prefetching gained nothing. */
    public boolean isScattered() {
        return isScattered;
    }

    /**
     * Consumes and returns the route of a key from the last {@link #load()}, or returns {@link #NO_ROUTE}. Keys must be requested in the order in
     * which they were added, but may be skipped.
     */
    long takeRoute(final KeyBuffer key) {
        final long route = peekRoute(key);
        nextRoute += route == NO_ROUTE ? 0 : 1;
        return route;
    }

    /** Like {@link #takeRoute}, but keeps the route available for a subsequent put of the same key. */
    long peekRoute(final KeyBuffer key) {
        final long hash = key.hash();
        for (int i = nextRoute; i < routeCount; i++) {
            if (hashes[i] == hash) {
                nextRoute = i;
                return routes[i];
            }
        }
        return NO_ROUTE;
    }

    static int slotAt(final long route, final int level) {
        return (int)(route >>> level * ROUTE_BITS) & (1 << ROUTE_BITS) - 1;
    }

    /**
     * Finds the leaves for all keys in the batch, or for the single extra key if {@code from} is {@link #CAPACITY}. Starts asynchronous reads of the
     * leaves that are not in memory.
     */
    private long descend(final int from) {
        final int to = from == CAPACITY ? CAPACITY + 1 : count;
        final int guard = arena.enter();
        try {
            int height = 0;
            for (int i = from; i < to; i++) {
                pageIds[i] = roots[i].pageId;
                parentIds[i] = NULL_PAGE;
                pages[i] = pageIds[i] == NULL_PAGE ? 0 : arena.address(pageIds[i]);
                levels[i] = pages[i] == 0 ? 0 : PageDescriptor.level(pages[i]);
                routes[i] = levels[i] < ROUTE_LEVELS ? 0 : NO_ROUTE;
                height = Math.max(height, levels[i]);
            }
            for (int level = height; level > 1; level--) {
                chooseChildren(from, to, level);
                findBranches(from, to, level - 1);
            }
            chooseLeaves(from, to);
            for (int i = from; i < to; i++) {
                if (pageIds[i] != NULL_PAGE && arena.addressIfCached(pageIds[i]) == 0) {
                    needsDiskRead = true;
                    arena.memory().prefetch(pageIds[i]);
                }
            }
        } finally {
            arena.exit(guard);
        }
        return 0;
    }

    private long prefetch() {
        final int guard = arena.enter();
        try {
            prefetchLeaves();
            prefetchEntries();
        } finally {
            arena.exit(guard);
        }
        return 0;
    }

    private void chooseChildren(final int from, final int to, final int level) {
        for (int i = from; i < to; i++) {
            if (levels[i] == level) {
                enterChild(i, SlottedPage.childIndex(pages[i], keys[i]));
            }
        }
    }

    /** Searches the lowest branch level for all keys in lockstep. Unlike the upper levels, this level is too large to stay in the CPU cache. */
    private void chooseLeaves(final int from, final int to) {
        long sum = 0;
        for (int i = from; i < to; i++) {
            sum += levels[i] == 1 ? UnsafeApi.getLong(pages[i]) + UnsafeApi.getLong(pages[i] + pageSize - Long.BYTES) : 0;
        }
        prefetchSink = sum;

        searches.clear();
        for (int i = from; i < to; i++) {
            if (levels[i] == 1) {
                searchNumbers[i] = searches.add(pages[i], keys[i]);
            }
        }
        searches.run();
        for (int i = from; i < to; i++) {
            if (levels[i] == 1) {
                enterChild(i, searches.childIndex(searchNumbers[i], keys[i]));
            }
        }
    }

    private void enterChild(final int key, final int index) {
        parentIds[key] = pageIds[key];
        routes[key] |= (long)index << levels[key] * ROUTE_BITS;
        pageIds[key] = SlottedPage.child(pages[key], index);
        levels[key]--;
    }

    private void findBranches(final int from, final int to, final int level) {
        for (int i = from; level == 1 && to - from > 1 && i < to; i++) {
            if (levels[i] == level && arena.addressIfCached(pageIds[i]) == 0) {
                arena.memory().prefetch(pageIds[i]);
            }
        }
        for (int i = from; i < to; i++) {
            if (levels[i] == level) {
                pages[i] = arena.address(pageIds[i]);
            }
        }
    }

    /**
     * Prefetches the header and slots of each leaf. The loops are short and do not branch on the loaded data, so the CPU can overlap their cache
     * misses.
     */
    private void prefetchLeaves() {
        int moves = 0;
        for (int i = 0; i < count; i++) {
            pages[i] = pageIds[i] == NULL_PAGE ? 0 : arena.addressIfCached(pageIds[i]);
            moves += i > 0 && pageIds[i] != pageIds[i - 1] ? 1 : 0;
        }
        isScattered = moves > count / 2;
        long sum = 0;
        for (int i = 0; i < count; i++) {
            sum += pages[i] == 0 ? 0 : SlottedPage.prefetch(pages[i], pageSize);
        }
        for (int i = 0; i < count; i++) {
            sum += pages[i] == 0 ? 0 : SlottedPage.prefetchMoreSlots(pages[i]);
        }
        prefetchSink = sum;
    }

    /**
     * Adds a leaf's siblings to the prefetch list if the put would overfill the leaf or make it sparse, assuming that it replaces an existing value.
     * Returns the new length of the list.
     */
    private int addSiblings(final int key, final int index, final int siblingCount) {
        final int growth = valueLengths[key] - LeafValues.inlineLength(SlottedPage.value(SlottedPage.slot(pages[key], index)));
        final int usedLength = SlottedPage.usedLength(pages[key], pageSize) + growth;
        final boolean isReshaped = usedLength > pageSize | usedLength < pageSize / 2 & growth < 0;
        final long parent = isReshaped && parentIds[key] != NULL_PAGE ? arena.addressIfCached(parentIds[key]) : 0;
        final int child = slotAt(routes[key], 1);
        if (parent == 0 || SlottedPage.isLeaf(parent) || child >= SlottedPage.count(parent)) {
            return siblingCount;
        }
        siblings[siblingCount] = SlottedPage.child(parent, Math.max(0, child - 1));
        siblings[siblingCount + 1] = SlottedPage.child(parent, Math.min(SlottedPage.count(parent) - 1, child + 1));
        return siblingCount + 2;
    }

    private void prefetchEntries() {
        int siblingCount = 0;
        for (int i = 0; i < count; i++) {
            hashes[i] = keys[i].hash();
            if (pages[i] != 0) {
                final int index = SlottedPage.probableIndex(pages[i], keys[i], pageSize);
                routes[i] |= index;
                siblingCount = valueLengths[i] == 0 ? siblingCount : addSiblings(i, index, siblingCount);
                pages[i] += Math.min(SlottedPage.heapOffset(SlottedPage.slot(pages[i], index)), pageSize - ENTRY_LENGTH);
            }
        }
        for (int i = 0; i < siblingCount; i++) {
            siblings[i] = arena.addressIfCached((int)siblings[i]);
        }
        long sum = 0;
        for (int i = 0; i < count; i++) {
            final long entry = pages[i];
            sum += entry == 0 ? 0 :
                UnsafeApi.getLong(entry) + UnsafeApi.getLong(entry + LINE_LENGTH) + UnsafeApi.getLong(entry + ENTRY_LENGTH - Long.BYTES);
        }
        for (int i = 0; i < siblingCount; i++) {
            sum += siblings[i] == 0 ? 0 : UnsafeApi.getLong(siblings[i]);
        }
        prefetchSink = sum;
    }
}

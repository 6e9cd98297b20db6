package io.cairn.fsm.page;

import io.cairn.fsm.jit.Outlined;
import org.agrona.DirectBuffer;
import org.agrona.UnsafeApi;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/**
 * Prefetches what the next few operations of a state's trees will look at. One descent of a large tree waits for memory at each level, one time
 * after the other. A batch descends level by level with all its keys, so that their cache misses overlap (group prefetching: Chen, Ailamaki,
 * Gibbons and Mowry, ICDE 2004).
 * <p>
 * It remembers the slots that each descent took, as a hint for the put that follows. The tree checks the hint, so the operations have the same
 * effects with and without a batch. Nothing is allocated. One thread: the writer, or whoever reads the pinned trees.
 */
public final class LookupBatch {
    /** Keys of a batch. */
    public static final int CAPACITY = 16;

    /** A route is the slot taken at each level, the leaf's in the lowest bits. */
    static final int ROUTE_BITS = 12;
    static final int ROUTE_LEVELS = 5;
    static final long NO_ROUTE = -1;

    /** A state that fits a core's own cache is not waited for. */
    private static final long STATE_LENGTH_MIN = 512 * 1024;

    private static final int LINE_LENGTH = 64;
    /** Bytes of an entry that are loaded: the end of a usual key, and a usual value. */
    private static final int ENTRY_LENGTH = 2 * LINE_LENGTH;
    private static final Outlined<LookupBatch> DESCEND = LookupBatch::descend;
    private static final Outlined<LookupBatch> TOUCH = (batch, unused) -> batch.touch();

    private final PageArena arena;
    private final int pageSize;
    private final boolean touching;
    private final int livePagesMin;
    private final KeyBuffer[] keys = new KeyBuffer[CAPACITY + 1];
    private final TreeRoot[] roots = new TreeRoot[CAPACITY + 1];
    /** {@link PageArena#NULL_PAGE} for a key of an empty tree. */
    private final int[] pageIds = new int[CAPACITY + 1];
    /** Valid inside a guard; 0 for a leaf that is on disk. */
    private final long[] pages = new long[CAPACITY + 1];
    private final int[] levels = new int[CAPACITY + 1];
    private final long[] routes = new long[CAPACITY + 1];
    private final BranchSearches searches;
    private final int[] searchNumbers = new int[CAPACITY + 1];
    /** 0 unless the key is that of a put. */
    private final int[] valueLengths = new int[CAPACITY + 1];
    /** The ids, and then the addresses, of the pages beside the leaves that a put will overfill or leave sparse. */
    private final long[] siblings = new long[2 * CAPACITY];
    private final int[] parentIds = new int[CAPACITY + 1];
    private final long[] hashes = new long[CAPACITY];
    private int count;
    /** The keys from the first to before the second have routes that were not asked for yet. */
    private int nextRoute;
    private int routeCount;
    /** A leaf of this batch is on disk, so more keys are worth looking at. */
    private boolean isReading;
    private boolean isScattered;
    private long touched;

    /**
     * @param arena of the trees.
     */
    public LookupBatch(final PageArena arena) {
        this(arena, (int)(STATE_LENGTH_MIN / arena.pageSize()));
    }

    LookupBatch(final PageArena arena, final int livePagesMin) {
        this.arena = arena;
        this.livePagesMin = livePagesMin;
        pageSize = arena.pageSize();
        searches = new BranchSearches(CAPACITY, pageSize);
        touching = SlottedPage.hasTouchedLength(pageSize);
        for (int i = 0; i < keys.length; i++) {
            keys[i] = new KeyBuffer(PageDescriptor.keyLengthMax(pageSize));
        }
    }

    /** @return true when another key would be ignored: the batch is full, or the state so small that nothing is gained. */
    public boolean isFull() {
        return count == CAPACITY && !isReading || !touching || arena.livePages() < livePagesMin;
    }

    /**
     * A key that will be looked for. A long one is ignored, as is everything beyond the capacity.
     *
     * @param tree      of this arena.
     * @param keyBuffer that holds the key.
     * @param keyOffset of the key.
     * @param keyLength of the key.
     */
    public void add(final BTree tree, final DirectBuffer keyBuffer, final int keyOffset, final int keyLength) {
        addPut(tree, keyBuffer, keyOffset, keyLength, 0);
    }

    /**
     * The same for a put, which may also need the siblings of its leaf.
     *
     * @param tree        of this arena.
     * @param keyBuffer   that holds the key.
     * @param keyOffset   of the key.
     * @param keyLength   of the key.
     * @param valueLength of the new value.
     */
    public void addPut(final BTree tree, final DirectBuffer keyBuffer, final int keyOffset, final int keyLength, final int valueLength) {
        valueLengths[count] = valueLength;
        if (tree.root().lookups != this) {
            tree.root().lookups = this;
        }
        add(tree.root(), keyBuffer, keyOffset, keyLength);
    }

    /**
     * The same for a pinned tree, whose pages stay as they are.
     *
     * @param tree      of this arena.
     * @param keyBuffer that holds the key.
     * @param keyOffset of the key.
     * @param keyLength of the key.
     */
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

    /** Load what the keys added since the last time need. */
    public void load() {
        if (count < CAPACITY) {
            Outlined.call(DESCEND, this, 0);
        }
        Outlined.call(TOUCH, this, 0);
        nextRoute = 0;
        routeCount = count;
        count = 0;
        isReading = false;
    }

    /** @return false if most keys of the last load were in the leaf of the key before them, so that loading gained nothing. */
    public boolean isScattered() {
        return isScattered;
    }

    /** @return the route of a key of the last load, or {@link #NO_ROUTE}. Keys are asked for in the order of their adding, and may be skipped. */
    long takeRoute(final KeyBuffer key) {
        final long route = peekRoute(key);
        nextRoute += route == NO_ROUTE ? 0 : 1;
        return route;
    }

    /** As {@link #takeRoute}, but leaves the route for a put of the same key. */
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

    /** Finds the leaves of all keys, or of the one beyond the capacity, and has those on disk read ahead. */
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
                    isReading = true;
                    arena.memory().prefetch(pageIds[i]);
                }
            }
        } finally {
            arena.exit(guard);
        }
        return 0;
    }

    private long touch() {
        final int guard = arena.enter();
        try {
            touchLeaves();
            touchEntries();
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

    /** Unlike the levels above it, the last level of branches does not stay in the processor's cache. */
    private void chooseLeaves(final int from, final int to) {
        long sum = 0;
        for (int i = from; i < to; i++) {
            sum += levels[i] == 1 ? UnsafeApi.getLong(pages[i]) + UnsafeApi.getLong(pages[i] + pageSize - Long.BYTES) : 0;
        }
        touched = sum;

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

    /** Each loop is short and has no branch that depends on what it loads, so that the processor runs ahead through it. */
    private void touchLeaves() {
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
        touched = sum;
    }

    /** Assumes that the put replaces a value. @return the new number of siblings. */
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

    private void touchEntries() {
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
        touched = sum;
    }
}

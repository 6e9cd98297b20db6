package io.cairn.fsm.page;

import io.cairn.fsm.jit.Outlined;
import org.agrona.UnsafeApi;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/**
 * Pages of one fixed size in a {@link PageMemory}, addressed by 32-bit ids from 0, with free list, epochs and reclamation.
 * <p>
 * A page of the current epoch is changed in place; an older one belongs to a frozen root, is copied before it is changed, and retired.
 * Owner: one writer thread (the Applier). Readers on other threads use {@link #address(int)} for pages below a root that they pin.
 * Errors: {@link PageStateException} when a page is needed and none can be had, which is fatal; ask {@link #availablePages()} before.
 */
public final class PageArena implements AutoCloseable {
    /** Id of no page. */
    public static final int NULL_PAGE = -1;
    /** Default number of pages in an extent: 16 MiB of 4 KiB pages. */
    public static final int EXTENT_PAGES_DEFAULT = 4096;

    private static final int RECLAIM_STEPS = 4;
    private static final int TIDY_DROP_STEPS = 16;
    private static final int TIDY_RECLAIM_STEPS = 256;
    private static final int[] NO_PAGES = {};
    private static final Outlined<PageArena> COPY = PageArena::copyPage;
    private static final Outlined<PageArena> RETIRE = PageArena::retirePage;
    private static final Outlined<PageArena> TAKE = (arena, unused) -> arena.take();
    private static final VarHandle AVAILABLE;

    static {
        try {
            AVAILABLE = MethodHandles.lookup().findVarHandle(PageArena.class, "available", long.class);
        } catch (final ReflectiveOperationException ex) {
            throw new ExceptionInInitializerError(ex);
        }
    }

    private final PageMemory memory;
    private final boolean evicts;
    private final int extentShift;
    private final int extentMask;
    private final int pageSize;
    private final int pagesMax;
    private final PageLists lists;
    private final Epochs epochs = new Epochs();
    private final PageReclaimer reclaimer;
    private final PageEditor editor;
    private final IntConsumer dropper = this::drop;
    /** Null unless other threads read live pages. */
    private PageVersions versions;
    private long epoch = 1;
    private int backedPages;
    private int pagesCeiling;
    private int pageCount;
    private int livePages;
    private int freeHead = NULL_PAGE;
    private int freePages;
    private int droppedHead = NULL_PAGE;
    private volatile int droppedCount;
    private boolean isBetweenChanges;
    private volatile boolean closed;
    private boolean freed;
    @SuppressWarnings("unused")
    private long available;

    /**
     * @param source      of memory; closed with the arena.
     * @param pageSize    power of two from {@link PageDescriptor#PAGE_SIZE_MIN} to {@link PageDescriptor#PAGE_SIZE_MAX}.
     * @param extentPages pages per extent, a power of two; an extent is at most 1 GiB.
     * @param pagesMax    bound on the number of pages.
     */
    public PageArena(final ExtentSource source, final int pageSize, final int extentPages, final int pagesMax) {
        this(pageSize, extentPages, pagesMax, () -> new ExtentMemory(source, pageSize, extentPages, pagesMax));
    }

    /**
     * @param memory      of the pages, made for this page size and extent; closed with the arena.
     * @param pageSize    power of two from {@link PageDescriptor#PAGE_SIZE_MIN} to {@link PageDescriptor#PAGE_SIZE_MAX}.
     * @param extentPages page ids that are added at a time, a power of two.
     * @param pagesMax    bound on the number of pages.
     * @return a blank arena.
     */
    public static PageArena over(final PageMemory memory, final int pageSize, final int extentPages, final int pagesMax) {
        return new PageArena(pageSize, extentPages, pagesMax, () -> memory);
    }

    private PageArena(final int pageSize, final int extentPages, final int pagesMax, final Supplier<PageMemory> memories) {
        if (Integer.bitCount(pageSize) != 1 || pageSize < PageDescriptor.PAGE_SIZE_MIN || pageSize > PageDescriptor.PAGE_SIZE_MAX) {
            throw new IllegalArgumentException("page size " + pageSize + " is not a power of two from " +
                PageDescriptor.PAGE_SIZE_MIN + " to " + PageDescriptor.PAGE_SIZE_MAX);
        }
        if (extentPages <= 0 || Integer.bitCount(extentPages) != 1 || (long)extentPages * pageSize > 1 << 30) {
            throw new IllegalArgumentException("extent of " + extentPages + " pages is not a power of two of at most 1 GiB");
        }
        if (pagesMax <= 0) {
            throw new IllegalArgumentException("pages max " + pagesMax + " is not positive");
        }
        memory = memories.get();
        evicts = memory.evicts();
        this.pageSize = pageSize;
        this.pagesMax = pagesMax;
        extentShift = Integer.numberOfTrailingZeros(extentPages);
        extentMask = extentPages - 1;
        pagesCeiling = pagesMax;
        lists = new PageLists(extentShift);
        reclaimer = new PageReclaimer(lists, epochs);
        editor = new PageEditor(pageSize);
        publishAvailable();
    }

    /** @return bytes of a page. */
    public int pageSize() {
        return pageSize;
    }

    /** @return bound on the number of pages. */
    public int pagesMax() {
        return pagesMax;
    }

    /** @return high water: every id ever used is less than this. Owner thread. */
    public int pageCount() {
        return pageCount;
    }

    /** @return pages that the current state is made of (and of dropped tables not yet taken apart). Owner thread. */
    public int livePages() {
        return livePages;
    }

    /** @return true while pages of removed tables or ranges wait to be freed. Any thread. */
    public boolean hasDroppedPages() {
        return droppedCount != 0;
    }

    /** @return pages on the free list. Owner thread. */
    public int freePages() {
        return freePages;
    }

    /** @return pages that are no longer live but may still be read through a frozen root. Owner thread. */
    public int retiredPages() {
        return reclaimer.count();
    }

    /**
     * Pages that can be taken before the bound is reached: free ones and ones never used. Retired pages are not counted: they come back
     * after the next freeze (or {@link Tables#forgetNewest()}), unless they are pinned.
     *
     * @return number of pages. Any thread; a moment old.
     */
    public long availablePages() {
        return (long)AVAILABLE.getOpaque(this);
    }

    /** @return current epoch: pages of it change in place. Owner thread. */
    public long epoch() {
        return epoch;
    }

    /**
     * @param pageId of a page below the page count.
     * @return address of its first byte; with a cache, valid until the enclosing {@link #enter() guard} ends.
     * @throws DamagedPageException if the page is not in memory and cannot be read.
     */
    public long address(final int pageId) {
        return memory.address(pageId);
    }

    /** @return where the pages are kept. Any thread. */
    public PageMemory memory() {
        return memory;
    }

    /**
     * Keeps addresses valid until {@link #exit(int)}. Trees and cursors do this themselves. Any thread.
     *
     * @return the guard.
     */
    public int enter() {
        return evicts ? memory.enter() : 0;
    }

    /**
     * @param guard from {@link #enter()} on this thread.
     */
    public void exit(final int guard) {
        if (evicts) {
            memory.exit(guard);
        }
    }

    /** For long loops, at a point where no address is held. @return the guard that takes the place of the given one. */
    int renew(final int guard) {
        exit(guard);
        return enter();
    }

    boolean evicts() {
        return evicts;
    }

    /** @return 0 if the page would have to be read. */
    long addressIfCached(final int pageId) {
        return memory.addressIfCached(pageId);
    }

    /** @return the epoch of a page, without reading it; for a page that was restored and not changed since, the epoch of the restored root. */
    long birth(final int pageId) {
        return lists.birth(pageId);
    }

    PageLists lists() {
        return lists;
    }

    /**
     * First step of a restore into a blank arena: make the ids below the page count addressable, so that page images can be copied to
     * {@link #address(int)}. Then comes {@link Tables#restore(PageArena, FrozenRoot)}.
     *
     * @param imagePageCount of the image.
     * @throws PageStateException when the arena is too small; the message says what to raise.
     */
    public void beginRestore(final int imagePageCount) {
        if (pageCount != 0 || epoch != 1) {
            throw new IllegalStateException("only an empty arena can be restored into, this one has " + pageCount + " pages");
        }
        if (imagePageCount < 0 || imagePageCount > pagesMax) {
            throw new PageStateException("the image has " + imagePageCount + " pages, the arena takes " + pagesMax + ": raise state.memory.max");
        }
        while (backedPages < imagePageCount) {
            if (!addExtent()) {
                throw new PageStateException("no memory for an image of " + imagePageCount + " pages of " + pageSize +
                    " bytes: give the machine, or its container, more");
            }
        }
        pageCount = imagePageCount;
        publishAvailable();
    }

    /**
     * Takes no more pins, and gives the memory back as soon as nothing is pinned: now, or when the last view or snapshot lets go.
     */
    @Override
    public void close() {
        if (versions != null) {
            versions.close();
        }
        closed = true;
        VarHandle.fullFence();
        freeIfUnpinned();
    }

    /**
     * Any thread, after a full fence behind taking or letting go of a pin: either this is seen, or {@link #close()} sees the pin.
     *
     * @return true when the arena is closed.
     */
    boolean isClosed() {
        return closed;
    }

    /** @return pins held now. Any thread. */
    public int pinsHeld() {
        return epochs.pinned();
    }

    /** A pin was let go after the arena was closed. Any thread. */
    synchronized void freeIfUnpinned() {
        if (!freed && epochs.pinned() == 0) {
            freed = true;
            memory.close();
        }
    }

    /** Last step of a restore: the free list is every page that is not live; the root is the newest. */
    void completeRestore(final LivePages live, final FrozenRoot root) {
        for (int word = pageCount - 1 >> 6; word >= 0; word--) {
            restorePages(word << 6, live.word(word), root.epoch());
        }
        livePages = live.count();
        PageStateException.check(livePages + freePages == pageCount, "live and free pages do not add up");
        epoch = root.epoch() + 1;
        reclaimer.publish(root, NO_PAGES);
        publishAvailable();
    }

    /** A method of its own for each 64 pages, so that a cold JVM compiles it early. */
    private void restorePages(final int first, final long liveBits, final long birth) {
        for (int i = Math.min(Long.SIZE, pageCount - first) - 1; i >= 0; i--) {
            if ((liveBits >>> i & 1) != 0) {
                lists.restored(first + i, birth);
            } else {
                free(first + i);
            }
        }
    }

    FrozenRoot freeze(final int catalogRoot) {
        final FrozenRoot root = new FrozenRoot(epoch, catalogRoot, pageCount, livePages);
        final int[] dropped = droppedCount == 0 ? NO_PAGES : new int[droppedCount];
        for (int i = 0, pageId = droppedHead; i < dropped.length; i++, pageId = lists.link(pageId)) {
            dropped[i] = pageId;
        }
        reclaimer.publish(root, dropped);
        epoch++;
        return root;
    }

    void forgetNewest() {
        reclaimer.publish(null, NO_PAGES);
    }

    Epochs epochs() {
        return epochs;
    }

    void track(final PageVersions pageVersions) {
        PageStateException.check(versions == null, "the arena has PageVersions already");
        versions = pageVersions;
    }

    PageVersions versions() {
        return versions;
    }

    /** Must precede every change to the slots, keys or values of a page: see {@link PageVersions}. */
    void beforeChange(final int pageId) {
        if (versions != null) {
            versions.beforeChange(pageId);
        }
    }

    PageEditor editor() {
        return editor;
    }

    boolean isCurrent(final long page) {
        return PageDescriptor.epoch(page) == epoch;
    }

    /**
     * Take a page for the current epoch, with an empty header.
     */
    int allocate(final int type, final int level) {
        final int pageId = (int)Outlined.call(TAKE, this, 0);
        final long page = address(pageId);
        UnsafeApi.putLong(page + PageDescriptor.EPOCH_OFFSET, epoch);
        UnsafeApi.putLong(page + PageDescriptor.PAGE_ID_OFFSET, pageId | (long)type << 32 | (long)level << 40);
        UnsafeApi.putLong(page + PageDescriptor.COUNT_OFFSET, type == PageDescriptor.TYPE_OVERFLOW ? 0L : (long)pageSize << 32);
        UnsafeApi.putLong(page + PageDescriptor.TREE_SIZE_OFFSET, 0L);
        return pageId;
    }

    /** Copy a page of an older epoch to one of the current epoch, and retire it. A page that no root can read keeps its id, not its address. */
    int copy(final int pageId) {
        return (int)Outlined.call(COPY, this, pageId);
    }

    private int copyPage(final int pageId) {
        final long original = address(pageId);
        PageStateException.check(!isCurrent(original) && PageDescriptor.pageId(original) == pageId, "the page is not one to be copied");
        if (!reclaimer.isShared(pageId, PageDescriptor.epoch(original))) {
            memory.modify(pageId);
            PageDescriptor.epoch(address(pageId), epoch);
            lists.born(pageId, epoch);
            return pageId;
        }
        final int copyId = (int)Outlined.call(TAKE, this, 0);
        final long copy = address(copyId);
        UnsafeApi.copyMemory(original, copy, pageSize);
        PageDescriptor.epoch(copy, epoch);
        PageDescriptor.pageId(copy, copyId);
        retire(pageId);
        return copyId;
    }

    /** Give up a live page: at once if no frozen root has it, else when none that has it can be read. */
    void retire(final int pageId) {
        Outlined.call(RETIRE, this, pageId);
    }

    private long retirePage(final int pageId) {
        final long birth = lists.birth(pageId);
        PageStateException.check(lists.isAlive(pageId, epoch), "the page to retire is not live");
        livePages--;
        lists.died(pageId, epoch);
        if (birth == epoch) {
            free(pageId);
            publishAvailable();
        } else {
            memory.retire(pageId);
            reclaimer.add(pageId);
        }
        return 0;
    }

    /** Give up a page and all below it, little by little. */
    void drop(final int pageId) {
        lists.link(pageId, droppedHead);
        droppedHead = pageId;
        droppedCount++;
    }

    /** @return true while there are dropped pages to take apart. */
    boolean dropStep() {
        final int pageId = droppedHead;
        if (pageId == NULL_PAGE) {
            return false;
        }
        final int guard = enter();
        try {
            final long page = address(pageId);
            droppedHead = lists.link(pageId);
            droppedCount--;
            PageLinks.forEach(page, pageSize, dropper);
        } finally {
            exit(guard);
        }
        retire(pageId);
        return true;
    }

    /** Move retired pages that nobody can read to the free list: all of them, in as many steps as it takes. Owner thread, between changes. */
    public void reclaimAll() {
        isBetweenChanges = true;
        freeUnreadable();
        isBetweenChanges = false;
    }

    /**
     * Frees a few dropped and retired pages, which otherwise only allocations do. Owner thread, between changes, when there is time.
     *
     * @return the amount of work done; 0 if there is none now.
     */
    public int tidy() {
        if (droppedHead == NULL_PAGE && reclaimer.count() == 0) {
            return 0;
        }
        int work = 0;
        isBetweenChanges = true;
        try {
            while (work < TIDY_DROP_STEPS && dropStep()) {
                work++;
            }
            for (; work < TIDY_RECLAIM_STEPS && reclaimer.hasCandidate(floor()); work++) {
                final int pageId = reclaimer.take(floor(), 1);
                if (pageId != NULL_PAGE) {
                    free(pageId);
                }
            }
        } finally {
            isBetweenChanges = false;
        }
        publishAvailable();
        return work;
    }

    private void freeUnreadable() {
        int pageId = reclaimer.take(floor(), Integer.MAX_VALUE);
        while (pageId != NULL_PAGE) {
            free(pageId);
            pageId = reclaimer.take(floor(), Integer.MAX_VALUE);
        }
        publishAvailable();
    }

    private int take() {
        if (droppedHead != NULL_PAGE) {
            dropStep();
        }
        if (reclaimer.count() != 0) {
            reclaimSome();
        }
        if (freeHead == NULL_PAGE && pageCount == backedPages && !addExtent()) {
            while (freeHead == NULL_PAGE && dropStep()) {
                continue;
            }
            freeUnreadable();
            if (freeHead == NULL_PAGE) {
                throw exhausted();
            }
        }
        final int pageId = freeHead == NULL_PAGE ? pageCount : freeHead;
        if (freeHead == NULL_PAGE) {
            pageCount++;
        } else {
            beforeChange(pageId);
            freeHead = lists.link(pageId);
            freePages--;
        }
        memory.claim(pageId);
        lists.born(pageId, epoch);
        livePages++;
        publishAvailable();
        return pageId;
    }

    private void reclaimSome() {
        // Twice as many as are taken, so that a backlog shrinks.
        final int first = reclaimer.take(floor(), RECLAIM_STEPS);
        if (first != NULL_PAGE) {
            free(first);
            final int second = reclaimer.take(floor(), RECLAIM_STEPS);
            if (second != NULL_PAGE) {
                free(second);
            }
        }
    }

    private long floor() {
        final FrozenRoot newest = epochs.newest();
        return newest == null ? epoch : newest.epoch();
    }

    private void free(final int pageId) {
        if (evicts && versions != null) {
            // A cache may drop the content of a free page, which is a change to a reader that is still on it.
            versions.beforeFree(pageId, isBetweenChanges);
        }
        memory.free(pageId);
        lists.link(pageId, freeHead);
        freeHead = pageId;
        freePages++;
    }

    private boolean addExtent() {
        if (backedPages >= pagesCeiling) {
            return false;
        }
        final int extent = backedPages >>> extentShift;
        if (!memory.addExtent(extent)) {
            pagesCeiling = backedPages;
            publishAvailable();
            return false;
        }
        lists.addExtent(extent);
        backedPages = (int)Math.min(pagesMax, (long)backedPages + extentMask + 1);
        return true;
    }

    private void publishAvailable() {
        AVAILABLE.setOpaque(this, (long)freePages + pagesCeiling - pageCount);
    }

    private PageStateException exhausted() {
        return new PageStateException("the page arena is exhausted: " + pageCount + " pages of " + pageSize + " bytes (bound " + pagesMax +
            "), " + livePages + " live, " + reclaimer.count() + " retired but still readable: raise state.memory.max, or release old views");
    }
}

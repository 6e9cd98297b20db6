package io.cairn.snapshot.cache;

import io.cairn.fsm.jit.Outlined;
import io.cairn.fsm.jit.StackProbe;
import io.cairn.fsm.page.PageMemory;
import io.cairn.snapshot.cache.PageLocations.UnpublishedFile;
import io.cairn.snapshot.chain.SnapshotChain;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.telemetry.LatencyHistogram;
import io.cairn.telemetry.MissTimes;
import io.cairn.telemetry.Span;
import io.cairn.threads.VirtualThreads;
import org.agrona.UnsafeApi;
import org.agrona.collections.LongArrayList;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.LongToIntFunction;

import static io.cairn.snapshot.cache.PageEntry.ADDRESS;
import static io.cairn.snapshot.cache.PageEntry.CLEAN;
import static io.cairn.snapshot.cache.PageEntry.DIRTY;
import static io.cairn.snapshot.cache.PageEntry.IDLE;
import static io.cairn.snapshot.cache.PageEntry.REFERENCED;
import static io.cairn.snapshot.cache.PageEntry.RETAINED;
import static io.cairn.snapshot.cache.PageEntry.RETIRED;
import static io.cairn.snapshot.cache.PageEntry.SEQUENCE_SHIFT;
import static io.cairn.snapshot.cache.PageEntry.STATE;
import static io.cairn.snapshot.cache.PageEntry.TRIED;
import static io.cairn.snapshot.cache.PageEntry.VOID;
import static io.cairn.snapshot.cache.PageEntry.WRITTEN;
import static io.cairn.snapshot.cache.PageEntry.hasFrame;
import static io.cairn.snapshot.cache.PageEntry.isSpilled;
import static io.cairn.snapshot.cache.PageLocations.EXTENT_MASK;
import static io.cairn.snapshot.cache.PageLocations.EXTENT_SHIFT;

/**
 * The page table of one arena. It maps each page id to a cache frame, or marks the page as absent. Every update of a {@link PageEntry} is
 * a single compare-and-set.
 *
 * <p>On a miss, a thread reads the page itself and installs it only if the entry is unchanged. Each absent entry has a unique sequence number, which
 * prevents installing the bytes of an earlier use of the id (ABA). Threads that miss the same page do not wait for each other.
 *
 * <p>The arena's writer changes page states. The snapshot store's thread marks pages clean and owns {@link PageLocations}. Any thread may read and
 * evict.
 *
 * <p>Two rules keep the cached pages equal to the files:
 * <ol>
 * <li>A page becomes evictable only after its snapshot is published. It is marked while it is still pinned, and any change clears the mark. A retired
 * page is evictable after the fsync, and so is every page if the snapshot needs the spill file's space. Those keep the file open if it fails.
 * <li>Every read is checked against the page's checksum and id. A read that races with a move to another file or with the reuse of the id fails that
 * check or its compare-and-set, and is repeated.
 * </ol>
 */
public final class CachedPages implements PageMemory, MissTimes {
    /** The number of page ids by which the table grows at a time. */
    public static final int EXTENT_PAGES = PageLocations.EXTENT_PAGES;

    /** Stack space that a miss needs for the JDK's file I/O, and for class loading on the first miss. */
    private static final int MISS_STACK_FRAMES = 5;
    private static final VarHandle ENTRY = MethodHandles.arrayElementVarHandle(long[].class);
    private static final long ENTRIES_OFFSET = UnsafeApi.arrayBaseOffset(long[].class);
    private static final Outlined<CachedPages> REFERENCE = CachedPages::reference;

    private final FramePool pool;
    private final PageLocations locations;
    private final CacheWarmer warmer;
    private final FilePrefetch filePrefetch = new FilePrefetch(this);
    private final ChainLoader chains;
    private final long zeroFrame;
    private final PageSpill spill;
    private final WriterBatch batch;
    private final AtomicLong sequence = new AtomicLong();
    private final AtomicLong dirty = new AtomicLong();
    private final AtomicLong modifyCount = new AtomicLong();
    private final AtomicLong freeCount = new AtomicLong();
    private final AtomicLong retired = new AtomicLong();
    /** The live pages that {@link #onSynced} has made clean since the last publication. */
    private final AtomicLong unpublished = new AtomicLong();
    private volatile long[][] table = new long[1][];
    private volatile int pageCount;
    private volatile boolean isClosed;

    public CachedPages(final FramePool pool) {
        this.pool = pool;
        locations = new PageLocations(pool.pageSize);
        warmer = new CacheWarmer(this, locations, pool);
        chains = new ChainLoader(this, locations, pool);
        spill = new PageSpill(this, pool);
        batch = new WriterBatch(pool, spill);
        zeroFrame = pool.register(this);
    }

    public FramePool pool() {
        return pool;
    }

    public PageLocations locations() {
        return locations;
    }

    @Override
    public LatencyHistogram missTimes() {
        return pool.missTimes;
    }

    public long dirtyBytes() {
        return dirty.get() * pool.pageSize;
    }

    /** Returns at most how much the next snapshot must store beyond the dirty pages, unless the running one is published. */
    public long unpublishedBytes() {
        return unpublished.get() * pool.pageSize;
    }

    public long spillFileBytes() {
        return spill.fileBytes();
    }

    /** Does one step of giving the spill file's unused space back. Returns false if that freed nothing. Runs on the store's thread. */
    public boolean shrinkSpillFile() {
        return spill.shrinkFile();
    }

    /** Returns the cumulative size of the pages allocated or changed in this arena, each once between two snapshots. Its writer counts them. */
    public long changedBytes() {
        return modifyCount.get() * pool.pageSize;
    }

    /** Returns a counter that increases whenever a page may have stopped needing its file. */
    long changeCount() {
        return modifyCount.get() + freeCount.get();
    }

    /** Returns the number of frames that hold old page versions, whether or not those are also in a snapshot. */
    public long retiredPages() {
        return retired.get();
    }

    public boolean isClosed() {
        return isClosed;
    }

    @Override
    public boolean evicts() {
        return true;
    }

    @Override
    public boolean isDamaged() {
        return locations.isDamaged();
    }

    @Override
    public void tolerateDamage() {
        locations.tolerateDamage(batch::isOnThisThread);
    }

    @Override
    public boolean exceedsCache() {
        return pageCount > pool.capacityFrames();
    }

    @Override
    public boolean hasSpilled() {
        return pool.spillCount.get() != 0;
    }

    @Override
    public boolean mayMiss() {
        return warmer.isPending() || exceedsCache();
    }

    @Override
    public boolean addExtent(final int extent) {
        final long[][] grown = extent == table.length ? Arrays.copyOf(table, 2 * extent) : table;
        grown[extent] = new long[EXTENT_PAGES];
        Arrays.fill(grown[extent], absentEntry(VOID));
        table = grown;
        pageCount = (int)Math.min(Integer.MAX_VALUE, extent + 1L << EXTENT_SHIFT);
        pool.addTablePages(EXTENT_PAGES);
        return true;
    }

    @Override
    public long address(final int pageId) {
        final long entry = entry(pageId);
        return (entry & REFERENCED) != 0 ? entry & ADDRESS : Outlined.call(REFERENCE, this, pageId);
    }

    private long reference(final int pageId) {
        while (true) {
            final long entry = entry(pageId);
            if (hasFrame(entry)) {
                replace(pageId, entry, entry | REFERENCED);
                return entry & ADDRESS;
            }
            if (entry < 0 && (entry & VOID) != 0) {
                return zeroFrame;
            }
            final long frame = miss(pageId, entry);
            if (frame != 0) {
                return frame;
            }
        }
    }

    /** Calls {@link #load} for an operation that is waiting for the page, and records the miss. */
    private long miss(final int pageId, final long entry) {
        final Span span = pool.readSpans.begin();
        final long startNs = System.nanoTime();
        final long frame = load(pageId, entry);
        pool.onMissed(pageId, 1, startNs, span);
        return frame;
    }

    /** Reads a page into a new frame. Returns the frame, or 0 if another thread changed the entry first. */
    private long load(final int pageId, final long entry) {
        // A stack overflow during the read would leak a frame or a file descriptor, so check the stack first. A batch checks it once, when it starts.
        if (!batch.isOnThisThread()) {
            StackProbe.require(MISS_STACK_FRAMES, pageId);
        }
        if (!VirtualThreads.isCurrent()) {
            return readAndInstall(pageId, entry, null, true);
        }
        final long[] frame = new long[1];
        VirtualThreads.runPinned(() -> frame[0] = readAndInstall(pageId, entry, null, true));
        return frame[0];
    }

    /**
     * @param run is tried before the page's file; may be null.
     * @param isNeeded false to return 0 after a failed read, instead of retrying it and reporting damage.
     */
    private long readAndInstall(final int pageId, final long entry, final PageRun run, final boolean isNeeded) {
        final long frame = acquire(pageId, entry);
        boolean isInstalled = false;
        try {
            final boolean isRead = run != null && run.tryDecode(locations, pageId, frame, pool.pageSize) ||
                (isNeeded ? read(pageId, entry, frame) : locations.tryRead(pageId, frame));
            isInstalled = isRead && replace(pageId, entry, frame | (isSpilled(entry) ? entry & ~ADDRESS : CLEAN));
            if (isInstalled && isSpilled(entry)) {
                spill.release(entry);
            }
            return isInstalled ? frame : 0;
        } finally {
            if (!isInstalled) {
                pool.releaseUnused(frame);
            }
        }
    }

    /** Reads and verifies a page at {@code address}. Returns false if the read failed because the entry changed concurrently. */
    private boolean read(final int pageId, final long entry, final long address) {
        if (isSpilled(entry)) {
            return spill.read(pageId, entry, address);
        }
        return locations.tryRead(pageId, address) || locations.retryRead(pageId, address, () -> entry(pageId) == entry);
    }

    private long acquire(final int pageId, final long entry) {
        return isSpilled(entry) || wasRecentlyEvicted(entry) ? pool.acquire() : pool.acquireOnProbation(this, pageId);
    }

    /**
     * Returns true if the page was evicted from the probation queue so recently that a cache without that queue would still hold it. The sequence
     * number of an absent entry gives the time of its eviction.
     */
    private boolean wasRecentlyEvicted(final long entry) {
        return (entry & TRIED) != 0 && sequence.get() - ((entry & Long.MAX_VALUE) >>> SEQUENCE_SHIFT) < pool.capacityFrames();
    }

    @Override
    public long addressIfCached(final int pageId) {
        final long entry = entry(pageId);
        return hasFrame(entry) ? entry & ADDRESS : 0;
    }

    @Override
    public void prefetch(final int pageId) {
        locations.prefetch(pageId);
    }

    @Override
    public void copyTo(final int pageId, final long address) {
        while (true) {
            final long entry;
            final int guard = enter();
            try {
                entry = entry(pageId);
                if (!PageEntry.isOnDisk(entry) && !isSpilled(entry)) {
                    UnsafeApi.copyMemory(entry > 0 ? entry & ADDRESS : zeroFrame, address, pool.pageSize);
                    return;
                }
            } finally {
                exit(guard);
            }
            if (read(pageId, entry, address)) {
                return;
            }
        }
    }

    @Override
    public void countChange() {
        modifyCount.lazySet(modifyCount.getPlain() + 1);
        pool.onChanged();
    }

    @Override
    public void claim(final int pageId) {
        for (long entry = entry(pageId); entry > 0; entry = entry(pageId)) {
            if (changeState(pageId, entry, DIRTY | REFERENCED)) {
                return;
            }
        }
        // No compare-and-set is needed, because no other thread updates the entry of a page without content.
        ENTRY.setVolatile(table[pageId >>> EXTENT_SHIFT], pageId & EXTENT_MASK, pool.acquire() | DIRTY | REFERENCED);
        count(DIRTY, 1);
    }

    @Override
    public void modify(final int pageId) {
        long entry = entry(pageId);
        while (!hasFrame(entry) || !changeState(pageId, entry, DIRTY | REFERENCED)) {
            if (address(pageId) == zeroFrame) {
                throw new IllegalStateException("page " + pageId + " is free, or its arena is closed");
            }
            entry = entry(pageId);
        }
    }

    @Override
    public void retire(final int pageId) {
        long entry = entry(pageId);
        while (entry > 0 && !changeState(pageId, entry, RETIRED | entry & WRITTEN | ((entry & STATE) == DIRTY ? RETAINED : CLEAN))) {
            entry = entry(pageId);
        }
    }

    @Override
    public void free(final int pageId) {
        long entry = entry(pageId);
        while (!(entry > 0 ? changeState(pageId, entry, IDLE) : (entry & VOID) != 0 || replace(pageId, entry, absentEntry(VOID)))) {
            entry = entry(pageId);
        }
        freeCount.lazySet(freeCount.getPlain() + 1);
    }

    @Override
    public void awaitFrames() {
        if (pool.throttle.isEngaged() && !batch.isOnThisThread()) {
            awaitThrottle();
        }
    }

    private void awaitThrottle() {
        final Span span = pool.readSpans.begin();
        pool.throttle.await();
        if (span != null) {
            if (span.end()) {
                span.commit("waited for a free frame");
            }
            pool.readSpans.release(span);
        }
    }

    @Override
    public int[] abandonedGuards() {
        return pool.grace.abandoned();
    }

    @Override
    public int enter() {
        return batch.enter();
    }

    @Override
    public void exit(final int guard) {
        batch.exit(guard);
    }

    @Override
    public void beginBatch() {
        batch.begin();
    }

    @Override
    public void endBatch() {
        batch.end();
    }

    @Override
    public void close() {
        isClosed = true;
        warmer.end();
        chains.close();
        pool.unregister(this);
        locations.close();
    }

    /** Initializes this empty arena with the live pages of a chain, which all start out on disk. Runs on the store's thread. */
    public void onRestored(final SnapshotChain chain) {
        // Plain writes suffice, because no other thread can see the arena yet.
        final long onDisk = absentEntry(0);
        for (int first = 0, word = 0; word < PageBitmap.wordCount(chain.live().pageCount()); first += Long.SIZE, word++) {
            fill(table[first >>> EXTENT_SHIFT], first & EXTENT_MASK, chain.live().word(word), onDisk);
        }
        locations.restore(chain);
        warmer.begin(chain.live().pageCount());
    }

    private static void fill(final long[] extent, final int offset, final long chosen, final long entry) {
        for (int i = 0; i < Long.SIZE; i++) {
            if ((chosen >>> i & 1) != 0) {
                extent[offset + i] = entry;
            }
        }
    }

    /** Copies a restored, already verified page into the cache. Thread-safe. */
    public void preload(final int pageId, final long bytes) {
        final long entry = entry(pageId);
        if (PageEntry.isOnDisk(entry)) {
            final long frame = acquire(pageId, entry);
            UnsafeApi.copyMemory(bytes, frame, pool.pageSize);
            if (!replace(pageId, entry, frame | CLEAN)) {
                pool.releaseUnused(frame);
            }
        }
    }

    /**
     * Flags a page that a snapshot has written and still pins. The page's next modification clears the flag. Runs on the store's thread.
     *
     * <p>This also clears the reference bit, which the CLOCK hand skips in dirty pages. Otherwise the hand would find no victim after a snapshot of a
     * load, and would clear all bits and evict at once, including the pages that readers use.
     */
    public void onWritten(final int pageId) {
        long entry = entry(pageId);
        while (entry > 0 && (entry & STATE) != CLEAN && !replace(pageId, entry, entry & ~REFERENCED | WRITTEN)) {
            entry = entry(pageId);
        }
    }

    /**
     * Records the page locations of a newly published snapshot, and marks clean the pages that have not changed since they were written. Runs on the
     * store's thread.
     */
    public void onPublished(final SnapshotChain chain) {
        locations.attach(chain, false, this::markClean);
        unpublished.set(0);
        closeUnneededFiles();
    }

    /**
     * Makes a page evictable once it is in the fsynced part of a snapshot that is still being written. Runs on the store's thread.
     *
     * @param includesLive false to do that only for an old page version.
     */
    public void onSynced(final int pageId, final UnpublishedFile file, final long place, final int checksum, final boolean includesLive) {
        final long entry = entry(pageId);
        final long state = includesLive && (entry & STATE) == DIRTY ? DIRTY : RETAINED;
        if (entry > 0 && (entry & (STATE | WRITTEN)) == (state | WRITTEN)) {
            unpublished.getAndAdd(state == DIRTY ? 1 : 0);
            locations.locateUnpublished(pageId, file, place, checksum);
            markClean(pageId);
        }
    }

    /** Evicts the old page versions that are on disk and match {@code isChosen}, even if the cache has room. Runs on the store's thread. */
    public void evictRetired(final IntPredicate isChosen) {
        for (int extent = 0; extent < pageCount >>> EXTENT_SHIFT; extent++) {
            final int first = extent << EXTENT_SHIFT;
            pool.unmap(unmapped -> {
                for (int pageId = first; pageId < first + EXTENT_PAGES; pageId++) {
                    final long entry = entry(pageId);
                    if (entry > 0 && (entry & (STATE | RETIRED)) == (CLEAN | RETIRED) && isChosen.test(pageId) && replace(
                        pageId, entry, absentEntry(0))) {
                        onUnmapped(entry, unmapped);
                    }
                }
            });
        }
    }

    /**
     * Points the pages that are in published snapshot files at their copies in {@code chain}, and closes the files that are no longer needed. The
     * chain must be a compacted copy of the snapshot that this arena last published or was restored from. Runs on the store's thread.
     */
    public void onCompacted(final SnapshotChain chain) {
        locations.attach(chain, true, pageId -> { });
        closeUnneededFiles();
    }

    /** Closes the files that no page needs any more. Runs on the store's thread. */
    void closeUnneededFiles() {
        locations.retainIf(pageId -> {
            final long entry = entry(pageId);
            return entry > 0 ? (entry & STATE) == CLEAN : PageEntry.isOnDisk(entry);
        });
    }

    private void markClean(final int pageId) {
        long entry = entry(pageId);
        while (entry > 0 && (entry & WRITTEN) != 0 && !changeState(pageId, entry, CLEAN | entry & (REFERENCED | RETIRED))) {
            entry = entry(pageId);
        }
    }

    @Override
    public int warm() {
        final int work = warmer.doWork();
        return work == 0 && locations.expandNextExtents() ? 1 : work;
    }

    public FilePrefetch filePrefetch() {
        return filePrefetch;
    }

    @Override
    public boolean tryClaimFilePrefetch() {
        return filePrefetch.tryClaim();
    }

    @Override
    public void prefetchFiles(final long freeBytes, final BooleanSupplier isCancelled) {
        filePrefetch.run(freeBytes, isCancelled);
    }

    /** Loads a page from a buffered run, or from its file if the run does not hold it intact. Returns false if the page is not on disk. */
    boolean loadFrom(final int pageId, final PageRun run) {
        final long entry = entry(pageId);
        if (PageEntry.isOnDisk(entry)) {
            readAndInstall(pageId, entry, run, true);
        }
        return PageEntry.isOnDisk(entry);
    }

    @Override
    public int loadChain(final int pageId, final int below, final int above, final LongToIntFunction successor) {
        if (!batch.isOnThisThread()) {
            StackProbe.require(MISS_STACK_FRAMES + 1, pageId);
        }
        return chains.load(pageId, below, above, successor);
    }

    @Override
    public boolean tryLoad(final int pageId) {
        return tryLoad(pageId, null);
    }

    boolean tryLoad(final int pageId, final PageRun run) {
        final long entry = entry(pageId);
        return PageEntry.isOnDisk(entry) && readAndInstall(pageId, entry, run, false) != 0;
    }

    boolean isOnDisk(final int pageId) {
        return PageEntry.isOnDisk(entry(pageId));
    }

    int pageCount() {
        return pageCount;
    }

    /**
     * Applies the CLOCK algorithm to one page: clears its reference bit if set, and otherwise evicts it unless it is dirty. The caller holds one
     * of the pool's locks.
     */
    void visit(final int pageId, final boolean isIdleOnly, final LongArrayList unmapped) {
        final long entry = entry(pageId);
        final long state = entry & STATE;
        final boolean mustStay = state != IDLE && (isIdleOnly || state != CLEAN);
        if (entry < 0 || mustStay) {
            return;
        }
        if (state == CLEAN && (entry & REFERENCED) != 0) {
            replace(pageId, entry, entry & ~REFERENCED);
        } else if (replace(pageId, entry, absentEntry(state == IDLE ? VOID : 0))) {
            onUnmapped(entry, unmapped);
        }
    }

    /** Evicts a clean page that has reached the end of the probation queue. The caller holds the pool's lock. */
    void evictFromProbation(final int pageId, final LongArrayList unmapped) {
        final long entry = entry(pageId);
        if (entry > 0 && (entry & STATE) == CLEAN && replace(pageId, entry, absentEntry(TRIED))) {
            onUnmapped(entry, unmapped);
        }
    }

    /**
     * Moves a clean page to another frame, by evicting it and then installing a copy of the old frame. The caller holds the pool's lock, so the old
     * frame cannot be reused during the copy.
     *
     * @return true if the page now uses the new frame.
     */
    boolean move(final int pageId, final long frame, final LongArrayList unmapped) {
        final long entry = entry(pageId);
        final long absent = absentEntry(0);
        if (entry < 0 || (entry & (STATE | RETIRED)) != CLEAN || !replace(pageId, entry, absent)) {
            return false;
        }

        onUnmapped(entry, unmapped);
        UnsafeApi.copyMemory(entry & ADDRESS, frame, pool.pageSize);
        return replace(pageId, absent, frame | entry & ~ADDRESS);
    }

    private void onUnmapped(final long entry, final LongArrayList unmapped) {
        onRemoved(entry);
        if (hasFrame(entry)) {
            unmapped.addLong(entry & ADDRESS);
        }
    }

    private void onRemoved(final long entry) {
        count(entry & STATE, -1);
        if ((entry & RETIRED) != 0) {
            retired.getAndDecrement();
        }
        if (isSpilled(entry)) {
            spill.release(entry);
        }
    }

    /** Removes every page from the table and collects the frames. The caller holds the pool's lock. */
    void unmapAll(final LongArrayList unmapped) {
        final long gone = absentEntry(VOID);
        for (int pageId = 0; pageId < pageCount; pageId++) {
            final long entry = (long)ENTRY.getAndSet(table[pageId >>> EXTENT_SHIFT], pageId & EXTENT_MASK, gone);
            if (entry > 0) {
                onUnmapped(entry, unmapped);
            }
        }
    }

    private boolean changeState(final int pageId, final long entry, final long flags) {
        if (isSpilled(entry) && !PageEntry.isUnsaved(flags)) {
            return tryDropSpilled(pageId, entry, (flags & STATE) == IDLE ? VOID : 0);
        }
        if (!replace(pageId, entry, entry & ADDRESS | flags)) {
            return false;
        }
        if ((entry & STATE) != (flags & STATE)) {
            count(entry & STATE, -1);
            count(flags & STATE, 1);
        }
        if (((entry ^ flags) & RETIRED) != 0) {
            retired.getAndAdd((flags & RETIRED) != 0 ? 1 : -1);
        }
        return true;
    }

    private boolean tryDropSpilled(final int pageId, final long entry, final long absentFlags) {
        final boolean isDropped = replace(pageId, entry, absentEntry(absentFlags));
        if (isDropped) {
            onRemoved(entry);
        }
        return isDropped;
    }

    private void count(final long state, final int delta) {
        if (state == DIRTY) {
            dirty.getAndAdd(delta);
            pool.dirty.getAndAdd(delta);
        } else if (state == RETAINED) {
            pool.retained.getAndAdd(delta);
        } else if (state == IDLE) {
            pool.idle.getAndAdd(delta);
        }
    }

    private long absentEntry(final long flags) {
        return Long.MIN_VALUE | sequence.incrementAndGet() << SEQUENCE_SHIFT | flags;
    }

    /** Returns a page's table entry. An id that was never allocated reads as empty, because a reader that has lost its pin may ask for any id. */
    long entry(final int pageId) {
        final long[][] extents = table;
        final int index = pageId >>> EXTENT_SHIFT;
        final long[] extent = index < extents.length ? extents[index] : null;
        return extent == null ? Long.MIN_VALUE | VOID : UnsafeApi.getLongVolatile(extent, offset(pageId));
    }

    boolean replace(final int pageId, final long expected, final long entry) {
        return UnsafeApi.compareAndSetLong(Objects.requireNonNull(table[pageId >>> EXTENT_SHIFT]), offset(pageId), expected, entry);
    }

    /**
     * Returns an entry's offset for Unsafe. Hot paths avoid the VarHandle, which is slow until C2 has compiled it and makes every caller expensive to
     * compile.
     */
    private static long offset(final int pageId) {
        return ENTRIES_OFFSET + (long)(pageId & EXTENT_MASK) * Long.BYTES;
    }
}

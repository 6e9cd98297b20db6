package io.cairn.snapshot.cache;

import io.cairn.fsm.page.ExtentSource;
import io.cairn.fsm.page.PageStateException;
import io.cairn.memory.SpillSpace;
import io.cairn.telemetry.LatencyHistogram;
import io.cairn.telemetry.Operation;
import io.cairn.telemetry.Span;
import io.cairn.telemetry.SpanPool;
import org.agrona.UnsafeApi;
import org.agrona.collections.LongArrayList;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/**
 * The frames of a page cache, shared by any number of arenas. A frame holds one page.
 *
 * <pre>
 *   free ──acquire──► mapped ──evict──► unmapped ──► waiting for a grace period ──► free ──unused for long──► returned to the system
 * </pre>
 *
 * <p>The pool releases the frames with the highest addresses, after moving clean pages out of them. Releasing free frames at arbitrary addresses
 * would split every huge page of the cache.
 *
 * <p>An operation that has started never waits for a frame. If none can be evicted or reused yet, the pool exceeds its capacity and releases the
 * excess later. The {@link MissThrottle} delays new operations before that happens.
 *
 * <p>Thread-safe. The pool's lock, which every miss takes, is never held during I/O. Nor is it held while the CLOCK hand looks for pages to evict:
 * one thread does that under {@link #handLock}, which is always taken first. It removes pages from their tables by compare-and-set, and then hands
 * their frames to the pool, so their grace period begins after the removal, as it must. Meanwhile other misses use up to half of the reserve, and
 * then wait for the hand, so a descheduled thread cannot make the cache grow.
 *
 * <p>In a {@link FrameBudget}, the threads of other pools change the capacity, and {@link #trim} this pool.
 */
public final class FramePool {
    private static final int RESERVE_FRAMES_MAX = 8192;
    private static final int BATCH_FRAMES_MAX = 128;
    /** The maximum number of page table entries that the CLOCK hand scans in one call. */
    private static final int HAND_STEPS_MAX = 16_384;
    private static final int RETURN_FRAMES_MAX = 512;
    private static final int TRIM_SWEEPS_MAX = 8;
    private static final int PREFAULT_FRAMES_MAX = 512;
    private static final int AHEAD_BYTES_MAX = 8 << 20;
    private static final int AHEAD_SHARE = 16;
    /** Memory that stays unused for this long is released to the operating system. */
    private static final long SPARE_WINDOW_NS = TimeUnit.SECONDS.toNanos(8);

    final int pageSize;
    final GracePeriods grace = new GracePeriods();
    final MissThrottle throttle = new MissThrottle(grace, this::tryReclaim, MissThrottle.STALL_NS);
    /** These three counters track the pages in the states DIRTY, RETAINED and IDLE of {@link CachedPages}. */
    final AtomicLong dirty = new AtomicLong();
    final AtomicLong retained = new AtomicLong();
    final AtomicLong idle = new AtomicLong();
    /** How many of those pages are spilled, and so have no frame, and how often one was about to be. */
    final AtomicLong spilled = new AtomicLong();
    final AtomicLong spillCount = new AtomicLong();
    final LongAdder misses = new LongAdder();
    final LatencyHistogram missTimes = new LatencyHistogram();
    final SpanPool readSpans = new SpanPool(Operation.PAGE_READ);
    final AtomicLong batchedGuards = new AtomicLong();
    /** The page ids of the arenas. */
    final AtomicLong tablePages = new AtomicLong();
    /** Null if pages are never spilled. */
    volatile SpillSpace spillSpace;
    /** With more {@link #unevictableFrames} than this, new reads wait for the writer's next check, since they could bring spilled pages back. */
    volatile long awaitSpillAbove = Long.MAX_VALUE;

    private final FrameMemory memory;
    /** Guards the hand's position and {@link #swept}. */
    private final Object handLock = new Object();
    /** The frames that the hand has unmapped, and that still count as {@link #mapped}. */
    private final LongArrayList swept = new LongArrayList(RETURN_FRAMES_MAX, LongArrayList.DEFAULT_NULL_VALUE);
    private volatile boolean isEvicting;
    /** Changed under both locks, so either is enough to read it. */
    private final List<CachedPages> arenas = new ArrayList<>();
    private final FreeFrames free = new FreeFrames();
    private LongArrayList unmapped = new LongArrayList();
    private LongArrayList awaitingGrace = new LongArrayList();
    private Probation probation = Probation.NONE;
    private long zeroFrame;
    private int handArena;
    private int handPage;
    /** The arena and page id at which the pass that empties the highest frames continues. */
    private int packArena;
    private int packPage;
    private boolean hasWindow;
    private long windowStartNs;
    private long spareFramesMin;
    private long surplusFrames;
    private volatile long capacity;
    private volatile long reserve;
    /** Null outside a budget. */
    private volatile CacheShare share;
    private volatile boolean hasArenas;
    /** These two are changed under the lock. The budget reads them without it, and tolerates old values. */
    private long mapped;
    private long taken;
    /** Not guarded. If several writers lose a count, the budget only looks later. */
    private long changed;
    private volatile long resident;
    private long evictions;
    private long probationEvictions;

    public FramePool(final ExtentSource source, final int extentBytes, final int pageSize, final long capacityBytes, final boolean hugePages) {
        memory = new FrameMemory(source, extentBytes, pageSize, hugePages);
        this.pageSize = pageSize;
        capacityBytes(capacityBytes);
    }

    public void capacityBytes(final long bytes) {
        final long frames = Math.max(8, bytes / pageSize);
        if (frames != capacity) {
            reserve = Math.max(2, Math.min(frames / 16, RESERVE_FRAMES_MAX));
            capacity = frames;
        }
    }

    /** Returns the pool's part of the budget, which sets the capacity from now on. A pool never changes its budget. */
    public synchronized CacheShare shareOf(final FrameBudget budget) {
        if (share == null) {
            share = new CacheShare(this, budget);
        }
        return share;
    }

    boolean hasArenas() {
        return hasArenas;
    }

    long mappedFrames() {
        return mapped;
    }

    /** Returns how many frames have been taken or changed. */
    long takenFrames() {
        return taken + changed;
    }

    /** A change needs room for a dirty page, so it counts like a frame that is taken. The caller holds no pool's lock. */
    void onChanged() {
        changed++;
        rebalanceIfDue();
    }

    private void rebalanceIfDue() {
        final CacheShare own = share;
        if (own != null && own.isRebalanceDue(takenFrames())) {
            own.budget.rebalance(own);
        }
    }

    long excessFrames() {
        return resident - capacity;
    }

    /** Counts page ids that an arena has added or given up. */
    void addTablePages(final long pages) {
        tablePages.getAndAdd(pages);
        if (share != null) {
            share.budget.tablePages.getAndAdd(pages);
        }
    }

    /** Returns true if dirty pages fill more than three eighths of the capacity. */
    public boolean needsSnapshot() {
        return dirtyBytes() > capacityBytes() / 8 * 3;
    }

    public long capacityBytes() {
        return capacity * pageSize;
    }

    long capacityFrames() {
        return capacity;
    }

    /** Returns how much memory the pool has taken from the operating system. */
    public long residentBytes() {
        return resident * pageSize;
    }

    /** Returns how many bytes of pages can be loaded without evicting any, here or in another pool of the budget. */
    public long availableBytes() {
        final long unusedBytes = share == null || share.ownBytes != 0 ? Long.MAX_VALUE : share.budget.unusedBytes(this);
        synchronized (this) {
            return Math.max(0, Math.min(capacity - reserve - mapped, unusedBytes / pageSize + free.size())) * pageSize;
        }
    }

    public long dirtyBytes() {
        return dirty.get() * pageSize;
    }

    public long retainedBytes() {
        return retained.get() * pageSize;
    }

    public long spilledBytes() {
        return spilled.get() * pageSize;
    }

    public void spillTo(final SpillSpace space) {
        spillSpace = space;
    }

    long unevictableFrames() {
        return dirty.get() + retained.get() - spilled.get();
    }

    /** Takes back the frame of a page that has just been spilled. */
    synchronized void onSpilled(final long frame) {
        spilled.getAndIncrement();
        mapped--;
        unmapped.addLong(frame);
    }

    /** Records a read of {@code pages} pages that an operation waited for. The span is from {@link #readSpans}, and may be null. */
    void onMissed(final int firstPageId, final int pages, final long startNs, final Span span) {
        if (pages > 0) {
            misses.add(pages);
            missTimes.record(System.nanoTime() - startNs, 1);
        }
        if (span != null) {
            if (span.end()) {
                span.commit("page " + firstPageId);
            }
            readSpans.release(span);
        }
    }

    public long missCount() {
        return misses.sum();
    }

    public long guardCount() {
        return grace.enteredCount() + batchedGuards.get();
    }

    public synchronized long evictionCount() {
        return evictions;
    }

    /** Returns how many of the evicted pages left through the {@link Probation} queue. */
    public synchronized long probationEvictionCount() {
        return probationEvictions;
    }

    /** Adds an arena to the pool, and returns a shared frame of zeros that must never be written. */
    long register(final CachedPages arena) {
        final long frame;
        synchronized (handLock) {
            frame = add(arena);
        }
        updateBudget();
        return frame;
    }

    private void updateBudget() {
        if (share != null) {
            share.budget.update(share);
        }
    }

    private synchronized long add(final CachedPages arena) {
        if (zeroFrame == 0) {
            zeroFrame = memory.take();
            if (zeroFrame == 0) {
                throw noMemory();
            }
        }
        arenas.add(arena);
        hasArenas = true;
        return zeroFrame;
    }

    /** Reclaims all frames of a closing arena. Closing the last arena releases all memory to the operating system. */
    void unregister(final CachedPages arena) {
        synchronized (handLock) {
            remove(arena);
        }
        updateBudget();
    }

    private synchronized void remove(final CachedPages arena) {
        unmap(arena::unmapAll);
        addTablePages(arenas.remove(arena) ? -arena.pageCount() : 0);
        hasArenas = !arenas.isEmpty();
        handPage = 0;
        probation = Probation.NONE;
        if (arenas.isEmpty()) {
            releaseAll();
        }
    }

    private void releaseAll() {
        memory.clear();
        resident -= free.size();
        memory.release(free.takeHighFirst(free.size()));
    }

    /** Runs {@code removal} under the pool's lock. It must add each frame that it removes from a page table to the given list. */
    synchronized void unmap(final Consumer<LongArrayList> removal) {
        final int before = unmapped.size();
        removal.accept(unmapped);
        mapped -= unmapped.size() - before;
        advance();
    }

    /** Returns an uninitialized frame and counts it as mapped. */
    long acquire() {
        return acquireOnProbation(null, 0);
    }

    /**
     * Like {@link #acquire}, for a page that was not used recently. If the cache is full, that page will be among the first to be evicted.
     *
     * @param arena null for no probation.
     */
    long acquireOnProbation(final CachedPages arena, final int pageId) {
        rebalanceIfDue();
        synchronized (this) {
            if (mapped < capacity - (isEvicting ? reserve / 2 : reserve)) {
                return take(arena, pageId);
            }
        }
        evictIfFull(1);
        return take(arena, pageId);
    }

    private synchronized long take(final CachedPages arena, final int pageId) {
        if ((free.size() == 0 || isShortOfFrames()) && !tryReclaim()) {
            throttle.engage();
        }
        final long frame = free.size() == 0 ? grow() : free.takeLowFirst();
        mapped++;
        taken++;
        if (arena != null && mapped > capacity - reserve - BATCH_FRAMES_MAX) {
            probation = probation.fittedTo((int)reserve);
            probation.add(arena, pageId);
        }
        return frame;
    }

    /** Takes back an acquired frame that was never installed in a page table. */
    synchronized void releaseUnused(final long frame) {
        mapped--;
        free.add(frame);
    }

    /** Frees the frames whose grace period has ended. Returns false if the pool is still short of frames. */
    private synchronized boolean tryReclaim() {
        advance();
        return !isShortOfFrames();
    }

    /**
     * Returns true if frames waiting for a grace period take up most of the reserve. The rest of the reserve is kept for operations that have already
     * started.
     */
    private boolean isShortOfFrames() {
        final int pending = awaitingGrace.size() + unmapped.size();
        final boolean isSpillDue = spilled.get() > 0 && unevictableFrames() > awaitSpillAbove;
        return isSpillDue || pending > BATCH_FRAMES_MAX && mapped + pending > capacity - reserve / 4;
    }

    /**
     * Does a bounded amount of background work: evicts down to the capacity, pre-faults memory for new pages, and releases unused memory.
     *
     * @return the amount of work done.
     */
    public int doWork(final long nowNs) {
        return prefault(1) + shrink(nowNs);
    }

    /** Pre-faults a whole huge page if one is due. Threads that fill the cache together then each fault in different ones. */
    void prefaultHugePage() {
        prefault(PREFAULT_FRAMES_MAX);
    }

    private long framesAhead() {
        return memory.usesHugePages() ? Math.min(AHEAD_BYTES_MAX / pageSize, mapped / AHEAD_SHARE) : 0;
    }

    /**
     * Touches new frames in the background and outside the lock. The first store to a huge page can take milliseconds, and no write should wait for
     * it.
     */
    private int prefault(final int countMin) {
        final long[] frames;
        synchronized (this) {
            final long count = Math.min(PREFAULT_FRAMES_MAX, Math.min(framesAhead() - spareFrames(), capacity - reserve - resident));
            if (count < countMin || arenas.isEmpty()) {
                return 0;
            }
            frames = allocateFrames((int)count);
        }
        // Start with the highest frame. Another thread may still be faulting in the huge page of the lowest, and both would zero it.
        for (int i = frames.length - 1; i >= 0; i--) {
            UnsafeApi.putByte(frames[i], (byte)0);
        }
        synchronized (this) {
            for (final long frame : frames) {
                free.add(frame);
            }
            if (arenas.isEmpty()) {
                releaseAll();
            }
        }
        return frames.length;
    }

    /** Takes frames from the operating system; fewer than {@code count} if it has no more memory. */
    private long[] allocateFrames(final int count) {
        final long[] frames = new long[count];
        for (int i = 0; i < count; i++) {
            frames[i] = memory.take();
            if (frames[i] == 0) {
                return Arrays.copyOf(frames, i);
            }
            resident++;
        }
        return frames;
    }

    /** Returns the number of resident frames that hold no live page. */
    private long spareFrames() {
        return idle.get() + resident - mapped;
    }

    private int shrink(final long nowNs) {
        final int evicted = evictIfFull(0);
        final int packed = updateSurplus(nowNs) ? pack() : 0;
        final int released = releaseDue();
        return released > 0 ? released : evicted + packed;
    }

    /**
     * Evicts and releases a bounded number of the frames beyond the capacity, and returns how many it released. Unlike {@link #doWork} it needs no
     * thread of the pool's owner.
     */
    int trim() {
        synchronized (handLock) {
            for (int i = 0, wanted = framesToTrim(); i < TRIM_SWEEPS_MAX && wanted > 0; i++, wanted = framesToTrim()) {
                sweep(wanted, false);
            }
        }
        tryReclaim();
        return releaseDue();
    }

    private synchronized int framesToTrim() {
        final long keptFrames = Math.max(capacity - reserve, unevictableFrames() + capacity / 8);
        return (int)Math.min(mapped - keptFrames, RETURN_FRAMES_MAX - (resident - mapped));
    }

    synchronized boolean hasFramesInGrace() {
        return awaitingGrace.size() + unmapped.size() > 0;
    }

    /** Releases some of the free frames that are surplus or beyond the capacity, and returns their number. */
    private int releaseDue() {
        final long[] frames;
        synchronized (this) {
            final long due = Math.max(Math.min(surplusFrames, free.highCount()), Math.min(resident - capacity, free.size()));
            if (due <= 0) {
                return 0;
            }

            frames = free.takeHighFirst((int)Math.min(due, RETURN_FRAMES_MAX));
            surplusFrames = Math.max(0, surplusFrames - frames.length);
            spareFramesMin = Math.max(0, spareFramesMin - frames.length);
            resident -= frames.length;
        }
        memory.release(frames);
        return frames.length;
    }

    /** Updates the surplus, which is the number of frames that stayed unused throughout the last time window. Returns true if there is one. */
    private synchronized boolean updateSurplus(final long nowNs) {
        advance();
        final long spare = Math.max(0, spareFrames() - framesAhead() - Math.min(reserve, BATCH_FRAMES_MAX));
        spareFramesMin = Math.min(spareFramesMin, spare);
        surplusFrames = Math.min(surplusFrames, spare);
        if (!hasWindow || nowNs - windowStartNs >= SPARE_WINDOW_NS) {
            hasWindow = true;
            windowStartNs = nowNs;
            surplusFrames = spareFramesMin;
            spareFramesMin = spare;
            free.divideAt(surplusFrames == 0 ? FreeFrames.UNDIVIDED : memory.startOfHighest(surplusFrames));
            packArena = 0;
            packPage = 0;
        }
        return surplusFrames > 0;
    }

    /**
     * Performs one step of emptying the highest frames. Frames with dirty pages are skipped until a later window. Returns 0 if nothing is left to do.
     */
    private int pack() {
        synchronized (this) {
            final boolean isSweeping = surplusFrames > free.size() && idle.get() > 0 && unmapped.isEmpty();
            if (!isSweeping) {
                if (packArena >= arenas.size() || !unmapped.isEmpty()) {
                    return 0;
                }
                moveDown();
                advance();
                return 1;
            }
        }
        synchronized (handLock) {
            sweep(RETURN_FRAMES_MAX, true);
        }
        tryReclaim();
        return 1;
    }

    private void moveDown() {
        final CachedPages arena = arenas.get(packArena);
        final int end = (int)Math.min(arena.pageCount(), (long)packPage + HAND_STEPS_MAX);
        for (; packPage < end && unmapped.size() < BATCH_FRAMES_MAX; packPage++) {
            if (arena.addressIfCached(packPage) >= free.limit()) {
                final int before = unmapped.size();
                arena.visit(packPage, true, unmapped);
                if (unmapped.size() == before && free.lowCount() > 0) {
                    final long frame = free.takeLowFirst();
                    if (arena.move(packPage, frame, unmapped)) {
                        mapped++;
                    } else {
                        free.add(frame);
                    }
                }
                mapped -= unmapped.size() - before;
            }
        }
        if (packPage >= arena.pageCount()) {
            packArena++;
            packPage = 0;
        }
    }

    /**
     * Evicts pages from the probation queue first, then by the CLOCK algorithm. Clean pages keep at least an eighth of the capacity, or every lookup
     * would have to read branch pages from disk.
     *
     * @param needed the number of frames that the caller is about to take.
     */
    private int evictIfFull(final int needed) {
        synchronized (handLock) {
            final int wanted;
            final int tried;
            synchronized (this) {
                if (mapped + needed <= capacity - reserve || mapped - unevictableFrames() <= capacity / 8) {
                    return 0;
                }
                wanted = (int)Math.max(1, Math.min(reserve / 4, BATCH_FRAMES_MAX));
                final int before = unmapped.size();
                probation.evict(unmapped, before + wanted);
                tried = unmapped.size() - before;
                mapped -= tried;
                evictions += tried;
                probationEvictions += tried;
            }
            return tried == wanted ? tried : tried + sweep(wanted - tried, false);
        }
    }

    /** Moves the hand until it has unmapped {@code wanted} frames, and returns their number. The caller holds only {@link #handLock}. */
    private int sweep(final int wanted, final boolean isIdleOnly) {
        isEvicting = true;
        try {
            for (int step = 0; step < HAND_STEPS_MAX && swept.size() < wanted && !arenas.isEmpty(); step++) {
                final CachedPages arena = arenas.get(handArena < arenas.size() ? handArena : 0);
                if (handPage < arena.pageCount()) {
                    arena.visit(handPage++, isIdleOnly, swept);
                } else {
                    handArena = (handArena + 1) % arenas.size();
                    handPage = 0;
                }
            }
            return takeSwept(isIdleOnly);
        } finally {
            isEvicting = false;
        }
    }

    private synchronized int takeSwept(final boolean isIdleOnly) {
        final int count = swept.size();
        // Grow first, so that a full heap cannot leave a frame in both lists.
        if (unmapped.capacity() < unmapped.size() + count) {
            unmapped.ensureCapacity(2 * (unmapped.size() + count));
        }
        for (int i = 0; i < count; i++) {
            unmapped.addLong(swept.getLong(i));
        }
        swept.clear();
        mapped -= count;
        evictions += isIdleOnly ? 0 : count;
        return count;
    }

    /** Frees the frames whose grace period has ended, and starts a new grace period for those unmapped since. */
    private void advance() {
        for (int round = 0; round < 2 && awaitingGrace.size() + unmapped.size() > 0 && grace.hasElapsed(); round++) {
            for (int i = 0; i < awaitingGrace.size(); i++) {
                free.add(awaitingGrace.getLong(i));
            }
            awaitingGrace.clear();
            if (!unmapped.isEmpty()) {
                final LongArrayList emptied = awaitingGrace;
                awaitingGrace = unmapped;
                unmapped = emptied;
                grace.begin();
            }
        }
    }

    private long grow() {
        final long frame = memory.take();
        if (frame == 0) {
            throw noMemory();
        }
        resident++;
        return frame;
    }

    private PageStateException noMemory() {
        return new PageStateException("the system refused memory for the page cache at " + (resident * pageSize >> 20) + " of " +
            (capacity * pageSize >> 20) + " MiB: lower state.cache.size, or give the process more memory");
    }
}

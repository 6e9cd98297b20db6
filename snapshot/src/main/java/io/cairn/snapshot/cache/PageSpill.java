package io.cairn.snapshot.cache;

import io.cairn.memory.SpillSpace;
import io.cairn.wal.io.StorageException;

import static io.cairn.snapshot.cache.PageEntry.ADDRESS;

/**
 * Moves changed pages to a {@link SpillFile} when the process is about to run out of memory. Only the arena's writer does that, between two of its
 * operations, so no page is being changed. A page keeps its state, and any thread that needs it brings it back. See docs/decisions/page-cache.md.
 *
 * <p>A page leaves memory only after an fsync, stays dirty, and is read back against its checksum. If that fails, the state is rebuilt. Its frame is
 * reused after a grace period, so a tree then looks up again the addresses that it remembers from its last put. Recovery never needs the file,
 * because the log holds every change that no snapshot does.
 */
final class PageSpill {
    /** Pages are spilled, and the memory is checked, in steps of this size or of this share of a smaller cache. */
    private static final int STEP_BYTES = 1 << 20;
    private static final int STEP_SHARE = 8;
    /** Readers may bring this much back before they wait for the writer. */
    private static final int RETURNED_BYTES_MAX = 4 << 20;

    private final CachedPages pages;
    private final FramePool pool;
    private final SpillFile file;
    private final SpillCompaction compaction;
    private final int[] pageIds;
    private final int[] slots;
    private final int[] checksums;

    private long framesAtLastCheck;
    private int hand;

    PageSpill(final CachedPages pages, final FramePool pool) {
        this.pages = pages;
        this.pool = pool;
        file = new SpillFile(pool.pageSize);
        pageIds = new int[(int)Math.min(STEP_BYTES / pool.pageSize, pool.capacityFrames() / STEP_SHARE)];
        slots = new int[pageIds.length];
        checksums = new int[pageIds.length];
        compaction = new SpillCompaction(pages, file, pool.pageSize, STEP_BYTES / pool.pageSize);
    }

    long fileBytes() {
        return file.lengthBytes();
    }

    boolean shrinkFile() {
        return compaction.doStep();
    }

    /** The writer calls this while it holds no page address. */
    void spillIfNeeded() {
        final long frames = pool.unevictableFrames();
        if (frames > pool.capacityFrames() && Math.abs(frames - framesAtLastCheck) >= pageIds.length && pool.spillSpace != null) {
            spill(pool.spillSpace);
        }
    }

    private void spill(final SpillSpace space) {
        long excess = pool.unevictableFrames() - Math.max(pool.capacityFrames(), space.memoryBytes() / pool.pageSize);
        final boolean isDue = excess > 0;
        try {
            if (isDue) {
                space.beginSpill();
            }
            while (excess > 0 && hasRoom(space) && spillStep(space)) {
                excess -= pageIds.length;
            }
        } catch (final StorageException | OutOfMemoryError ex) {
            // The pages stay in memory, which may still suffice. The next check tries again.
        }
        framesAtLastCheck = pool.unevictableFrames();
        pool.awaitSpillAbove = Math.max(pool.capacityFrames(), framesAtLastCheck) + RETURNED_BYTES_MAX / pool.pageSize;
        if (isDue) {
            space.endSpill(excess <= 0);
        }
    }

    private boolean hasRoom(final SpillSpace space) {
        return file.freeSlots() >= pageIds.length ||
            pool.spilled.get() < PageEntry.SLOTS_MAX / 2 && space.diskBytes() >= (long)pageIds.length * pool.pageSize;
    }

    /** Returns false if this arena has no page left to spill. */
    private boolean spillStep(final SpillSpace space) {
        int count = 0;
        boolean isSynced = false;
        // A snapshot may make a page clean, and so evictable, while it is written here.
        final int guard = pool.grace.enter(WriterBatch.threadId());
        try {
            for (int left = pages.pageCount(); left > 0 && count < pageIds.length; left--) {
                hand = hand + 1 < pages.pageCount() ? hand + 1 : 0;
                final long entry = pages.entry(hand);
                if (PageEntry.isSpillable(entry)) {
                    slots[count] = file.allocate(space, hand);
                    pageIds[count++] = hand;
                    checksums[count - 1] = file.write(slots[count - 1], entry & ADDRESS);
                }
            }
            if (count > 0) {
                // Reports a failed write while the pages still exist, and lets the kernel drop its copies.
                file.force();
                isSynced = true;
            }
        } finally {
            pool.grace.exit(guard);
            for (int i = 0; i < count; i++) {
                if (!isSynced || !tryUnmap(pageIds[i], slots[i], checksums[i])) {
                    file.free(slots[i]);
                }
            }
        }
        return isSynced;
    }

    private boolean tryUnmap(final int pageId, final int slot, final int checksum) {
        for (long entry = pages.entry(pageId); PageEntry.isSpillable(entry); entry = pages.entry(pageId)) {
            pool.spillCount.getAndIncrement();
            if (pages.replace(pageId, entry, PageEntry.spilled(entry, slot, checksum))) {
                pool.onSpilled(entry & ADDRESS);
                return true;
            }
        }
        return false;
    }

    /** Reads and verifies a spilled page. Returns false if that failed because the entry has changed. */
    boolean read(final int pageId, final long entry, final long address) {
        final long spillCount = pool.spillCount.get();
        if (pages.entry(pageId) != entry) {
            return false;
        }
        final String failure = file.read(PageEntry.slot(entry), PageEntry.checksum(entry), address);
        // An unchanged page that was brought back and spilled again can have the same entry.
        if (failure != null && pages.entry(pageId) == entry && spillCount == pool.spillCount.get()) {
            throw pages.locations().onSpillDamaged(pageId, failure);
        }
        return failure == null;
    }

    /** Call this after replacing a spilled page's entry by one of another kind. */
    void release(final long entry) {
        pool.spilled.getAndDecrement();
        file.free(PageEntry.slot(entry));
    }
}

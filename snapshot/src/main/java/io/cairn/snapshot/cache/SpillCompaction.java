package io.cairn.snapshot.cache;

import io.cairn.memory.NativeBlock;
import io.cairn.wal.io.StorageException;
import org.agrona.collections.IntArrayList;
import org.agrona.collections.LongArrayList;

/**
 * Gives the free slots of a {@link SpillFile} back to the file system: it moves the last pages into them and truncates the file. Unlike punching
 * holes, that works on every file system. Runs on the snapshot store's thread, beside the arena's writer and readers.
 *
 * <p>A page's entry changes only after its copy is fsynced, and only if nobody else has changed it. A read of the old slot then fails its checksum or
 * its compare-and-set, and is repeated.
 */
final class SpillCompaction {
    private final CachedPages pages;
    private final SpillFile file;
    private final int pageSize;
    private final int stepPages;
    /** For each page that this step copies: its entry before, and its new slot. */
    private final LongArrayList entries = new LongArrayList();
    private final IntArrayList targets = new IntArrayList();

    SpillCompaction(final CachedPages pages, final SpillFile file, final int pageSize, final int stepPages) {
        this.pages = pages;
        this.file = file;
        this.pageSize = pageSize;
        this.stepPages = stepPages;
    }

    /** Returns true if the file has become shorter. */
    boolean doStep() {
        final long lengthBytes = file.lengthBytes();
        try {
            moveLastPages();
            file.truncate();
        } catch (final StorageException ex) {
            // Every page is still readable, and the space may suffice. The next step tries again.
        }
        return file.lengthBytes() < lengthBytes;
    }

    private void moveLastPages() {
        boolean isSynced = false;
        try (NativeBlock buffer = new NativeBlock(pageSize)) {
            int slot = file.lastUsedBefore(PageEntry.SLOTS_MAX);
            while (slot != SpillFile.NO_SLOT && targets.size() < stepPages && tryCopy(slot, buffer.address())) {
                slot = file.lastUsedBefore(slot);
            }
            if (!targets.isEmpty()) {
                file.force();
                isSynced = true;
            }
        } finally {
            for (int i = 0; i < targets.size(); i++) {
                final boolean isMoved = isSynced && tryMove(entries.getLong(i), targets.getInt(i));
                file.free(isMoved ? PageEntry.slot(entries.getLong(i)) : targets.getInt(i));
            }
            entries.clear();
            targets.clear();
        }
    }

    /** Returns false if no earlier slot is free, or if this one is being written, was just freed or is damaged. Its next reader reports damage. */
    private boolean tryCopy(final int slot, final long address) {
        final int pageId = file.pageId(slot);
        final long entry = pages.entry(pageId);
        if (!PageEntry.isSpilled(entry) || PageEntry.slot(entry) != slot || file.read(slot, PageEntry.checksum(entry), address) != null) {
            return false;
        }
        final int target = file.allocateBefore(slot, pageId);
        if (target == SpillFile.NO_SLOT) {
            return false;
        }
        entries.addLong(entry);
        targets.addInt(target);
        file.write(target, address);
        return true;
    }

    private boolean tryMove(final long entry, final int target) {
        return pages.replace(file.pageId(target), entry, PageEntry.spilled(entry, target, PageEntry.checksum(entry)));
    }
}

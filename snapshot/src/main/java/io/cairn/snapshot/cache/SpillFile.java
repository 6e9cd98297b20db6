package io.cairn.snapshot.cache;

import io.cairn.memory.SpillSpace;
import io.cairn.snapshot.format.Checksums;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import org.agrona.CloseHelper;
import org.agrona.collections.IntArrayList;

import java.util.BitSet;

/**
 * An unlinked file with one page in each slot. It exists only while a slot is in use. Only the thread that has allocated a slot writes it; any thread
 * reads and frees.
 */
final class SpillFile {
    static final int NO_SLOT = -1;

    /** A device error may be transient. */
    private static final int READ_ATTEMPTS = 3;

    private final int pageSize;
    private final BitSet used = new BitSet();
    /** The id of the page in each used slot. */
    private final IntArrayList pageIds = new IntArrayList();
    private volatile StorageFile file;
    private volatile int slotCount;

    SpillFile(final int pageSize) {
        this.pageSize = pageSize;
    }

    synchronized int allocate(final SpillSpace space, final int pageId) {
        if (file == null) {
            file = space.createFile();
        }
        return use(used.nextClearBit(0), pageId);
    }

    /** Allocates a slot before {@code endSlot}, or returns {@link #NO_SLOT} if none is free. */
    synchronized int allocateBefore(final int endSlot, final int pageId) {
        final int slot = used.nextClearBit(0);
        return slot < endSlot && used.get(endSlot) ? use(slot, pageId) : NO_SLOT;
    }

    private int use(final int slot, final int pageId) {
        if (slot == pageIds.size()) {
            pageIds.addInt(pageId);
        } else {
            pageIds.setInt(slot, pageId);
        }
        used.set(slot);
        slotCount = Math.max(slotCount, slot + 1);
        return slot;
    }

    /** Returns the last used slot before {@code endSlot}, or {@link #NO_SLOT}. */
    synchronized int lastUsedBefore(final int endSlot) {
        return used.previousSetBit(endSlot - 1);
    }

    /** Returns the page for which a slot was last allocated. */
    synchronized int pageId(final int slot) {
        return pageIds.getInt(slot);
    }

    /** Cuts off the free slots at the end. */
    synchronized void truncate() {
        if (used.length() < slotCount) {
            file.truncate((long)used.length() * pageSize);
            slotCount = used.length();
        }
    }

    long lengthBytes() {
        return (long)slotCount * pageSize;
    }

    synchronized void free(final int slot) {
        used.clear(slot);
        if (used.isEmpty()) {
            CloseHelper.quietClose(file);
            file = null;
            slotCount = 0;
        }
    }

    /** Returns how many more pages the file takes without growing. */
    synchronized int freeSlots() {
        return slotCount - used.cardinality();
    }

    /** Returns the page's checksum. */
    int write(final int slot, final long address) {
        file.write((long)slot * pageSize, FrameBuffer.wrap(address, pageSize));
        return Checksums.of(address, pageSize);
    }

    void force() {
        file.force();
    }

    /** Returns an error message, or null on success. It also fails if the slot was freed meanwhile. */
    String read(final int slot, final int checksum, final long address) {
        final StorageFile current = file;
        String failure = "its checksum is wrong";
        for (int attempt = 0; attempt < READ_ATTEMPTS && current != null; attempt++) {
            try {
                final int length = current.read((long)slot * pageSize, FrameBuffer.wrap(address, pageSize));
                if (length == pageSize && Checksums.of(address, pageSize) == checksum) {
                    return null;
                }
            } catch (final StorageException ex) {
                failure = ex.getMessage();
            }
        }
        return failure;
    }
}

package io.cairn.snapshot.cache;

import io.cairn.memory.SpillSpace;
import io.cairn.snapshot.format.Checksums;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import org.agrona.CloseHelper;

import java.util.BitSet;

/** An unlinked file with one page in each slot. It exists only while a slot is in use. Only the arena's writer writes; any thread reads and frees. */
final class SpillFile {
    /** A device error may be transient. */
    private static final int READ_ATTEMPTS = 3;

    private final int pageSize;
    private final BitSet used = new BitSet();
    private volatile StorageFile file;
    private int slotCount;

    SpillFile(final int pageSize) {
        this.pageSize = pageSize;
    }

    synchronized int allocate(final SpillSpace space) {
        if (file == null) {
            file = space.createFile();
        }
        final int slot = used.nextClearBit(0);
        used.set(slot);
        slotCount = Math.max(slotCount, slot + 1);
        return slot;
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

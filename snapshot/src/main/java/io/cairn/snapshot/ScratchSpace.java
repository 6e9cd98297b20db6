package io.cairn.snapshot;

import io.cairn.snapshot.cache.RemovedFiles;
import io.cairn.wal.io.StorageFile;

/** Gives {@link RemovedFiles} access to the store's catalog and disk space. Runs on the store's thread. */
final class ScratchSpace implements RemovedFiles.Store {
    private final SnapshotContext context;
    private final SnapshotShelf shelf;
    private final SnapshotUpkeep upkeep;

    ScratchSpace(final SnapshotContext context, final SnapshotShelf shelf, final SnapshotUpkeep upkeep) {
        this.context = context;
        this.shelf = shelf;
        this.upkeep = upkeep;
    }

    @Override
    public boolean isRemoved(final String snapshot) {
        return upkeep.isRemoved(snapshot);
    }

    /** Offers half of the free space that a running snapshot does not need, because the log and the next snapshot keep growing during the copy. */
    @Override
    public long roomBytes() {
        final long freeBytes = context.storageIo().usableSpaceBytes(context.dir()) - context.spaceReserveBytes() - upkeep.unwrittenBytes();
        return Math.min(upkeep.scratchBytesMax(), freeBytes / 2);
    }

    @Override
    public int sliceBytes() {
        return context.sliceBytes();
    }

    @Override
    public StorageFile createScratch(final long lengthBytes) {
        shelf.leftovers.suspect();
        return shelf.directory.createScratch(lengthBytes);
    }

    @Override
    public void onWritten(final long bytes) {
        upkeep.onWritten(bytes);
    }

    @Override
    public void onError(final String message) {
        shelf.error(message);
    }
}

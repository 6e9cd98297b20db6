package io.cairn.snapshot;

import io.cairn.snapshot.cache.RemovedFiles;
import io.cairn.wal.io.StorageFile;

/** A store's side of {@link RemovedFiles}. Owner: the thread of the store. */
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
        return shelf.catalog.get(snapshot) == null && !upkeep.isWriting(snapshot) && !shelf.isKnownDamaged(snapshot);
    }

    /** Half of what no snapshot in progress needs: the log and the next snapshot go on during the copy. */
    @Override
    public long roomBytes() {
        return (context.storageIo().usableSpaceBytes(context.dir()) - context.spaceReserveBytes() - upkeep.unwrittenBytes()) / 2;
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

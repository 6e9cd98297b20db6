package io.cairn.snapshot.store;

import io.cairn.snapshot.cache.RemovedFiles;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.wal.io.StorageFile;

/** Gives {@link RemovedFiles} access to the store's catalog and disk space. Runs on the store's thread. */
record ScratchSpace(SnapshotContext context, SnapshotInventory inventory, SnapshotUpkeep maintenance) implements RemovedFiles.Store {
    @Override
    public boolean isRemoved(final String snapshot) {
        return maintenance.isRemoved(snapshot);
    }

    /** Offers half of the free space that a running snapshot does not need, because the log and the next snapshot keep growing during the copy. */
    @Override
    public long availableBytes() {
        final long freeBytes = context.usableBytes() - context.spaceReserveBytes() - maintenance.unwrittenBytes();
        return Math.min(maintenance.scratchBytesMax, freeBytes / 2);
    }

    @Override
    public int sliceBytes() {
        return context.sliceBytes();
    }

    @Override
    public StorageFile createScratch(final long lengthBytes) {
        inventory.leftovers.requestScan();
        return inventory.directory.createScratch(lengthBytes);
    }

    @Override
    public void onWritten(final long bytes) {
        maintenance.writtenBytes += bytes;
    }

    @Override
    public void onError(final String message) {
        inventory.reportError(message);
    }
}

package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.wal.io.StorageException;

/** Accepts one snapshot from a peer at a time, and adds it to the catalog once it is complete. Runs on the store's thread. */
final class StoreInstalls {
    private final SnapshotContext context;
    private final SnapshotInventory inventory;
    private final SnapshotUpkeep maintenance;
    private SnapshotInstaller installer;

    StoreInstalls(final SnapshotContext context, final SnapshotInventory inventory, final SnapshotUpkeep maintenance) {
        this.context = context;
        this.inventory = inventory;
        this.maintenance = maintenance;
    }

    /** Returns the installer in progress, or null. */
    SnapshotInstaller installer() {
        return installer;
    }

    SnapshotInstaller begin(final SnapshotManifest manifest, final long topIndex, final boolean isTop, final ReadPace pace) {
        SnapshotReader.checkOwner(context, manifest);
        if (installer != null) {
            throw new SnapshotException("the snapshot " + installer.manifest().name() + " is being received: wait until it is done, or cancel it");
        }
        final long newestIndex = inventory.newestIndex();
        final SnapshotManifest base = manifest.isIncremental() ? inventory.catalog.base(manifest) : null;
        final SnapshotManifest newest = inventory.catalog.newest();
        final boolean addsNothing = newest != null && topIndex == newestIndex && base != newest;
        if (topIndex < newestIndex || addsNothing) {
            throw new SnapshotException("there is a snapshot of index " + newestIndex + " already, " + manifest.name() + " would add nothing");
        }
        // Quarantine rejected snapshots first, because the incoming one may replace a damaged one with the same name.
        inventory.quarantineRejected(-1);
        try {
            if (inventory.directory.isInUse(manifest.name())) {
                throw new SnapshotException("there is something named " + manifest.name() + " in " + context.dir() + " already: move it away");
            }
        } catch (final StorageException e) {
            throw new SnapshotException("the snapshot " + manifest.name() + " cannot be received: " + e.getMessage(), e);
        }
        maintenance.cancelRewrite();
        maintenance.scrub.interrupt();
        maintenance.onIncoming(manifest, base, topIndex, isTop);
        final boolean isPart = !isTop && inventory.catalog.chain(manifest) == null;
        final SnapshotInstaller begun = new SnapshotInstaller(context, manifest, isPart, pace, done -> onInstalled(done, isPart));
        installer = begun;
        try {
            begun.open();
        } catch (final SnapshotException e) {
            if (e.getCause() instanceof StorageException cause && cause.kind() == StorageException.Kind.NO_SPACE) {
                // Files are freed in the background, so only the sender's next attempt can use the space.
                maintenance.freeSpaceForIncoming(base, topIndex);
            }
            throw e;
        }
        return begun;
    }

    private void onInstalled(final SnapshotManifest manifest, final boolean isPart) {
        installer = null;
        inventory.leftovers.requestScan();
        if (manifest != null) {
            inventory.addReceived(manifest, isPart);
            maintenance.allowRetries();
        }
    }
}

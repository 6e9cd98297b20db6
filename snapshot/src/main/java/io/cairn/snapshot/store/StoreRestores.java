package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.catalog.SnapshotCatalogReader;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.chain.SnapshotChain;
import io.cairn.snapshot.format.MachineFiles;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Restores snapshots into new arenas, and quarantines those that turn out to be damaged. Runs on the store's thread. */
record StoreRestores(SnapshotContext context, SnapshotInventory inventory, SnapshotUpkeep maintenance, CachedArenas cached) {
    RestoreReport restoreNewest(final ArenaFactory factory, final SnapshotCatalogReader catalogReader) {
        final SnapshotChoice choice = new SnapshotChoice(context, inventory, catalogReader);
        final LoadedSnapshot loaded = choice.restore(this::checkedNewest, factory);
        inventory.setStateBase(loaded == null ? null : loaded.manifest());
        if (loaded != null) {
            cached.onRestored(loaded);
            inventory.quarantineUnlessLast();
            repairMachineFiles(loaded.manifest());
        }
        return new RestoreReport(Optional.ofNullable(loaded), List.copyOf(choice.skipped), List.copyOf(choice.findings));
    }

    /** A state machine may open or link its files by their paths, so those must be intact on disk before it starts. */
    private void repairMachineFiles(final SnapshotManifest manifest) {
        if (MachineFiles.of(manifest.layout()).stream().anyMatch(file -> context.repairs.isPending(manifest.name(), file.name()))) {
            maintenance.scrub.repairNow(manifest.name(), Long.MAX_VALUE);
        }
    }

    private SnapshotManifest checkedNewest() {
        final SnapshotManifest newest = inventory.catalog.newest();
        if (newest != null) {
            SnapshotReader.checkOwner(context, newest);
        }
        return newest;
    }

    LoadedSnapshot restore(final SnapshotManifest manifest, final ArenaFactory factory, final ReadPace pace) {
        SnapshotReader.checkOwner(context, manifest);
        final List<SnapshotManifest> manifests = inventory.catalog.chain(manifest);
        if (manifests == null) {
            throw new SnapshotException("a base of the snapshot " + manifest.name() + " is missing");
        }
        maintenance.cancelRewrite();
        try (SnapshotChain chain = SnapshotReader.open(context, manifests)) {
            final LoadedSnapshot loaded = new SnapshotReader(context, pace).restore(manifest, factory, chain);
            if (loaded == null) {
                final List<SnapshotFinding> found = new ArrayList<>(SnapshotFinding.of(chain));
                inventory.rejectAndQuarantine(chain.damaged(), found);
                inventory.report(found.get(0));
                throw new SnapshotException("the snapshot " + manifest.name() + " is damaged and was set aside: " + found.get(0));
            }
            cached.onRestored(loaded);
            repairMachineFiles(manifest);
            return loaded;
        }
    }
}

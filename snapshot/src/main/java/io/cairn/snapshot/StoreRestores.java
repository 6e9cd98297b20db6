package io.cairn.snapshot;

import io.cairn.snapshot.chain.SnapshotChain;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Restores snapshots into new arenas, and quarantines those that turn out to be damaged. Runs on the store's thread. */
final class StoreRestores {
    private final SnapshotContext context;
    private final SnapshotInventory inventory;
    private final SnapshotUpkeep maintenance;
    private final CachedArenas cached;

    StoreRestores(final SnapshotContext context, final SnapshotInventory inventory, final SnapshotUpkeep maintenance, final CachedArenas cached) {
        this.context = context;
        this.inventory = inventory;
        this.maintenance = maintenance;
        this.cached = cached;
    }

    RestoreReport restoreNewest(final ArenaFactory factory, final CatalogReader catalogReader) {
        final List<SnapshotFinding> found = new ArrayList<>(catalogReader.findings());
        final List<String> skipped = new ArrayList<>();
        inventory.reject(List.copyOf(catalogReader.unusable()), skipped, found);
        catalogReader.unusable().clear();
        catalogReader.findings().clear();
        LoadedSnapshot loaded = null;
        while (loaded == null && inventory.catalog.newest() != null) {
            final SnapshotManifest top = inventory.catalog.newest();
            SnapshotReader.checkOwner(context, top);
            try (SnapshotChain chain = SnapshotReader.open(context, inventory.catalog.chain(top))) {
                loaded = new SnapshotReader(context).restore(top, factory, chain);
                if (loaded == null) {
                    found.addAll(SnapshotFinding.of(chain));
                    inventory.reject(chain.damaged(), skipped, found);
                }
            }
        }
        inventory.setStateBase(loaded == null ? null : loaded.manifest());
        if (loaded != null) {
            cached.onRestored(loaded);
            inventory.quarantineUnlessLast();
        }
        return new RestoreReport(Optional.ofNullable(loaded), List.copyOf(skipped), List.copyOf(found));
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
            return loaded;
        }
    }
}

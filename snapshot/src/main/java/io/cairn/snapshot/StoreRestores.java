package io.cairn.snapshot;

import io.cairn.snapshot.chain.SnapshotChain;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Restores snapshots into new arenas, and quarantines those that turn out to be damaged. Runs on the store's thread. */
final class StoreRestores {
    private final SnapshotContext context;
    private final SnapshotShelf shelf;
    private final SnapshotUpkeep upkeep;
    private final CachedArenas cached;

    StoreRestores(final SnapshotContext context, final SnapshotShelf shelf, final SnapshotUpkeep upkeep, final CachedArenas cached) {
        this.context = context;
        this.shelf = shelf;
        this.upkeep = upkeep;
        this.cached = cached;
    }

    RestoreReport restoreNewest(final ArenaFactory factory, final CatalogReader catalogReader) {
        final List<SnapshotFinding> found = new ArrayList<>(catalogReader.findings());
        final List<String> skipped = new ArrayList<>();
        shelf.reject(List.copyOf(catalogReader.unusable()), skipped, found);
        catalogReader.unusable().clear();
        catalogReader.findings().clear();
        LoadedSnapshot loaded = null;
        while (loaded == null && shelf.catalog.newest() != null) {
            final SnapshotManifest top = shelf.catalog.newest();
            SnapshotReader.checkOwner(context, top);
            try (SnapshotChain chain = SnapshotReader.open(context, shelf.catalog.chain(top))) {
                loaded = new SnapshotReader(context).restore(top, factory, chain);
                if (loaded == null) {
                    found.addAll(SnapshotFinding.of(chain));
                    shelf.reject(chain.damaged(), skipped, found);
                }
            }
        }
        shelf.descend(loaded == null ? null : loaded.manifest());
        if (loaded != null) {
            cached.onRestored(loaded);
            shelf.renameUnlessLast();
        }
        return new RestoreReport(Optional.ofNullable(loaded), List.copyOf(skipped), List.copyOf(found));
    }

    LoadedSnapshot restore(final SnapshotManifest manifest, final ArenaFactory factory, final ReadPace pace) {
        SnapshotReader.checkOwner(context, manifest);
        final List<SnapshotManifest> manifests = shelf.catalog.chain(manifest);
        if (manifests == null) {
            throw new SnapshotException("a base of the snapshot " + manifest.name() + " is missing");
        }
        upkeep.cancelRewrite();
        try (SnapshotChain chain = SnapshotReader.open(context, manifests)) {
            final LoadedSnapshot loaded = new SnapshotReader(context, pace).restore(manifest, factory, chain);
            if (loaded == null) {
                final List<SnapshotFinding> found = new ArrayList<>(SnapshotFinding.of(chain));
                shelf.drop(chain.damaged(), found);
                shelf.report(found.get(0));
                throw new SnapshotException("the snapshot " + manifest.name() + " is damaged and was set aside: " + found.get(0));
            }
            cached.onRestored(loaded);
            return loaded;
        }
    }
}

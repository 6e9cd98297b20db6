package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.catalog.SnapshotCatalogReader;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.chain.SnapshotChain;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Chooses the snapshot to start from: the first candidate that is not damaged and is not built on a damaged one. A {@link SnapshotStore} and a
 * {@link SnapshotArchive} both choose here. It changes only the catalog in memory; a store then sets the rejected snapshots aside. Not thread-safe.
 */
final class SnapshotChoice {
    /** Why snapshots were rejected, and their names. Both only grow. */
    final List<SnapshotFinding> findings;
    final List<String> skipped = new ArrayList<>();

    private final SnapshotContext context;
    private final SnapshotInventory inventory;

    /** Starts by rejecting the snapshots that the reader of the catalog found unusable, and takes over its findings. */
    SnapshotChoice(final SnapshotContext context, final SnapshotInventory inventory, final SnapshotCatalogReader catalogReader) {
        this.context = context;
        this.inventory = inventory;
        findings = new ArrayList<>(catalogReader.findings());
        inventory.reject(List.copyOf(catalogReader.unusable()), skipped, findings);
        catalogReader.unusable().clear();
        catalogReader.findings().clear();
    }

    /**
     * Restores the first candidate that proves intact, or returns null if none does.
     *
     * @param candidates supplies the best snapshot that is still in the catalog, or null.
     */
    LoadedSnapshot restore(final Supplier<SnapshotManifest> candidates, final ArenaFactory factory) {
        for (SnapshotManifest top = candidates.get(); top != null; top = candidates.get()) {
            try (SnapshotChain chain = SnapshotReader.open(context, inventory.catalog.chain(top))) {
                final LoadedSnapshot loaded = new SnapshotReader(context, ReadPace.NONE).restore(top, factory, chain);
                if (loaded != null) {
                    return loaded;
                }
                reject(SnapshotFinding.of(chain));
            }
        }
        return null;
    }

    /** Rejects the snapshots that the findings name, and those that are built on them. */
    void reject(final List<SnapshotFinding> found) {
        findings.addAll(found);
        inventory.reject(found.stream().map(SnapshotFinding::snapshot).distinct().toList(), skipped, findings);
    }
}

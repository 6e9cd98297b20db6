package io.cairn.snapshot.store;

import io.cairn.fsm.salvage.StoredTrees;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotCatalog;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.parity.RepairingFile;
import io.cairn.snapshot.salvage.SurvivingPages;

import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** All snapshots of a directory that still have a manifest, including those that were set aside or lack a base. Only reads. Not thread-safe. */
final class DamagedChains {
    private final SnapshotContext context;
    private final SnapshotCatalog catalog = new SnapshotCatalog();
    private final Map<String, Path> directories = new HashMap<>();

    DamagedChains(final SnapshotContext context) {
        this.context = context;
        final List<String> entries = context.storageIo().exists(context.dir()) ? context.storageIo().list(context.dir()) : List.of();
        for (final String entry : entries) {
            final String name = entry.replace(SnapshotNames.DAMAGED, "");
            if (SnapshotNames.isSnapshot(name) && catalog.get(name) == null) {
                final Path dir = context.dir().resolve(entry);
                directories.put(name, dir);
                Optional.ofNullable(SnapshotVerifier.readManifest(context.storageIo(), dir, new Findings(name, context.repairs)))
                    .ifPresent(catalog::add);
            }
        }
    }

    List<SnapshotManifest> newestFirst() {
        return catalog.withParts().stream().sorted(Comparator.comparing(SnapshotManifest::name).reversed()).toList();
    }

    /** Returns a snapshot and its bases, newest first, or null if one of them has no manifest. */
    List<SnapshotManifest> chain(final SnapshotManifest top) {
        return catalog.chain(top);
    }

    Path directory(final SnapshotManifest manifest) {
        return directories.get(manifest.name());
    }

    StoredTrees open(final SnapshotManifest top) {
        final List<SnapshotManifest> whole = catalog.chain(top);
        final List<SnapshotManifest> chain = whole != null ? whole : catalog.namesWithBases(top).stream().map(catalog::get).toList();
        final SurvivingPages pages = new SurvivingPages(chain.stream().map(SnapshotManifest::layout).toList(),
            (snapshot, file) -> new RepairingFile.Origin(context.storageIo(), directories.get(snapshot), snapshot, file, context.repairs));
        try {
            return new StoredTrees(pages);
        } catch (final RuntimeException failure) {
            pages.close();
            throw failure;
        }
    }
}

package io.cairn.snapshot;

import io.cairn.snapshot.format.Findings;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Puts the snapshots of a directory into a catalog: those whose manifest can be read, and whose base is there. Changes nothing on the disk.
 *
 * <p>Owner: one thread.
 */
final class CatalogReader {
    private final StorageIo io;
    private final Path dir;
    private final SnapshotCatalog catalog;
    private final List<SnapshotFinding> findings = new ArrayList<>();
    private final List<String> unusable = new ArrayList<>();

    CatalogReader(final SnapshotContext context, final SnapshotCatalog catalog) {
        io = context.storageIo();
        dir = context.dir();
        this.catalog = catalog;
    }

    /** Reads one manifest. Throws {@link SnapshotException} if it was written by a newer build. */
    void read(final String name) {
        final Findings found = new Findings(name);
        final SnapshotManifest manifest = SnapshotVerifier.readManifest(io, dir.resolve(name), found);
        if (manifest == null) {
            findings.addAll(SnapshotFinding.of(found));
            unusable.add(name);
        } else {
            catalog.add(manifest);
        }
    }

    /** All are read: takes those out again that are built on something else than what is there. */
    void removeBroken() {
        for (final SnapshotManifest broken : catalog.broken()) {
            findings.add(new SnapshotFinding(broken.name(), SnapshotManifest.FILE_NAME, 0, -1, "its base snapshot is missing: base " +
                broken.base().orElseThrow().name()));
            unusable.add(broken.name());
            catalog.remove(broken.name());
        }
    }

    /** Why some are not in the catalog. */
    List<SnapshotFinding> findings() {
        return findings;
    }

    /** Names of those that are not in the catalog. */
    List<String> unusable() {
        return unusable;
    }
}

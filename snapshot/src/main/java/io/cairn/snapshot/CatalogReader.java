package io.cairn.snapshot;

import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.SnapshotLayout;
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
    private static final int ATTEMPTS = 10;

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

    /** Reads a directory that a running node may change. A snapshot that vanishes meanwhile can break chains, so it is then read again. */
    void readAll() {
        for (int attempt = 1; ; attempt++) {
            final List<String> names = new SnapshotVerifier(io).names(dir);
            names.forEach(this::read);
            removeBroken();
            if (findings.isEmpty() || attempt == ATTEMPTS || names.equals(new SnapshotVerifier(io).names(dir))) {
                return;
            }
            names.forEach(catalog::remove);
            findings.clear();
            unusable.clear();
        }
    }

    /** Tells a catalog which of its snapshots without a chain were received as parts. */
    static void markParts(final StorageIo io, final Path dir, final SnapshotCatalog catalog) {
        for (final SnapshotManifest manifest : catalog.broken()) {
            if (io.exists(dir.resolve(manifest.name()).resolve(SnapshotLayout.PART_NAME))) {
                catalog.markReceivedPart(manifest.name());
            }
        }
    }

    /** All are read: takes those out again that are built on something else than what is there. */
    void removeBroken() {
        markParts(io, dir, catalog);
        for (final SnapshotManifest broken : catalog.broken()) {
            findings.add(new SnapshotFinding(broken.name(), SnapshotManifest.FILE_NAME, 0, -1, "its base snapshot is missing: base " +
                catalog.missingBase(broken)));
            unusable.add(broken.name());
        }
        unusable.forEach(catalog::remove);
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

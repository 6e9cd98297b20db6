package io.cairn.snapshot.catalog;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Fills a catalog with the snapshots of a directory whose manifest is readable and whose base exists. Never writes to disk. Not thread-safe. */
public final class SnapshotCatalogReader {
    private static final int ATTEMPTS = 10;

    private final StorageIo io;
    private final Path dir;
    private final Repairs repairs;
    private final SnapshotCatalog catalog;
    private final List<SnapshotFinding> findings = new ArrayList<>();
    private final List<String> unusable = new ArrayList<>();

    public SnapshotCatalogReader(final SnapshotContext context, final SnapshotCatalog catalog) {
        io = context.storageIo();
        dir = context.dir();
        repairs = context.repairs;
        this.catalog = catalog;
    }

    /** Reads one manifest. Throws {@link io.cairn.snapshot.SnapshotException} if it was written by a newer build. */
    public void read(final String name) {
        final Findings found = new Findings(name, repairs);
        final SnapshotManifest manifest = SnapshotVerifier.readManifest(io, dir.resolve(name), found);
        if (manifest == null) {
            findings.addAll(SnapshotFinding.of(found));
            unusable.add(name);
        } else {
            catalog.add(manifest);
        }
    }

    /**
     * Reads all manifests of a directory that a running node may be changing. Retries if a snapshot is deleted during the scan, because that can make
     * chains look broken.
     */
    public void readAll() {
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

    /** Flags the snapshots with an incomplete chain whose marker file shows that they were received only as the base of a newer snapshot. */
    static void markParts(final StorageIo io, final Path dir, final SnapshotCatalog catalog) {
        for (final SnapshotManifest manifest : catalog.withBrokenChain()) {
            if (io.exists(dir.resolve(manifest.name()).resolve(SnapshotLayout.PART_NAME))) {
                catalog.markReceivedPart(manifest.name());
            }
        }
    }

    /** Removes the snapshots whose base is missing or different from the one they name. Call it after all manifests have been read. */
    public void removeBroken() {
        markParts(io, dir, catalog);
        for (final SnapshotManifest broken : catalog.withBrokenChain()) {
            findings.add(new SnapshotFinding(broken.name(), SnapshotManifest.FILE_NAME, 0, -1, "its base snapshot is missing: base " +
                catalog.missingBase(broken)));
            unusable.add(broken.name());
        }
        unusable.forEach(catalog::remove);
    }

    /** Returns the reasons why snapshots were left out of the catalog. */
    public List<SnapshotFinding> findings() {
        return findings;
    }

    /** Returns the names of the snapshots that were left out of the catalog. */
    public List<String> unusable() {
        return unusable;
    }
}

package io.cairn.snapshot;

import io.cairn.snapshot.chain.SnapshotChain;

import java.util.ArrayList;
import java.util.List;

/**
 * Read-only access to a snapshot directory that another process may own. Unlike a {@link SnapshotStore}, it never deletes crash leftovers or renames
 * damaged snapshots; it only reports them. Not thread-safe.
 *
 * @hidden
 */
public final class SnapshotArchive {
    private final SnapshotContext context;
    private final SnapshotCatalog catalog = new SnapshotCatalog();
    private final List<SnapshotFinding> findings = new ArrayList<>();

    /**
     * Reads every manifest.
     *
     * @param context a concluded context. Only its directory, storage I/O, read threads, preload size and structure check are used.
     * @throws SnapshotException if a snapshot was written by a newer build.
     */
    public SnapshotArchive(final SnapshotContext context) {
        this.context = context;
        final CatalogReader reader = new CatalogReader(context, catalog);
        reader.readAll();
        findings.addAll(reader.findings());
    }

    /** Returns the published snapshots that have a readable manifest and a complete chain, oldest first. */
    public List<SnapshotManifest> list() {
        return catalog.all();
    }

    /** Returns the damage found so far, in manifests and by {@link #restore}. */
    public List<SnapshotFinding> findings() {
        return List.copyOf(findings);
    }

    /**
     * Restores a snapshot from {@link #list()} into an arena created by {@code factory}.
     *
     * @return the state, or null if the snapshot is damaged; {@link #findings()} then has the details.
     */
    public LoadedSnapshot restore(final SnapshotManifest manifest, final ArenaFactory factory) {
        try (SnapshotChain chain = SnapshotReader.open(context, catalog.chain(manifest))) {
            final LoadedSnapshot loaded = new SnapshotReader(context).restore(manifest, factory, chain);
            if (loaded == null) {
                findings.addAll(SnapshotFinding.of(chain));
            }
            return loaded;
        }
    }
}

package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ManifestText;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.wal.io.StorageFile;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Protects a snapshot and its chain from retention while their files are being read. A held snapshot that turns out to be damaged is still
 * quarantined, and its paths then become invalid. Runs on the Snapshotter.
 *
 * <p>This is a hold that never expires, and is unrelated to a client's lease. It keeps its name because it was released under it.
 */
public final class SnapshotLease implements AutoCloseable {
    private final SnapshotContext context;
    private final List<SnapshotManifest> manifests;
    private final List<String> held;
    private final Runnable onClose;
    private boolean isClosed;

    SnapshotLease(final SnapshotContext context, final List<SnapshotManifest> topFirst, final List<String> held, final Runnable onClose) {
        this.context = context;
        this.held = held;
        this.onClose = onClose;
        final List<SnapshotManifest> ordered = new ArrayList<>(topFirst);
        Collections.reverse(ordered);
        manifests = List.copyOf(ordered);
        manifests.forEach(manifest -> held.add(manifest.name()));
    }

    /** Returns the held chain, oldest snapshot first. */
    public List<SnapshotManifest> manifests() {
        return manifests;
    }

    /** Returns the newest snapshot of the held chain. */
    public SnapshotManifest top() {
        return manifests.get(manifests.size() - 1);
    }

    /** Returns the path of a file of one of the held snapshots. */
    public Path path(final SnapshotManifest manifest, final SnapshotFile file) {
        return context.dir().resolve(manifest.name()).resolve(file.name());
    }

    /** Opens a file of one of the held snapshots, for reads that repair it from parity. */
    public StorageFile open(final SnapshotManifest manifest, final SnapshotFile file) {
        return context.origin(manifest.name(), file.name()).openForCopy();
    }

    /** Returns the encoded form of a held manifest, as it is stored and sent to peers. */
    public byte[] text(final SnapshotManifest manifest) {
        return ManifestText.render(manifest);
    }

    /** Ends the hold, so that retention may delete the snapshots. Idempotent. */
    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            manifests.forEach(manifest -> held.remove(manifest.name()));
            onClose.run();
        }
    }
}

package io.cairn.engine.cluster.transfer;

import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.store.SnapshotLease;

import java.nio.file.Path;
import java.util.List;
import java.util.function.IntFunction;

/**
 * The snapshots that one transfer sends. Their files are retained until this source is closed. Owned by the Snapshotter's thread.
 *
 * @param name a description of the snapshot for log and error messages.
 * @param index the last log index that the complete transfer includes.
 * @param isIncremental true for an incremental snapshot, and false for a full one.
 * @param itemCount the number of snapshots, which are offered one after another.
 * @param streams implements {@link #open}.
 * @param release implements {@link #close}.
 */
public record TransferSource(String name, long index, boolean isIncremental, int itemCount, IntFunction<TransferStream> streams, Runnable release)
    implements AutoCloseable {
    /** Returns the source of a full snapshot together with the older snapshots of its chain. Closing it closes the hold. */
    public static TransferSource ofChain(final SnapshotLease hold) {
        final SnapshotManifest top = hold.top();
        return new TransferSource("snapshot " + top.name(), top.index(), false, hold.manifests().size(), item -> {
            final SnapshotManifest manifest = hold.manifests().get(item);
            final List<SnapshotFile> files = manifest.files();
            return new TransferStream(hold.text(manifest), files.stream().mapToLong(SnapshotFile::lengthBytes).toArray(),
                index -> hold.open(manifest, files.get(index)));
        }, hold::close);
    }

    /** Returns the source of an incremental snapshot in a temporary file. Closing it deletes the file. */
    static TransferSource ofIncrement(final IncrementalFiles files, final Path path, final IncrementalHeader header) {
        return new TransferSource("increment from entry " + header.baseIndex() + " to entry " + header.index(), header.index(), true, 1, item -> {
            final TransferStream stream = new TransferStream(header.encode(), new long[] {header.lengthBytes()}, only -> files.open(path));
            stream.open(0);
            return stream;
        }, () -> files.delete(path));
    }

    /** Opens the snapshot at position {@code item}, counted from 0. The caller must close the stream. */
    TransferStream open(final int item) {
        return streams.apply(item);
    }

    /** Releases the snapshot files. Idempotent. */
    @Override
    public void close() {
        release.run();
    }
}

package io.cairn.engine.cluster.transfer;

import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.store.SnapshotInstaller;
import org.agrona.DirectBuffer;

/** Splits a received byte stream into the files of a snapshot, in manifest order. Owned by the Snapshotter's thread. */
final class SnapshotTransferSink implements TransferSink {
    /** The receiver reads nothing while it fsyncs. Frequent fsyncs would protect its log's latency, but no commit waits for that log yet. */
    private static final long SYNC_BYTES = 8 << 20;

    private final SnapshotManifest manifest;
    private final SnapshotInstaller installer;
    private int file;
    private long fileStart;

    SnapshotTransferSink(final SnapshotManifest manifest, final SnapshotInstaller installer) {
        this.manifest = manifest;
        this.installer = installer;
        installer.syncEvery(SYNC_BYTES);
    }

    SnapshotManifest manifest() {
        return manifest;
    }

    @Override
    public boolean onChunk(final long position, final DirectBuffer data, final int offset, final int length) {
        // If the current file is complete, the chunk belongs to the next non-empty file.
        while (installer.received(current().name()) == current().lengthBytes() && file + 1 < manifest.files().size()) {
            fileStart += current().lengthBytes();
            file++;
        }
        if (position < fileStart) {
            throw new SnapshotException("a chunk reaches over two files");
        }
        return installer.onChunk(current().name(), position - fileStart, data, offset, length);
    }

    private SnapshotFile current() {
        return manifest.files().get(file);
    }

    void complete() {
        installer.complete();
    }

    @Override
    public void cancel() {
        installer.cancel();
    }
}

package io.cairn.engine.cluster.transfer;

import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotLease;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageIo;

import java.util.List;

/** The source for sending a full snapshot together with the older snapshots of its chain. Owned by the Snapshotter's thread. */
public final class SnapshotTransferSource implements TransferSource {
    private final StorageIo io;
    private final SnapshotLease lease;

    /** @param lease keeps the chain's files from being deleted; closed together with this source. */
    public SnapshotTransferSource(final StorageIo io, final SnapshotLease lease) {
        this.io = io;
        this.lease = lease;
    }

    @Override
    public long index() {
        return lease.top().index();
    }

    @Override
    public int itemCount() {
        return lease.manifests().size();
    }

    @Override
    public boolean isIncremental() {
        return false;
    }

    @Override
    public String name() {
        return "snapshot " + lease.top().name();
    }

    @Override
    public TransferStream open(final int item) {
        final SnapshotManifest manifest = lease.manifests().get(item);
        final List<SnapshotFile> files = manifest.files();
        return new TransferStream(lease.text(manifest), files.stream().mapToLong(SnapshotFile::lengthBytes).toArray(),
            index -> io.open(lease.path(manifest, files.get(index)), OpenMode.READ));
    }

    @Override
    public void close() {
        lease.close();
    }
}

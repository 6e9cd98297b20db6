package io.cairn.engine.cluster.transfer;

import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotLease;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.UnsafeBuffer;

/** Presents one snapshot as a byte stream: the manifest, followed by its files in manifest order. Owned by the Snapshotter's thread. */
final class SnapshotStream implements TransferStream {
    private final StorageIo io;
    private final SnapshotLease lease;
    private final SnapshotManifest manifest;
    private final byte[] manifestBytes;
    private final long lengthBytes;
    private StorageFile currentFile;
    private int currentFileIndex = -1;

    SnapshotStream(final StorageIo io, final SnapshotLease lease, final SnapshotManifest manifest) {
        this.io = io;
        this.lease = lease;
        this.manifest = manifest;
        manifestBytes = lease.text(manifest);
        lengthBytes = manifestBytes.length + manifest.lengthBytes();
    }

    @Override
    public byte[] manifestText() {
        return manifestBytes;
    }

    @Override
    public long lengthBytes() {
        return lengthBytes;
    }

    /** A single read never crosses a file boundary. */
    @Override
    public int read(final long position, final UnsafeBuffer target, final int offset, final int lengthMax) {
        if (position < manifestBytes.length) {
            final int length = (int)Math.min(lengthMax, manifestBytes.length - position);
            target.putBytes(offset, manifestBytes, (int)position, length);
            return length;
        }
        long start = manifestBytes.length;
        int index = 0;
        while (position >= start + manifest.files().get(index).lengthBytes()) {
            start += manifest.files().get(index).lengthBytes();
            index++;
        }
        final SnapshotFile file = manifest.files().get(index);
        open(index, file);
        final int length = (int)Math.min(lengthMax, start + file.lengthBytes() - position);
        int done = 0;
        while (done < length) {
            final int read = currentFile.read(position - start + done, target, offset + done, length - done);
            if (read <= 0) {
                throw new StorageException(StorageException.Kind.IO, currentFile.path(), "it ends before the length in its manifest");
            }
            done += read;
        }
        return length;
    }

    private void open(final int index, final SnapshotFile file) {
        if (index != currentFileIndex) {
            close();
            currentFile = io.open(lease.path(manifest, file), OpenMode.READ);
            currentFileIndex = index;
        }
    }

    @Override
    public void close() {
        if (currentFile != null) {
            currentFile.close();
            currentFile = null;
            currentFileIndex = -1;
        }
    }
}

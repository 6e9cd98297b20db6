package io.cairn.engine.cluster.transfer;

import io.cairn.snapshot.SnapshotException;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import org.agrona.DirectBuffer;

/** Writes a received incremental snapshot to a temporary file. Owned by the Snapshotter's thread. */
final class IncrementalSink implements TransferSink {
    private final IncrementalFiles files;
    private final IncrementalHeader header;
    private final StorageFile file;
    private long receivedBytes;

    IncrementalSink(final IncrementalFiles files, final IncrementalHeader header) {
        this.files = files;
        this.header = header;
        file = files.create();
    }

    IncrementalHeader header() {
        return header;
    }

    @Override
    public boolean onChunk(final long position, final DirectBuffer data, final int offset, final int length) {
        if (position > receivedBytes) {
            return false;
        }
        try {
            final int known = (int)Math.min(length, receivedBytes - position);
            file.write(position + known, data, offset + known, length - known);
            receivedBytes = Math.max(receivedBytes, position + length);
            return true;
        } catch (final StorageException ex) {
            throw new SnapshotException("the incremental snapshot up to entry " + header.index() + " could not be received: " + ex.getMessage(), ex);
        }
    }

    /** Returns the file with the received records. {@link #cancel()} closes and deletes it. */
    StorageFile complete() {
        return file;
    }

    @Override
    public void cancel() {
        file.close();
        files.delete(file.path());
    }
}

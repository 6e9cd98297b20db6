package io.cairn.engine.cluster.transfer;

import org.agrona.DirectBuffer;

/** Stores the bytes of one snapshot as they are received. Owned by the Snapshotter's thread. */
interface TransferSink {
    /**
     * Stores a received chunk.
     *
     * @param position the chunk's offset in bytes from the end of the manifest.
     * @return false if the chunk was not stored because earlier bytes are missing.
     * @throws io.cairn.snapshot.SnapshotException if the chunk does not match the manifest or cannot be stored.
     */
    boolean onChunk(long position, DirectBuffer data, int offset, int length);

    /** Deletes the received data. A snapshot that has already been published is not affected. */
    void cancel();
}

package io.cairn.engine.cluster.transfer;

import org.agrona.concurrent.UnsafeBuffer;

/** One snapshot of a transfer as a byte stream: its manifest, followed by its data. Owned by the Snapshotter's thread. */
interface TransferStream extends AutoCloseable {
    /** Returns the manifest, which starts the stream. The offer announces its length and checksum. */
    byte[] manifestText();

    /** Returns the total length of the stream, including the manifest. */
    long lengthBytes();

    /**
     * Reads up to {@code lengthMax} bytes at a stream position.
     *
     * @return the number of bytes read, at least 1.
     * @throws io.cairn.wal.io.StorageException if a file cannot be read.
     */
    int read(long position, UnsafeBuffer target, int offset, int lengthMax);

    @Override
    void close();
}

package io.cairn.engine.cluster.transfer;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;
import java.util.function.IntFunction;

/** One snapshot of a transfer as a byte stream: its manifest, followed by its files. Owned by the Snapshotter's thread. */
final class TransferStream implements AutoCloseable {
    private final byte[] manifestText;
    private final long[] fileLengths;
    private final IntFunction<StorageFile> files;
    private final long lengthBytes;
    /** The one open file and its position in {@link #fileLengths}; null and -1 if none is open. */
    private StorageFile currentFile;
    private int currentFileIndex = -1;

    /**
     * @param manifestText the manifest of a full snapshot, or the header of an incremental one.
     * @param files opens the file at a position in {@code fileLengths}.
     */
    TransferStream(final byte[] manifestText, final long[] fileLengths, final IntFunction<StorageFile> files) {
        this.manifestText = manifestText;
        this.fileLengths = fileLengths;
        this.files = files;
        lengthBytes = manifestText.length + Arrays.stream(fileLengths).sum();
    }

    /** Returns the manifest, which starts the stream. The offer announces its length and checksum. */
    byte[] manifestText() {
        return manifestText;
    }

    /** Returns the total length of the stream, including the manifest. */
    long lengthBytes() {
        return lengthBytes;
    }

    /**
     * Reads up to {@code lengthMax} bytes at a stream position. A single read never crosses a file boundary.
     *
     * @return the number of bytes read, at least 1.
     * @throws StorageException if a file cannot be read.
     */
    int read(final long position, final UnsafeBuffer target, final int offset, final int lengthMax) {
        if (position < manifestText.length) {
            final int length = (int)Math.min(lengthMax, manifestText.length - position);
            target.putBytes(offset, manifestText, (int)position, length);
            return length;
        }
        long start = manifestText.length;
        int index = 0;
        while (position >= start + fileLengths[index]) {
            start += fileLengths[index];
            index++;
        }
        open(index);
        final int length = (int)Math.min(lengthMax, start + fileLengths[index] - position);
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

    void open(final int index) {
        if (index != currentFileIndex) {
            close();
            currentFile = files.apply(index);
            currentFileIndex = index;
        }
    }

    @Override
    public void close() {
        CloseHelper.close(currentFile);
        currentFile = null;
        currentFileIndex = -1;
    }
}

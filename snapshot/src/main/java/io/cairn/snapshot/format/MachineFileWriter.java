package io.cairn.snapshot.format;

import io.cairn.snapshot.parity.ParityWriter;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;

import java.nio.file.Path;

import static io.cairn.snapshot.format.MachineFiles.BLOCK_LENGTH;

/**
 * Writes a state machine's own files into a snapshot, one after another. A file is either streamed, copied from an existing file, or moved into
 * place. Each file is checksummed in 64 KiB blocks, and the checksums go into {@code machine.idx} in the same order. One thread uses it at a time,
 * but any may call {@link #bytesWritten()}.
 */
public final class MachineFileWriter implements AutoCloseable {
    private final StorageIo io;
    private final Path dir;
    private final PageHeader header;
    private final SnapshotBuffers buffers;
    private final long syncBytes;
    private final ParityWriter parity;
    private StorageFile index;
    private CheckedBlocksWriter indexWriter;
    private StorageFile target;
    private StorageFile source;
    private String path;
    private int buffered;
    private long position;
    private long unsyncedBytes;
    private int checksum;
    private volatile long bytesWritten;

    /** Creates a writer for the snapshot directory {@code dir}. Nothing is created there until the first file is started. */
    public MachineFileWriter(
        final StorageIo io, final Path dir, final PageHeader header, final SnapshotBuffers buffers, final long syncBytes, final ParityWriter parity) {
        this.parity = parity;
        this.io = io;
        this.dir = dir;
        this.header = header;
        this.buffers = buffers;
        this.syncBytes = syncBytes;
    }

    /** Starts a file that {@link #write} appends to. The previous file must have been ended. */
    public void begin(final String name) {
        start(name);
        target = io.open(dir.resolve(path), OpenMode.CREATE_NEW);
    }

    /** Starts copying a file, which this writer closes; {@link #adoptSlice} copies the data. */
    public void beginCopy(final StorageFile original, final String name) {
        source = original;
        begin(name);
    }

    /** Moves an existing file into the snapshot without copying it; {@link #adoptSlice} then reads it to compute its checksums. */
    public void beginInPlace(final Path original, final String name) {
        start(name);
        io.rename(original, dir.resolve(path));
        source = io.open(dir.resolve(path), OpenMode.READ_WRITE);
    }

    private void start(final String name) {
        if (indexWriter == null) {
            io.createDirectories(dir.resolve(MachineFiles.DIRECTORY));
            index = io.open(dir.resolve(MachineFiles.INDEX_NAME), OpenMode.CREATE_NEW);
            indexWriter = new CheckedBlocksWriter(index, parity.of(MachineFiles.INDEX_NAME), buffers.fileIndex());
            MachineFiles.writeHead(indexWriter, header);
        }
        path = MachineFiles.relativePath(name);
        buffered = 0;
        position = 0;
        unsyncedBytes = 0;
        checksum = 0;
    }

    /** Appends bytes to the current file. */
    public void write(final DirectBuffer bytes, final int offset, final int length) {
        if (target == null) {
            throw new IllegalStateException("a machine wrote to its snapshot before it began a file: call begin(name) first");
        }
        final int capacity = buffers.slice().capacity();
        int done = 0;
        while (done < length) {
            final int count = Math.min(length - done, capacity - buffered);
            buffers.slice().putBytes(buffered, bytes, offset + done, count);
            buffered += count;
            done += count;
            if (buffered == capacity) {
                flush();
            }
        }
    }

    /** Returns true while an existing file is being copied or checksummed. */
    public boolean isAdopting() {
        return source != null;
    }

    /** Copies or checksums the next slice of the existing file. Returns its length, or 0 at the end of the file. */
    public int adoptSlice() {
        final int length = (int)Math.min(buffers.slice().capacity(), source.size() - position);
        if (length > 0) {
            FileBytes.readFully(source, position, buffers.slice(), 0, length);
            buffered = length;
            flush();
        }
        return Math.max(0, length);
    }

    private void flush() {
        for (int offset = 0; offset < buffered; offset += BLOCK_LENGTH) {
            final int crc = Checksums.of(buffers.slice(), offset, Math.min(BLOCK_LENGTH, buffered - offset));
            indexWriter.putInt(crc);
            checksum = Checksums.fold(checksum, crc);
        }
        if (target != null && buffered > 0) {
            target.write(position, buffers.slice(), 0, buffered);
            unsyncedBytes += buffered;
            bytesWritten += buffered;
            if (unsyncedBytes >= syncBytes) {
                target.force();
                unsyncedBytes = 0;
            }
        }
        parity.of(path).add(position, buffers.slice(), 0, buffered);
        position += buffered;
        buffered = 0;
    }

    /** Fsyncs and closes the current file. Returns its name, length and checksum, or null if no file is open. */
    public StoredFile end() {
        if (target == null && source == null) {
            return null;
        }
        if (target == null) {
            source.force();
        }
        CloseHelper.close(source);
        source = null;
        if (target != null) {
            flush();
            target.force();
            target.close();
            target = null;
        }
        parity.of(path).end(position);
        return new StoredFile(path, position, checksum);
    }

    /** Fsyncs and closes the checksum index after the last file. Returns its name, length and checksum, or null if there were no files. */
    public StoredFile finish() {
        if (indexWriter == null) {
            return null;
        }
        indexWriter.finish();
        index.force();
        index.close();
        io.forceDirectory(dir.resolve(MachineFiles.DIRECTORY));
        return new StoredFile(MachineFiles.INDEX_NAME, indexWriter.lengthBytes(), indexWriter.checksum());
    }

    /** Returns the bytes written so far, excluding files that were moved into place. */
    public long bytesWritten() {
        return bytesWritten;
    }

    @Override
    public void close() {
        CloseHelper.closeAll(target, source, index);
        target = null;
        source = null;
    }
}

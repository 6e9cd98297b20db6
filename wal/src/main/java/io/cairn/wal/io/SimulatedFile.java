package io.cairn.wal.io;

import io.cairn.wal.io.disk.FailedRead;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** An open file of a {@link SimulatedStorageIo}. After a simulated crash of its process, any further I/O on it throws. */
final class SimulatedFile implements StorageFile {
    private static final int FOLIO_LENGTH = 256 << 10;

    private final SimulatedStorageIo io;
    private final int processGeneration;
    private final Path path;
    private final SimulatedContent content;
    private final boolean writable;
    /** The unit in which reads through the cache fail. */
    private int folioLength = FOLIO_LENGTH;
    private boolean isMapped;
    private boolean closed;
    private boolean mayTruncateMapped = true;

    SimulatedFile(final SimulatedStorageIo io, final Path path, final SimulatedContent content, final boolean writable) {
        this.io = io;
        this.processGeneration = io.processGeneration();
        this.path = path;
        this.content = content;
        this.writable = writable;
        io.handleOpened(content);
    }

    /** Makes this handle refuse to truncate a file while it is mapped, as Windows does. */
    SimulatedFile refuseTruncateWhileMapped() {
        mayTruncateMapped = false;
        return this;
    }

    @Override
    public Path path() {
        return path;
    }

    @Override
    public long size() {
        checkOpen();
        return content.size();
    }

    @Override
    public void truncate(final long sizeBytes) {
        checkWritable();
        if (!mayTruncateMapped && content.isMapped() && sizeBytes < content.size()) {
            throw new AssertionError(path + ": Windows refuses to shorten a mapped file");
        }
        io.beforeOperation(SimulatedOperation.TRUNCATE, path);
        content.resize(sizeBytes);
    }

    @Override
    public int read(final long position, final MutableDirectBuffer dst, final int offset, final int length) {
        checkOpen();
        io.beforeOperation(SimulatedOperation.READ, path);
        if (position >= content.size()) {
            return -1;
        }
        final int available = (int)Math.min(length, content.size() - position);
        if (isReadable(position, available, folioLength)) {
            dst.putBytes(offset, content.cache(), (int)position, available);
            return available;
        }
        try {
            final ByteBuffer bytes = ByteBuffer.allocate(available);
            final int count = FailedRead.repeat(new Cache(), isMapped, bytes, position);
            dst.putBytes(offset, bytes, 0, count);
            return count;
        } catch (final IOException failure) {
            throw new StorageException(StorageException.Kind.IO, path, length + " bytes cannot be read at " + position + ": " + failure.getMessage());
        }
    }

    private boolean isReadable(final long position, final int length, final int unitLength) {
        final long from = position & -unitLength;
        return length == 0 || !content.isUnreadable(from, BitUtil.align((int)(position - from) + length, unitLength));
    }

    @Override
    public void write(final long position, final DirectBuffer src, final int offset, final int length) {
        checkWritable();
        final StorageException failure = io.injectedFailure(SimulatedOperation.WRITE, path);
        // A real failed write has often written part of its data, so an injected failure writes the first half.
        final int written = failure == null ? length : length / 2;
        final long newBytes = Math.max(0, SimulatedContent.alignUpToPage(position + written) - content.allocatedBytes());
        final boolean fits = io.hasSpace(path, newBytes);
        if (failure == null && !fits) {
            throw new StorageException(StorageException.Kind.NO_SPACE, path, "write of " + length + " bytes at " + position + ": no space left");
        }
        if (!content.tryOverwriteUnreadable(position, written)) {
            throw new StorageException(
                StorageException.Kind.IO, path, "write of " + length + " bytes at " + position + ": a page that is written in part cannot be read");
        }
        if (written > 0 && fits) {
            if (position + written > content.size()) {
                content.resize(position + written);
            }
            content.cache().putBytes((int)position, src, offset, written);
            content.onWritten(position, written);
        }
        if (failure != null) {
            throw failure;
        }
    }

    @Override
    public void force() {
        force(SimulatedOperation.FORCE, 0, content.size());
    }

    void force(final SimulatedOperation operation, final long from, final long to) {
        checkOpen();
        final StorageException failure = io.injectedFailure(operation, path);
        if (failure != null) {
            content.onSyncFailed(from, to, io.random());
            throw failure;
        }
        content.sync(from, to);
    }

    @Override
    public void allocate(final long lengthBytes) {
        checkWritable();
        if (content.size() >= lengthBytes && content.allocatedBytes() >= content.size()) {
            return;
        }
        io.beforeOperation(SimulatedOperation.ALLOCATE, path);
        if (!io.hasSpace(path, SimulatedContent.alignUpToPage(lengthBytes) - content.allocatedBytes())) {
            throw new StorageException(StorageException.Kind.NO_SPACE, path, "allocation of " + lengthBytes + " bytes: no space left");
        }
        content.allocate(lengthBytes);
    }

    @Override
    public MappedRegion map(final long position, final int lengthBytes, final boolean writableRegion) {
        checkOpen();
        io.beforeOperation(SimulatedOperation.MAP, path);
        if (position % SimulatedContent.PAGE != 0 || position < 0 || position + lengthBytes > content.size()) {
            throw new IllegalArgumentException(path + ": range " + position + "+" + lengthBytes + " of a file of " + content.size() + " bytes");
        }
        if (writableRegion && !writable) {
            throw new IllegalArgumentException(path + ": opened for reading only");
        }
        isMapped = true;
        return new SimulatedRegion(this, content, position, lengthBytes);
    }

    @Override
    public void close() {
        if (!closed && processGeneration == io.processGeneration()) {
            io.handleClosed(content);
        }
        closed = true;
    }

    SimulatedStorageIo io() {
        return io;
    }

    void checkAlive() {
        if (processGeneration != io.processGeneration()) {
            throw new IllegalStateException(path + ": this handle belongs to a process that died");
        }
    }

    private void checkOpen() {
        checkAlive();
        if (closed) {
            throw new IllegalStateException(path + ": the file is closed");
        }
    }

    private void checkWritable() {
        checkOpen();
        if (!writable) {
            throw new StorageException(StorageException.Kind.UNSUPPORTED, path, "opened for reading only");
        }
    }

    private final class Cache implements FailedRead.CachedFile {
        @Override
        public int read(final ByteBuffer dst, final long position) throws IOException {
            return read(dst, position, folioLength);
        }

        @Override
        public void dropFolios(final long position, final int length) {
            folioLength = SimulatedContent.PAGE;
        }

        @Override
        public int readUncached(final ByteBuffer dst, final long position) throws IOException {
            return FailedRead.readBlocks((block, at) -> read(block, at, SimulatedContent.PAGE), dst, position);
        }

        private int read(final ByteBuffer dst, final long position, final int unitLength) throws IOException {
            final int count = (int)Math.min(dst.remaining(), content.size() - position);
            if (!isReadable(position, count, unitLength)) {
                throw new IOException("a sector is damaged");
            }
            content.cache().getBytes((int)position, dst, count);
            return count;
        }
    }
}

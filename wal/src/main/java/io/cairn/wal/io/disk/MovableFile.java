package io.cairn.wal.io.disk;

import io.cairn.wal.io.MappedRegion;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * A file opened by {@link WindowsStorageIo}. Its handle is closed while the file is renamed, and then reopened.
 *
 * <p>Each read or write holds the read lock, so the handle cannot be closed during it. All other operations hold the owner's monitor, and take the
 * write lock to change the handle. The monitor is never acquired while either lock is held.
 */
final class MovableFile implements StorageFile {
    private final WindowsStorageIo owner;
    private final StorageIo system;
    private final Path path;
    private final OpenMode reopenMode;
    private final ReadWriteLock lock = new ReentrantReadWriteLock();
    private Path storedPath;
    /** The open file. It is null during a rename, after a failed reopen, and after {@link #close()}. */
    private StorageFile handle;
    private int regionCount;
    private boolean isClosed;

    MovableFile(final WindowsStorageIo owner, final StorageIo system, final Path path, final Path storedPath, final OpenMode mode) {
        this.owner = owner;
        this.system = system;
        this.path = path;
        this.storedPath = storedPath;
        reopenMode = mode == OpenMode.READ ? OpenMode.READ : OpenMode.READ_WRITE;
        handle = system.open(storedPath, mode);
    }

    /** Returns the absolute path under which the operating system stores the file. */
    Path storedPath() {
        return storedPath;
    }

    void storedPath(final Path value) {
        storedPath = value;
    }

    /** Returns true if the file is on the real file system and not on a simulated disk. */
    boolean isOnRealFileSystem() {
        return system.isSystem();
    }

    boolean isMapped() {
        return regionCount > 0;
    }

    boolean isUnmappedReader() {
        return reopenMode == OpenMode.READ && regionCount == 0;
    }

    boolean isClosedAndUnmapped() {
        return isClosed && regionCount == 0;
    }

    /** Waits for the reads and writes in progress, then closes the handle. */
    void closeHandle() {
        final StorageFile released = swapHandle(null);
        if (released != null) {
            released.close();
        }
    }

    void tryReopen() {
        try {
            reopen();
        } catch (final StorageException failure) {
            // The next operation tries to reopen the file again, and reports the error if that fails.
        }
    }

    private void reopen() {
        synchronized (owner) {
            if (isClosed) {
                throw new StorageException(StorageException.Kind.IO, path, "the file is closed", new ClosedChannelException());
            }
            if (handle == null) {
                swapHandle(system.open(storedPath, reopenMode));
            }
        }
    }

    private StorageFile swapHandle(final StorageFile next) {
        lock.writeLock().lock();
        final StorageFile previous = handle;
        handle = next;
        lock.writeLock().unlock();
        return previous;
    }

    private long call(final ToLongFunction<StorageFile> operation) {
        while (true) {
            lock.readLock().lock();
            try {
                if (handle != null) {
                    return operation.applyAsLong(handle);
                }
            } finally {
                lock.readLock().unlock();
            }
            reopen();
        }
    }

    private void run(final Consumer<StorageFile> operation) {
        call(file -> {
            operation.accept(file);
            return 0;
        });
    }

    @Override
    public Path path() {
        return path;
    }

    @Override
    public long size() {
        return call(StorageFile::size);
    }

    @Override
    public void truncate(final long sizeBytes) {
        run(file -> file.truncate(sizeBytes));
    }

    @Override
    public int read(final long position, final MutableDirectBuffer dst, final int offset, final int length) {
        return (int)call(file -> file.read(position, dst, offset, length));
    }

    @Override
    public int read(final long position, final ByteBuffer dst) {
        return (int)call(file -> file.read(position, dst));
    }

    @Override
    public void write(final long position, final DirectBuffer src, final int offset, final int length) {
        run(file -> file.write(position, src, offset, length));
    }

    @Override
    public void write(final long position, final ByteBuffer src) {
        run(file -> file.write(position, src));
    }

    @Override
    public void force() {
        run(StorageFile::force);
    }

    @Override
    public void allocate(final long lengthBytes) {
        run(file -> file.allocate(lengthBytes));
    }

    @Override
    public MappedRegion map(final long position, final int lengthBytes, final boolean writable) {
        synchronized (owner) {
            reopen();
            final MappedRegion region = handle.map(position, lengthBytes, writable);
            regionCount++;
            return new WatchedRegion(region, this::onUnmapped);
        }
    }

    private void onUnmapped() {
        synchronized (owner) {
            regionCount--;
            owner.onReleased(this);
        }
    }

    @Override
    public void close() {
        synchronized (owner) {
            if (!isClosed) {
                isClosed = true;
                try {
                    closeHandle();
                } finally {
                    owner.onReleased(this);
                }
            }
        }
    }
}

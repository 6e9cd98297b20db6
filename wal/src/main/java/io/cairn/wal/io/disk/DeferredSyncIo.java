package io.cairn.wal.io.disk;

import io.cairn.wal.io.MappedRegion;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.platform.OperatingSystem;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Saves fsyncs while a directory tree is filled that nobody may use before it is complete, even after a crash. A directory that should be fsynced is
 * only noted, and {@link #flush()} fsyncs each once. A file is fsynced at once, because only the handle that wrote it is sure to learn of a failure.
 * Not thread-safe.
 */
public final class DeferredSyncIo extends ForwardingStorageIo {
    private final StorageIo io;
    private final boolean isDurable;
    private final Set<Path> unsynced = new LinkedHashSet<>();

    /** @param isDurable false to fsync no directory and no file. Only a mapped region can still be synced. */
    public DeferredSyncIo(final StorageIo io, final boolean isDurable) {
        super(io);
        this.io = io;
        this.isDurable = isDurable;
    }

    /** Returns false if a flush has no effect, by the caller's choice or on this operating system. */
    public boolean syncsDirectories() {
        return isDurable && OperatingSystem.CURRENT.syncsDirectories();
    }

    /** Fsyncs the directories that were noted and still exist. */
    public void flush() {
        List.copyOf(unsynced).forEach(this::flush);
    }

    /** Fsyncs one directory now, if it was noted and still exists. */
    public void flush(final Path dir) {
        if (unsynced.remove(dir.toAbsolutePath()) && isDurable && io.exists(dir)) {
            io.forceDirectory(dir);
        }
    }

    @Override
    public void forceDirectory(final Path dir) {
        unsynced.add(dir.toAbsolutePath());
    }

    @Override
    public void createDirectories(final Path dir) {
        final Path parent = dir.toAbsolutePath().getParent();
        if (parent == null || io.exists(dir)) {
            // This fsyncs nothing, but refuses a file in the place of the directory.
            io.createDirectories(dir);
        } else {
            createDirectories(parent);
            io.createDirectory(dir);
            forceDirectory(parent);
        }
    }

    @Override
    public void rename(final Path from, final Path to) {
        io.rename(from, to);
        final Path moved = from.toAbsolutePath();
        for (final Path dir : List.copyOf(unsynced)) {
            if (dir.startsWith(moved)) {
                unsynced.remove(dir);
                forceDirectory(to.resolve(moved.relativize(dir)));
            }
        }
    }

    @Override
    public StorageFile open(final Path path, final OpenMode mode) {
        final StorageFile file = io.open(path, mode);
        return isDurable || mode == OpenMode.READ ? file : new UnsyncedFile(file);
    }

    @Override
    public void overwriteInPlace(final Path dir) {
        io.overwriteInPlace(dir);
    }

    @Override
    public void copyOnWrite(final List<Path> dirs) {
        io.copyOnWrite(dirs);
    }

    @Override
    public boolean hasOtherLinks(final Path file) {
        return io.hasOtherLinks(file);
    }

    @Override
    public boolean isSystem() {
        return io.isSystem();
    }

    @Override
    public Path realPath(final Path path) {
        return io.realPath(path);
    }

    @Override
    public boolean isSameFile(final Path one, final Path other) {
        return io.isSameFile(one, other);
    }

    @Override
    public long modifiedMs(final Path file) {
        return io.modifiedMs(file);
    }

    @Override
    public boolean areOnDifferentDevices(final Path one, final Path other) {
        return io.areOnDifferentDevices(one, other);
    }

    private record UnsyncedFile(StorageFile file) implements StorageFile {
        @Override
        public void force() {
            // The caller has chosen to do without.
        }

        @Override
        public Path path() {
            return file.path();
        }

        @Override
        public long size() {
            return file.size();
        }

        @Override
        public void truncate(final long sizeBytes) {
            file.truncate(sizeBytes);
        }

        @Override
        public int read(final long position, final MutableDirectBuffer dst, final int offset, final int length) {
            return file.read(position, dst, offset, length);
        }

        @Override
        public void write(final long position, final DirectBuffer src, final int offset, final int length) {
            file.write(position, src, offset, length);
        }

        @Override
        public void allocate(final long lengthBytes) {
            file.allocate(lengthBytes);
        }

        @Override
        public MappedRegion map(final long position, final int lengthBytes, final boolean writable) {
            return file.map(position, lengthBytes, writable);
        }

        @Override
        public void close() {
            file.close();
        }
    }
}

package io.cairn.wal.io;

import io.cairn.wal.io.disk.ExposedFiles;
import io.cairn.wal.io.disk.ForwardingStorageIo;
import io.cairn.wal.io.disk.GuardedStorageIo;
import io.cairn.wal.io.disk.PendingRename;
import io.cairn.wal.io.disk.ProcessDirectoryLock;
import io.cairn.wal.io.disk.SharedDirectoryLock;
import io.cairn.wal.io.disk.SystemStorageIo;
import io.cairn.wal.io.disk.WindowsStorageIo;
import io.cairn.wal.io.system.PosixMemory;
import io.cairn.wal.platform.OperatingSystem;
import io.cairn.wal.platform.Volumes;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.function.Consumer;

/**
 * The {@link StorageIo} of the real file system, which behaves the same on every supported operating system. Thread-safe; all instances are
 * equivalent.
 *
 * <p>A process that was killed on Windows may leave renames that are recorded in marker files but not yet carried out. On every system, listing and
 * reading a directory take these renames into account, and locking the directory completes them.
 */
public final class MappedStorageIo extends ForwardingStorageIo {
    /** The name of the lock file in a locked directory. */
    public static final String LOCK_FILE_NAME = ProcessDirectoryLock.FILE_NAME;

    private static final StorageIo SYSTEM = new SystemStorageIo();
    /** Shared by all instances, because on Windows it must track every file that the process has open. */
    private static final StorageIo FILES = OperatingSystem.CURRENT.renamesFilesInUse() ? SYSTEM : new WindowsStorageIo(SYSTEM);

    private final StorageIo files;

    /** Creates a handle to the real file system. Native code is loaded on first use. */
    public MappedStorageIo() {
        this(FILES);
    }

    private MappedStorageIo(final StorageIo files) {
        super(files);
        this.files = files;
    }

    /**
     * Returns a handle that shows each path to a guard before it looks it up or changes it. The guard refuses with a {@link StorageException}.
     *
     * @hidden
     */
    public MappedStorageIo guardedBy(final Consumer<Path> guard) {
        return new MappedStorageIo(new GuardedStorageIo(files, guard));
    }

    @Override
    public void overwriteInPlace(final Path dir) {
        FILES.overwriteInPlace(dir);
    }

    @Override
    public void copyOnWrite(final List<Path> dirs) {
        FILES.copyOnWrite(dirs);
    }

    /** @hidden */
    @Override
    public void makePrivate(final Path file) {
        ExposedFiles.makePrivate(file);
    }

    @Override
    public List<String> list(final Path dir) {
        return PendingRename.visibleNames(dir, files.list(dir));
    }

    @Override
    public StorageFile open(final Path path, final OpenMode mode) {
        try {
            return files.open(path, mode);
        } catch (final StorageException failure) {
            if (failure.kind() != StorageException.Kind.NOT_FOUND || mode != OpenMode.READ) {
                throw failure;
            }
            return openRenamed(path.toAbsolutePath(), failure);
        }
    }

    private static StorageFile openRenamed(final Path path, final StorageException notFound) {
        final Path stored;
        try {
            stored = PendingRename.storedPath(SYSTEM, path);
        } catch (final StorageException unlisted) {
            throw notFound;
        }
        if (stored.equals(path)) {
            throw notFound;
        }
        return FILES.open(stored, OpenMode.READ);
    }

    @Override
    public DirectoryLock lock(final Path dir) {
        return FILES == SYSTEM ? PendingRename.lockAndComplete(SYSTEM, dir, List.of()) : FILES.lock(dir);
    }

    @Override
    public DirectoryLock lockShared(final Path dir) {
        return SharedDirectoryLock.acquire(dir);
    }

    @Override
    public void evict(final Path file, final long position, final long length) {
        PosixMemory.evict(file, position, length);
    }

    @Override
    public boolean hasOtherLinks(final Path file) {
        try {
            return (int)Files.getAttribute(file, "unix:nlink") > 1;
        } catch (final IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
            return false;
        }
    }

    /** @hidden */
    @Override
    public boolean isWriteProtected(final Path file) {
        try {
            return !Files.getPosixFilePermissions(file).contains(PosixFilePermission.OWNER_WRITE);
        } catch (final IOException | UnsupportedOperationException unknown) {
            return false;
        }
    }

    /** @hidden */
    @Override
    public boolean isSystem() {
        return true;
    }

    /** @hidden */
    @Override
    public Path realPath(final Path path) {
        try {
            return path.toRealPath();
        } catch (final IOException missing) {
            return super.realPath(path);
        }
    }

    /** @hidden */
    @Override
    public boolean isSameFile(final Path one, final Path other) {
        try {
            return Files.isSameFile(one, other);
        } catch (final IOException missing) {
            return super.isSameFile(one, other);
        }
    }

    /** @hidden */
    @Override
    public boolean isRegularFile(final Path path) {
        return Files.isRegularFile(path);
    }

    /** @hidden */
    @Override
    public long modifiedMs(final Path file) {
        return file.toFile().lastModified();
    }

    /** @hidden */
    @Override
    public boolean areOnDifferentDevices(final Path one, final Path other) {
        try {
            return !Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"));
        } catch (final IOException | UnsupportedOperationException unknown) {
            return false;
        }
    }

    /** @hidden */
    @Override
    public boolean haveSeparateSpace(final Path one, final Path other) {
        return Volumes.differ(one, other);
    }
}

package io.cairn.wal.io;

import io.cairn.wal.platform.OperatingSystem;

import java.nio.file.Path;
import java.util.List;

/**
 * The real file system, with the same behaviour on every supported operating system. Any thread; all instances are equivalent.
 * <p>
 * A directory may come from a process that was killed on Windows, with renames that it could only record. On every system, listing and reading follow
 * them, and locking completes them.
 */
public final class MappedStorageIo implements StorageIo {
    /** Name of the file that carries a directory's lock. */
    public static final String LOCK_FILE_NAME = "lock";

    private static final StorageIo SYSTEM = new SystemStorageIo();
    /** One for the process, because on Windows it must know all of the process's open files. */
    private static final StorageIo FILES = OperatingSystem.CURRENT.renamesFilesInUse() ? SYSTEM : new WindowsStorageIo(SYSTEM);

    /**
     * Ready to use.
     */
    public MappedStorageIo() {
        // Nothing to set up: the first mapping loads what it needs.
    }

    @Override
    public void createDirectories(final Path dir) {
        FILES.createDirectories(dir);
    }

    @Override
    public void overwriteInPlace(final Path dir) {
        FILES.overwriteInPlace(dir);
    }

    @Override
    public boolean exists(final Path path) {
        return FILES.exists(path);
    }

    @Override
    public List<String> list(final Path dir) {
        return PendingRename.visible(dir, FILES.list(dir));
    }

    @Override
    public StorageFile open(final Path path, final OpenMode mode) {
        try {
            return FILES.open(path, mode);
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
    public void rename(final Path from, final Path to) {
        FILES.rename(from, to);
    }

    @Override
    public void delete(final Path path) {
        FILES.delete(path);
    }

    @Override
    public void link(final Path existing, final Path link) {
        FILES.link(existing, link);
    }

    @Override
    public void forceDirectory(final Path dir) {
        FILES.forceDirectory(dir);
    }

    @Override
    public DirectoryLock lock(final Path dir) {
        return FILES == SYSTEM ? PendingRename.lockAndComplete(SYSTEM, dir, List.of()) : FILES.lock(dir);
    }

    @Override
    public String lockHolder(final Path dir) {
        return FILES.lockHolder(dir);
    }

    @Override
    public String bootId() {
        return FILES.bootId();
    }

    @Override
    public long usableSpaceBytes(final Path dir) {
        return FILES.usableSpaceBytes(dir);
    }

    @Override
    public void evict(final Path file, final long position, final long length) {
        FILES.evict(file, position, length);
    }

    @Override
    public long reusableBytes(final Path file) {
        return FILES.reusableBytes(file);
    }

    @Override
    public boolean isUnshared(final Path file) {
        return FILES.isUnshared(file);
    }
}

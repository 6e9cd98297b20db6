package io.cairn.wal.io;

import io.cairn.wal.platform.OperatingSystem;

import java.nio.file.Path;
import java.util.List;

/**
 * The real file system, with the same behaviour on every supported operating system. Any thread; all instances are equivalent.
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
        return FILES.list(dir);
    }

    @Override
    public StorageFile open(final Path path, final OpenMode mode) {
        return FILES.open(path, mode);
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

    /** The directory may come from a process that was killed on Windows, so its pending renames are completed on every system. */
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

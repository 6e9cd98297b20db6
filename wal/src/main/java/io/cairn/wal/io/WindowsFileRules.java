package io.cairn.wal.io;

import java.nio.file.Path;
import java.util.List;

/**
 * Enforces the strictest Windows rules on a simulated disk. An open or mapped file cannot be renamed, replaced or deleted, and no directory above it
 * can be renamed. A mapped file cannot be truncated. A violation is a bug, so it throws {@link AssertionError} and changes nothing.
 */
final class WindowsFileRules implements StorageIo {
    private final SimulatedStorageIo disk;

    WindowsFileRules(final SimulatedStorageIo disk) {
        this.disk = disk;
    }

    private void requireUnused(final Path path, final String verb) {
        if (disk.isInUse(path)) {
            throw new AssertionError(path + ": Windows refuses to " + verb + " what is open or mapped");
        }
    }

    @Override
    public StorageFile open(final Path path, final OpenMode mode) {
        return ((SimulatedFile)disk.open(path, mode)).refuseTruncateWhileMapped();
    }

    @Override
    public void rename(final Path from, final Path to) {
        requireUnused(from, "rename");
        requireUnused(to, "replace");
        disk.rename(from, to);
    }

    @Override
    public void delete(final Path path) {
        // Directories need no check here, because the simulated disk refuses to delete one that is not empty.
        if (disk.isFile(path)) {
            requireUnused(path, "delete");
        }
        disk.delete(path);
    }

    @Override
    public void createDirectories(final Path dir) {
        disk.createDirectories(dir);
    }

    @Override
    public boolean exists(final Path path) {
        return disk.exists(path);
    }

    @Override
    public List<String> list(final Path dir) {
        return disk.list(dir);
    }

    @Override
    public void link(final Path existing, final Path link) {
        disk.link(existing, link);
    }

    @Override
    public void forceDirectory(final Path dir) {
        disk.forceDirectory(dir);
    }

    @Override
    public DirectoryLock lock(final Path dir) {
        return disk.lock(dir);
    }

    @Override
    public String lockHolder(final Path dir) {
        return disk.lockHolder(dir);
    }

    @Override
    public String bootId() {
        return disk.bootId();
    }

    @Override
    public long usableSpaceBytes(final Path dir) {
        return disk.usableSpaceBytes(dir);
    }

    @Override
    public long reusableBytes(final Path file) {
        return disk.reusableBytes(file);
    }

    @Override
    public boolean isUnshared(final Path file) {
        return disk.isUnshared(file);
    }

    @Override
    public long randomId() {
        return disk.randomId();
    }
}

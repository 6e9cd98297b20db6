package io.cairn.wal.io;

import io.cairn.wal.io.disk.ForwardingStorageIo;

import java.nio.file.Path;

/**
 * Enforces the strictest Windows rules on a simulated disk. An open or mapped file cannot be renamed, replaced or deleted, and no directory above it
 * can be renamed. A mapped file cannot be truncated. A violation is a bug, so it throws {@link AssertionError} and changes nothing.
 */
final class WindowsFileRules extends ForwardingStorageIo {
    private final SimulatedStorageIo disk;

    WindowsFileRules(final SimulatedStorageIo disk) {
        super(disk);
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
        if (disk.isRegularFile(path)) {
            requireUnused(path, "delete");
        }
        disk.delete(path);
    }
}

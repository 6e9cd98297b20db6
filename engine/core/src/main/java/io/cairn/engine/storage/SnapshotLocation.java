package io.cairn.engine.storage;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/** A running node's snapshot directory as it was at the start, so that it can be created again after another program deletes it. Thread-safe. */
public final class SnapshotLocation {
    private final StorageIo io;
    /** The directory itself, even if the settings name a symbolic link. */
    private final Path directory;
    /** Null if the store does not mark its directories. */
    private final OwnerFile owner;
    /** Null on a simulated disk. */
    private final DirectoryWatch dataDirectory;

    SnapshotLocation(final NodeSettings settings) {
        io = settings.storageIo();
        directory = io.realPath(NodeStorage.snapshotDirectory(settings));
        owner = OwnerFile.read(io, directory);
        final Path dir = settings.dataDirectory();
        dataDirectory = io.isSystem() ? new DirectoryWatch(dir, NodeStorage.walDirectory(settings)) : null;
    }

    /** Returns true if the whole store was deleted, moved or replaced. The node is then about to stop, and must write nothing in its old place. */
    public boolean isStoreGone() {
        return dataDirectory != null && dataDirectory.check() != null;
    }

    /** Returns true if the directory or its {@link OwnerFile} is known to be missing. */
    public boolean isMissing() {
        try {
            return !io.exists(owner == null ? directory : directory.resolve(OwnerFile.NAME));
        } catch (final StorageException unknown) {
            return false;
        }
    }

    /** Durably creates the directory and its {@link OwnerFile}. */
    public void create() {
        io.createDirectories(directory);
        if (owner != null) {
            owner.write(io, directory);
        }
    }
}

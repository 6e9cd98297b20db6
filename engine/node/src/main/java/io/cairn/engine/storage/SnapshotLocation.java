package io.cairn.engine.storage;

import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.store.SnapshotArchive;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/** A running node's snapshot directory as it was at the start, so that it can be created again after another program deletes it. Thread-safe. */
public final class SnapshotLocation {
    private final StorageIo io;
    private final Path configured;
    /** The directory itself, even if the settings name a symbolic link. */
    private final Path directory;
    /** Null if the store does not mark its directories. */
    private final OwnerFile owner;
    /** Null on a simulated disk. */
    private final DirectoryWatch dataDirectory;

    SnapshotLocation(final NodeSettings settings) {
        io = settings.storageIo();
        configured = NodeStorage.snapshotDirectory(settings);
        directory = io.realPath(configured);
        owner = OwnerFile.read(io, directory);
        final Path dir = settings.dataDirectory();
        dataDirectory = io.isSystem() ? new DirectoryWatch(dir, NodeStorage.walDirectory(settings)) : null;
    }

    /** Returns true if the whole store was deleted, moved or replaced. The node is then about to stop, and must write nothing in its old place. */
    public boolean isStoreGone() {
        return dataDirectory != null && dataDirectory.check() != null;
    }

    /**
     * Returns true if the directory or its {@link OwnerFile} is missing.
     *
     * @throws StorageException if that is unknown, as while its volume is detached.
     */
    public boolean isMissing() {
        return !io.exists(owner == null ? configured : configured.resolve(OwnerFile.NAME));
    }

    /** Returns true if the directory names this store and has its newest snapshot, if any, so that it is neither empty nor an older copy. */
    boolean hasOwnFiles(final StorageIo unguarded, final long newestIndex) {
        if (owner == null || !owner.equals(OwnerFile.read(unguarded, configured))) {
            return false;
        }
        final SnapshotContext context = new SnapshotContext().dir(configured).storageIo(unguarded).conclude();
        return newestIndex == 0 || new SnapshotArchive(context).list().stream().anyMatch(manifest -> manifest.index() == newestIndex);
    }

    /** Durably creates the directory and its {@link OwnerFile}. */
    public void create() {
        io.createDirectories(directory);
        if (owner != null) {
            io.createDirectories(configured);
            owner.write(io, configured);
        }
    }
}

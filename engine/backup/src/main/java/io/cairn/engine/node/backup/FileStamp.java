package io.cairn.engine.node.backup;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/** What shows, without reading a file, that somebody has deleted or changed it. A simulated disk has no times. */
record FileStamp(long length, long modifiedMs) {
    static final FileStamp MISSING = new FileStamp(0, -1);

    static FileStamp of(final StorageIo io, final Path path) {
        try (StorageFile file = io.open(path, OpenMode.READ)) {
            return new FileStamp(file.size(), io.modifiedMs(path));
        } catch (final StorageException failure) {
            if (failure.kind() != StorageException.Kind.NOT_FOUND) {
                throw failure;
            }
            return MISSING;
        }
    }
}

package io.cairn.engine.machine;

import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.SnapshotSink;
import io.cairn.wal.io.FileTrees;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Adds the files of a RocksDB checkpoint to a snapshot, unchanged. Used by one thread at a time. */
record RocksDbSnapshot(Path checkpoint) implements MachineSnapshot {
    /** The subdirectory that RocksDB creates for the files. */
    static final String FILES = "files";

    @Override
    public boolean inTables() {
        return false;
    }

    @Override
    public void writeTo(final SnapshotSink sink) {
        final Path scratch = Path.of(sink.scratchDirectory());
        try (DirectoryStream<Path> files = Files.newDirectoryStream(checkpoint.resolve(FILES))) {
            for (final Path file : files) {
                if (sink.isCancelled()) {
                    return;
                }
                final String name = file.getFileName().toString();
                RocksDbStore.link(file, scratch.resolve(name));
                sink.adopt(name, name);
            }
        } catch (final IOException ex) {
            throw new RocksDbException("a checkpoint cannot be added to the snapshot", checkpoint, ex);
        }
    }

    @Override
    public void close() {
        try {
            FileTrees.delete(checkpoint);
        } catch (final IOException ex) {
            throw new RocksDbException("a checkpoint cannot be removed", checkpoint, ex);
        }
    }
}

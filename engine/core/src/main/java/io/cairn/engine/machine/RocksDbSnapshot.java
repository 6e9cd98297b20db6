package io.cairn.engine.machine;

import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.SnapshotSink;
import io.cairn.wal.io.disk.DirectoryOwner;
import io.cairn.wal.io.disk.FileTrees;
import io.cairn.wal.platform.PrivateFiles;
import org.rocksdb.Checkpoint;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Takes a RocksDB checkpoint, and adds its files to a snapshot, unchanged. Used by one thread at a time.
 *
 * <p>If space is short, the database is compacted first. The checkpoint would then keep the replaced files on disk until the next snapshot, and on a
 * full volume no entry may come to cause one. So if nothing was written meanwhile, a second checkpoint of the same state takes its place.
 */
final class RocksDbSnapshot implements MachineSnapshot {
    private final RocksDB database;
    private final RocksDbSpace space;
    private final Path dir;
    private final long index;
    private final long sequenceNumber;
    private final Path captured;

    /**
     * Takes the checkpoint; call it between two entries.
     *
     * @param dir the directory to create for it.
     * @param index the index of the last applied entry.
     */
    RocksDbSnapshot(final RocksDB database, final RocksDbSpace space, final Path dir, final long index) throws IOException, RocksDBException {
        this.database = database;
        this.space = space;
        this.dir = dir;
        this.index = index;
        sequenceNumber = database.getLatestSequenceNumber();
        DirectoryOwner.createDirectory(dir, PrivateFiles.directoryAttributes(dir));
        captured = takeCheckpoint("captured");
    }

    private Path takeCheckpoint(final String name) throws IOException, RocksDBException {
        final Path target = dir.resolve(name);
        try (Checkpoint checkpoint = Checkpoint.create(database)) {
            checkpoint.createCheckpoint(target.toString());
        }
        Files.writeString(target.resolve(RocksDbStore.INDEX_FILE), Long.toString(index));
        return target;
    }

    @Override
    public boolean inTables() {
        return false;
    }

    @Override
    public void writeTo(final SnapshotSink sink) {
        try {
            addFiles(space.tryCompact(database, sink::isCancelled) ? smallestCheckpoint() : captured, sink);
        } catch (final IOException | RocksDBException ex) {
            throw new RocksDbException("a checkpoint cannot be added to the snapshot", dir, ex);
        }
    }

    /** A write raises the sequence number before a checkpoint can include it, so an equal number afterwards proves that the state is the same. */
    private Path smallestCheckpoint() throws IOException, RocksDBException {
        final Path compacted = takeCheckpoint("compacted");
        return database.getLatestSequenceNumber() == sequenceNumber ? compacted : captured;
    }

    private static void addFiles(final Path checkpoint, final SnapshotSink sink) throws IOException {
        final Path scratch = Path.of(sink.scratchDirectory());
        try (DirectoryStream<Path> files = Files.newDirectoryStream(checkpoint)) {
            for (final Path file : files) {
                if (sink.isCancelled()) {
                    return;
                }
                final String name = file.getFileName().toString();
                RocksDbStore.link(file, scratch.resolve(name));
                if (RocksDbStore.isImmutable(file)) {
                    sink.adoptImmutable(name, name);
                } else {
                    sink.adopt(name, name);
                }
            }
        }
    }

    @Override
    public void close() {
        try {
            FileTrees.delete(dir);
        } catch (final IOException ex) {
            throw new RocksDbException("a checkpoint cannot be removed", dir, ex);
        }
    }
}

package io.cairn.engine.machine;

import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.SnapshotSource;
import io.cairn.wal.io.FileTrees;
import io.cairn.wal.lock.LockFile;
import org.rocksdb.Checkpoint;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteOptions;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The database of a {@link RocksDbStateMachine} on disk: {@code live-<n>}, the state, and {@code checkpoint-<index>} directories until they are in a
 * snapshot. Owner: the Applier; a checkpoint is the Snapshotter's.
 */
final class RocksDbStore implements AutoCloseable {
    /** Writes that are in memory only: what taking a checkpoint has to flush at most. */
    static final long WRITE_BUFFER_BYTES = 8 << 20;

    private static final String LIVE = "live-";
    /** Databases of this process: while a snapshot of another member is installed there are two in one directory. */
    private static final Set<Path> IN_USE = ConcurrentHashMap.newKeySet();
    private static final String CHECKPOINT = "checkpoint-";
    private static final Pattern LIVE_NAME = Pattern.compile(LIVE + "\\d+");
    /** RocksDB builds a checkpoint under the suffix. */
    private static final Pattern CHECKPOINT_NAME = Pattern.compile(CHECKPOINT + "\\d+(\\.tmp)?");
    private static final String TABLE_SUFFIX = ".sst";
    /** File of a checkpoint that holds the index it was taken at. */
    private static final String INDEX_FILE = "applied-index";

    static {
        RocksDB.loadLibrary();
    }

    private final Path dir;
    private final Options options = new Options().setCreateIfMissing(true).setWriteBufferSize(WRITE_BUFFER_BYTES).setMaxWriteBufferNumber(4);
    private final WriteOptions writeOptions = new WriteOptions().setDisableWAL(true);
    private final ReadOptions readOptions = new ReadOptions();
    private RocksDB database;
    private Path live;

    RocksDbStore(final Path dir) {
        this.dir = dir;
    }

    Path dir() {
        return dir;
    }

    /** @throws RocksDbException unless the directory is new, empty, or was left by a machine that no longer runs. */
    void checkDirectory() {
        try {
            final List<Path> children = Files.isDirectory(dir) ? children() : List.of();
            final List<Path> databases = children.stream().filter(child -> isNamed(child, LIVE_NAME)).toList();
            for (final Path child : children) {
                if (databases.isEmpty() && !Files.exists(child.resolve(INDEX_FILE))) {
                    throw new RocksDbException(
                        dir + " holds " + child.getFileName() + ", which this machine did not make: give it an empty or a new directory");
                }
            }
            for (final Path other : databases) {
                if (!IN_USE.contains(other.toAbsolutePath()) && isOpenElsewhere(other)) {
                    throw new RocksDbException(dir + " is in use by another engine: give each a directory of its own");
                }
            }
        } catch (final IOException ex) {
            throw new RocksDbException("the directory cannot be read", dir, ex);
        }
    }

    /** Without hidden files and what the file system keeps there. */
    private List<Path> children() throws IOException {
        try (Stream<Path> children = Files.list(dir)) {
            return children.filter(child -> !child.getFileName().toString().startsWith(".") && !child.endsWith("lost+found")).sorted().toList();
        }
    }

    private static boolean isNamed(final Path child, final Pattern name) {
        return name.matcher(child.getFileName().toString()).matches() && Files.isDirectory(child, LinkOption.NOFOLLOW_LINKS);
    }

    private static boolean isOpenElsewhere(final Path database) throws IOException {
        final Path path = database.resolve("LOCK");
        try (LockFile lock = new LockFile(FileChannel.open(path))) {
            return lock.isLocked(path);
        } catch (final NoSuchFileException neverOpened) {
            return false;
        }
    }

    /**
     * Begins from a snapshot, or from nothing, whatever an earlier machine left.
     *
     * @param source of the snapshot.
     * @return index the state is as of.
     */
    long restore(final SnapshotSource source) {
        try {
            closeDatabase();
            live = newLive();
            for (final String name : source.names()) {
                if (!INDEX_FILE.equals(name)) {
                    place(Path.of(source.path(name)), live.resolve(name));
                }
            }
            database = RocksDB.open(options, live.toString());
            return source.names().isEmpty() ? 0 : Long.parseLong(Files.readString(Path.of(source.path(INDEX_FILE))).strip());
        } catch (final IOException | RocksDBException | NumberFormatException ex) {
            throw new RocksDbException("the state cannot be restored", dir, ex);
        }
    }

    /** A directory for the database; what an earlier process or a closed machine left goes. */
    private Path newLive() throws IOException {
        Files.createDirectories(dir);
        // Checkpoints sort first, so a crash here leaves a database by which the directory is recognized, or nothing.
        for (final Path child : children()) {
            if ((isNamed(child, CHECKPOINT_NAME) || isNamed(child, LIVE_NAME)) && !IN_USE.contains(child.toAbsolutePath())) {
                FileTrees.delete(child);
            }
        }
        int number = 0;
        while (!IN_USE.add(dir.resolve(LIVE + number).toAbsolutePath())) {
            number++;
        }
        return Files.createDirectories(dir.resolve(LIVE + number));
    }

    /** Tables never change and are linked, where the file system can; the rest is written to by whoever opens it, and copied. */
    private static void place(final Path source, final Path target) throws IOException {
        if (source.toString().endsWith(TABLE_SUFFIX)) {
            try {
                Files.createLink(target, source);
                return;
            } catch (final IOException | UnsupportedOperationException ex) {
                // Another file system: copied below.
                Files.deleteIfExists(target);
            }
        }
        Files.copy(source, target);
    }

    void put(final byte[] key, final int keyLength, final byte[] value, final int valueLength) throws RocksDBException {
        database.put(writeOptions, key, 0, keyLength, value, 0, valueLength);
    }

    void delete(final byte[] key, final int keyLength) throws RocksDBException {
        database.delete(writeOptions, key, 0, keyLength);
    }

    byte[] get(final byte[] key, final int keyLength) throws RocksDBException {
        return database.get(readOptions, key, 0, keyLength);
    }

    RocksIterator iterator() {
        return database.newIterator(readOptions);
    }

    /**
     * Takes a checkpoint of the state as it is.
     *
     * @param index the state is as of.
     * @return what the Snapshotter writes.
     */
    MachineSnapshot checkpoint(final long index) {
        final Path target = dir.resolve(CHECKPOINT + index);
        try (Checkpoint checkpoint = Checkpoint.create(database)) {
            FileTrees.delete(target);
            checkpoint.createCheckpoint(target.toString());
            Files.writeString(target.resolve(INDEX_FILE), Long.toString(index));
        } catch (final IOException | RocksDBException ex) {
            throw new RocksDbException("a checkpoint cannot be taken", dir, ex);
        }
        return new RocksDbSnapshot(target);
    }

    private void closeDatabase() {
        if (database != null) {
            database.close();
            database = null;
        }
        if (live != null) {
            IN_USE.remove(live.toAbsolutePath());
            live = null;
        }
    }

    @Override
    public void close() {
        closeDatabase();
        readOptions.close();
        writeOptions.close();
        options.close();
    }

    static void link(final Path source, final Path target) throws IOException {
        try {
            Files.createLink(target, source);
        } catch (final IOException | UnsupportedOperationException ex) {
            // Another file system than that of the snapshots: the bytes have to move.
            Files.copy(source, target);
        }
    }
}

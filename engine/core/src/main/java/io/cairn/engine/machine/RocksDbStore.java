package io.cairn.engine.machine;

import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.SnapshotSource;
import io.cairn.wal.io.disk.DirectoryOwner;
import io.cairn.wal.io.disk.FileTrees;
import io.cairn.wal.io.disk.InterruptedChannels;
import io.cairn.wal.io.system.UnpackedLibraries;
import io.cairn.wal.lock.LockFile;
import io.cairn.wal.platform.PrivateFiles;
import org.agrona.CloseHelper;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteOptions;

import java.io.IOException;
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
 * Manages the directories of a {@link RocksDbStateMachine}: {@code live-<n>} holds the database, and {@code checkpoint-<index>} holds a checkpoint
 * until it is part of a snapshot. Both are private, because RocksDB creates files and directories with the default modes. The Applier owns this
 * object; the Snapshotter owns a checkpoint once it is taken.
 */
final class RocksDbStore implements AutoCloseable {
    /** The size of a memtable, which bounds the data that a checkpoint must flush. */
    static final long WRITE_BUFFER_BYTES = 8 << 20;
    /** The file in a checkpoint that records its log index. */
    static final String INDEX_FILE = "applied-index";

    private static final String LIVE = "live-";
    /** The databases open in this process. A directory has two while a peer's snapshot is being installed. */
    private static final Set<Path> IN_USE = ConcurrentHashMap.newKeySet();
    private static final String CHECKPOINT = "checkpoint-";
    private static final Pattern LIVE_NAME = Pattern.compile(LIVE + "\\d+");
    /** Earlier releases may have left an unfinished checkpoint with the suffix {@code .tmp}. */
    private static final Pattern CHECKPOINT_NAME = Pattern.compile(CHECKPOINT + "\\d+(\\.tmp)?");
    private static final String TABLE_SUFFIX = ".sst";

    static {
        try {
            RocksDB.loadLibrary();
        } finally {
            UnpackedLibraries.delete("librocksdbjni", System.getProperty("java.io.tmpdir"));
        }
    }

    private final Path dir;
    private final RocksDbVersions versions;
    private final RocksDbSpace space;
    private final Options options = new Options().setCreateIfMissing(true).setWriteBufferSize(WRITE_BUFFER_BYTES).setMaxWriteBufferNumber(4)
        .setDisableAutoCompactions(true);
    private final WriteOptions writeOptions = new WriteOptions().setDisableWAL(true);
    private final ReadOptions readOptions = new ReadOptions();
    private RocksDB database;
    private Path live;

    RocksDbStore(final Path dir) {
        this.dir = dir;
        versions = new RocksDbVersions(dir);
        space = new RocksDbSpace(dir, versions);
    }

    RocksDbVersions versions() {
        return versions;
    }

    RocksDbSpace space() {
        return space;
    }

    Path dir() {
        return dir;
    }

    /** @throws RocksDbException unless the directory is missing, empty, or was left by a machine that is no longer running. */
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

    /** Lists the directory, ignoring hidden files and {@code lost+found}. */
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
        try (LockFile lock = new LockFile(InterruptedChannels.open(path))) {
            return lock.isLocked(path);
        } catch (final NoSuchFileException neverOpened) {
            return false;
        }
    }

    /** Opens a new database from the snapshot, which may be empty, and discards any earlier one. Returns the snapshot's log index, or 0. */
    long restore(final SnapshotSource source) {
        try {
            closeDatabase();
            live = newLive();
            for (final String name : source.names()) {
                if (!INDEX_FILE.equals(name)) {
                    linkOrCopy(Path.of(source.path(name)), live.resolve(name));
                }
            }
            database = RocksDB.open(options, live.toString());
            space.onOpened(database);
            versions.onOpened(database);
            return source.names().isEmpty() ? 0 : Long.parseLong(Files.readString(Path.of(source.path(INDEX_FILE))).strip());
        } catch (final IOException | RocksDBException | NumberFormatException ex) {
            throw new RocksDbException("the state cannot be restored", dir, ex);
        }
    }

    /** Deletes the directories left by an earlier process or a closed machine, and creates one for the new database. */
    private Path newLive() throws IOException {
        DirectoryOwner.createDirectories(dir, PrivateFiles.directoryAttributes(dir));
        // Checkpoints sort first and are deleted first. A crash therefore leaves either a database, which identifies the directory as ours, or
        // nothing.
        for (final Path child : children()) {
            if ((isNamed(child, CHECKPOINT_NAME) || isNamed(child, LIVE_NAME)) && !IN_USE.contains(child.toAbsolutePath())) {
                FileTrees.delete(child);
            }
        }
        int number = 0;
        while (!IN_USE.add(dir.resolve(LIVE + number).toAbsolutePath())) {
            number++;
        }
        return DirectoryOwner.createDirectories(dir.resolve(LIVE + number), PrivateFiles.directoryAttributes(dir));
    }

    static boolean isImmutable(final Path file) {
        return file.toString().endsWith(TABLE_SUFFIX);
    }

    /** Hard-links an immutable SST file if the file system allows. Copies all other files, because RocksDB modifies them. */
    private static void linkOrCopy(final Path source, final Path target) throws IOException {
        if (isImmutable(source)) {
            link(source, target);
        } else {
            Files.copy(source, target);
        }
    }

    void put(final byte[] key, final int keyLength, final byte[] value, final int valueLength) throws RocksDBException {
        database.put(writeOptions, key, 0, keyLength, value, 0, valueLength);
        space.onPut((long)keyLength + valueLength);
    }

    void delete(final byte[] key, final int keyLength, final int valueLength) throws RocksDBException {
        database.delete(writeOptions, key, 0, keyLength);
        space.onDeleted((long)keyLength + valueLength);
    }

    byte[] get(final byte[] key, final int keyLength) throws RocksDBException {
        return database.get(readOptions, key, 0, keyLength);
    }

    RocksIterator iterator() {
        return database.newIterator(readOptions);
    }

    /**
     * Takes a checkpoint of the current state, for the Snapshotter to write.
     *
     * @param index the index of the last applied entry.
     */
    MachineSnapshot checkpoint(final long index) {
        final Path target = dir.resolve(CHECKPOINT + index);
        try {
            FileTrees.delete(target);
            return new RocksDbSnapshot(database, space, target, index);
        } catch (final IOException | RocksDBException ex) {
            CloseHelper.quietClose(() -> FileTrees.delete(target));
            throw new RocksDbException("a checkpoint cannot be taken", dir, ex);
        }
    }

    private void closeDatabase() {
        versions.onClosing();
        space.onClosing();
        CloseHelper.close(database);
        database = null;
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
            // The link failed, probably across file systems, so fall back to a copy.
            Files.copy(source, target);
        }
    }
}

package io.cairn.engine.node.backup;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.storage.ClockFile;
import io.cairn.engine.storage.History;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.RestoreMarker;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.WalContext;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.RecordDescriptor;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Creates a data directory from a backup: a snapshot, and a log with the entries after it. The node applies those entries when it starts, so a
 * restore needs no state machine. Not thread-safe.
 *
 * <p>Crash safety: a {@link RestoreMarker} is made durable in the data directory before anything else is written, and is removed after everything is
 * durable. In between no node opens the directory, and a repeated restore deletes the partial files and starts over. A log or snapshot directory in
 * another location gets its own marker, so that a repeated restore with different settings never deletes files that it did not write.
 */
public final class RestoreWriter {
    private static final int APPEND_ATTEMPTS_MAX = 1_000_000;
    private static final long FSYNC_BYTES = 8 << 20;

    private final BackupOptions options;
    private final BackupCatalog catalog;
    private final NodeSettings settings;
    private final StorageIo io;
    private final Path dir;
    private final Path snapshots;
    private final Path wal;
    private long appendedIndex;
    private long appendedBytes;
    private long syncedBytes;

    /** Prepares a restore. No file is touched until {@link #run}. */
    public RestoreWriter(final BackupOptions options, final BackupCatalog catalog, final NodeSettings settings) {
        this.options = options;
        this.catalog = catalog;
        this.settings = settings;
        io = settings.storageIo();
        dir = settings.dataDirectory();
        snapshots = NodeStorage.snapshotDirectory(settings);
        wal = NodeStorage.walDirectory(settings);
    }

    /** @param historyId the id of the new history that begins with the restored state. */
    public void run(final BackupCatalog.Plan plan, final long historyId) {
        io.createDirectories(dir);
        io.overwriteInPlace(dir);
        final DirectoryLock lock = io.lock(dir);
        try (lock) {
            final List<Path> elsewhere = Stream.of(snapshots, wal).filter(location -> !isDefaultLocation(location) && !location.equals(dir)).toList();
            checkEmpty();
            RestoreMarker.create(io, dir);
            for (final Path location : elsewhere) {
                io.createDirectories(location);
                RestoreMarker.create(io, location);
            }
            clear(snapshots);
            clear(wal);
            writeSnapshot(plan.snapshot().name());
            writeLog(plan);
            // Without the clock file, a member would resume log time at the end of the backup, and keys that have expired since would reappear.
            new ClockFile(io, dir).write(catalog.info().clockOffsetMs());
            History.begin(io, dir, historyId);
            RestoreMarker.remove(io, dir);
            elsewhere.forEach(location -> RestoreMarker.remove(io, location));
        }
    }

    private void writeSnapshot(final String name) {
        io.createDirectories(snapshots);
        new SnapshotCopy(options.io(), options.directory(), io, snapshots).throttle(options.throttle()).progress(options.progress()).restore(name);
    }

    private boolean isDefaultLocation(final Path location) {
        return location.equals(dir.resolve(NodeStorage.WAL_DIRECTORY)) || location.equals(dir.resolve(NodeStorage.SNAPSHOT_DIRECTORY));
    }

    private void checkEmpty() {
        final boolean isRepeated = RestoreMarker.exists(io, dir);
        for (final Path location : List.of(dir, snapshots, wal)) {
            final boolean isOwn = isRepeated && (isDefaultLocation(location) || RestoreMarker.exists(io, location));
            // The snapshot and log directories may already exist inside the data directory as mount points.
            if (!isOwn && contents(location).stream().anyMatch(path -> !path.equals(snapshots) && !path.equals(wal))) {
                throw new EngineException(location + ": there is something in this directory; restore into a new one");
            }
        }
    }

    private List<Path> contents(final Path location) {
        final Set<String> ignored = Set.of(MappedStorageIo.LOCK_FILE_NAME, RestoreMarker.FILE_NAME, "lost+found");
        return io.list(location).stream().filter(name -> !ignored.contains(name)).map(location::resolve).toList();
    }

    private void clear(final Path location) {
        if (io.exists(location)) {
            contents(location).forEach(this::delete);
            io.forceDirectory(location);
        }
    }

    private void delete(final Path path) {
        try {
            io.delete(path);
        } catch (final StorageException ex) {
            if (ex.kind() != StorageException.Kind.EXISTS) {
                throw ex;
            }
            io.list(path).forEach(name -> delete(path.resolve(name)));
            io.delete(path);
        }
    }

    private void writeLog(final BackupCatalog.Plan plan) {
        final SnapshotManifest snapshot = plan.snapshot();
        final WalContext context = NodeStorage.walContext(settings).preparingGently(false).newClusterId(snapshot.clusterId());
        try (WriteAheadLog log = new WriteAheadLog(context.conclude())) {
            log.reset(snapshot.index(), snapshot.term(), snapshot.walChain());
            appendedIndex = snapshot.index();
            for (final LogFile file : catalog.log().filesAfter(LogPoint.of(snapshot), plan.index())) {
                catalog.log().scan(file, plan.index(), entry -> {
                    if (entry.index() > appendedIndex) {
                        append(log, entry, plan);
                    }
                    return true;
                });
            }
            if (appendedIndex != plan.index()) {
                throw new EngineException(options.directory() + ": the backup changed while it was read; run the restore again");
            }
        }
    }

    private void append(final WriteAheadLog log, final EntryCursor entry, final BackupCatalog.Plan plan) {
        long result = entry.appendTo(log);
        for (int i = 0; result == WriteAheadLog.NOT_READY && i < APPEND_ATTEMPTS_MAX; i++) {
            log.publish();
            log.force();
            log.allocator().doWork();
            result = entry.appendTo(log);
        }
        if (result != entry.index()) {
            throw new EngineException(wal + ": entry " + entry.index() + (result == WriteAheadLog.TOO_LARGE ?
                " has " + entry.payloadLength() + " bytes, more than wal.record.max; restore again with the settings of the original node" :
                " cannot be written; free some disk space and run the restore again"));
        }
        appendedIndex = result;
        appendedBytes += RecordDescriptor.alignedLength(entry.payloadLength());
        if (appendedBytes - syncedBytes >= FSYNC_BYTES || appendedIndex == plan.index()) {
            log.publish();
            log.force();
            syncedBytes = appendedBytes;
            LogArchive.reportProgress(
                options.progress(), appendedBytes, appendedIndex - plan.snapshot().index(), plan.index() - plan.snapshot().index());
        }
    }
}

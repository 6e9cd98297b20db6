package io.cairn.engine.node.backup.restore;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.node.backup.ArchiveCursor;
import io.cairn.engine.node.backup.BackupCatalog;
import io.cairn.engine.node.backup.BackupOptions;
import io.cairn.engine.node.backup.LogPoint;
import io.cairn.engine.storage.MachineIdentity;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.plan.DiskUse;

/**
 * Fills a {@link NewDataDirectory} from a backup: a snapshot, and a log with the entries after it. The node applies those entries when it starts, so
 * a restore needs no state machine. If it has one, and the log would crowd the target, it applies them itself. Not thread-safe.
 */
public final class RestoreWriter {
    /** The node needs the rest of the room for the snapshots of those entries, and for cleaning. */
    private static final int ROOM_PER_LOG_BYTE = 4;

    private final BackupOptions options;
    private final BackupCatalog catalog;
    private final NodeSettings settings;
    private final NewDataDirectory target;

    /** Prepares a restore. No file is touched until {@link #run}. */
    public RestoreWriter(final BackupOptions options, final BackupCatalog catalog, final NodeSettings settings) {
        this.options = options;
        this.catalog = catalog;
        this.settings = settings;
        target = new NewDataDirectory(
            settings.storageIo(), settings.dataDirectory(), NodeStorage.snapshotDirectory(settings), NodeStorage.walDirectory(settings),
            "restore");
    }

    /** @param historyId the id of the new history that begins with the restored state. */
    public void run(final BackupCatalog.Plan plan, final long historyId) {
        target.create(historyId, () -> write(plan, historyId), catalog::clockOffsetMs, true);
    }

    private LogPoint write(final BackupCatalog.Plan plan, final long historyId) {
        final SnapshotManifest snapshot = plan.snapshot();
        final long maxBytes = settings.configuration().sizeBytes(ConfigKeys.DISK_MAX);
        final long limitBytes = maxBytes == 0 ? Long.MAX_VALUE : maxBytes;
        final long stateBytes = DiskUse.withParity(snapshot.liveStoredBytes());
        if (stateBytes > limitBytes) {
            throw new EngineException(target.dir() + ": the backup's state takes " + stateBytes + " bytes, more than disk.max=" +
                limitBytes + "; raise disk.max and run the restore again");
        }
        final long limitRoomBytes = limitBytes - copySnapshot(snapshot, limitBytes);
        target.io().createDirectories(target.wal());
        final long roomBytes = Math.min(limitRoomBytes, target.io().usableSpaceBytes(target.wal()));
        final boolean hasMachine = snapshot.machineName().equals(settings.stateMachineName());
        final LogPoint end = tryWriteLog(plan, historyId, hasMachine ? roomBytes / ROOM_PER_LOG_BYTE : Long.MAX_VALUE, limitRoomBytes);
        return end != null ? end : replay(plan, limitBytes);
    }

    /** Returns the disk space that the copy takes. */
    private long copySnapshot(final SnapshotManifest snapshot, final long limitBytes) {
        if (snapshot.index() == 0) {
            MachineIdentity.claim(target.io(), target.dir(), snapshot.machineName());
            return 0;
        }
        return new SnapshotCopy(options.io(), options.directory(), target.io(), target.snapshots()).throttle(options.throttle())
            .progress(options.progress()).target(new RepairWarnings(options.onWarning())).restore(snapshot.name(), limitBytes);
    }

    /** Returns the last entry, or null as soon as the entries exceed {@code bytesMax}. */
    private LogPoint tryWriteLog(final BackupCatalog.Plan plan, final long historyId, final long bytesMax, final long limitRoomBytes) {
        final LogPoint start = LogPoint.of(plan.snapshot());
        try (NewLog log = newLog(plan); ArchiveCursor entries = new ArchiveCursor(catalog.log(), start, plan.index())) {
            log.begin(start, plan.index());
            while (entries.next()) {
                if (log.appendedBytes() + entries.entry().payloadLength() > bytesMax) {
                    return null;
                }
                log.append(entries.entry());
            }
            // The log of a member's checkpoint names that checkpoint's history.
            if (log.configuration() != null && log.configuration().clusterId() == 0) {
                log.appendSingleNode(plan.snapshot(), entries.point(), historyId);
            }
            if (log.appendedBytes() > limitRoomBytes) {
                options.onWarning().accept(target.dir() + ": exceeds disk.max until a node has applied its log and cleaned its files");
            }
            return entries.point();
        }
    }

    private LogPoint replay(final BackupCatalog.Plan plan, final long limitBytes) {
        target.clear(target.wal());
        final LogPoint end;
        try (RestoreReplay replay = new RestoreReplay(settings, plan.snapshot(), limitBytes);
            ArchiveCursor entries = new ArchiveCursor(catalog.log(), LogPoint.of(plan.snapshot()), plan.index())) {
            replay.run(entries, plan.index(), options.progress());
            end = entries.point();
        }
        try (NewLog log = newLog(plan)) {
            log.begin(end, end.index());
        }
        return end;
    }

    private NewLog newLog(final BackupCatalog.Plan plan) {
        return new NewLog(settings, target.wal(), plan.snapshot().clusterId(), options.progress());
    }
}

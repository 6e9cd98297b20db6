package io.cairn.engine.node.backup;

import io.cairn.engine.storage.MachineIdentity;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotCopy;

/**
 * Fills a {@link NewDataDirectory} from a backup: a snapshot, and a log with the entries after it. The node applies those entries when it starts, so
 * a restore needs no state machine. Not thread-safe.
 */
public final class RestoreWriter {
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
        final CopyPermissions permissions = CopyPermissions.of(options.io(), options.directory(), options.directory());
        target.create(historyId, dir -> permissions.restrict(target.io(), dir, options.onWarning()),
            () -> write(plan, historyId), catalog::clockOffsetMs);
    }

    private LogPoint write(final BackupCatalog.Plan plan, final long historyId) {
        if (plan.snapshot().index() == 0) {
            MachineIdentity.claim(target.io(), target.dir(), plan.snapshot().machineName());
        } else {
            new SnapshotCopy(options.io(), options.directory(), target.io(), target.snapshots()).throttle(options.throttle())
                .progress(options.progress()).restore(plan.snapshot().name());
        }
        try (NewLog log = new NewLog(settings, target.wal(), plan.snapshot().clusterId(), options.progress())) {
            final LogPoint start = LogPoint.of(plan.snapshot());
            log.begin(start, plan.index());
            final LogPoint end;
            try (ArchiveCursor entries = new ArchiveCursor(catalog.log(), start, plan.index())) {
                while (entries.next()) {
                    log.append(entries.entry());
                }
                end = entries.point();
            }
            // The log of a member's checkpoint names that checkpoint's history.
            if (log.configuration() != null && log.configuration().clusterId() == 0) {
                log.appendSingleNode(end, historyId);
            }
            return end;
        }
    }
}

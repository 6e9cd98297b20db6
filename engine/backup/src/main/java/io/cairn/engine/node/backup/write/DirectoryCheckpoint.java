package io.cairn.engine.node.backup.write;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.node.backup.BackupOptions;
import io.cairn.engine.node.backup.EntryCursor;
import io.cairn.engine.node.backup.LogPoint;
import io.cairn.engine.node.backup.restore.NewDataDirectory;
import io.cairn.engine.node.backup.restore.NewLog;
import io.cairn.engine.node.backup.source.BackupSource;
import io.cairn.engine.node.backup.source.SegmentLogSource;
import io.cairn.engine.node.backup.source.UnreadableTailException;
import io.cairn.engine.storage.MachineIdentity;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.SuspectMarkers;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.util.ArrayList;
import java.util.List;

/**
 * Fills a checkpoint from the files of a running or stopped node: hard links to its newest snapshot, or else copies, and a new log with the entries
 * after it. Log segments are not linked, because the node may be of a release that recycles them. Not thread-safe.
 */
public final class DirectoryCheckpoint {
    /** A running source may delete the snapshot or compact the log meanwhile. Each attempt starts from its newest snapshot. */
    private static final int ATTEMPTS = 10;

    private final CheckpointWriter writer;
    private final BackupOptions options;
    private final NodeSettings settings;
    private final BackupSource source;
    private final StorageIo io;
    private final NewDataDirectory target;
    /** True in the last attempt, if the source may lack acknowledged writes: a damaged log is then copied up to the damage. */
    private boolean isSalvaging;

    public DirectoryCheckpoint(final CheckpointWriter writer) {
        this.writer = writer;
        options = writer.options;
        settings = writer.settings;
        source = writer.source;
        target = writer.target;
        io = options.io();
    }

    /** Creates the checkpoint. */
    public CheckpointWriter.Outcome run() {
        return writer.run(this::writeWithRetries, false);
    }

    private CheckpointWriter.Content writeWithRetries() {
        for (int attempt = 1; ; attempt++) {
            final List<String> names = new SnapshotVerifier(io).names(source.snapshots());
            isSalvaging = attempt == ATTEMPTS && options.isStaleAllowed();
            try {
                return names.isEmpty() && source.directory() != null ? write(null) : writeNewestIntact();
            } catch (final EngineException | SnapshotException | StorageException | UnreadableTailException ex) {
                // Links that are left behind would keep the source from freeing space.
                target.clear();
                final boolean hasChanged = !names.equals(new SnapshotVerifier(io).names(source.snapshots()));
                if (attempt == ATTEMPTS && ex instanceof UnreadableTailException) {
                    source.onSuspect().accept(SuspectMarkers.LOG);
                }
                if (attempt == ATTEMPTS || !hasChanged && !(ex instanceof UnreadableTailException)) {
                    throw ex instanceof UnreadableTailException ?
                        new EngineException("the writes after the newest snapshot cannot be copied (" + ex.getMessage() + ")", ex) : ex;
                }
            }
        }
    }

    private CheckpointWriter.Content writeNewestIntact() {
        try {
            return write(writer.links().find(null));
        } catch (final SnapshotException | StorageException ex) {
            if (source.directory() == null) {
                throw ex;
            }
            target.clear();
            return write(writer.links().find(source.directory().fallbackAfter(ex)));
        }
    }

    /** @param snapshot null if the log holds the whole state. */
    private CheckpointWriter.Content write(final SnapshotManifest snapshot) {
        // What the source may delete soonest comes first. Links take no time, but a copy could outlast the log.
        final long linkedBytes = snapshot == null ? 0 : writer.links().link(snapshot.name());
        final LogPoint start = snapshot == null ? LogPoint.ORIGIN : LogPoint.of(snapshot);
        final SegmentLogSource.Tail tail = source.directory() == null ? new SegmentLogSource.Tail(start, start.index(), true, List.of()) :
            source.directory().log().tail(start, options.throttle(), isSalvaging);
        if (!tail.warnings().isEmpty()) {
            source.onSuspect().accept(SuspectMarkers.LOG);
        }
        final LogPoint end = tail.end();
        writeLog(snapshot, start, end);
        if (snapshot != null && linkedBytes == 0) {
            writer.copy(snapshot);
        } else if (snapshot != null && writer.verifies) {
            writer.links().verifyLinked();
        }
        final String machineName = snapshot != null ? snapshot.machineName() : MachineIdentity.nameOf(io, settings.dataDirectory());
        final List<String> warnings = new ArrayList<>(tail.warnings());
        warnings.addAll(source.directory() == null ? List.of() : source.directory().warnings());
        return new CheckpointWriter.Content(end.index(), end.timestampMs(), linkedBytes, machineName, tail.isComplete(), warnings);
    }

    private void writeLog(final SnapshotManifest snapshot, final LogPoint start, final LogPoint end) {
        final long logId = snapshot != null ? snapshot.clusterId() : WriteAheadLog.clusterIdOf(io, source.directory().logDirectory());
        try (NewLog log = new NewLog(settings, target.wal(), logId, options.progress())) {
            log.begin(start, end.index());
            final EntryCursor entries = new EntryCursor(start);
            while (entries.index() < end.index()) {
                if (!entries.wrap(source.log().read(entries.index() + 1, end.index())).next()) {
                    throw new UnreadableTailException("the log was compacted or truncated while it was read");
                }
                do {
                    log.append(entries);
                } while (entries.next());
            }
            final boolean isOfCluster = snapshot != null && ConfigurationCodec.decode(snapshot.configuration()).clusterId() != 0;
            if (isOfCluster || log.configuration() != null) {
                log.appendSingleNode(snapshot, end, writer.historyId);
            }
        }
    }
}

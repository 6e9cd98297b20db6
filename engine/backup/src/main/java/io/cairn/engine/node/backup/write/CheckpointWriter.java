package io.cairn.engine.node.backup.write;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.node.backup.BackupOptions;
import io.cairn.engine.node.backup.EntryCursor;
import io.cairn.engine.node.backup.LogPoint;
import io.cairn.engine.node.backup.restore.NewDataDirectory;
import io.cairn.engine.node.backup.restore.NewLog;
import io.cairn.engine.node.backup.restore.RepairWarnings;
import io.cairn.engine.node.backup.source.BackupSource;
import io.cairn.engine.node.backup.source.SegmentLogSource;
import io.cairn.engine.node.backup.source.UnreadableTailException;
import io.cairn.engine.storage.MachineIdentity;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.SuspectMarkers;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Fills a {@link NewDataDirectory} from a running or stopped node: hard links to the files of its newest snapshot, or else copies, and a new log with
 * the entries after it. Log segments are never linked, because the node recycles them. Not thread-safe.
 */
public final class CheckpointWriter {
    /** A running source may delete the snapshot or compact the log meanwhile. Each attempt starts from its newest snapshot. */
    private static final int ATTEMPTS = 10;

    private final BackupOptions options;
    private final NodeSettings settings;
    private final BackupSource source;
    private final StorageIo io;
    private final NewDataDirectory target;
    private final long historyId;
    private final boolean verifiesLinks;
    /** True in the last attempt, if the source may lack acknowledged writes: a damaged log is then copied up to the damage. */
    private boolean isSalvaging;

    /** @param settings those of the source. */
    public CheckpointWriter(final BackupOptions options, final NodeSettings settings, final BackupSource source, final boolean verifiesLinks) {
        this.verifiesLinks = verifiesLinks;
        this.options = options;
        this.settings = settings;
        this.source = source;
        io = options.io();
        final Path dir = options.directory();
        target = new NewDataDirectory(io, dir, dir.resolve(NodeStorage.SNAPSHOT_DIRECTORY), dir.resolve(NodeStorage.WAL_DIRECTORY), "checkpoint");
        historyId = io.randomId();
    }

    /** Creates the checkpoint, and returns once it is durable. */
    public Outcome run() {
        final Path absolute = target.dir().toAbsolutePath().normalize();
        for (final Path own : List.of(source.snapshots(), NodeStorage.walDirectory(settings))) {
            if (absolute.startsWith(own.toAbsolutePath().normalize())) {
                throw new EngineException(target.dir() + ": a node keeps its own files in " + own + "; name a directory outside of it");
            }
        }
        return target.create(historyId, this::writeWithRetries, () -> source.clockOffsetMsOr(0));
    }

    private Outcome writeWithRetries() {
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

    private Outcome writeNewestIntact() {
        try {
            return write(copy().find(null));
        } catch (final SnapshotException | StorageException ex) {
            if (source.directory() == null) {
                throw ex;
            }
            target.clear();
            return write(copy().find(source.directory().fallbackAfter(ex)));
        }
    }

    private SnapshotCopy copy() {
        return new SnapshotCopy(io, source.snapshots(), target.snapshots()).throttle(options.throttle()).progress(options.progress())
            .holds(source.holds()).onSuspect(source.onSuspect()).target(new RepairWarnings(options.onWarning()));
    }

    /** @param snapshot null if the log holds the whole state. */
    private Outcome write(final SnapshotManifest snapshot) {
        if (snapshot != null && snapshot.index() < source.indexMin()) {
            throw BackupWriter.outdatedSnapshotError(snapshot, source);
        }
        // What the source may delete soonest comes first. Links take no time, but a copy could outlast the log.
        final long linkedBytes = snapshot == null ? 0 : copy().link(snapshot.name());
        final LogPoint start = snapshot == null ? LogPoint.ORIGIN : LogPoint.of(snapshot);
        final SegmentLogSource.Tail tail = source.directory() == null ? new SegmentLogSource.Tail(start, start.index(), true, List.of()) :
            source.directory().log().tail(start, options.throttle(), isSalvaging);
        if (!tail.warnings().isEmpty()) {
            source.onSuspect().accept(SuspectMarkers.LOG);
        }
        final LogPoint end = tail.end();
        writeLog(snapshot, start, end);
        if (snapshot != null && linkedBytes == 0) {
            copy().restore(snapshot.name());
        } else if (snapshot != null && verifiesLinks) {
            copy().verifyLinked();
        }
        final String machineName = snapshot != null ? snapshot.machineName() : MachineIdentity.nameOf(io, settings.dataDirectory());
        if (machineName != null) {
            MachineIdentity.claim(io, target.dir(), machineName);
        }
        final List<String> warnings = new ArrayList<>(tail.warnings());
        warnings.addAll(source.directory() == null ? List.of() : source.directory().warnings());
        if (linkedBytes > io.usableSpaceBytes(target.dir())) {
            warnings.add(target.dir() + ": the checkpoint keeps " + linkedBytes + " bytes in use as the source changes, more than the volume has " +
                "free; delete it before the source runs out of space");
        }
        return new Outcome(end.index(), end.timestampMs(), linkedBytes, source.currentAtMs() != 0 && tail.isComplete(), warnings);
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
                log.appendSingleNode(snapshot, end, historyId);
            }
        }
    }

    /** The result of a checkpoint; {@code Checkpoint.Report} documents the fields. */
    public record Outcome(long index, long timestampMs, long linkedBytes, boolean isCurrent, List<String> warnings) {
    }
}

package io.cairn.engine.node.backup.source;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.backup.EntryCursor;
import io.cairn.engine.node.backup.LogPoint;
import io.cairn.engine.node.backup.LogSource;
import io.cairn.engine.node.backup.SourceId;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.storage.BootstrapFile;
import io.cairn.engine.storage.ClockFile;
import io.cairn.engine.storage.DivergedMarker;
import io.cairn.engine.storage.History;
import io.cairn.engine.storage.LogLocation;
import io.cairn.engine.storage.MachineIdentity;
import io.cairn.engine.storage.RestoreMarker;
import io.cairn.engine.storage.StoreDirectories;
import io.cairn.engine.storage.SuspectMarkers;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.snapshot.SnapshotCopy.Holds;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.store.SnapshotArchive;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import org.agrona.DirectBuffer;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/** Reads the data directory of a running or stopped node as a backup source, without taking its lock. Not thread-safe. */
public final class DirectorySource implements AutoCloseable {
    private final StorageIo io;
    private final Path dir;
    private final Path logDirectory;
    private final boolean isLogNamed;
    private final SegmentLogSource log;
    /** The snapshots as they were last listed, or null before {@link #open}. */
    private SnapshotArchive archive;
    private SnapshotContext snapshotContext;

    public DirectorySource(final StorageIo io, final Path dir) {
        this(io, dir, null);
    }

    /**
     * @param wal the node's {@code wal.dir}, or null. If it has no log, as when it is relative to another working directory, the log is read where
     *     the node last opened it.
     * @throws EngineException if the directory holds an unfinished restore, or is marked as diverged.
     */
    public DirectorySource(final StorageIo io, final Path dir, final Path wal) {
        RestoreMarker.check(io, dir);
        new DivergedMarker(io, dir).check();
        this.io = io;
        this.dir = dir;
        isLogNamed = wal != null && WriteAheadLog.isFormatted(io, wal);
        logDirectory = isLogNamed ? wal : LogLocation.find(io, dir);
        log = new SegmentLogSource(io, logDirectory);
    }

    /**
     * Returns the directory as a backup source. Only a single node's directory counts as up to date, because a member's files do not show what the
     * other members have committed.
     *
     * @throws EngineException if the directory is a member's or has no log, unless a stale source is allowed.
     */
    public BackupSource open(final Path snapshots, final boolean isStaleAllowed, final long nowMs) {
        final StoreDirectories directories = new StoreDirectories(io, dir, logDirectory, snapshots);
        directories.check();
        if (isLogNamed) {
            LogLocation.check(io, dir, logDirectory, snapshots);
        }
        if (isMember() && !isStaleAllowed) {
            throw new EngineException(dir + ": belongs to a cluster member, whose files do not tell what is committed; back up the cluster with " +
                "--cluster, or accept what this member has with --allow-stale");
        }
        snapshotContext = new SnapshotContext().dir(snapshots).storageIo(io).conclude();
        archive = new SnapshotArchive(snapshotContext);
        final long offsetMs = new ClockFile(io, dir).read();
        final Consumer<String> onSuspect = new SuspectMarkers(io, dir)::add;
        if (WriteAheadLog.isFormatted(io, logDirectory)) {
            checkMounts(directories);
            return new BackupSource(io, snapshots, log, this, 0, isMember() ? 0 : nowMs, offsetMs, Holds.NONE, onSuspect, dir,
                SourceId.ofDirectory(io, dir));
        }
        if (!isStaleAllowed) {
            throw new EngineException(logDirectory + ": the log of " + dir + " is not here; mount its disk, set wal.dir to where it is, " +
                "or copy only the newest snapshot with --allow-stale");
        }
        return new BackupSource(io, snapshots, LogSource.NONE, null, 0, 0, offsetMs, Holds.NONE, onSuspect, dir, SourceId.ofDirectory(io, dir));
    }

    /** Refuses a detached volume only if there is neither a snapshot nor a complete log to copy. */
    private void checkMounts(final StoreDirectories directories) {
        try {
            directories.checkMounts();
        } catch (final EngineException detached) {
            if (archive.list().isEmpty() && !hasOnlyLog()) {
                throw detached;
            }
        }
    }

    /**
     * Returns the name of the snapshot that a writable open would fall back to, after a copy of the newest one has failed. It reads whole chains.
     *
     * @throws RuntimeException the failure, unless the newest snapshot is damaged and an older one is intact.
     */
    public String fallbackAfter(final RuntimeException failure) {
        if (failure instanceof StorageException storage && storage.kind() == StorageException.Kind.NO_SPACE) {
            throw failure;
        }
        archive = new SnapshotArchive(snapshotContext);
        final int known = archive.findings().size();
        final SnapshotManifest intact = archive.newestVerified();
        if (intact == null || archive.findings().size() == known) {
            throw failure;
        }
        return intact.name();
    }

    /** Returns one line for each damaged snapshot that was passed over, as a writable open reports it. */
    public List<String> warnings() {
        return archive.findings().stream().map(String::valueOf).toList();
    }

    public boolean isMember() {
        return io.exists(dir.resolve(BootstrapFile.FILE_NAME));
    }

    /** Returns true if the store has no snapshot yet, so that its log holds the whole state. */
    public boolean hasOnlyLog() {
        return new SnapshotVerifier(io).names(snapshotContext.dir()).isEmpty() && log.read(1, 1).capacity() > 0;
    }

    /** Writes this store's {@link EmptySnapshot}. */
    public void writeEmptySnapshot(final StorageIo targetIo, final Path target, final ReadPace pace) {
        final EntryCursor first = new EntryCursor(LogPoint.ORIGIN);
        final String machineName = MachineIdentity.nameOf(io, dir);
        if (machineName == null || !first.wrap(log.read(1, 1)).next()) {
            throw new UnreadableTailException(dir + " has no snapshot, and lacks its first entry or the file " + MachineIdentity.FILE_NAME);
        }
        final long historyId = History.recordedIn(io, dir);
        final ClusterConfiguration single = ClusterConfiguration.of(Membership.of(0)).withFeatureLevel(featureLevelOfLog(pace));
        final SnapshotContext context = new SnapshotContext().storageIo(targetIo).dir(target).machineName(machineName)
            .clusterId(WriteAheadLog.clusterIdOf(io, logDirectory));
        EmptySnapshot.write(context, isMember() ? single.withClusterId(historyId) : single.withSingleHistoryId(historyId), first.timestampMs());
    }

    /** Returns the highest level in the readable part of a log that starts at entry 1. Later entries may raise it further. */
    private int featureLevelOfLog(final ReadPace pace) {
        final EntryCursor entries = new EntryCursor(LogPoint.ORIGIN);
        int level = FeatureLevel.BASE;
        while (level < FeatureLevel.CURRENT) {
            final DirectBuffer batch = log.read(entries.index() + 1, Long.MAX_VALUE);
            entries.wrap(batch);
            final long indexBefore = entries.index();
            while (entries.next()) {
                level = Math.max(level, entries.featureLevel());
            }
            pace.onRead(batch.capacity());
            // A short batch has reached the end, which a running node keeps moving.
            if (entries.index() == indexBefore || batch.capacity() < SegmentLogSource.BATCH_BYTES) {
                break;
            }
        }
        log.close();
        return level;
    }

    public Path logDirectory() {
        return logDirectory;
    }

    public SegmentLogSource log() {
        return log;
    }

    public long historyId(final SnapshotManifest newest) {
        return History.ofDirectory(io, dir, newest);
    }

    @Override
    public void close() {
        log.close();
    }
}

package io.cairn.engine.readonly;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.node.backup.BackupCatalog;
import io.cairn.engine.node.backup.restore.ReadPoint;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import io.cairn.engine.storage.BackupDirectory;
import io.cairn.engine.storage.BootstrapFile;
import io.cairn.engine.storage.CacheSize;
import io.cairn.engine.storage.ClockFile;
import io.cairn.engine.storage.LogLocation;
import io.cairn.engine.storage.MachineIdentity;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.RestoreMarker;
import io.cairn.engine.storage.StoredMachine;
import io.cairn.engine.versions.RevocableVersions;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.ViewVersion;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.salvage.Losses;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.threads.Threads;
import io.cairn.wal.LogFormat;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.OpenVolumes;
import io.cairn.wal.platform.OperatingSystem;
import org.agrona.CloseHelper;
import org.agrona.concurrent.EpochClock;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One state of a running or stopped single node: its newest intact snapshot, with the log after it replayed into memory. It changes no file. After a
 * damaged page, reads continue on a state that is rebuilt from an older snapshot, if that is still there. Thread-safe.
 *
 * <p>Like a backup, it reads the files without the writer's knowledge. It never opens the file {@code lock}, so it cannot keep a writer from
 * starting, nor release the lock of one in this process, and it needs no write access. Its death leaves nothing behind. Whatever a writer does, the
 * result is the state after one entry, or an error:
 * <ol>
 * <li>The log is judged after the call has begun, and an entry is in the file before it is acknowledged, at every durability level. So the state has
 * every write that was acknowledged before the call.</li>
 * <li>The log may end with entries that are not fsynced yet. Under {@code group} the open returns only once they are; see
 * {@code io.cairn.wal.RunningLog}. Under the other levels a power loss can undo them, like the acknowledged ones.</li>
 * <li>A single node never removes an intact entry from the end of its log, not even in recovery. So a writer may start, stop or die at any time. A
 * cluster member does remove some, and may lack others, so its directory is refused.</li>
 * <li>A segment may be recycled, shortened or deleted while it is read. It is not mapped, so that raises no signal, and it is given a new id, so no
 * record in it verifies. The open then {@linkplain OpenAttempts starts over} from the newer snapshot. Once it has returned, it needs no log.</li>
 * <li>A snapshot may be deleted before its files are open, which also starts the open over. After that they stay readable: a published file is never
 * changed, and is truncated only when nobody has it open. Each page is verified at every read. Large values lie in such pages too.</li>
 * <li>Those files keep their disk space, until the {@link SpaceWatch} closes them for the writer's sake. A read that needs them then fails.</li>
 * <li>A restore marks the directory before it creates the log, and the marker is checked after the log is found. If the whole directory is
 * replaced, the chain checksum keeps a snapshot from being continued by another history's log.</li>
 * </ol>
 *
 * <p>Two readers take shared locks instead, so that they and a writer refuse each other: a salvage, which could not tell a deletion from the damage
 * that it reports, and any reader on Windows, where its open files would make the writer's renames fail.
 *
 * <p>A backup is read in the same way, up to any of its restore points. Its writer goes on meanwhile, but prunes nothing.
 *
 * <p>Each version is read at the log time with which the node would start at that moment, so keys go on expiring.
 */
public final class ReadOnlyNode implements Version.Source, AutoCloseable {
    /** Each retry of a query follows the rejection of a snapshot, and no chain is longer. */
    private static final int RETRIES_MAX = 1_000;

    private final Deque<AutoCloseable> open = new ArrayDeque<>();
    private final RevocableVersions streams = new RevocableVersions(RevocableVersions.NODE_IDLE_MAX);
    private final Path dir;
    private final EpochClock clock;
    /** True once a read has needed a file that the {@link SpaceWatch} has closed. */
    private volatile boolean isEvicted;
    private LogReplay replay;
    /** What a salvage has found to be unknown, and whether the log may end with entries that were never committed. */
    private Losses losses = Losses.NONE;
    private boolean isMember;
    private long clockOffsetMs;
    /** The latest time of any version, so that an expired key does not return if the wall clock is set back. Guarded by this object's monitor. */
    private long logTimeMs;
    /** The listener, the warnings that it has received, and the snapshot that the replay had started from then. Guarded by the monitor. */
    private Consumer<String> onWarning = warning -> { };
    private final Set<String> reported = new HashSet<>();
    private SnapshotManifest reportedStart;

    private ReadOnlyNode(final Path dir, final EpochClock clock) {
        this.dir = dir;
        this.clock = clock;
    }

    /**
     * Replays the log of a directory. Throws the exceptions of {@link LogReplay}, or of {@link StorageIo#lockShared}.
     *
     * @param isSalvaging see {@link LogReplayContext#salvage}.
     */
    public static ReadOnlyNode open(
        final Path dir, final EffectiveConfiguration configuration, final StorageIo io, final EpochClock clock, final boolean isSalvaging) {
        return open(dir, configuration, io, clock, isSalvaging, null);
    }

    /** @param until chooses the last entry to include from a backup; null for all. */
    public static ReadOnlyNode open(
        final Path dir, final EffectiveConfiguration configuration, final StorageIo io, final EpochClock clock, final boolean isSalvaging,
        final ReadPoint until) {
        // An interrupt would close the file channels.
        final boolean isInterrupted = Thread.interrupted();
        try {
            final LogReplayContext context = new LogReplayContext().allowLostPages()
                .dataDirectory(dir).configuration(configuration).storageIo(io).from(LogReplayContext.FROM_LATEST).salvage(isSalvaging);
            if (BackupDirectory.isBackup(io, dir)) {
                return new ReadOnlyNode(dir, until == null ? clock : until.clockOr(clock))
                    .load(isSalvaging, node -> node.replayBackup(configuration, io, context, until));
            }
            if (until != null) {
                throw new EngineException(dir + ": only a backup can be read at an earlier point; take one with 'cairn backup --log', and name it");
            }
            final Supplier<ReadOnlyNode> attempt =
                () -> new ReadOnlyNode(dir, clock).load(isSalvaging, node -> node.replayStore(configuration, io, context, isSalvaging));
            return excludesWriter(isSalvaging) ? attempt.get() :
                new OpenAttempts(io, dir, walDirectory(dir, configuration), snapshotDirectory(dir, configuration)).open(attempt);
        } finally {
            Threads.keepInterrupt(isInterrupted);
        }
    }

    private static boolean excludesWriter(final boolean isSalvaging) {
        return isSalvaging || !OperatingSystem.CURRENT.renamesFilesInUse();
    }

    private static Path walDirectory(final Path dir, final EffectiveConfiguration configuration) {
        return configuration.directory(ConfigKeys.WAL_DIR, dir.resolve(NodeStorage.WAL_DIRECTORY));
    }

    private static Path snapshotDirectory(final Path dir, final EffectiveConfiguration configuration) {
        return configuration.directory(ConfigKeys.SNAPSHOT_DIR, dir.resolve(NodeStorage.SNAPSHOT_DIRECTORY));
    }

    private ReadOnlyNode load(final boolean isSalvaging, final Consumer<ReadOnlyNode> replayer) {
        try {
            replayer.accept(this);
            losses = isSalvaging ? replay.findLosses() : Losses.NONE;
            return this;
        } catch (final RuntimeException | Error ex) {
            CloseHelper.quietCloseAll(open);
            throw ex;
        }
    }

    private void replayBackup(final EffectiveConfiguration configuration, final StorageIo io, final LogReplayContext context, final ReadPoint until) {
        checkMachine(dir, StoredMachine.nameOf(io, dir, dir));
        open.push(OpenVolumes.of(io).enter(io, dir));
        final BackupCatalog catalog = new BackupCatalog(io, dir, ReadPace.NONE);
        openReplay(until == null ? context : context.to(until.indexIn(catalog)));
        replayAll(configuration, io, "restore the backup");
        clockOffsetMs = catalog.clockOffsetMs();
    }

    private void replayStore(
        final EffectiveConfiguration configuration, final StorageIo io, final LogReplayContext context, final boolean isSalvaging) {
        final Path wal = walDirectory(dir, configuration);
        final Path snapshots = snapshotDirectory(dir, configuration);
        RestoreMarker.check(io, dir);
        // A salvage needs no log if there is a snapshot, and then compares the two by their history.
        if (!isSalvaging || !io.exists(wal) || new SnapshotVerifier(io).names(snapshots).isEmpty()) {
            LogLocation.check(io, dir, wal, snapshots);
            if (LogFormat.isBlank(io, wal)) {
                throw new EngineException(dir + ": there is no store to read; name the data directory of a single node");
            }
        }
        open.push(OpenVolumes.of(io).enter(io, io.exists(wal) ? wal : dir));
        if (excludesWriter(isSalvaging)) {
            open.push(io.lockShared(dir));
            if (!io.list(wal).isEmpty()) {
                open.push(io.lockShared(wal));
            }
        } else {
            context.allowWriter();
        }
        checkOwner(io, isSalvaging);
        openReplay(context);
        if (!excludesWriter(isSalvaging) && io.isSystem() && replay.start() != null) {
            final SpaceWatch watch = new SpaceWatch(replay, () -> io.usableSpaceBytes(snapshots));
            open.addLast(watch);
            watch.start();
        }
        replayAll(configuration, io, "let a writer take a snapshot, as 'cairn snapshot take' does");
        // A writer that has started meanwhile may be a member, or have its own state machine.
        checkOwner(io, isSalvaging);
        final long offsetMs = new ClockFile(io, dir).read();
        clockOffsetMs = offsetMs == ClockFile.UNKNOWN ? 0 : offsetMs;
    }

    private void checkOwner(final StorageIo io, final boolean isSalvaging) {
        isMember = io.exists(dir.resolve(BootstrapFile.FILE_NAME));
        if (isMember && !isSalvaging) {
            throw new EngineException(dir + ": belongs to a cluster member, whose log does not tell what is committed; read from the cluster, " +
                "restore a backup, or use --salvage to read what this stopped member has");
        }
        checkMachine(dir, isSalvaging ? MachineIdentity.nameIfIntact(io, dir) : MachineIdentity.nameOf(io, dir));
    }

    private static void checkMachine(final Path dir, final String name) {
        if (name != null && !NodeSettings.KEY_VALUE_NAME.equals(name)) {
            throw new EngineException(dir + ": belongs to the state machine '" + name + "', which cannot be opened read-only; use LogReplay");
        }
    }

    private void openReplay(final LogReplayContext context) {
        replay = LogReplay.open(context);
        open.push(replay);
    }

    private void replayAll(final EffectiveConfiguration configuration, final StorageIo io, final String remedy) {
        while (replay.next()) {
            if (replay.exceedsCache()) {
                throw new EngineException(dir + ": the log after the last snapshot changes more pages than fit into three quarters of a cache of " +
                    (CacheSize.of(configuration, io).bytesMax() >> 20) + " MiB; raise state.cache.size, or " + remedy);
            }
        }
    }

    List<String> warnings() {
        return replay.warnings();
    }

    /** Passes the {@linkplain LogReplay#warnings() warnings} to a listener: those so far at once, and later ones on the thread of a read. */
    public synchronized void onWarning(final Consumer<String> listener) {
        onWarning = listener;
        reported.clear();
        reportWarnings();
        losses.describe().forEach(listener);
        if (isMember) {
            listener.accept("this is a cluster member: if it had peers, it may lack their newest entries, and its own last ones may be uncommitted");
        }
    }

    private synchronized void reportWarnings() {
        reportedStart = replay.start();
        replay.warnings().stream().filter(reported::add).forEach(onWarning);
    }

    /** Pins the state. The index is ignored, because the state includes every entry. */
    @Override
    public synchronized Version open(final long leastIndex) {
        logTimeMs = Math.max(logTimeMs, clock.time() + clockOffsetMs);
        return new RetryingVersion(logTimeMs);
    }

    @Override
    public Version.Source forStream(final StreamRead read) {
        return leastIndex -> streams.add(open(leastIndex), read);
    }

    private synchronized Version pin(final long timeMs) {
        if (open.isEmpty()) {
            throw new KeyValueException(ReplyStatus.CLOSED, "the store is closed");
        }
        if (isEvicted) {
            throw evictedError(null);
        }
        final Version version;
        try {
            version = ViewVersion.local(replay.readView(timeMs));
        } catch (final RuntimeException failure) {
            checkNotEvicted(failure);
            throw failure;
        }
        if (replay.takeNewRepairs() || replay.start() != reportedStart) {
            reportWarnings();
        }
        return version;
    }

    /** Explains a failed read, if the watch has closed files. */
    private void checkNotEvicted(final RuntimeException failure) {
        if (replay.hasReleasedFiles()) {
            isEvicted = true;
            throw evictedError(failure);
        }
    }

    private EngineException evictedError(final RuntimeException cause) {
        return new EngineException(
            dir + ": the volume ran short of space, so this reader gave up files that the writer had deleted; open it again, or add space", cause);
    }

    /** Releases the files and any locks. Versions that are open stay readable, except those of streams. */
    @Override
    public void close() {
        CloseHelper.closeAll(streams, this::closeFiles);
    }

    private synchronized void closeFiles() {
        try {
            CloseHelper.closeAll(open);
        } finally {
            open.clear();
        }
    }

    /** A version that moves to the rebuilt state after a damaged page. That state has the same rows, so a scan can continue. */
    private final class RetryingVersion implements Version {
        private final long timeMs;
        private volatile Version pinned;
        /** True if the pinned state lacks pages, so that there is no better one. */
        private boolean isPartial;

        RetryingVersion(final long timeMs) {
            this.timeMs = timeMs;
            pinned = pin(timeMs);
        }

        @Override
        public long index() {
            return pinned.index();
        }

        @Override
        public ReadView view() {
            return pinned.view();
        }

        @Override
        public boolean isSalvaged() {
            return replay.isSalvaged() || isMember || !losses.equals(Losses.NONE);
        }

        @Override
        public Losses losses() {
            return losses;
        }

        @Override
        public Answer query(final byte[] query) {
            for (int retries = 0; ; retries++) {
                try {
                    return pinned.query(query);
                } catch (final DamagedPageException ex) {
                    checkNotEvicted(ex);
                    if (retries == RETRIES_MAX || isPartial) {
                        throw new EngineException(ex.getMessage(), ex);
                    }
                    final Version damaged = pinned;
                    // Read first: another thread may rebuild the state after the pin.
                    isPartial = replay.hasLostPages();
                    pinned = pin(timeMs);
                    damaged.close();
                } finally {
                    if (replay.takeNewRepairs()) {
                        reportWarnings();
                    }
                }
            }
        }

        @Override
        public void close() {
            pinned.close();
            if (replay.takeNewRepairs()) {
                reportWarnings();
            }
        }
    }
}

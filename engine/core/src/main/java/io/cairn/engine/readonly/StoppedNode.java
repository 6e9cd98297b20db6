package io.cairn.engine.readonly;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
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
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.ViewVersion;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.salvage.Losses;
import io.cairn.snapshot.ReadPace;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotVerifier;
import io.cairn.threads.Threads;
import io.cairn.wal.LogFormat;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.concurrent.EpochClock;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The final state of a stopped single node: its newest intact snapshot, with the log after it replayed into memory. It holds shared locks on the data
 * directory and the log, and changes no file. After a damaged page, reads continue on a state that is rebuilt from an older snapshot. Thread-safe.
 *
 * <p>A backup is read in the same way, up to any of its restore points. Its writer goes on meanwhile, but prunes nothing.
 *
 * <p>Each version is read at the log time with which the node would start at that moment, so keys go on expiring.
 */
public final class StoppedNode implements Version.Source, AutoCloseable {
    /** Each retry of a query follows the rejection of a snapshot, and no chain is longer. */
    private static final int RETRIES_MAX = 1_000;

    private final Deque<AutoCloseable> open = new ArrayDeque<>();
    private final EpochClock clock;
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

    private StoppedNode(final EpochClock clock) {
        this.clock = clock;
    }

    /**
     * Locks the directory and replays its log. Throws the exceptions of {@link LogReplay}, or of {@link StorageIo#lockShared}.
     *
     * @param isSalvaging see {@link LogReplayContext#salvage}.
     */
    public static StoppedNode open(
        final Path dir, final EffectiveConfiguration configuration, final StorageIo io, final EpochClock clock, final boolean isSalvaging) {
        return open(dir, configuration, io, clock, isSalvaging, null);
    }

    /** @param until chooses the last entry to include from a backup; null for all. */
    public static StoppedNode open(
        final Path dir, final EffectiveConfiguration configuration, final StorageIo io, final EpochClock clock, final boolean isSalvaging,
        final ReadPoint until) {
        final StoppedNode node = new StoppedNode(until == null ? clock : until.clockOr(clock));
        // An interrupt would close the file channels.
        final boolean isInterrupted = Thread.interrupted();
        try {
            final LogReplayContext context = new LogReplayContext().allowLostPages()
                .dataDirectory(dir).configuration(configuration).storageIo(io).from(LogReplayContext.FROM_LATEST).salvage(isSalvaging);
            if (BackupDirectory.isBackup(io, dir)) {
                checkMachine(dir, StoredMachine.nameOf(io, dir, dir));
                final BackupCatalog catalog = new BackupCatalog(io, dir, ReadPace.NONE);
                node.replay(dir, configuration, until == null ? context : context.to(until.indexIn(catalog)), "restore the backup");
                node.clockOffsetMs = catalog.clockOffsetMs();
            } else if (until != null) {
                throw new EngineException(dir + ": only a backup can be read at an earlier point; take one with 'cairn backup --log', and name it");
            } else {
                node.lock(dir, configuration, io, isSalvaging);
                node.replay(dir, configuration, context, "open the store for writing and take a snapshot");
                final long offsetMs = new ClockFile(io, dir).read();
                node.clockOffsetMs = offsetMs == ClockFile.UNKNOWN ? 0 : offsetMs;
            }
            node.losses = isSalvaging ? node.replay.findLosses() : Losses.NONE;
            return node;
        } catch (final RuntimeException | Error ex) {
            CloseHelper.quietCloseAll(node.open);
            throw ex;
        } finally {
            Threads.keepInterrupt(isInterrupted);
        }
    }

    private void lock(final Path dir, final EffectiveConfiguration configuration, final StorageIo io, final boolean isSalvaging) {
        final Path wal = configuration.directory(ConfigKeys.WAL_DIR, dir.resolve(NodeStorage.WAL_DIRECTORY));
        RestoreMarker.check(io, dir);
        final Path snapshots = configuration.directory(ConfigKeys.SNAPSHOT_DIR, dir.resolve(NodeStorage.SNAPSHOT_DIRECTORY));
        // A salvage needs no log if there is a snapshot, and then compares the two by their history.
        if (!isSalvaging || !io.exists(wal) || new SnapshotVerifier(io).names(snapshots).isEmpty()) {
            LogLocation.check(io, dir, wal, snapshots);
            if (LogFormat.isBlank(io, wal)) {
                throw new EngineException(dir + ": there is no store to read; name the data directory of a stopped node");
            }
        }
        open.push(io.lockShared(dir));
        if (!io.list(wal).isEmpty()) {
            open.push(io.lockShared(wal));
        }
        isMember = io.exists(dir.resolve(BootstrapFile.FILE_NAME));
        if (isMember && !isSalvaging) {
            throw new EngineException(dir + ": belongs to a cluster member, whose log does not tell what is committed; read from the cluster, or " +
                "restore a backup");
        }
        checkMachine(dir, isSalvaging ? MachineIdentity.nameIfIntact(io, dir) : MachineIdentity.nameOf(io, dir));
    }

    private static void checkMachine(final Path dir, final String name) {
        if (name != null && !NodeSettings.KEY_VALUE_NAME.equals(name)) {
            throw new EngineException(dir + ": belongs to the state machine '" + name + "', which cannot be opened read-only; use LogReplay");
        }
    }

    private void replay(final Path dir, final EffectiveConfiguration configuration, final LogReplayContext context, final String remedy) {
        replay = LogReplay.open(context);
        open.push(replay);
        while (replay.next()) {
            if (replay.isCacheFull()) {
                throw new EngineException(dir + ": the log after the last snapshot changes more pages than fit into three quarters of a cache of " +
                    (CacheSize.automaticBytes(configuration) >> 20) + " MiB; raise state.cache.size, or " + remedy);
            }
        }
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

    private synchronized Version pin(final long timeMs) {
        if (open.isEmpty()) {
            throw new KeyValueException(ReplyStatus.CLOSED, "the store is closed");
        }
        final Version version = ViewVersion.local(replay.readView(timeMs));
        if (replay.takeNewRepairs() || replay.start() != reportedStart) {
            reportWarnings();
        }
        return version;
    }

    /** Releases the locks. Versions that are open stay readable. */
    @Override
    public synchronized void close() {
        try {
            CloseHelper.closeAll(open);
        } finally {
            open.clear();
        }
    }

    /** A version that moves to the rebuilt state after a damaged page. That state has the same rows, so a scan can continue. */
    private final class RetryingVersion implements Version {
        private final long timeMs;
        private Version pinned;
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
        }
    }
}

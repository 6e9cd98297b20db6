package io.cairn.engine.readonly;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.replay.LogReplay;
import io.cairn.engine.replay.LogReplayContext;
import io.cairn.engine.storage.BootstrapFile;
import io.cairn.engine.storage.CacheSize;
import io.cairn.engine.storage.ClockFile;
import io.cairn.engine.storage.LogLocation;
import io.cairn.engine.storage.MachineIdentity;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.RestoreMarker;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.ViewVersion;
import io.cairn.wal.LogFormat;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.concurrent.EpochClock;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * The final state of a stopped single node: its newest intact snapshot, with the log after it replayed into memory. It holds shared locks on the data
 * directory and the log, and changes no file. Thread-safe.
 *
 * <p>Each version is read at the log time with which the node would start at that moment, so keys go on expiring.
 */
public final class StoppedNode implements Version.Source, AutoCloseable {
    private final Deque<AutoCloseable> open = new ArrayDeque<>();
    private final EpochClock clock;
    private LogReplay replay;
    private long clockOffsetMs;
    /** The latest time of any version, so that an expired key does not return if the wall clock is set back. Guarded by this object's monitor. */
    private long logTimeMs;

    private StoppedNode(final EpochClock clock) {
        this.clock = clock;
    }

    /** Locks the directory and replays its log. Throws the exceptions of {@link LogReplay}, or of {@link StorageIo#lockShared}. */
    public static StoppedNode open(final Path dir, final EffectiveConfiguration configuration, final StorageIo io, final EpochClock clock) {
        final StoppedNode node = new StoppedNode(clock);
        // An interrupt would close the file channels.
        final boolean isInterrupted = Thread.interrupted();
        try {
            node.lock(dir, configuration, io);
            node.replay(dir, configuration, io);
            return node;
        } catch (final RuntimeException | Error ex) {
            CloseHelper.quietCloseAll(node.open);
            throw ex;
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void lock(final Path dir, final EffectiveConfiguration configuration, final StorageIo io) {
        final Path wal = configuration.directory(ConfigKeys.WAL_DIR, dir.resolve(NodeStorage.WAL_DIRECTORY));
        RestoreMarker.check(io, dir);
        LogLocation.check(io, dir, wal, configuration.directory(ConfigKeys.SNAPSHOT_DIR, dir.resolve(NodeStorage.SNAPSHOT_DIRECTORY)));
        if (LogFormat.isBlank(io, wal)) {
            throw new EngineException(dir + ": there is no store to read; name the data directory of a stopped node");
        }
        open.push(io.lockShared(dir));
        open.push(io.lockShared(wal));
        if (io.exists(dir.resolve(BootstrapFile.FILE_NAME))) {
            throw new EngineException(dir + ": belongs to a cluster member, whose log does not tell what is committed; read from the cluster, or " +
                "restore a backup");
        }
        final String name = MachineIdentity.nameOf(io, dir);
        if (name != null && !NodeSettings.KEY_VALUE_NAME.equals(name)) {
            throw new EngineException(dir + ": belongs to the state machine '" + name + "', which cannot be opened read-only; use LogReplay");
        }
    }

    private void replay(final Path dir, final EffectiveConfiguration configuration, final StorageIo io) {
        replay = LogReplay.open(
            new LogReplayContext().dataDirectory(dir).configuration(configuration).storageIo(io).from(LogReplayContext.FROM_LATEST));
        open.push(replay);
        while (replay.next()) {
            if (replay.isCacheFull()) {
                throw new EngineException(dir + ": the log after the last snapshot changes more pages than fit into three quarters of a cache of " +
                    (CacheSize.automaticBytes(configuration) >> 20) +
                    " MiB; raise state.cache.size, or open the store for writing and take a snapshot");
            }
        }
        final long offsetMs = new ClockFile(io, dir).read();
        clockOffsetMs = offsetMs == ClockFile.UNKNOWN ? 0 : offsetMs;
    }

    /** Returns one line for each damaged snapshot that was skipped. The state is complete nevertheless. */
    public List<String> warnings() {
        return replay.findings().stream().map(String::valueOf).toList();
    }

    /** Pins the state. The index is ignored, because the state includes every entry. */
    @Override
    public synchronized Version open(final long leastIndex) {
        if (open.isEmpty()) {
            throw new KeyValueException(ReplyStatus.CLOSED, "the store is closed");
        }
        logTimeMs = Math.max(logTimeMs, clock.time() + clockOffsetMs);
        return ViewVersion.local(replay.readView(logTimeMs));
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
}

package io.cairn.engine;

import io.cairn.engine.config.ProcessLimits;
import io.cairn.engine.net.driver.HostAddresses;
import io.cairn.engine.node.backup.source.NodeSource;
import io.cairn.engine.node.backup.write.CommittedLog;
import io.cairn.engine.node.backup.write.LogFollower;
import io.cairn.engine.pipeline.Pipeline;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.rpc.client.RemoteSettings;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.EpochClock;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/** Gives tests in other packages the package-private members of {@code io.cairn.engine} that {@link EngineAccess} does not expose. */
public final class EngineInternals {
    private EngineInternals() {
    }

    public static List<String> errors(final StorageEngine engine) {
        return engine.errors();
    }

    public static NodeStorage storage(final StorageEngine engine) {
        return engine.storage();
    }

    public static Pipeline pipeline(final StorageEngine engine) {
        return engine.pipeline();
    }

    public static PipelinePositions positions(final StorageEngine engine) {
        return engine.positions();
    }

    public static EngineContext limits(final EngineContext context, final ProcessLimits limits) {
        return context.limits(limits);
    }

    public static int memberId(final ClusterContext context) {
        return context.memberId();
    }

    public static ClusterContext hostLookup(final ClusterContext context, final HostAddresses.Lookup lookup) {
        return context.hostLookup(lookup);
    }

    public static CairnClientContext hostLookup(final CairnClientContext context, final HostAddresses.Lookup lookup) {
        return context.hostLookup(lookup);
    }

    public static NodeSettings conclude(final EngineContext context) {
        return context.conclude();
    }

    public static RemoteSettings conclude(final CairnClientContext context) {
        return context.conclude();
    }

    public static Backup newBackup(final StorageIo disk, final Path directory) {
        return new Backup(disk, directory);
    }

    public static Backup clock(final Backup backup, final EpochClock clock) {
        return backup.clock(clock);
    }

    public static Backup following(final Backup backup, final LogFollower follower) {
        return backup.following(follower);
    }

    /** Starts a follower whose threads are replaced by calls of {@link #pollLog} and {@link #maintain}. */
    public static BackupFollower follow(
        final Backup backup, final CommittedLog log, final Consumer<Backup> take, final long historyId, final long snapshotBytesMin) {
        return backup.newFollower(log, take, () -> true, snapshotBytesMin).start(historyId, thread -> { });
    }

    public static boolean pollLog(final BackupFollower follower) {
        return follower.status().isRunning() && follower.pollLog();
    }

    public static boolean maintain(final BackupFollower follower) {
        return follower.status().isRunning() && follower.maintain();
    }

    public static NodeSource source(final StorageEngine engine) {
        return engine.backupSource();
    }

    public static SnapshotCopy.Result take(final Backup backup, final StorageEngine engine, final Runnable pause) {
        return backup.take(engine.backupSource(), pause);
    }

    /** Does the part of {@link StorageEngine#backup} that blocks its caller, and writes no backup. */
    public static void fixBackup(final Backup backup, final StorageEngine engine, final Runnable pause) {
        backup.fix(engine.backupSource(), pause).close();
    }
}

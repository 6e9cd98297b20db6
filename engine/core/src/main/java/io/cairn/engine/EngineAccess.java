package io.cairn.engine;

import io.cairn.engine.cluster.replication.MemberControl;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.ProcessLimits;
import io.cairn.engine.embedded.ClientLink;
import io.cairn.engine.embedded.LocalReads;
import io.cairn.engine.node.backup.BackupSession;
import io.cairn.engine.node.storage.NodeState;
import io.cairn.engine.pipeline.Pipeline;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.ring.ReplyDescriptor;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.StateDigest;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.page.TreeVerifier;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.EpochClock;

import java.nio.file.Path;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * For the tools and for tests of other packages: what an engine shows to its own package alone.
 */
public final class EngineAccess {
    private EngineAccess() {
    }

    /** @return a state that a member has pinned, and that includes the given entry; to be closed. */
    public static Version version(final CairnClient client, final long leastIndex) {
        return client.version(leastIndex);
    }

    /** @return a context for a simulated machine with two cores and no memory limit: the limits of this process are not read. */
    public static EngineContext newSimulatedContext() {
        return new EngineContext().limits(ProcessLimits.none(2));
    }

    /**
     * @param disk       that holds the directory.
     * @param directory  of the backup.
     * @param clock      of the operator's machine.
     * @param historyIds for restored directories.
     * @return a backup that depends on nothing else.
     */
    public static Backup backup(final StorageIo disk, final Path directory, final EpochClock clock, final LongSupplier historyIds) {
        return new Backup(disk, directory).clock(clock).historyIds(historyIds);
    }

    /**
     * Takes a backup on the caller's thread.
     *
     * @param backup   where it goes.
     * @param engine   driven by {@code pause}.
     * @param isRemote through the requests of {@code backup --cluster}; otherwise as {@link StorageEngine#backup} does.
     * @param pause    called while the backup waits.
     */
    public static void takeBackup(final Backup backup, final StorageEngine engine, final boolean isRemote, final Runnable pause) {
        if (isRemote) {
            backup.take(least -> BackupSession.open(engine.backupSource(), least, pause), null, pause);
        } else {
            backup.take(engine.backupSource(), pause);
        }
    }

    /**
     * @param engine driven by the caller's thread.
     * @return what is asked of a member besides commands.
     */
    public static MemberControl control(final StorageEngine engine) {
        return engine.control();
    }

    /**
     * @param engine driven by the caller's thread.
     * @return its log.
     */
    public static WriteAheadLog log(final StorageEngine engine) {
        return engine.storage().log();
    }

    /**
     * @param engine driven by the caller's thread, between two turns.
     * @return digest of the state as of the last entry applied, sessions and configuration included.
     */
    public static long digest(final StorageEngine engine) {
        try (ReadView view = view(engine)) {
            return StateDigest.of(view, true);
        }
    }

    /**
     * @param engine driven by the caller's thread, between two turns.
     * @return the state as of the last entry applied, to be closed.
     */
    public static ReadView view(final StorageEngine engine) {
        final NodeState state = engine.storage().state();
        state.views().freeze(engine.appliedIndex(), 0);
        return state.views().open();
    }

    /**
     * @param engine driven by the caller's thread.
     * @return true from when a damaged page is found until another state has caught up.
     */
    public static boolean isRebuilding(final StorageEngine engine) {
        return engine.storage().state().tables().arena().memory().isDamaged() || engine.positions().rebuiltIndex.get() >= 0;
    }

    /**
     * @param engine driven by {@code driver}.
     * @param isOpen false once the client is to find the engine closed.
     * @param driver called while the client waits.
     * @return the link of a new client.
     */
    public static ClientLink link(final StorageEngine engine, final BooleanSupplier isOpen, final Runnable driver) {
        final Pipeline pipeline = engine.pipeline();
        final int inFlightMax = (int)engine.configuration().integer(ConfigKeys.CLIENT_INFLIGHT_MAX);
        final ClientChannel channel = pipeline.register(inFlightMax);
        return new ClientLink(
            pipeline.ingress(), channel, inFlightMax, isOpen, () -> !isOpen.getAsBoolean(), () -> { }, driver,
            () -> pipeline.clients().unregister(channel));
    }

    /**
     * @param engine   driven by the caller's thread.
     * @param isOpen   false once the reader is to find the engine closed.
     * @param isMember of a cluster.
     * @param answered counts the reads.
     * @return a reader of the live state.
     */
    public static LocalReads localReads(final StorageEngine engine, final BooleanSupplier isOpen, final boolean isMember, final LongAdder answered) {
        final int replyBytesMax = (int)engine.configuration().sizeBytes(ConfigKeys.REPLY_RING_SIZE) / 8 - ReplyDescriptor.HEADER_LENGTH;
        return new LocalReads(() -> isOpen.getAsBoolean() ? engine.storage().state().views().live() : null, isMember, replyBytesMax, answered);
    }

    /**
     * @param engine driven by the caller's thread.
     * @return how often it has found that members have diverged.
     */
    public static long divergenceCount(final StorageEngine engine) {
        return engine.pipeline().counts().divergences.get();
    }

    /**
     * @param engine driven by the caller's thread.
     * @return its snapshots.
     */
    public static SnapshotStore snapshots(final StorageEngine engine) {
        return engine.storage().snapshots();
    }

    /**
     * @param engine with a page cache.
     * @return pages that it has evicted from the 2Q queue of pages that were read once.
     */
    public static long probationEvictionCount(final StorageEngine engine) {
        return engine.storage().cache().probationEvictionCount();
    }

    /**
     * @param engine with a page cache.
     * @return pages that it has evicted.
     */
    public static long evictionCount(final StorageEngine engine) {
        return engine.storage().cache().evictionCount();
    }

    /**
     * @param engine driven by the caller's thread, between two turns.
     * @return pages of its state that are live and that nothing reaches.
     */
    public static int leakedPages(final StorageEngine engine) {
        final Tables tables = engine.storage().state().tables();
        while (tables.arena().tidy() > 0) {
            continue;
        }
        return tables.arena().livePages() - TreeVerifier.verify(tables.arena(), tables.freeze()).count();
    }
}

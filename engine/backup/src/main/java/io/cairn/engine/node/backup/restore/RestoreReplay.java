package io.cairn.engine.node.backup.restore;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.membership.ConfigurationCodec;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.node.backup.ArchiveCursor;
import io.cairn.engine.node.backup.EntryCursor;
import io.cairn.engine.node.backup.LogArchive;
import io.cairn.engine.node.backup.LogPoint;
import io.cairn.engine.pipeline.applier.EntryApplication;
import io.cairn.engine.pipeline.ring.ReplyDescriptor;
import io.cairn.engine.pipeline.ring.RingMemory;
import io.cairn.engine.raft.ClusterConfiguration;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.OfflineState;
import io.cairn.engine.storage.PageRoom;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.Pin;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.plan.DiskBudget;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.snapshot.store.SnapshotUpkeep;
import io.cairn.snapshot.write.SnapshotRequest;
import io.cairn.snapshot.write.SnapshotWriter;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Applies a backup's log to the restored snapshot, for a target that has no room for that log. Like a node that is short of space, it writes small
 * incremental snapshots and cleans the oldest files in between. The {@link NewDataDirectory} makes a crash harmless. Not thread-safe.
 */
final class RestoreReplay implements AutoCloseable {
    private final NodeSettings settings;
    private final OfflineState offline;
    private final SnapshotStore store;
    private final NodeState state;
    private final PageArena arena;
    private final EntryApplication application = new EntryApplication();
    private final Reply reply = new Reply();
    private final UnsafeBuffer replyBody;
    private final long limitBytes;
    private ClusterConfiguration configuration;

    /** @param limitBytes the most that the snapshots may take. */
    RestoreReplay(final NodeSettings settings, final SnapshotManifest origin, final long limitBytes) {
        this.settings = settings;
        this.limitBytes = limitBytes;
        configuration = ConfigurationCodec.decode(origin.configuration());
        // Sessions store replies, so their limit must be the Applier's.
        final int replyRingBytes = (int)settings.configuration().sizeBytes(ConfigKeys.REPLY_RING_SIZE);
        replyBody = RingMemory.allocate(replyRingBytes / 8 - ReplyDescriptor.HEADER_LENGTH, ConfigKeys.REPLY_RING_SIZE.name(), false);
        offline = new OfflineState(settings, origin);
        store = offline.store();
        state = offline.state();
        arena = state.tables().arena();
        offline.cache().spillTo(new PageRoom(settings, offline::cache).throwIfExhausted());
    }

    /** Applies the entries, of which there is at least one, and returns once a durable snapshot includes the one at {@code lastIndex}. */
    void run(final ArchiveCursor entries, final long lastIndex, final SnapshotCopy.Progress progress) {
        final long stepBytes = (roomBytes() + store.allBytes()) / DiskBudget.FILES_PER_CHAIN;
        store.upkeep().limitSpace(this::roomBytes);
        store.upkeep().limitCleaning(stepBytes);
        application.useState(state.machine(), state.sessions(), arena);
        long appliedBytes = 0;
        while (entries.next()) {
            final EntryCursor entry = entries.entry();
            apply(entry);
            appliedBytes += RecordDescriptor.alignedLength(entry.payloadLength());
            if (entry.index() == lastIndex || offline.cache().needsSnapshot() || offline.cache().dirtyBytes(arena) >= stepBytes) {
                writeSnapshot(entry.point());
                // The next snapshot takes a step for its changes and one for its cleaning, and its last entry may exceed that.
                cleanUntilFree(4 * stepBytes);
                LogArchive.reportProgress(progress, appliedBytes, entry.index() - state.index(), lastIndex - state.index());
            }
        }
    }

    private long roomBytes() {
        final long freeBytes = settings.storageIo().usableSpaceBytes(NodeStorage.snapshotDirectory(settings));
        return Math.max(0, Math.min(freeBytes, limitBytes - store.allBytes() - store.upkeep().roundingBytes()));
    }

    private void apply(final EntryCursor entry) {
        final LogPoint point = entry.point();
        reply.wrap(replyBody, 0, replyBody.capacity());
        try {
            // Only within a batch are pages spilled.
            arena.memory().beginBatch();
            application.expireSessions(point.timestampMs(), entry.type(), entry.flags(), entry.payload(), 0, entry.payloadLength());
            application.apply(
                entry.type(), entry.flags(), point.index(), point.term(), point.timestampMs(), entry.payload(), 0, entry.payloadLength(), reply);
        } catch (final RuntimeException | LinkageError ex) {
            throw new EngineException(settings.dataDirectory() + ": the state machine failed at entry " + point.index() + " with " + ex +
                "; use the settings and the machine of the original node, or restore up to an earlier entry", ex);
        } finally {
            arena.memory().endBatch();
        }
        if (arena.memory().isDamaged()) {
            throw new EngineException(settings.dataDirectory() + ": a restored page cannot be read; check the disk, and run the restore again");
        }
        if (entry.type() == RecordDescriptor.CONFIGURATION) {
            configuration = ConfigurationCodec.decode(entry.payload(), 0, entry.payloadLength());
        }
        reclaimPages();
    }

    private void reclaimPages() {
        while (arena.reclaim() > 0) {
            continue;
        }
    }

    private void writeSnapshot(final LogPoint point) {
        final int level = state.sessions().featureLevel();
        // A single node raises its level without a configuration entry.
        final boolean isRaised = configuration.clusterId() == 0 && level > configuration.featureLevel();
        state.views().freeze(point.index(), point.timestampMs());
        final MachineSnapshot machineSnapshot = state.machine().snapshot();
        final Pin pin = state.tables().newPin();
        pin.acquire();
        final SnapshotWriter writer = store.begin(new SnapshotRequest(point.index(), point.term(), point.timestampMs())
            .pages(state.tables(), pin)
            .machineSnapshot(machineSnapshot)
            .createdMs(settings.epochClock().time())
            .walChain(point.chain())
            .configuration(ConfigurationCodec.encode(isRaised ? configuration.withFeatureLevel(level) : configuration))
            .formatVersionMax(FeatureLevel.snapshotFormat(level))
            .incremental(true));
        while (!writer.isDone()) {
            store.doWork(settings.nanoClock().nanoTime());
            writer.doWork(settings.nanoClock().nanoTime());
        }
        if (writer.failure() != null) {
            throw new EngineException(settings.dataDirectory() + ": the state at entry " + point.index() + " cannot be stored (" +
                writer.failure().getMessage() + "); check the free space and disk.max, and run the restore again", writer.failure());
        }
        reclaimPages();
        store.removeExpendable();
    }

    /** Compacts until this much is free beside the room to clean, or until nothing is left to gain. */
    private void cleanUntilFree(final long bytes) {
        final SnapshotUpkeep upkeep = store.upkeep();
        upkeep.compact(store.newestIndex());
        while (!upkeep.isSettled() && upkeep.cleanableBytes() > 0 && roomBytes() < bytes + upkeep.overheadBytes() + upkeep.cleaningRoomBytes()) {
            do {
                store.doWork(settings.nanoClock().nanoTime());
            } while (upkeep.isRewriting());
            store.removeExpendable();
        }
        upkeep.compact(0);
    }

    @Override
    public void close() {
        offline.close();
    }
}

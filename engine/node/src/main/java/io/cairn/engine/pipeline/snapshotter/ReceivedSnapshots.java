package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.cluster.transfer.IncrementalHeader;
import io.cairn.engine.cluster.transfer.SnapshotReceiver;
import io.cairn.engine.cluster.transfer.TransferMessage;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.mailbox.ApplierRequests;
import io.cairn.engine.pipeline.mailbox.InstallHandover;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.pace.Pacer;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import org.agrona.concurrent.EpochClock;

/**
 * Installs a full or incremental snapshot received from a peer. The snapshot is restored into a second state, which is then handed to the Sequencer
 * and the Applier ({@link InstallHandover}). A failed restore leaves the live state unchanged. See {@code InstallIntent} for crash safety.
 *
 * <p>Runs on the Snapshotter, which writes no snapshot of its own while {@link #isActive()} is true.
 */
final class ReceivedSnapshots implements SnapshotReceiver.Host {
    /** Callbacks through which an installation coordinates with the Snapshotter's other work. */
    interface Owner {
        /** Returns false while a snapshot is being written or the state is being rebuilt. */
        boolean isIdle();

        LocalSnapshots localSnapshots();

        /** Returns the size of the log if it does not continue the state and shares a volume with the snapshots, and otherwise 0. */
        long discardableLogBytes();

        /** Returns the space that an incremental snapshot may still take, beyond what it had taken when the current duty cycle was planned. */
        long incomingBytesMax();

        long term();

        void requestSnapshot();

        void syncOutcomes();

        /** Called when a received snapshot has changed the snapshot files, or is about to. */
        void onArrived();

        void onStateReplaced(NodeState next, long nowNs);

        /** Called once the received snapshot has become the live state, or has turned out to be unnecessary. */
        void onInstalled();

        void onInstallFailed(SnapshotException cause);
    }

    /** The first refusal for lack of space deletes damaged and unused snapshots, which may be enough. */
    private static final int REFUSALS_BEFORE_DISCARD = 2;

    private final NodeStorage storage;
    private final SnapshotStore store;
    private final PipelinePositions positions;
    private final SyncerRequests syncerRequests;
    private final InstallHandover installs;
    private final PipelineCounts counts;
    private final EngineStatistics statistics;
    private final Owner owner;
    private final EpochClock epochClock;
    private final boolean isIncremental;
    private final long transferBytesPerSecond;
    /** Not null while a state is being built from an incremental snapshot. {@link #isInstalling} is then false. */
    private IncrementalSnapshotAssembly assembly;
    /** The id of the transfer for which a fresh base snapshot was last requested. */
    private long baseTransferId;
    /** True exactly while {@link #installs} is not idle. */
    private boolean isInstalling;
    /** True from the arrival of an incremental snapshot until its installation ends or fails. */
    private boolean isInstallingIncremental;
    /** The transfers that have found no space since the last installation, or since the log was last discarded. */
    private int noSpaceCount;

    ReceivedSnapshots(
        final NodeSettings settings,
        final NodeStorage storage,
        final PipelinePositions positions,
        final SyncerRequests syncer,
        final ApplierRequests applier,
        final AgentReports reports,
        final Owner owner) {
        this.storage = storage;
        this.positions = positions;
        this.owner = owner;
        store = storage.snapshots();
        syncerRequests = syncer;
        installs = applier.install();
        counts = reports.counts();
        statistics = reports.statistics();
        epochClock = settings.epochClock();
        isIncremental = settings.configuration().bool(ConfigKeys.SNAPSHOT_INCREMENTAL);
        transferBytesPerSecond = settings.configuration().sizeBytes(ConfigKeys.CLUSTER_SNAPSHOT_RATE);
    }

    boolean isActive() {
        return assembly != null || isInstalling || installs.discardUpTo != null;
    }

    /** Advances the installation by one step. Call it only while {@link #isActive()}. */
    int doWork(final long nowNs, final Pacer pacer) {
        if (isInstalling) {
            return awaitInstallation(nowNs);
        }
        return assembly != null && pacer.allows(nowNs) ? pacer.chargeBudget(nowNs, assemble(nowNs)) : 0;
    }

    /**
     * Answers a sender that asks for the base of an incremental snapshot. If the state is ahead of the newest snapshot, a new one is written first,
     * once per transfer, to minimize what must be sent.
     *
     * @return the newest snapshot's index, 0 if none can be a base, or -1 if the sender should ask again later.
     */
    long incrementalBase(final TransferMessage request) {
        // A machine's own files are only sent whole, so waiting for it to write a base would gain nothing.
        if (owner.localSnapshots().awaitsMachine() || store.upkeep().rewrittenMachineBytes() > 0) {
            return 0;
        }
        if (!mayPublish()) {
            owner.localSnapshots().onAwaited();
            return -1;
        }
        if (positions.stateIndex() == store.newestIndex() || baseTransferId == request.transferId) {
            return store.newestIndex();
        }
        baseTransferId = request.transferId;
        owner.requestSnapshot();
        return -1;
    }

    @Override
    public long stateIndex() {
        return positions.stateIndex();
    }

    @Override
    public long term() {
        return owner.term();
    }

    @Override
    public boolean mayPublish() {
        return !isActive() && owner.isIdle();
    }

    @Override
    public void onReadyToPublish() {
        owner.localSnapshots().cancelIfAwaitingMachine();
    }

    @Override
    public void beforePublish(final SnapshotManifest manifest) {
        owner.syncOutcomes();
        // Do not overwrite the install intent of a newer snapshot from an earlier, interrupted transfer.
        if (manifest.index() >= store.newestIndex()) {
            storage.writeInstallIntent(manifest.index(), manifest.term());
        }
    }

    @Override
    public void onReceived(final SnapshotManifest manifest) {
        owner.onArrived();
        try {
            installs.offer(storage.restore(manifest));
            isInstalling = true;
        } catch (final RuntimeException ex) {
            // Keep the install intent, because the published snapshot or its base may be intact, and the next start would then restore it.
            owner.onInstallFailed(new SnapshotException("the snapshot " + manifest.name() + " cannot be installed: " + ex.getMessage(), ex));
        }
    }

    @Override
    public long incrementalBytesMax() {
        return owner.incomingBytesMax();
    }

    @Override
    public void onIncremental(final IncrementalHeader header, final StorageFile file) {
        owner.onArrived();
        owner.syncOutcomes();
        isInstallingIncremental = true;
        try {
            assembly = new IncrementalSnapshotAssembly(storage, epochClock, transferBytesPerSecond, isIncremental, header, file);
        } catch (final RuntimeException ex) {
            onIncrementalFailed(ex);
        }
    }

    private int assemble(final long nowNs) {
        try {
            final int work = assembly.doWork(nowNs, owner.incomingBytesMax());
            if (assembly.state() != null) {
                installs.offer(assembly.state());
                assembly = null;
                isInstalling = true;
            }
            return work;
        } catch (final RuntimeException ex) {
            onIncrementalFailed(ex);
            return 1;
        }
    }

    /** Abandons an incremental snapshot, leaving the live state unchanged. */
    private void onIncrementalFailed(final RuntimeException cause) {
        dropAssembly();
        isInstallingIncremental = false;
        // Keep the install intent, because it may belong to an earlier, interrupted transfer.
        owner.onInstallFailed(new SnapshotException("an incremental snapshot cannot be installed: " + cause.getMessage(), cause));
    }

    @Override
    public void onFailed(final RuntimeException cause) {
        noSpaceCount += cause.getCause() instanceof StorageException failure && failure.kind() == StorageException.Kind.NO_SPACE ? 1 : 0;
        statistics.onSnapshotFailure(cause);
    }

    /** Without a snapshot that it continues, the log is never applied and so never compacted. It must not keep that snapshot out. */
    @Override
    public boolean needsRoom() {
        return noSpaceCount >= REFUSALS_BEFORE_DISCARD && owner.discardableLogBytes() > 0 && mayPublish() &&
            storage.log().sizeBytesBefore(positions.appended.get() + 1) > 0;
    }

    /** The log is one of the cluster's copies of its entries, so it is discarded only if that is both necessary and enough. */
    @Override
    public boolean makeRoom(final SnapshotManifest offered, final long missingBytes) {
        noSpaceCount = 0;
        final long lackingBytes = missingBytes + store.upkeep().overheadBytes() - positions.space.grants.freeBytes;
        final boolean helps = lackingBytes > 0 && lackingBytes <= owner.discardableLogBytes();
        installs.discardUpTo = helps ? offered : null;
        return helps;
    }

    private int awaitInstallation(final long nowNs) {
        final long progress = installs.state();
        if (progress != InstallHandover.INSTALLED && progress != InstallHandover.DECLINED) {
            return 0;
        }
        final NodeState next = installs.next();
        if (WriteAheadLog.index(storage.log().durablePosition()) < next.index()) {
            // The log contains the snapshot's last entry, but not durably. Keep the install intent until an fsync has made it durable.
            syncerRequests.requestSnapshotSync(next.index());
            return 0;
        }
        if (progress == InstallHandover.INSTALLED) {
            installs.previous().close();
            store.onStateReplaced(next.manifest());
            owner.onStateReplaced(next, nowNs);
            final Position installed = isInstallingIncremental ? counts.incrementalsInstalled : counts.snapshotsInstalled;
            installed.set(installed.getPlain() + 1);
            statistics.onSnapshotInstalled(next.index());
        } else {
            next.close();
        }
        installs.finish();
        isInstallingIncremental = false;
        isInstalling = false;
        noSpaceCount = 0;
        try {
            storage.removeInstallIntent();
        } catch (final StorageException ex) {
            // A leftover install intent is harmless while the log contains the newest snapshot's last entry, and the next start deletes it.
            statistics.onError(ex);
        }
        owner.onInstalled();
        return 1;
    }

    void dropAssembly() {
        if (assembly != null) {
            assembly.close();
            assembly = null;
        }
    }

    /** Closes whichever state of an unfinished installation is not live. Call it after all agents have stopped. */
    void abandon() {
        final long progress = installs.state();
        if (progress == InstallHandover.SWAPPED || progress == InstallHandover.INSTALLED) {
            installs.previous().close();
        } else if (progress != InstallHandover.IDLE) {
            installs.next().close();
        }
        installs.finish();
    }
}

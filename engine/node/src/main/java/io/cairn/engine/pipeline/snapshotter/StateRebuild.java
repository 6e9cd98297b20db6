package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.mailbox.ApplierRequests;
import io.cairn.engine.pipeline.mailbox.RebuildHandover;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.engine.storage.LogContinuity;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.PageArena;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.FaultyRange;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Rebuilds the live state if one of its pages turns out to be unreadable.
 *
 * <p>To rebuild, it quarantines the damaged snapshot and restores the newest remaining one. The Applier then replays the log without sending replies.
 * A member whose log does not reach back far enough requests a snapshot from its peers. After a transient read error nothing is quarantined, and the
 * same snapshot is restored once it is readable. A node without peers whose log does not reach back goes on with a state that only serves reads,
 * until {@link DamageRetry} finds the snapshot intact.
 *
 * <p>A crash during a rebuild is harmless, because the quarantine is the only change on disk and a restart would make it too. Runs on the
 * Snapshotter.
 */
final class StateRebuild {
    private static final long REBUILD_RETRY_NS = TimeUnit.MILLISECONDS.toNanos(250);
    /** The node stops if it cannot read its snapshots for this long. */
    private static final long REBUILD_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);

    private final NodeStorage storage;
    private final SnapshotStore store;
    private final PipelinePositions positions;
    private final SyncerRequests syncer;
    private final ApplierRequests applier;
    private final EngineStatistics statistics;
    /** The unreadable page that has made the live state unusable, or null. */
    private SnapshotFinding unreadablePage;
    /** When the damage was first seen, and the earliest time for the next attempt. Valid while {@link #unreadablePage} is not null. */
    private long unreadableSinceNs;
    private long retryNs;
    /** The index of the last snapshot that was installed from a peer, or 0. Damaged entries up to it are never repaired. */
    private long installedIndex;

    StateRebuild(
        final NodeStorage storage,
        final PipelinePositions positions,
        final SyncerRequests syncer,
        final ApplierRequests applier,
        final EngineStatistics statistics) {
        this.storage = storage;
        this.positions = positions;
        this.syncer = syncer;
        this.applier = applier;
        this.statistics = statistics;
        store = storage.snapshots();
    }

    /**
     * Returns the index that a snapshot would have now. A state being rebuilt from an empty one cannot be snapshotted until it knows the cluster
     * membership again, so it reports the newest snapshot's index.
     */
    long snapshotIndex() {
        return positions.rebuiltIndex.get() >= 0 && storage.state().manifest() == null ? store.newestIndex() : positions.stateIndex();
    }

    /**
     * Starts a rebuild if the live state has an unreadable page. Must not be called while a snapshot is being written or installed.
     *
     * @return true if a new state has been handed to the Applier.
     * @throws EngineException if the page cannot be recovered.
     */
    boolean begin(final long nowNs) {
        final PageArena arena = storage.state().tables().arena();
        if (!arena.memory().isDamaged()) {
            unreadablePage = null;
            return false;
        }
        for (final SnapshotFinding found : store.takeDamage(arena)) {
            unreadableSinceNs = unreadablePage == null ? nowNs : unreadableSinceNs;
            retryNs = unreadablePage == null ? nowNs : retryNs;
            unreadablePage = found;
        }
        if (unreadablePage == null || nowNs - retryNs < 0) {
            return false;
        }
        try {
            rebuild(unreadablePage, nowNs - unreadableSinceNs < REBUILD_TIMEOUT_NS);
            return true;
        } catch (final RuntimeException ex) {
            if (!isReadFailure(ex)) {
                throw ex;
            }
            final String cause = "the state cannot be read from its snapshot: " + ex.getMessage();
            if (nowNs - unreadableSinceNs >= REBUILD_TIMEOUT_NS) {
                throw new EngineException(cause + "; check the disk, and start the node again", ex);
            }
            statistics.onError(new EngineException(cause + "; it is tried again", ex));
            retryNs = nowNs + REBUILD_RETRY_NS;
            return false;
        }
    }

    private static boolean isReadFailure(final Throwable failure) {
        if (failure instanceof StorageException || failure instanceof DamagedPageException) {
            return true;
        }
        return failure.getCause() != null && isReadFailure(failure.getCause());
    }

    private void rebuild(final SnapshotFinding finding, final boolean mayWait) {
        final boolean hasPeers = positions.hasPeers.get() != 0;
        final StorageException readError = mayWait && !hasPeers ? readErrorAt(finding) : null;
        final boolean isDamage = store.damage().isConfirmed(finding);
        if (isDamage && !hasPeers && store.newestIndexWithout(finding.snapshot()) + 1 < storage.log().firstIndex()) {
            continueWithLostPages(finding, readError);
            return;
        }
        if (isDamage) {
            store.setAside(finding);
        }
        final NodeState restored = storage.restoreAtMost(positions.applied.get());
        final boolean isContinued = isContinued(restored.index());
        if (!isContinued && !hasPeers) {
            restored.close();
            continueWithLostPages(finding, readError);
            return;
        }
        final String outcome = ", and the state is rebuilt from " +
            (isContinued ? "entry " + restored.index() + " and the log" : "a snapshot of another member");
        if (isDamage) {
            statistics.onDamage(new IllegalStateException("snapshot damaged: " + finding + "; it was set aside" + outcome));
        } else {
            statistics.onError(new EngineException("a read has failed: " + finding + "; nothing was set aside" + outcome));
        }
        offer(restored, isContinued);
    }

    /**
     * A log compaction may be pending. A member assumes that it completes, because peers can send a snapshot; a single node must try the log that it
     * has.
     */
    private boolean isContinued(final long index) {
        return index + 1 >= Math.max(storage.log().firstIndex(), positions.hasPeers.get() != 0 ? syncer.compactBelow() : 0);
    }

    /** Returns true if the log leads from a snapshot to the applied state. */
    boolean canStartFrom(final SnapshotManifest snapshot) {
        return isContinued(snapshot.index()) && snapshot.index() <= positions.applied.get() &&
            !LogContinuity.nextEntryContradicts(storage.log(), snapshot);
    }

    /** Starts a rebuild from a snapshot that has proved intact after all. Returns false if it has failed again. */
    boolean beginFromReinstated() {
        final NodeState restored = storage.restoreAtMost(positions.applied.get());
        if (!isContinued(restored.index())) {
            restored.close();
            return false;
        }
        statistics.onSnapshotNotice("the snapshot of entry " + restored.index() + " can be read again and is intact, so nothing is lost; " +
            "the state is rebuilt from it and the log");
        offer(restored, true);
        return true;
    }

    private void offer(final NodeState state, final boolean isContinued) {
        unreadablePage = null;
        applier.rebuild().offer(state, isContinued);
        applier.wakeup().signal();
    }

    /** Returns true from offering a state until {@link #tryFinish} succeeds. */
    boolean isActive() {
        return applier.rebuild().state() != RebuildHandover.IDLE;
    }

    /** Returns true once the Applier has switched to the rebuilt state. */
    boolean tryFinish() {
        if (applier.rebuild().state() != RebuildHandover.ADOPTED) {
            return false;
        }
        applier.rebuild().finish();
        final NodeState state = storage.state();
        if (state.manifest() != null) {
            store.onStateReplaced(state.manifest());
        }
        return true;
    }

    /** Returns true if the log does not continue the rebuilt state, so that a snapshot from a peer is needed. */
    boolean hasLogGap() {
        return !applier.rebuild().isLogContinued();
    }

    void onInstalled(final long index) {
        installedIndex = Math.max(installedIndex, index);
    }

    /**
     * Returns true if the replay has reached a damaged entry that nobody will repair, because an installed snapshot covered it. That snapshot has
     * since been lost, so another one is needed.
     */
    boolean isBlockedByDamage() {
        final long rebuiltIndex = positions.rebuiltIndex.get();
        if (rebuiltIndex < 0 || rebuiltIndex >= installedIndex) {
            return false;
        }
        final FaultyRange range = storage.log().repairs().from(rebuiltIndex + 1);
        return range != null && range.first() <= rebuiltIndex + 1;
    }

    void abandon() {
        applier.rebuild().finish();
    }

    private Path fileOf(final SnapshotFinding finding) {
        return storage.snapshotDirectory().resolve(finding.snapshot()).resolve(finding.file());
    }

    /** Returns the device's error for a page, or null if the page's bytes are wrong or missing instead, which waiting does not cure. */
    private StorageException readErrorAt(final SnapshotFinding finding) {
        try (StorageFile file = storage.storageIo().open(fileOf(finding), OpenMode.READ)) {
            file.read(finding.offset(), ByteBuffer.allocate(storage.cache().pageSize()));
            return null;
        } catch (final StorageException ex) {
            return ex.kind() == StorageException.Kind.IO ? ex : null;
        }
    }

    /** @param readError if not null, it is thrown, and so retried, where going on could stop the node. */
    private void continueWithLostPages(final SnapshotFinding finding, final StorageException readError) {
        // A custom machine cannot skip an entry that needs a lost page.
        if (readError != null && !storage.state().isKeyValue()) {
            throw readError;
        }
        final Path file = fileOf(finding);
        final String damage = "page " + finding.page() + " in " + file + " is damaged";
        final NodeState partial = storage.restoreWithLostPages(positions.applied.get(), damage + ": " + finding.message());
        if (partial == null) {
            throw readError != null ? readError : new EngineException(damage + " (" + finding.message() +
                "), and the log does not reach back to an intact snapshot: check the disk and start the node again, or restore a backup");
        }
        statistics.onDamage(new EngineException(partial.describeLoss()));
        offer(partial, true);
    }
}

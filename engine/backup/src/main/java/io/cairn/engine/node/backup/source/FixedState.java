package io.cairn.engine.node.backup.source;

import io.cairn.engine.client.EngineException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.store.SnapshotHold;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * The state of a running node as of one index, for a checkpoint or a backup: a snapshot and the log from there to that index. The node keeps both
 * until this object is closed. One thread fixes the index, and may then pass the object to the thread that copies.
 *
 * <p>The index is chosen while the first thread waits. It is at least that of every write acknowledged before, and is one that the log already has,
 * so a write that begins afterwards gets a higher one.
 */
public final class FixedState implements AutoCloseable {
    /** A state machine shows no progress while it writes its own files, so this is long. */
    private static final long STALL_MINUTES_MAX = 10;

    private final NodeSource node;
    private final long index;
    /** Incomplete while a snapshot that was taken for this state is being written. */
    private final CompletableFuture<SnapshotHold> hold;
    private final long currentAtMs;
    private final AtomicBoolean isLogReleased = new AtomicBoolean();
    private Runnable onLogReleased = () -> { };

    private FixedState(final NodeSource node, final long index, final CompletableFuture<SnapshotHold> hold, final long currentAtMs) {
        this.node = node;
        this.index = index;
        this.hold = hold;
        this.currentAtMs = currentAtMs;
    }

    /**
     * Fixes the end of the committed log, on top of the newest snapshot. A single node waits for nothing, and a member for a read index.
     *
     * @param pause called while it waits.
     */
    public static FixedState atLogEnd(final NodeSource node, final boolean isStaleAllowed, final Runnable pause) {
        final long currentAtMs = node.currentAtMs(isStaleAllowed, node.settings().epochClock());
        node.checkRunning();
        final boolean isMember = node.settings().member();
        if (isMember) {
            node.awaitCurrent(isStaleAllowed, pause);
        }
        // The hold comes first, so that no newer snapshot can replace the entries up to the index.
        final SnapshotHold snapshot = node.storage().snapshots().holds().holdNewest();
        final long index = Math.max(node.pipeline().appliedIndex(), isMember ? 0 : node.pipeline().committedIndex());
        if (index > 0 && snapshot.index() <= index && node.storage().log().firstIndex() <= snapshot.index() + 1) {
            return new FixedState(node, index, CompletableFuture.completedFuture(snapshot), currentAtMs);
        }
        // The log does not continue the newest snapshot: a damaged one was set aside, or one from another member is being installed.
        snapshot.close();
        return freeze(node, currentAtMs, pause);
    }

    /** Has the node take a snapshot, and returns once its state is frozen. A snapshot in progress gives way, or ends first. */
    public static FixedState atNewSnapshot(final NodeSource node, final boolean isStaleAllowed, final EpochClock wallClock, final Runnable pause) {
        final long currentAtMs = node.currentAtMs(isStaleAllowed, wallClock);
        node.awaitCurrent(isStaleAllowed, pause);
        return freeze(node, currentAtMs, pause);
    }

    private static FixedState freeze(final NodeSource node, final long currentAtMs, final Runnable pause) {
        final Thread caller = Thread.currentThread();
        final AtomicLong frozenIndex = new AtomicLong(-1);
        // This normally runs on the Snapshotter, before it can delete anything.
        final CompletableFuture<SnapshotHold> hold = node.pipeline().takeSnapshot(frozen -> {
            if (frozenIndex.compareAndSet(-1, frozen)) {
                LockSupport.unpark(caller);
            }
        }).thenApply(manifest -> holdSnapshot(node, frozenIndex.get()));
        try {
            awaitSnapshotter(node, () -> frozenIndex.get() >= 0 || hold.isDone(), pause);
        } catch (final RuntimeException ex) {
            hold.thenAccept(SnapshotHold::close);
            throw ex;
        }
        return new FixedState(node, frozenIndex.get(), hold, currentAtMs);
    }

    private static void awaitSnapshotter(final NodeSource node, final BooleanSupplier isDone, final Runnable pause) {
        final NanoClock clock = node.settings().nanoClock();
        long steps = node.pipeline().positions().snapshotSteps;
        for (long steppedNs = clock.nanoTime(); !isDone.getAsBoolean(); pause.run()) {
            if (steps != node.pipeline().positions().snapshotSteps) {
                steps = node.pipeline().positions().snapshotSteps;
                steppedNs = clock.nanoTime();
            } else if (clock.nanoTime() - steppedNs > TimeUnit.MINUTES.toNanos(STALL_MINUTES_MAX)) {
                throw new EngineException(node.settings().dataDirectory() + ": no snapshot could begin for " + STALL_MINUTES_MAX +
                    " minutes; check the disk, and that the state machine's last snapshot has ended");
            }
        }
    }

    private static SnapshotHold holdSnapshot(final NodeSource node, final long index) {
        final SnapshotHold snapshot = node.storage().snapshots().holds().holdNewest();
        if (snapshot.index() != index) {
            snapshot.close();
            throw new EngineException(node.settings().dataDirectory() + ": the snapshot of entry " + index + " was replaced with one of entry " +
                snapshot.index() + " before it could be copied; try again");
        }
        return snapshot;
    }

    /** Sets what runs once this state no longer needs the node's log to stay open. */
    public FixedState onLogReleased(final Runnable action) {
        onLogReleased = action;
        return this;
    }

    /** Waits until the snapshot is on disk, and throws if it has failed. The methods below need that. */
    public void await(final Runnable pause) {
        NodeSource.await(hold, pause);
    }

    public long index() {
        return index;
    }

    /** Returns a wall-clock time before which all acknowledged writes are in this state, or 0 if that was not confirmed. */
    public long currentAtMs() {
        return currentAtMs;
    }

    public SnapshotHold snapshot() {
        return hold.join();
    }

    public NodeSource node() {
        return node;
    }

    /** Returns the failure of a copy, with its cause in front if the node has deleted this state meanwhile. */
    public RuntimeException explain(final RuntimeException failure) {
        final SnapshotManifest top = snapshot().top();
        final boolean isDeleted = top != null && !node.settings().storageIo().exists(node.storage().snapshotDirectory().resolve(top.name()));
        return !isDeleted && !snapshot().isRevoked() ? failure : new EngineException(node.settings().dataDirectory() + ": the store deleted its " +
            "state at entry " + index + " before that was copied (" + failure.getMessage() + "); give its volume more space, and try again", failure);
    }

    /** Lets the node close its log. */
    public void releaseLog() {
        if (!isLogReleased.getAndSet(true)) {
            onLogReleased.run();
        }
    }

    @Override
    public void close() {
        releaseLog();
        hold.thenAccept(SnapshotHold::close);
    }
}

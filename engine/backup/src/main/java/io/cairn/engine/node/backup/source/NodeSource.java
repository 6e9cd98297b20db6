package io.cairn.engine.node.backup.source;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.backup.LogSource;
import io.cairn.engine.node.backup.SourceId;
import io.cairn.engine.pipeline.Pipeline;
import io.cairn.engine.pipeline.ReadBarrier;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.storage.ClockFile;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.rules.FeatureLevel;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.store.SnapshotArchive;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.EpochClock;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * A running node as the source of backups. Thread-safe, but the methods that wait must not run on an agent's thread. They call {@code pause} between
 * polls, which parks the thread in production and steps the cluster in a simulation.
 *
 * @param clientWork counts the work of the node's clients, for a {@code ClientActivity}.
 */
public record NodeSource(NodeSettings settings, Pipeline pipeline, NodeStorage storage, LongSupplier clientWork) {
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long CONFIRM_NS = TimeUnit.SECONDS.toNanos(30);

    /** Parks the calling thread for a millisecond, or throws if it is interrupted. This is the {@code pause} used in production. */
    public static void park() {
        if (Thread.currentThread().isInterrupted()) {
            throw new EngineException("the thread was interrupted while it waited for the source of a backup");
        }
        LockSupport.parkNanos(PAUSE_NS);
    }

    /**
     * Waits until this node has applied every write that was acknowledged before the call. A member uses ReadIndex, which a quorum must confirm, so a
     * partitioned follower, a deposed leader and a removed member all time out.
     *
     * @return an index that covers those writes. With {@code isStaleAllowed}, a member just returns its applied index.
     * @throws EngineException on timeout, or if the engine stops.
     */
    public long awaitCurrent(final boolean isStaleAllowed, final long timeoutNs, final Runnable pause) {
        final long startNs = settings.nanoClock().nanoTime();
        final Runnable boundedPause = () -> {
            pipeline.checkRunning();
            if (settings.nanoClock().nanoTime() - startNs > timeoutNs) {
                throw new EngineException("this node cannot confirm that it has every acknowledged write (it has applied entry " +
                    pipeline.appliedIndex() + "); back up a member that reaches the leader, or accept an older state with --allow-stale");
            }
            pause.run();
        };
        final boolean isMember = settings.member();
        final long localIndex = isMember ? pipeline.appliedIndex() : pipeline.committedIndex();
        final long index = isMember && !isStaleAllowed ? ReadBarrier.await(pipeline, boundedPause) : localIndex;
        while (pipeline.appliedIndex() < index) {
            boundedPause.run();
        }
        return index;
    }

    long awaitCurrent(final boolean isStaleAllowed, final Runnable pause) {
        return awaitCurrent(isStaleAllowed, CONFIRM_NS, pause);
    }

    /** Returns the time before which a copy that begins now has all acknowledged writes, or 0 if it will not confirm that. */
    long currentAtMs(final boolean isStaleAllowed, final EpochClock wallClock) {
        return isStaleAllowed && settings.member() ? 0 : wallClock.time();
    }

    /**
     * Returns the node as a source.
     *
     * @param log reads this node's log for the caller.
     * @param index the one that the copy must reach.
     */
    public BackupSource source(final LogSource log, final long index, final long currentAtMs, final EpochClock wallClock) {
        final long askedMs = wallClock.time();
        final long offsetMs = BackupSource.offsetMs(logTimeMs(currentAtMs != 0), askedMs, wallClock.time());
        return new BackupSource(settings.storageIo(), NodeStorage.snapshotDirectory(settings), log, null, index, currentAtMs, offsetMs, holds(),
            onSuspect(), settings.dataDirectory(), SourceId.ofDirectory(settings.storageIo(), settings.dataDirectory()));
    }

    /** Waits for a future, and throws the cause of its failure. */
    static void await(final CompletableFuture<?> future, final Runnable pause) {
        if (!future.isDone()) {
            final Thread waiter = Thread.currentThread();
            future.whenComplete((result, failure) -> LockSupport.unpark(waiter));
        }
        while (!future.isDone()) {
            pause.run();
        }
        try {
            future.join();
        } catch (final CompletionException ex) {
            throw ex.getCause() instanceof RuntimeException cause ? cause : ex;
        }
    }

    /** Returns what has the node check the named snapshot. */
    public Consumer<String> onSuspect() {
        return storage.snapshots().damage()::suspect;
    }

    /** Returns the feature level of the applied state. No release below it can open this node's directory. */
    public int featureLevel() {
        return settings.member() ? (int)Math.max(FeatureLevel.BASE, pipeline.positions().stateFeatureLevel.get()) : storage.singleFeatureLevel();
    }

    public long historyId() {
        return pipeline.positions().historyId();
    }

    SnapshotCopy.Holds holds() {
        return pipeline.positions().space.holders::hold;
    }

    /** Requests a snapshot of the applied state. The future completes when the snapshot is durable or the engine stops. */
    public CompletableFuture<SnapshotManifest> takeSnapshot() {
        return pipeline.takeSnapshot();
    }

    /** Throws if the engine is closed or has failed. Another process may be writing to its directory by now. */
    public void checkRunning() {
        pipeline.checkRunning();
    }

    /** Opens a reader of this node's log, which the caller must close. */
    public SegmentLogSource openLog() {
        return new SegmentLogSource(settings.storageIo(), NodeStorage.walDirectory(settings));
    }

    /**
     * Returns the current log time. A member that has received only old entries does not know the offset between log time and its wall clock, and
     * uses its last applied entry instead if that is recent. While anything can expire, the leader appends tick entries, so an up-to-date member's
     * last entry is at most one tick old. Otherwise it may be of any age.
     *
     * @param isCurrent true if this node has just been confirmed to be up to date.
     * @return milliseconds since the epoch, or {@link ClockFile#UNKNOWN}.
     */
    public long logTimeMs(final boolean isCurrent) {
        final long offsetMs = pipeline.counts().monotonicOffsetMs.get();
        if (offsetMs != ClockFile.UNKNOWN) {
            final long clockMs = TimeUnit.NANOSECONDS.toMillis(settings.nanoClock().nanoTime() + pipeline.counts().sleptNs.get()) + offsetMs;
            // A snapshot from another member may already be installed before the log clock has advanced to its timestamp.
            return Math.max(clockMs, pipeline.restoredTimestampMs());
        }
        return isCurrent && pipeline.positions().nextTimerMs.get() != PipelinePositions.NO_TIMER ? lastAppliedMs() : ClockFile.UNKNOWN;
    }

    private long lastAppliedMs() {
        final long index = pipeline.appliedIndex();
        try (SegmentLogSource log = openLog()) {
            final DirectBuffer entry = log.read(index, index);
            if (entry.capacity() > 0) {
                return entry.getLong(RecordDescriptor.TIMESTAMP_OFFSET);
            }
        }
        final SnapshotContext context = new SnapshotContext().dir(NodeStorage.snapshotDirectory(settings)).storageIo(settings.storageIo());
        return new SnapshotArchive(context.conclude()).list().stream().filter(manifest -> manifest.index() >= index)
            .mapToLong(SnapshotManifest::timestampMs).max().orElse(ClockFile.UNKNOWN);
    }
}

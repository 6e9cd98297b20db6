package io.cairn.engine.node.backup;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.node.storage.ClockFile;
import io.cairn.engine.node.storage.NodeSettings;
import io.cairn.engine.node.storage.NodeStorage;
import io.cairn.engine.pipeline.Pipeline;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.snapshot.SnapshotArchive;
import io.cairn.snapshot.SnapshotContext;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.DirectBuffer;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A running node as the source of backups. Thread safe; the methods that wait must not run on an agent's thread. They call {@code pause} between
 * looks, which parks in production and steps the cluster in a simulation.
 */
public final class NodeSource {
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final NodeSettings settings;
    private final Pipeline pipeline;

    /** Holds nothing open. */
    public NodeSource(final NodeSettings settings, final Pipeline pipeline) {
        this.settings = settings;
        this.pipeline = pipeline;
    }

    /** The pause of a real thread. */
    public static void park() {
        if (Thread.currentThread().isInterrupted()) {
            throw new EngineException("the thread was interrupted while it waited for the source of a backup");
        }
        LockSupport.parkNanos(PAUSE_NS);
    }

    /**
     * Waits until this node has applied every write that was acknowledged before the call. A member uses ReadIndex, which a quorum must confirm, so
     * a partitioned follower, a deposed leader and a removed member all time out.
     *
     * @return an index that covers those writes; with {@code isStaleAllowed}, just what a member has applied.
     * @throws EngineException after the timeout, or if the engine stops.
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
        final long index = isMember && !isStaleAllowed ? readIndex(boundedPause) : localIndex;
        while (pipeline.appliedIndex() < index) {
            boundedPause.run();
        }
        return index;
    }

    private long readIndex(final Runnable pause) {
        final PipelinePositions positions = pipeline.positions();
        while (true) {
            final CompletableFuture<Long> begun = new CompletableFuture<>();
            pipeline.control().submit(() -> begun.complete(pipeline.isOpen() ? pipeline.control().beginRead() : -1L));
            pipeline.signalIngress();
            do {
                pause.run();
            } while (!begun.isDone());
            final long ticket = begun.join();
            while (ticket > positions.readConfirmed.get() && ticket > positions.readAborted.get()) {
                pause.run();
            }
            if (ticket > 0 && ticket <= positions.readConfirmed.get()) {
                return positions.readIndex.get();
            }
        }
    }

    /** @return completes when a snapshot of the applied state is durable, or the engine stops. */
    public CompletableFuture<SnapshotManifest> takeSnapshot() {
        return pipeline.takeSnapshot();
    }

    /** @return a reader that the caller closes. */
    public SegmentLogSource openLog() {
        return new SegmentLogSource(settings.storageIo(), NodeStorage.walDirectory(settings));
    }

    /**
     * The current log time. A member that has only received old entries does not know how its wall clock relates to it. While anything can expire,
     * the leader logs ticks, so the last entry of a current member is at most one tick old; otherwise that entry may be of any age.
     *
     * @param isCurrent whether this node has just been confirmed to be current.
     * @return milliseconds since the epoch, or {@link ClockFile#UNKNOWN}.
     */
    public long logTimeMs(final boolean isCurrent) {
        final long offsetMs = pipeline.counts().monotonicOffsetMs.get();
        if (offsetMs != ClockFile.UNKNOWN) {
            final long clockMs = TimeUnit.NANOSECONDS.toMillis(settings.nanoClock().nanoTime() + pipeline.counts().sleptNs.get()) + offsetMs;
            // A snapshot of another member is in use before the log clock hears of it.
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

    /** @return the node's directories, file system and clocks. */
    public NodeSettings settings() {
        return settings;
    }
}

package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.pipeline.link.PipelineCounts;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.WriteLimit;
import io.cairn.engine.storage.LogRetention;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.snapshot.LoadedSnapshot;
import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.snapshot.SnapshotWriter;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.Plan;
import io.cairn.snapshot.plan.PlanLimits;
import io.cairn.snapshot.plan.Planner;
import io.cairn.snapshot.plan.SnapshotHistory;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Connects the {@link Planner} to the node: in every duty cycle it collects the measurements, computes the plan and applies the plan's limits.
 * {@link SnapshotterAgent} carries out the plan's action. Runs on the Snapshotter, unless a method allows any thread.
 */
final class SnapshotSchedule {
    private static final long UNIT_BYTES = 4 << 20;
    private static final long RATIO_BYTES_MIN = 64 << 20;
    /** A node that logs less than this during {@code snapshot.trigger.idle} is idle. */
    private static final long IDLE_LOG_BYTES_MAX = 64 << 10;
    private static final long BACKOFF_MIN_NS = TimeUnit.SECONDS.toNanos(1);
    /** The longest backoff after failed snapshots. It also bounds how long a member stays unready after its snapshot disk recovers. */
    private static final long BACKOFF_MAX_NS = TimeUnit.SECONDS.toNanos(30);

    final SnapshotHistory history;
    final ReplayEstimate replay;
    /** The planner's input. The agent sets the fields that only it knows before calling {@link #replan}. */
    final Measurements now = new Measurements();
    /** The planner's output, which each {@link #replan} overwrites. */
    final Plan plan = new Plan();

    private final PlanLimits limits;
    private final NodeStorage storage;
    private final SnapshotStore store;
    private final DiskSpaceController volume;
    private final SpaceGrants grants;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final long idleLogBytesMax;
    private final long idleNs;

    /** The applied log bytes at the last {@link #replan}. The write limits of the plan are relative to this position. */
    private long logBytes;
    /** When the applied log bytes last grew by more than {@link #idleLogBytesMax}, and their value at that time. */
    private long lastActiveNs;
    private long activeLogBytes;
    /** The size of all snapshots when their chains were last measured, or -1. */
    private long measuredBytes = -1;
    /** The sum of the store's releasable and newest index at that time, or -1. It serves only to detect a change. */
    private long measuredIndex = -1;
    /** The size of the log when it was last searched for nearly empty segments, or -1. */
    private long measuredLogBytes = -1;
    /** The snapshot that will become the fallback: the newest one, or the one that was newest when the running compaction started. */
    private SnapshotManifest nextFallback;
    /** These three are the planner's mode when the chains were last measured. */
    private boolean wasCompacting;
    private boolean wasFallbackDropped;
    private boolean wasShortOfSpace;

    SnapshotSchedule(
        final NodeSettings settings, final NodeStorage storage, final DiskSpaceController volume, final PipelinePositions positions,
        final PipelineCounts counts) {
        this.storage = storage;
        this.volume = volume;
        this.positions = positions;
        this.counts = counts;
        store = storage.snapshots();
        limits = limits(settings);
        grants = new SpaceGrants(settings, storage, positions.space);
        idleLogBytesMax = settings.hooks().scaled(IDLE_LOG_BYTES_MAX);
        idleNs = settings.configuration().durationNs(ConfigKeys.SNAPSHOT_TRIGGER_IDLE);
        lastActiveNs = settings.nanoClock().nanoTime();
        replay = new ReplayEstimate(storage, positions, counts);
        history = new SnapshotHistory(BACKOFF_MIN_NS, BACKOFF_MAX_NS, lastActiveNs);
        final SnapshotManifest restored = storage.restoreReport().loaded().map(LoadedSnapshot::manifest).orElse(null);
        if (restored != null) {
            history.onRestored(restored.index(), 0, store.chainBytes(restored), lastActiveNs);
        }
        final long sinceMs = restored == null ? storage.firstTimestampMs() : restored.createdMs();
        if (sinceMs != 0) {
            history.backdate(sinceMs, settings.epochClock().time(), limits.intervalNs(), lastActiveNs);
        }
    }

    private static PlanLimits limits(final NodeSettings settings) {
        final EffectiveConfiguration configuration = settings.configuration();
        final SimulationHooks hooks = settings.hooks();
        final boolean hasFallback = configuration.bool(ConfigKeys.SNAPSHOT_FALLBACK);
        final boolean isRequired = LogRetention.isFallbackRequired(configuration);
        return new PlanLimits(
            configuration.integer(ConfigKeys.SNAPSHOT_TRIGGER_ENTRIES),
            hooks.scaled(configuration.sizeBytes(ConfigKeys.SNAPSHOT_TRIGGER_BYTES)),
            (int)(configuration.decimal(ConfigKeys.SNAPSHOT_TRIGGER_RATIO) * 100),
            hooks.scaled(RATIO_BYTES_MIN),
            configuration.durationNs(ConfigKeys.SNAPSHOT_TRIGGER_INTERVAL),
            hooks.scaled(configuration.durationNs(ConfigKeys.SNAPSHOT_TRIGGER_REPLAY)),
            hooks.scaled(UNIT_BYTES),
            hasFallback && !isRequired,
            hasFallback);
    }

    /**
     * Updates the measurements and the plan.
     *
     * @param snapshotIndex the index that a snapshot would have if it started now.
     * @param isCaptured tells whether the Applier has captured the state for the snapshot in progress.
     * @param writer the writer of that snapshot, or null.
     */
    void replan(final long nowNs, final long snapshotIndex, final BooleanSupplier isCaptured, final SnapshotWriter writer) {
        grants.measure(now);
        logBytes = positions.appliedBytes.get();
        measureState(nowNs);
        history.lowerNewestIndex(store.newestIndex());
        history.measure(snapshotIndex, logBytes, nowNs, now);
        now.progress = writer == null ? 0 : Math.min(1, (double)writer.bytesWritten() / Math.max(1, writer.bytesExpected()));
        final boolean hasChosenPages = writer != null && writer.state() != SnapshotWriter.State.WALKING;
        now.nextLogBytes = writer == null ? 0 : replay.nextLogBytes();
        now.nextReplayNs = writer == null ? 0 : replay.nextReplayNs();
        measureDirtyPages(isCaptured, hasChosenPages);
        final long writingBytes = hasChosenPages ? Math.max(1, writer.bytesExpected()) : writer == null ? store.upkeep().copyingBytes() : 0;
        final boolean hasStartedOrEnded = (writingBytes == 0) != (now.writingBytes == 0);
        if (hasStartedOrEnded) {
            volume.requestSample();
        }
        now.writingBytes = writingBytes;
        now.copyingBytes = store.upkeep().copyingBytes();
        volume.measure(nowNs, now, plan);

        Planner.plan(limits, now, plan);
    }

    /**
     * Passes the plan's limits to the store, the Applier and the log's segment allocator.
     *
     * @param compaction the compaction that a user may have requested.
     */
    void applyLimits(final long nowNs, final Compaction compaction) {
        volume.apply(nowNs, now, plan);
        grants.publish(now, plan);
        store.upkeep().unthrottle(plan.isUnthrottled);
        // Pause a compaction that has no space for its next step. A user's compaction is left to fail instead, unless space is being freed.
        store.upkeep().pauseCompaction(plan.cleaningBytesMax == 0 && (now.isFreeing || !compaction.isRunning()));
        store.warming(replay.isWorthWarming());
        final WriteLimit limit = positions.writeLimit;
        limit.horizonNs = plan.horizonNs;
        limit.allowanceBytesMin = plan.allowanceBytesMin;
        limit.untilBytes = logBytes + plan.throttleUntilBytes;
        limit.fromBytes = logBytes + plan.throttleAfterBytes;
        storage.log().allocator().trim(now.isIdle || plan.isShortOfSpace || compaction.isFreeingLog());
        storage.log().allocator().spareMemory(store.exceedsMemory());
    }

    /** A page that changes after the capture is written twice: by the snapshot in progress, and by the next. */
    private void measureDirtyPages(final BooleanSupplier isCaptured, final boolean hasChosenPages) {
        now.nextDirtyBytes = now.dirtyBytes;
        now.capturedDirtyBytes = 0;
        // The dirty bytes were read first, so they are complete if the state has still not been captured.
        if (isCaptured.getAsBoolean()) {
            final long changedBytes = storage.cache().changedBytes(storage.state().tables().arena()) - positions.space.capturedChangedBytes;
            now.nextDirtyBytes = Math.max(0, Math.min(now.dirtyBytes, changedBytes));
            now.capturedDirtyBytes = hasChosenPages ? 0 : positions.space.capturedDirtyBytes;
        }
    }

    private void measureState(final long nowNs) {
        if (logBytes - activeLogBytes > idleLogBytesMax) {
            activeLogBytes = logBytes;
            lastActiveNs = nowNs;
        }
        now.isIdle = idleNs > 0 && nowNs - lastActiveNs >= idleNs;
        now.isCacheDirty = storage.cache().needsSnapshot();
        now.isStarting = replay.isStarting();
        now.isLeading = positions.leading.get() != 0;
        now.lacksFallback = limits.hasFallback() && !now.isFallbackDropped && volume.lacksFallback();
        now.isFailing = positions.snapshotsFailing.get() != 0;
        now.durationNs = positions.snapshotDurationNs.get();
        now.dirtyBytes = replay.dirtyBytes();
        now.replayNs = replay.replayNs();
        now.liveBytes = store.liveBytes();
        now.liveStoredBytes = store.liveStoredBytes();
        final long stateBytes = counts.livePages.get() * storage.state().tables().arena().pageSize();
        now.shrunkBytes = stateBytes == 0 ? 0 : Math.max(0, now.liveBytes - stateBytes);
        now.grownBytes = Math.max(0, stateBytes - now.liveBytes);
        if (storage.log().diskBytes() != measuredLogBytes || store.releasableIndex() + store.newestIndex() != measuredIndex) {
            measuredLogBytes = storage.log().diskBytes();
            now.hasNearlyEmptySegment = hasNearlyEmptySegment();
            volume.requestSample();
        }
        // These values require walking the chains, so they are recomputed only when the snapshots or the planner's mode have changed.
        if (store.allBytes() != measuredBytes || store.releasableIndex() + store.newestIndex() != measuredIndex ||
            now.isCompacting != wasCompacting || now.isFallbackDropped != wasFallbackDropped || plan.isShortOfSpace != wasShortOfSpace) {
            if (store.allBytes() != measuredBytes && measuredBytes >= 0) {
                volume.onFilesDeleted(nowNs);
            }
            wasShortOfSpace = plan.isShortOfSpace;
            wasCompacting = now.isCompacting;
            wasFallbackDropped = now.isFallbackDropped;
            measuredBytes = store.allBytes();
            measuredIndex = store.releasableIndex() + store.newestIndex();
            now.overheadBytes = store.upkeep().overheadBytes();
            now.deadBytes = store.upkeep().cleanableBytes();
            now.wasteBytes = store.upkeep().wasteBytes();
            now.machineBytes = store.newest().stream().flatMap(newest -> newest.files().stream())
                .filter(file -> file.name().startsWith(MachineFiles.DIRECTORY + '/') && !file.linked()).mapToLong(SnapshotFile::lengthBytes).sum();
            now.cycleSpaceBytes = limits.hasFallback() && !limits.mayDropFallback() ? cycleSpaceBytes() : 0;
            volume.requestSample();
        }
    }

    /**
     * Returns the free space that a compaction needs for its two cleaning cycles. The first frees only the old fallback, which may be smaller than
     * what the second writes if the state has grown.
     */
    private long cycleSpaceBytes() {
        final long liveBytes = now.liveStoredBytes;
        nextFallback = now.isCompacting ? nextFallback : store.newest().orElse(null);
        final long leftBytes = now.isCompacting ? store.upkeep().compactionBytesLeft() : 2 * liveBytes;
        return leftBytes <= liveBytes ? leftBytes : leftBytes - Math.min(liveBytes, volume.freedBytes(nextFallback));
    }

    /** Returns true if enough has changed since the newest snapshot to justify another. Any thread may call this. */
    boolean isWorthASnapshot() {
        return Planner.isWorthASnapshot(limits.unitBytes(), replay.logBytes(), replay.dirtyBytes()) || hasNearlyEmptySegment();
    }

    private boolean hasNearlyEmptySegment() {
        return storage.log().nearlyEmptyBytesBefore(positions.appended.get()) > storage.log().nearlyEmptyBytesBefore(store.newestIndex());
    }

    /** Resets the triggers after the live state has been replaced by a restored or empty one. */
    void onRestored(final NodeState state, final long nowNs) {
        history.onRestored(state.index(), positions.appliedBytes.get(), state.manifest() == null ? 0 : store.chainBytes(state.manifest()), nowNs);
        replay.onRestored();
    }
}

package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.pipeline.link.AgentReports;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.WriteLimit;
import io.cairn.engine.storage.LogRetention;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.snapshot.LoadedSnapshot;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.snapshot.SnapshotWriter;
import io.cairn.snapshot.plan.DiskUse;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.Plan;
import io.cairn.snapshot.plan.PlanLimits;
import io.cairn.snapshot.plan.Planner;
import io.cairn.snapshot.plan.SnapshotHistory;
import io.cairn.wal.platform.OpenFileLimit;

import java.util.concurrent.TimeUnit;

/**
 * Connects the {@link Planner} to the node: in every duty cycle it collects the measurements, computes the plan and applies the plan's limits.
 * {@link SnapshotterAgent} carries out the plan's action. Runs on the Snapshotter, unless a method allows any thread.
 */
final class SnapshotSchedule {
    private static final long UNIT_BYTES = 4 << 20;
    private static final long RATIO_BYTES_MIN = 64 << 20;
    /** A node that logs less than this during {@code snapshot.trigger.idle} is idle. */
    private static final long IDLE_LOG_BYTES_MAX = 64 << 10;
    /** A state that has lost this much and half of its size is compacted even under load, once it has stopped shrinking for this long. */
    private static final long SHRINK_BYTES_MIN = 32 << 20;
    private static final long SHRINK_SETTLED_NS = TimeUnit.SECONDS.toNanos(1);
    private static final int LONG_CHAIN_MAX = 512;
    /** The state, a backup and a transfer may each have the files of a chain open. */
    private static final int OPEN_FILES_PER_CHAIN_ELEMENT = 8;
    private static final long BACKOFF_MIN_NS = TimeUnit.SECONDS.toNanos(1);
    /** The longest backoff after failed snapshots. It also bounds how long a member stays unready after its snapshot disk recovers. */
    private static final long BACKOFF_MAX_NS = TimeUnit.SECONDS.toNanos(30);

    final SnapshotHistory history;
    final ReplayEstimate replay;
    final Plan plan;
    final DiskSpace space;

    private final Planner planner;
    private final Measurements now;
    private final NodeStorage storage;
    private final SnapshotStore store;
    private final Compaction compaction;
    private final PipelinePositions positions;
    private final long idleLogBytesMax;
    private final long idleNs;
    private final long shrinkBytesMin;
    /** True if a snapshot may exceed its rate limit to save memory: not if commits wait for fsyncs, or if the user or a profile has set the rate. */
    private final boolean exceedsRateToSaveMemory;

    /** When the applied log bytes last grew by more than {@link #idleLogBytesMax}, and their value at that time. */
    private long lastActiveNs;
    private long activeLogBytes;
    /** The state's largest size since it was last compacted for shrinking, and its size and the time when it was last seen to shrink fast. */
    private long peakStateBytes;
    private long settledStateBytes;
    private long settledNs;

    SnapshotSchedule(
        final NodeSettings settings, final NodeStorage storage, final Compaction compaction, final LogCompaction logCompaction,
        final PipelinePositions positions, final AgentReports reports) {
        this.storage = storage;
        this.compaction = compaction;
        this.positions = positions;
        store = storage.snapshots();
        final PlanLimits limits = limits(settings);
        planner = new Planner(limits);
        now = planner.now;
        plan = planner.plan;
        space = new DiskSpace(planner, settings, storage, logCompaction, positions, reports);
        idleLogBytesMax = settings.hooks().scaled(IDLE_LOG_BYTES_MAX);
        idleNs = settings.configuration().durationNs(ConfigKeys.SNAPSHOT_TRIGGER_IDLE);
        exceedsRateToSaveMemory = isAuto(settings.configuration(), ConfigKeys.SNAPSHOT_RATE) &&
            settings.configuration().choice(ConfigKeys.DURABILITY, Durability.class) != Durability.GROUP;
        if (isAuto(settings.configuration(), ConfigKeys.SNAPSHOT_CHAIN_MAX)) {
            store.upkeep().allowLongChains((int)Math.min(LONG_CHAIN_MAX, OpenFileLimit.OF_PROCESS / OPEN_FILES_PER_CHAIN_ELEMENT));
        }
        shrinkBytesMin = settings.hooks().scaled(SHRINK_BYTES_MIN);
        lastActiveNs = settings.nanoClock().nanoTime();
        replay = new ReplayEstimate(storage, positions, reports.counts());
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

    private static boolean isAuto(final EffectiveConfiguration configuration, final ConfigKey key) {
        return configuration.setting(key).layer() == EffectiveConfiguration.Layer.DEFAULT;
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
            hasFallback,
            isAuto(configuration, ConfigKeys.SNAPSHOT_TRIGGER_RATIO));
    }

    /**
     * Updates the measurements and the plan, and passes its limits to the store, the Applier and the log.
     *
     * @param snapshotIndex the index that a snapshot would have if it started now.
     * @param isReceiving true while a snapshot from another member arrives.
     */
    void replan(
        final long nowNs, final long snapshotIndex, final LocalSnapshots snapshots, final boolean isClosing, final boolean isFollowing,
        final boolean isReceiving) {
        compaction.update(nowNs, plan.continuesCompaction, planner.budget.use.isFallbackDropped);
        space.readLedger();
        final long logBytes = positions.appliedBytes.get();
        if (logBytes - activeLogBytes > idleLogBytesMax) {
            activeLogBytes = logBytes;
            lastActiveNs = nowNs;
        }
        now.isIdle = idleNs > 0 && nowNs - lastActiveNs >= idleNs;
        now.isClosing = isClosing;
        now.isFollowing = isFollowing;
        now.isLeading = positions.leading.get() != 0;
        now.isStarting = replay.isStarting();
        now.isFailing = positions.snapshotsFailing.get() != 0;
        now.isCompacting = compaction.isRunning();
        now.isCompactionBlocked = compaction.isBlocked();
        now.isCacheDirty = storage.cache().needsSnapshot();
        now.durationNs = positions.snapshotDurationNs.get();
        now.dirtyBytes = replay.dirtyBytes();
        now.replayNs = replay.replayNs();
        if (space.takeLogChange()) {
            now.hasNearlyEmptySegment = hasNearlyEmptySegment();
        }
        history.lowerNewestIndex(store.newestIndex());
        history.measure(snapshotIndex, logBytes, nowNs, now.isCacheDirty || space.state().refusesGrowth(), now);
        final SnapshotWriter writer = snapshots.writer();
        now.writingNs = nowNs - snapshots.begunNs();
        now.hasTooManyCopies = writer != null && exceedsRateToSaveMemory && snapshots.hasTooManyCopies();
        now.progress = writer == null ? 0 : Math.min(1, (double)writer.bytesWritten() / Math.max(1, writer.bytesExpected()));
        now.nextLogBytes = writer == null ? 0 : replay.nextLogBytes();
        now.nextReplayNs = writer == null ? 0 : replay.nextReplayNs();
        space.measure(nowNs, snapshots, isReceiving);

        planner.plan();

        reclaimAfterShrinking(nowNs);
        space.publish(nowNs, compaction);
        store.upkeep().unthrottle(plan.isUnthrottled);
        store.warming(replay.isWorthWarming());
        final WriteLimit limit = positions.writeLimit;
        limit.horizonNs = plan.horizonNs;
        limit.allowanceBytesMin = plan.allowanceBytesMin;
        limit.untilBytes = logBytes + plan.throttleUntilBytes;
        limit.fromBytes = logBytes + plan.throttleAfterBytes;
        storage.log().allocator().spareMemory(store.exceedsMemory());
    }

    /** Deleted data would otherwise keep its space until the node is idle, or has written as much again. The budget takes over if space is short. */
    private void reclaimAfterShrinking(final long nowNs) {
        final DiskUse use = planner.budget.use;
        final long stateBytes = use.liveBytes + use.grownBytes - use.shrunkBytes;
        peakStateBytes = Math.max(peakStateBytes, stateBytes);
        if (Math.abs(stateBytes - settledStateBytes) >= shrinkBytesMin / 8) {
            settledStateBytes = stateBytes;
            settledNs = nowNs;
        }
        final boolean hasShrunk = peakStateBytes - stateBytes >= Math.max(shrinkBytesMin, stateBytes) && nowNs - settledNs >= SHRINK_SETTLED_NS;
        if (space.state().isShort() || now.isClosing) {
            compaction.cancelBackground();
            peakStateBytes = stateBytes;
        } else if (hasShrunk && idleNs > 0 && !now.isStarting && !compaction.isRequested()) {
            compaction.requestInBackground();
            peakStateBytes = stateBytes;
        }
    }

    boolean isIdle() {
        return now.isIdle;
    }

    /** Returns true if enough has changed since the newest snapshot to justify another. Any thread may call this. */
    boolean isWorthASnapshot() {
        return planner.isWorthASnapshot(replay.logBytes(), replay.dirtyBytes()) || hasNearlyEmptySegment();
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

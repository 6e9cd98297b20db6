package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.config.ConfigKey;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.storage.LogRetention;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.page.PageArena;
import io.cairn.snapshot.pace.ClientActivity;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.PlanLimits;
import io.cairn.snapshot.plan.Planner;
import io.cairn.snapshot.store.PageCache;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.platform.OpenFileLimit;

import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/**
 * Connects the {@link Planner} to the node: in every duty cycle it collects the measurements, computes the plan and applies the plan's limits.
 * {@link SnapshotterAgent} carries out the plan's action. Runs on the Snapshotter, unless a method allows any thread.
 */
final class SnapshotSchedule {
    private static final long UNIT_BYTES = 4 << 20;
    private static final long RATIO_BYTES_MIN = 64 << 20;
    /** A node is idle if it logs less than this during {@code snapshot.trigger.idle}, and works for less than one part in so many of that time. */
    private static final long IDLE_LOG_BYTES_MAX = 64 << 10;
    private static final int IDLE_NS_PER_WORK_NS = 10;
    private static final int LONG_CHAIN_MAX = 512;
    /** The state, a backup and a transfer may each have the files of a chain open. */
    private static final int OPEN_FILES_PER_CHAIN_ELEMENT = 8;
    private static final long BACKOFF_MIN_NS = TimeUnit.SECONDS.toNanos(1);
    /** The longest backoff after failed snapshots. It also bounds how long a member stays unready after its snapshot disk recovers. */
    private static final long BACKOFF_MAX_NS = TimeUnit.SECONDS.toNanos(30);

    final Planner planner;
    final ReplayEstimate replay;
    final DiskSpace space;

    private final Measurements input;
    private final NodeStorage storage;
    private final SnapshotStore store;
    private final Compaction compaction;
    private final PipelinePositions positions;
    private final long idleLogBytesMax;
    private final long idleNs;
    private final IntSupplier stateLimit;
    /** The cache that wakes the Snapshotter when other stores take its room. An installed snapshot can bring another. */
    private PageCache signallingCache;
    private final boolean isRateUnlimited;
    /** Polled while something waits for a snapshot. A rate that the user has set may protect other programs, so it always applies. */
    private final ClientActivity clients;

    /** When the applied log bytes or the work last grew by more than an idle node's, and their values at that time. */
    private long lastActiveNs;
    private long activeLogBytes;
    private long activeWorkNs;

    SnapshotSchedule(
        final NodeSettings settings, final NodeStorage storage, final Compaction compaction, final PipelinePositions positions,
        final AgentReports reports) {
        this.storage = storage;
        this.compaction = compaction;
        this.positions = positions;
        store = storage.snapshots();
        final PlanLimits limits = limits(settings);
        planner = new Planner(limits, positions.writeLimit);
        input = planner.input;
        space = new DiskSpace(planner, limits, settings, storage, compaction, positions, reports);
        idleLogBytesMax = settings.hooks().scaled(IDLE_LOG_BYTES_MAX);
        idleNs = settings.configuration().durationNs(ConfigKeys.SNAPSHOT_TRIGGER_IDLE);
        stateLimit = storage.stateLimit();
        isRateUnlimited = settings.configuration().sizeBytes(ConfigKeys.SNAPSHOT_RATE) == 0;
        clients = settings.configuration().setting(ConfigKeys.SNAPSHOT_RATE).isSetByUser() ?
            ClientActivity.alwaysBusy() : new ClientActivity(new ClientWork(positions, storage));
        // Not if the user or a profile has set the rate, or if commits wait for the same disk.
        input.exceedsRateForMemory = isAuto(settings.configuration(), ConfigKeys.SNAPSHOT_RATE) &&
            settings.configuration().choice(ConfigKeys.DURABILITY, Durability.class) != Durability.GROUP;
        if (isAuto(settings.configuration(), ConfigKeys.SNAPSHOT_CHAIN_MAX)) {
            store.upkeep().allowLongChains((int)Math.min(LONG_CHAIN_MAX, OpenFileLimit.OF_PROCESS / OPEN_FILES_PER_CHAIN_ELEMENT));
        }
        storage.snapshotRemoval().shareRateOf(storage.log().ioBudget());
        lastActiveNs = settings.nanoClock().nanoTime();
        replay = new ReplayEstimate(storage, positions, reports.counts());
        input.mayBeCrashLoop = replay.mayBeCrashLoop();
        onRestored(storage.state(), lastActiveNs);
        final long sinceMs = storage.state().manifest() == null ? storage.firstTimestampMs() : storage.state().manifest().createdMs();
        if (sinceMs != 0) {
            planner.history.backdate(sinceMs, settings.epochClock().time(), lastActiveNs);
        }
    }

    private static boolean isAuto(final EffectiveConfiguration configuration, final ConfigKey key) {
        return configuration.setting(key).layer() == EffectiveConfiguration.Layer.DEFAULT;
    }

    private static PlanLimits limits(final NodeSettings settings) {
        final EffectiveConfiguration configuration = settings.configuration();
        final SimulationHooks hooks = settings.hooks();
        return new PlanLimits(
            configuration.integer(ConfigKeys.SNAPSHOT_TRIGGER_ENTRIES),
            hooks.scaled(configuration.sizeBytes(ConfigKeys.SNAPSHOT_TRIGGER_BYTES)),
            (int)(configuration.decimal(ConfigKeys.SNAPSHOT_TRIGGER_RATIO) * 100),
            hooks.scaled(RATIO_BYTES_MIN),
            configuration.durationNs(ConfigKeys.SNAPSHOT_TRIGGER_INTERVAL),
            hooks.scaled(configuration.durationNs(ConfigKeys.SNAPSHOT_TRIGGER_REPLAY)),
            hooks.scaled(UNIT_BYTES),
            LogRetention.fallbackMode(configuration),
            isAuto(configuration, ConfigKeys.SNAPSHOT_TRIGGER_RATIO),
            BACKOFF_MIN_NS, BACKOFF_MAX_NS);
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
        compaction.update(nowNs, planner.plan.continuesCompaction);
        space.readLedger();
        final long logBytes = positions.appliedBytes.get();
        input.isStarting = replay.isStarting();
        input.dirtyBytes = replay.dirtyBytes();
        replay.update();
        replay.measure(input);
        if (logBytes - activeLogBytes > idleLogBytesMax || input.workPositionNs - activeWorkNs > idleNs / IDLE_NS_PER_WORK_NS) {
            activeLogBytes = logBytes;
            activeWorkNs = input.workPositionNs;
            lastActiveNs = nowNs;
        }
        input.isIdle = idleNs > 0 && nowNs - lastActiveNs >= idleNs;
        input.isClosing = isClosing;
        input.isFollowing = isFollowing;
        input.hasPeers = positions.hasPeers.get() != 0;
        input.isLeading = positions.leading.get() != 0;
        input.isFailing = positions.snapshotsFailing.get() != 0;
        input.isCompacting = compaction.isRunning();
        input.isCompactionBlocked = compaction.isBlocked();
        if (signallingCache != storage.cache()) {
            signallingCache = storage.cache();
            signallingCache.onSnapshotNeeded(positions.space.snapshotterWakeup::signal);
        }
        input.isCacheDirty = storage.cache().needsSnapshot();
        input.durationNs = positions.snapshotDurationNs.get();
        input.hasNearlyEmptySegment = hasNearlyEmptySegment();
        planner.history.lowerNewestIndex(store.newestIndex());
        input.unevictableFraction = storage.cache().unevictableFraction();
        input.isStateNearlyFull = isStateNearlyFull();
        input.isAwaited = isRateUnlimited || snapshots.isAwaited() || isReceiving || awaitsRepair() || compaction.isPending();
        input.isRateNeedless = isRateNeedless(snapshots, nowNs);
        snapshots.measure(input, nowNs);
        space.measure(nowNs, snapshots, isReceiving);

        planner.plan(snapshotIndex, logBytes, nowNs);

        final long stateBytes = planner.budget.use.liveBytes + planner.budget.use.sizeChangeBytes;
        compaction.requestIfShrunk(stateBytes, nowNs, idleNs > 0 && !input.isStarting, planner.budget.state().isShort() || isClosing);
        space.publish(nowNs);
        store.upkeep().unthrottle(planner.plan.isUnthrottled);
        snapshots.limitProgress(planner.plan.progressMax);
        storage.snapshotRemoval().spreadOver(planner.plan.freeWithinNs);
        store.warming(replay.isWorthWarming());
        storage.log().allocator().spareMemory(store.exceedsMemory());
    }

    /** Returns the time until the mere passing of time may change the plan; 0 if the plan waits for something else. */
    long untilDueNs(final long nowNs) {
        if (input.isFailing || input.isStarting || planner.budget.state().isShort() || planner.budget.use.hasUnapplied) {
            return 0;
        }
        final long untilIdleNs = idleNs == 0 || input.isIdle ? Long.MAX_VALUE : lastActiveNs + idleNs - nowNs;
        return Math.min(untilIdleNs, planner.untilIntervalNs());
    }

    private boolean isRateNeedless(final LocalSnapshots snapshots, final long nowNs) {
        if (snapshots.isAwaited()) {
            return clients.isIdle(nowNs);
        }
        clients.suspend();
        return false;
    }

    /** Returns true if the node cannot lead, or cannot deal with damage, until the snapshot in progress has ended. */
    private boolean awaitsRepair() {
        return input.isFailing || storage.state().tables().arena().memory().isDamaged() || store.damage().hasSuspects();
    }

    /** An old page version keeps its page until the snapshot ends, so the last quarter of the pages is left for a snapshot without the pace. */
    private boolean isStateNearlyFull() {
        final PageArena arena = storage.state().tables().arena();
        return arena.pagesMax() - arena.availablePages() > stateLimit.getAsInt() / 4 * 3;
    }

    /** Returns true if enough has changed since the newest snapshot to justify another. Any thread may call this. */
    boolean isWorthASnapshot() {
        return planner.isWorthASnapshot(replay.logBytes(), replay.dirtyBytes(), replay.replayNs()) || hasNearlyEmptySegment();
    }

    private boolean hasNearlyEmptySegment() {
        return storage.log().nearlyEmptyBytesBefore(positions.appended.get()) > storage.log().nearlyEmptyBytesBefore(store.newestIndex());
    }

    /** Resets the triggers after the live state has been replaced by a restored or empty one. */
    void onRestored(final NodeState state, final long nowNs) {
        final long chainBytes = state.manifest() == null ? 0 : store.chainBytes(state.manifest());
        planner.history.onRestored(state.index(), positions.appliedBytes.get(), chainBytes, nowNs);
        replay.onRestored();
    }
}

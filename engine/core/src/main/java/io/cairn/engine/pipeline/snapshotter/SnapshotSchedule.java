package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.node.storage.NodeSettings;
import io.cairn.engine.node.storage.NodeStorage;
import io.cairn.engine.pipeline.link.PipelineCounts;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.snapshot.PageCache;
import io.cairn.snapshot.SnapshotPolicy;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.snapshot.SnapshotWriter;

import java.util.concurrent.TimeUnit;

/**
 * Bounds the replay after a restart. It estimates the replay time, asks for a snapshot when that is too long or the node is idle, and says when a
 * snapshot in progress has to ignore {@code snapshot.rate} in order to end before the next one is due.
 *
 * <p>The estimate is the time that the entries took to apply, plus what a new process pays on top: reading the log, and reading each page once.
 *
 * <p>Owner: the Snapshotter, except where a method says otherwise.
 */
final class SnapshotSchedule {
    /** Less log than this, with fewer changed pages than this, is not worth a snapshot. */
    private static final long LOG_BYTES_MIN = 4 << 20;
    private static final long DIRTY_BYTES_MIN = 4 << 20;
    /** A node that logs less than this during {@code snapshot.trigger.idle} is idle. */
    private static final long IDLE_LOG_BYTES_MAX = 64 << 10;
    /** Snapshots this far apart cost little. */
    private static final long RELAXED_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);
    /** So do snapshots that write under 64 MiB a second on average. */
    private static final long RELAXED_NS_PER_BYTE = 15;
    private static final long NS_PER_LOG_BYTE = 2;
    /** A start may find no page in the system's cache. It then reads from the device all pages in file order, or those that it needs. */
    private static final long NS_PER_WARMED_PAGE = 5_000;
    private static final long NS_PER_MISSED_PAGE = 20_000;
    /** A larger state is not warmed during a short replay, whose own reads would wait behind pages that it does not need. */
    private static final long WARMED_PAGES_MAX = 256 << 10;
    /** A batch is assumed to touch another page for each this many bytes. */
    private static final long LOG_BYTES_PER_PAGE = 512;
    /** A snapshot is paced to end when this share of the next one's trigger is used up. */
    private static final double COMPLETION_TARGET = 0.7;
    /** The share of that trigger that may pass before the first byte is written. */
    private static final double HEAD_START = 0.1;

    private final SnapshotPolicy policy;
    private final NodeStorage storage;
    private final SnapshotStore store;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final long logBytesMin;
    private final long dirtyBytesMin;
    private final long idleLogBytesMax;
    private final long replayNs;
    private final long idleNs;
    private final long triggerBytes;
    private final long lastIndexAtStart;
    private volatile Mark covered;
    private Mark frozen;
    private long publishedNs;
    private long activeNs;
    private long activeLogBytes;

    SnapshotSchedule(
        final NodeSettings settings,
        final SnapshotPolicy policy,
        final NodeStorage storage,
        final PipelinePositions positions,
        final PipelineCounts counts,
        final long nowNs) {
        this.policy = policy;
        this.storage = storage;
        store = storage.snapshots();
        this.positions = positions;
        this.counts = counts;
        final EffectiveConfiguration configuration = settings.configuration();
        logBytesMin = settings.hooks().scaled(LOG_BYTES_MIN);
        dirtyBytesMin = settings.hooks().scaled(DIRTY_BYTES_MIN);
        idleLogBytesMax = settings.hooks().scaled(IDLE_LOG_BYTES_MAX);
        replayNs = settings.hooks().scaled(configuration.durationNs(ConfigKeys.SNAPSHOT_TRIGGER_REPLAY));
        idleNs = configuration.durationNs(ConfigKeys.SNAPSHOT_TRIGGER_IDLE);
        triggerBytes = settings.hooks().scaled(configuration.sizeBytes(ConfigKeys.SNAPSHOT_TRIGGER_BYTES));
        lastIndexAtStart = positions.appended.get();
        activeNs = nowNs;
        publishedNs = nowNs;
        covered = mark();
    }

    /** Between snapshots: tells the policy whether one is due, and the store whether it may compact. True if the node is idle. */
    boolean tick(final long nowNs) {
        final long logBytes = positions.appliedBytes.get();
        if (logBytes - activeLogBytes > idleLogBytesMax) {
            activeLogBytes = logBytes;
            activeNs = nowNs;
        }
        final boolean isIdle = idleNs > 0 && nowNs - activeNs >= idleNs;
        // A snapshot during the replay of a start would compete with it for the disk, and be outdated at its end.
        final boolean isStarting = positions.applied.get() < Math.min(lastIndexAtStart, positions.committed.get());
        final long dueNs = isCheap(nowNs) ? replayNs / 2 : replayNs;
        if (isWorthASnapshot() && (isIdle || !isStarting && replayNs > 0 && expectedReplayNs() >= dueNs) || isIdle && hasShrunk()) {
            policy.shortenReplay();
        }
        store.upkeep().idle(isIdle);
        store.warming(!isStarting || counts.livePages.get() <= WARMED_PAGES_MAX || isReplayReadingMostPages());
        return isIdle;
    }

    /** Extrapolates from the entries that were replayed so far. */
    private boolean isReplayReadingMostPages() {
        final long applied = positions.applied.get();
        final long bytesPerEntry = (positions.appliedBytes.get() - covered.logBytes) / Math.max(1, applied - covered.index);
        final long entries = lastIndexAtStart - covered.index;
        return touchedPages(entries, entries * bytesPerEntry) > counts.livePages.get() / 2;
    }

    /** A snapshot that is cheap beside the work since the last one is taken at half the replay limit. Only a heavy load uses all of it. */
    private boolean isCheap(final long nowNs) {
        return nowNs - publishedNs >= RELAXED_INTERVAL_NS || positions.appliedBytes.get() - covered.logBytes >= store.liveBytes() / 2 ||
            changesFewPages(nowNs);
    }

    /** Beyond the cache no snapshot is cheap, because misses wait for it. */
    private boolean changesFewPages(final long nowNs) {
        final PageCache cache = storage.cache();
        final long sinceFreezeNs = nowNs - publishedNs + positions.snapshotDurationNs.get();
        return cache != null && store.liveBytes() <= cache.capacityBytes() && cache.dirtyBytes() <= sinceFreezeNs / RELAXED_NS_PER_BYTE;
    }

    /** One small entry can delete a whole range or table. */
    private boolean hasShrunk() {
        final long liveBytes = counts.livePages.get() * storage.state().tables().arena().pageSize();
        return liveBytes > 0 && store.liveBytes() - liveBytes >= Math.max(logBytesMin, store.liveBytes() / 4);
    }

    /** Little log can change many pages of a large state, and a replay would have to read each from the disk. Any thread. */
    boolean isWorthASnapshot() {
        final PageCache cache = storage.cache();
        return positions.appliedBytes.get() - covered.logBytes >= logBytesMin || cache != null && cache.dirtyBytes() >= dirtyBytesMin;
    }

    /** How long a restart would replay now. Any thread. */
    long expectedReplayNs() {
        return replayNsSince(covered);
    }

    /** Whether the log grows towards the next snapshot faster than this one is written. */
    boolean isLate(final SnapshotWriter writer) {
        final long logBytes = positions.appliedBytes.get() - frozen.logBytes;
        if (logBytes < logBytesMin) {
            return false;
        }
        final double used = Math.max(
            replayNs == 0 ? 0 : (double)replayNsSince(frozen) / replayNs, triggerBytes == 0 ? 0 : (double)logBytes / triggerBytes);
        final double progress = Math.min(1, (double)writer.bytesWritten() / Math.max(1, writer.bytesExpected()));
        return used > HEAD_START + COMPLETION_TARGET * progress;
    }

    /** The state was frozen for a snapshot when this much log had been applied. */
    void onFrozen(final long index, final long logBytes) {
        frozen = new Mark(index, logBytes, counts.applyTimeNs.get());
    }

    void onPublished(final long nowNs) {
        publishedNs = nowNs;
        covered = frozen;
    }

    void onInstalled() {
        covered = mark();
    }

    private Mark mark() {
        return new Mark(positions.applied.get(), positions.appliedBytes.get(), counts.applyTimeNs.get());
    }

    private long replayNsSince(final Mark mark) {
        final long logBytes = Math.max(0, positions.appliedBytes.get() - mark.logBytes);
        final long livePages = counts.livePages.get();
        final long touchedPages = touchedPages(positions.applied.get() - mark.index, logBytes);
        final long readNs = Math.min(touchedPages * NS_PER_MISSED_PAGE,
            livePages * (livePages <= WARMED_PAGES_MAX ? NS_PER_WARMED_PAGE : NS_PER_MISSED_PAGE));
        return counts.applyTimeNs.get() - mark.applyTimeNs + logBytes * NS_PER_LOG_BYTE + readNs;
    }

    /** About how many pages a stretch of the log changes, if none is changed twice. */
    static long touchedPages(final long entries, final long logBytes) {
        return Math.max(entries, logBytes / LOG_BYTES_PER_PAGE);
    }

    /** How far the Applier was at some moment. */
    private record Mark(long index, long logBytes, long applyTimeNs) {
    }
}

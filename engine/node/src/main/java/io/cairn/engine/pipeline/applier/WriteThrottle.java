package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.stall.StallCause;
import io.cairn.snapshot.plan.WriteLimit;
import io.cairn.snapshot.store.PageCache;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;

/**
 * Slows the Applier when pages are dirtied faster than snapshots write them, and shortens its batches when it reads from disk. Each pause is
 * recorded with its cause.
 *
 * <p>While less than a quarter of the cache is left for dirty pages, an {@link Allowance} paces the batches so that the remaining space would
 * last for half the duration of a snapshot. The rate thus falls gradually, and recovers when a snapshot frees space. Writers see higher latency.
 * Unlike admission control, this also limits followers and log replay. The {@link WriteLimit} slows the Applier in the same way, by its work.
 *
 * <p>Owner: the Applier.
 */
final class WriteThrottle {
    private static final long HORIZON_MIN_NS = TimeUnit.MILLISECONDS.toNanos(20);
    /** While throttled, one batch may use at most the remaining space divided by this number. */
    private static final int BATCH_SHARE_DIVISOR = 64;
    /** The most cache misses in one batch. The Sequencer may share this thread and must send heartbeats on time. */
    private static final int MISSES_PER_BATCH = 32;
    private static final long READ_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Allowance replay = new Allowance();
    private final Allowance dirtyPages = new Allowance();
    private final EventBacklog events;
    private final PipelinePositions positions;
    private final NanoClock clock;
    /** Null while the state is rebuilt from an empty one, which no snapshot can relieve. */
    private PageCache cache;
    /** True while the state has lost pages. */
    private boolean isDisabled;
    /** The cache's dirty bytes when the current batch began. */
    private long dirtyBytesBefore;
    /** The batch ends once the cache's dirty bytes or its miss count exceed these. */
    private long dirtyBytesMax;
    private long missesMax;
    /** True if, at the last check, so little of the cache was left for dirty pages that a pause follows each batch. */
    private boolean isPacing;
    /** True if the cache had a miss between the starts of the last two batches. */
    private boolean hasCacheMisses;
    /** Set together with {@link #hasCacheMisses}, at {@link #lastMissNs}, and cleared by the first check that comes {@link #READ_NS} later. */
    private boolean hasMissedLately;
    private long lastMissNs;
    /** The work when the last batch ended, and the value beyond which the current one ends. */
    private long chargedWorkNs;
    private long workNsMax;

    WriteThrottle(final PipelinePositions positions, final NanoClock clock) {
        this.positions = positions;
        this.clock = clock;
        events = new EventBacklog(positions, clock);
    }

    void useCache(final PageCache value) {
        cache = isDisabled ? null : value;
        isPacing = false;
    }

    /** Suspends all waiting for snapshots while the node takes none. Call {@link #useCache} afterwards. */
    void setDisabled(final boolean value) {
        isDisabled = value;
        // The entry that waited may be part of the new state.
        positions.stalls.applying.update(null, clock);
    }

    /**
     * Starts a batch, or returns false if the Applier must pause.
     *
     * @param workNs the {@linkplain WriteLimit#workNs work} so far.
     * @param lacksSpace true if the next entry waits for disk space.
     */
    boolean tryBeginBatch(final long workNs, final boolean lacksSpace) {
        final StallCause cause = lacksSpace ? StallCause.SPACE : causeToPause(workNs);
        positions.stalls.applying.update(cause, clock);
        return cause == null;
    }

    /** Returns null if there is none. */
    private StallCause causeToPause(final long workNs) {
        if (events.mustWait()) {
            return StallCause.EVENTS;
        }
        return !isWithinLimit(positions.writeLimit, workNs) ? StallCause.REPLAY : mayDirtyPages() ? null : StallCause.CACHE;
    }

    private boolean isWithinLimit(final WriteLimit limit, final long workNs) {
        workNsMax = isDisabled || limit.isDisabled ? Long.MAX_VALUE : limit.fromNs;
        if (workNs < workNsMax) {
            return replay.lift();
        }
        final long roomNs = Math.max(limit.allowanceNsMin, limit.untilNs - workNs);
        workNsMax = workNs + roomNs / BATCH_SHARE_DIVISOR;
        return replay.admits(roomNs, limit.horizonNs, clock.nanoTime());
    }

    private boolean mayDirtyPages() {
        if (cache == null) {
            return true;
        }
        final long roomBytes = Math.max(cache.pageSize(), cache.dirtyRoomBytes());
        // If snapshots are failing, a leader does not wait for one. It refuses commands that would grow the state instead.
        isPacing = roomBytes < cache.assuredBytes() / 4 && (positions.snapshotsFailing.get() == 0 || positions.leading.get() == 0);
        final long horizonNs = Math.max(HORIZON_MIN_NS, positions.snapshotDurationNs.get() / 2);
        if (!(isPacing ? dirtyPages.admits(roomBytes, horizonNs, clock.nanoTime()) : dirtyPages.lift())) {
            return false;
        }
        dirtyBytesBefore = cache.dirtyBytes();
        dirtyBytesMax = dirtyBytesBefore + roomBytes / (isPacing ? BATCH_SHARE_DIVISOR : 2);
        final long nextMax = cache.missCount() + MISSES_PER_BATCH;
        hasCacheMisses = nextMax != missesMax;
        missesMax = nextMax;
        if (hasCacheMisses) {
            hasMissedLately = true;
            lastMissNs = clock.nanoTime();
        }
        return true;
    }

    /** Returns true if pages were read from disk during or since the last batch. */
    boolean hasCacheMisses() {
        return hasCacheMisses;
    }

    /** Returns true if the last cache miss is so recent that the leaves of buffered puts may still be loading. */
    boolean hasMissedLately() {
        hasMissedLately = hasMissedLately && clock.nanoTime() - lastMissNs < READ_NS;
        return hasMissedLately;
    }

    /** Returns false while waiting for a snapshot would be pointless. */
    boolean maySnapshot() {
        return cache != null;
    }

    boolean isPacing() {
        return isPacing;
    }

    /** Returns true if the batch must end on time: for heartbeats, or because a pause in proportion to its work follows. */
    boolean needsEachEntryTimed() {
        return replay.isActive() || positions.hasPeers.get() != 0;
    }

    /** Returns true if the batch has reached its limit of work, events, dirty pages or cache misses. Called after each entry. */
    boolean isBatchFull(final long workNs) {
        if (workNs > workNsMax || events.mustWait()) {
            return true;
        }
        return cache != null && (cache.dirtyBytes() > dirtyBytesMax || cache.missCount() > missesMax);
    }

    void endBatch(final long workNs) {
        replay.charge(workNs - chargedWorkNs, workNs - chargedWorkNs);
        chargedWorkNs = workNs;
        dirtyPages.charge(isPacing ? cache.dirtyBytes() - dirtyBytesBefore : 0, 0);
    }
}

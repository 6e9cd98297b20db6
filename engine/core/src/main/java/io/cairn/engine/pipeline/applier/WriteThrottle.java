package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.WriteLimit;
import io.cairn.snapshot.PageCache;
import io.cairn.snapshot.plan.Reason;
import io.cairn.telemetry.Operation;
import io.cairn.telemetry.Span;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;

/**
 * Paces the Applier where changed pages come faster than snapshots store them, and keeps its batches short where it reads from the disk.
 * <p>
 * While less than a quarter of the cache is left for dirty pages, each batch is followed by a pause, such that the room left would last for half the
 * duration of a snapshot. The pace so falls gradually, and the pause ends when a snapshot makes room. Writers feel it as later replies. This also
 * bounds followers and replay, which admission cannot. The {@link WriteLimit} slows it in the same way, by bytes of log.
 * <p>
 * Owner: the Applier.
 */
final class WriteThrottle {
    private static final long HORIZON_MIN_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(1);
    /** A batch takes at most this part of the room. */
    private static final int BATCHES_PER_ROOM = 64;
    /** The Sequencer may share the thread, and has heartbeats to send. */
    private static final int MISSES_PER_BATCH = 32;
    private static final long READ_NS = TimeUnit.MILLISECONDS.toNanos(1);

    /** Shorter pauses are added up, because a thread cannot sleep for them. */
    private static final long DEBT_MAX_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final PipelinePositions positions;
    private final NanoClock clock;
    private final Span stall = new Span(Operation.WRITE_STALL);
    /** Null where all pages are in memory. */
    private PageCache cache;
    private long dirtyBytesBefore;
    private long dirtyBytesMax;
    private long missesMax;
    private boolean isPacing;
    private boolean isMissing;
    private boolean hasMissedLately;
    private long missedNs;
    private long lastBatchBytes;
    private long lastBatchNs;
    private long logBytesBefore;
    private long logBytesMax;
    /** Bytes that were applied ahead of the write limit's rate. */
    private double debtBytes;
    private long paidAtNs;
    private long appliedAtNs;
    private boolean isLimited;
    private boolean isStalled;
    private long stalledAtNs;

    WriteThrottle(final PipelinePositions positions, final NanoClock clock) {
        this.positions = positions;
        this.clock = clock;
    }

    void use(final PageCache value) {
        cache = value;
        isPacing = false;
    }

    /**
     * @param logBytes applied so far.
     * @return false while the Applier has to pause.
     */
    boolean tryBeginBatch(final long logBytes) {
        final WriteLimit limit = positions.writeLimit;
        final Reason reason = !isWithin(limit, logBytes) ? limit.reason : hasDirtyRoom() ? null : Reason.DIRTY;
        if (reason != null || isStalled) {
            final long nowNs = clock.nanoTime();
            limit.stalledNs += isStalled ? nowNs - stalledAtNs : 0;
            limit.stallReason = reason == null ? limit.stallReason : reason;
            stalledAtNs = nowNs;
            isStalled = reason != null;
            if (isStalled) {
                stall.beginUnlessOpen();
            } else if (stall.end()) {
                stall.commit(limit.stallReason.text());
            }
        }
        return reason == null;
    }

    private boolean isWithin(final WriteLimit limit, final long logBytes) {
        logBytesBefore = logBytes;
        logBytesMax = limit.isLifted ? Long.MAX_VALUE : limit.fromBytes;
        if (logBytes < logBytesMax) {
            isLimited = false;
            return true;
        }
        final long nowNs = clock.nanoTime();
        final long roomBytes = Math.max(limit.roomBytesMin, limit.untilBytes - logBytes);
        final double bytesPerNs = (double)roomBytes / Math.max(1, limit.horizonNs);
        final boolean isForgiven = !isLimited || nowNs - appliedAtNs >= PAUSE_MAX_NS;
        debtBytes = isForgiven ? 0 : Math.max(0, debtBytes - (nowNs - paidAtNs) * bytesPerNs);
        paidAtNs = nowNs;
        isLimited = true;
        logBytesMax = logBytes + roomBytes / BATCHES_PER_ROOM;
        return debtBytes <= DEBT_MAX_NS * bytesPerNs;
    }

    private boolean hasDirtyRoom() {
        if (cache == null) {
            return true;
        }
        final long roomBytes = Math.max(cache.pageSize(), cache.dirtyRoomBytes());
        // Where snapshots fail, waiting for one is of no use, and a leader refuses what would add to the state.
        isPacing = roomBytes < cache.capacityBytes() / 4 && (positions.snapshotsFailing.get() == 0 || positions.leading.get() == 0);
        if (isPacing && lastBatchBytes > 0) {
            final double horizonNs = Math.max(HORIZON_MIN_NS, positions.snapshotDurationNs.get() / 2);
            if (clock.nanoTime() - lastBatchNs < Math.min(PAUSE_MAX_NS, horizonNs * lastBatchBytes / roomBytes)) {
                return false;
            }
        }
        dirtyBytesBefore = cache.dirtyBytes();
        dirtyBytesMax = dirtyBytesBefore + roomBytes / (isPacing ? BATCHES_PER_ROOM : 2);
        final long nextMax = cache.missCount() + MISSES_PER_BATCH;
        isMissing = nextMax != missesMax;
        missesMax = nextMax;
        if (isMissing) {
            hasMissedLately = true;
            missedNs = clock.nanoTime();
        }
        return true;
    }

    /** Whether pages were read from the disk during or since the last batch. */
    boolean isMissing() {
        return isMissing;
    }

    /** Whether pages were read so recently that the leaves of buffered puts may still be on their way from the disk. */
    boolean hasMissedLately() {
        hasMissedLately = hasMissedLately && clock.nanoTime() - missedNs < READ_NS;
        return hasMissedLately;
    }

    boolean isPacing() {
        return isPacing;
    }

    /** After an entry. */
    boolean isBatchFull(final long logBytes) {
        return logBytes > logBytesMax || cache != null && (cache.dirtyBytes() > dirtyBytesMax || cache.missCount() > missesMax);
    }

    void endBatch(final long logBytes) {
        if (isLimited) {
            debtBytes += logBytes - logBytesBefore;
            appliedAtNs = paidAtNs;
        }
        lastBatchBytes = isPacing ? cache.dirtyBytes() - dirtyBytesBefore : 0;
        if (isPacing) {
            lastBatchNs = clock.nanoTime();
        }
    }
}

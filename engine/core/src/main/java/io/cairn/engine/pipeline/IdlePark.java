package io.cairn.engine.pipeline;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.node.storage.NodeSettings;
import io.cairn.engine.pipeline.link.CombinerLock;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PipelineCounts;
import io.cairn.engine.pipeline.link.PipelinePositions;
import org.agrona.concurrent.EpochClock;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * How long a thread of the pipeline may park. While the node is in use that is a millisecond, because not everything that is due is signalled. On
 * an idle single node it grows with each park, up to a limit and never past the next timer. Owner: that thread.
 * <p>
 * A caller that runs the engine may set an earlier timer meanwhile. It finishes its cycle and then checks {@link #isLong()}, whereas this thread
 * sets that flag and then checks for activity, so one of them sees the other.
 */
final class IdlePark implements LongSupplier {
    private static final long SHORT_MS = 1;
    /** While callers run their commands directly, and so leave none behind. Each wake-up may take the core of one. */
    private static final long STANDBY_MS = 4;
    private static final long LONG_MS = 250;
    private static final int GROWTH = 4;

    private final CommandPath path;
    private final PipelineCounts counts;
    private final EpochClock clock;
    private final CombinerLock combinerLock;
    private final long limitMs;
    private long parkMs = SHORT_MS;
    private long seenRequests;
    private boolean isStandingBy;
    private volatile boolean isLong;
    private volatile boolean wasDirect;

    IdlePark(final NodeSettings settings, final CommandPath path, final PipelineCounts counts, final CombinerLock combinerLock) {
        this.combinerLock = combinerLock;
        this.path = path;
        this.counts = counts;
        clock = settings.epochClock();
        final long tickMs = TimeUnit.NANOSECONDS.toMillis(settings.configuration().durationNs(ConfigKeys.LOG_TICK_INTERVAL));
        // A member has heartbeats and election timeouts.
        limitMs = settings.member() ? SHORT_MS : Math.min(LONG_MS, tickMs / 8);
    }

    /** @return the length of the next park in nanoseconds. */
    @Override
    public long getAsLong() {
        if (isStandingBy) {
            isStandingBy = false;
            isLong = false;
            final boolean isUnneeded = wasDirect && path.remote() == null;
            return TimeUnit.MILLISECONDS.toNanos(isUnneeded ? Math.max(SHORT_MS, Math.min(STANDBY_MS, limitMs)) : SHORT_MS);
        }

        final PipelinePositions positions = path.positions();
        isLong = requests() == seenRequests;
        final boolean isFree = combinerLock.isFree();
        final long requests = requests();
        final boolean isIdle = isFree && requests == seenRequests && path.ingress().producerPosition() == positions.taken.get() &&
            positions.serving.get() != 0 && path.isEverythingApplied();
        seenRequests = requests;
        final long logTimeMs = Math.max(0, clock.time() + counts.clockOffsetMs.get());
        final long untilTimerMs = Math.max(logTimeMs, positions.nextTimerMs.get()) - logTimeMs;
        parkMs = isIdle ? Math.max(SHORT_MS, Math.min(Math.min(GROWTH * parkMs, limitMs), untilTimerMs)) : SHORT_MS;
        isLong = parkMs > SHORT_MS;
        return TimeUnit.MILLISECONDS.toNanos(parkMs);
    }

    /** Grows with each request, also with one that does not take the ring. */
    private long requests() {
        return path.ingress().producerPosition() + combinerLock.lentCount();
    }

    /** Whether the thread leaves the engine to its callers until after the next park. */
    boolean isStandingBy() {
        return isStandingBy;
    }

    void standBy(final boolean value) {
        isStandingBy = value;
    }

    /** The caller that runs a duty cycle. */
    void onLent(final boolean isDirect) {
        if (wasDirect != isDirect) {
            wasDirect = isDirect;
        }
    }

    /** Any thread. */
    boolean isLong() {
        return isLong;
    }
}

package io.cairn.engine.pipeline;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.pipeline.link.CombinerLock;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PipelineCounts;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.storage.NodeSettings;
import org.agrona.concurrent.EpochClock;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Computes the park timeout of the Sequencer's or the Applier's thread. On an active node it is one millisecond, because some work arrives without a
 * signal. On an idle single node it grows with each park, up to a limit and never past the next timer. Owner: the parking thread.
 *
 * <p>A caller that runs the engine may set an earlier timer during a long park. The caller finishes its cycle and then checks {@link #isLongPark()},
 * whereas the parking thread sets that flag and then checks for activity, so at least one sees the other's write.
 */
final class IdlePark implements LongSupplier {
    private static final long PARK_MIN_MS = 1;
    /** The timeout while callers apply their own writes, which leaves no work for this thread. Each wake-up takes the lock from them. */
    private static final long STANDBY_MS = 4;
    private static final long PARK_MAX_MS = 250;
    private static final int GROWTH_FACTOR = 4;

    private final CommandPath path;
    private final PipelineCounts counts;
    private final EpochClock clock;
    private final CombinerLock combinerLock;
    private final long limitMs;
    /** The last timeout computed outside standby; at least {@link #PARK_MIN_MS}. It grows only while the node stays idle. */
    private long parkMs = PARK_MIN_MS;
    /** The request counter when {@link #parkMs} was computed. */
    private long seenRequests;
    /** Set by {@link #standBy}, and cleared when the next timeout is computed. */
    private boolean isStandingBy;
    /** True during every park that may outlast a new timer. It is set before the check for idleness, and corrected after it. */
    private volatile boolean isLongPark;
    /** The number of writes that callers had applied themselves when the last park began. */
    private volatile long seenWrites;

    IdlePark(final NodeSettings settings, final CommandPath path, final PipelineCounts counts, final CombinerLock combinerLock) {
        this.combinerLock = combinerLock;
        this.path = path;
        this.counts = counts;
        clock = settings.epochClock();
        final long tickMs = TimeUnit.NANOSECONDS.toMillis(settings.configuration().durationNs(ConfigKeys.LOG_TICK_INTERVAL));
        // A cluster member must wake up for heartbeats and election timeouts.
        limitMs = settings.member() ? PARK_MIN_MS : Math.min(PARK_MAX_MS, tickMs / 8);
    }

    /** Returns the timeout of the next park, in nanoseconds. */
    @Override
    public long getAsLong() {
        final boolean isUnneeded = areCallersApplying();
        seenWrites = path.localWrites().appliedByCallersCount();
        if (isStandingBy || isUnneeded) {
            isStandingBy = false;
            isLongPark = false;
            return TimeUnit.MILLISECONDS.toNanos(isUnneeded ? Math.max(PARK_MIN_MS, Math.min(STANDBY_MS, limitMs)) : PARK_MIN_MS);
        }

        final PipelinePositions positions = path.positions();
        isLongPark = requestCounter() == seenRequests;
        final boolean isFree = combinerLock.isFree();
        final long requests = requestCounter();
        final boolean isIdle = isFree && requests == seenRequests && isDrained(positions);
        seenRequests = requests;
        final long logTimeMs = Math.max(0, clock.time() + counts.clockOffsetMs.get());
        final long untilTimerMs = Math.max(logTimeMs, positions.nextTimerMs.get()) - logTimeMs;
        parkMs = isIdle ? Math.max(PARK_MIN_MS, Math.min(Math.min(GROWTH_FACTOR * parkMs, limitMs), untilTimerMs)) : PARK_MIN_MS;
        isLongPark = parkMs > PARK_MIN_MS;
        return TimeUnit.MILLISECONDS.toNanos(parkMs);
    }

    private boolean isDrained(final PipelinePositions positions) {
        final boolean hasNoRequests =
            path.ingress().producerPosition() == positions.ingressConsumed.get() && path.localWrites().unfinishedCount() == 0;
        return hasNoRequests && positions.servingIndex.get() != 0 && path.isEverythingApplied();
    }

    /** Returns a counter that grows with every request, including local writes. */
    private long requestCounter() {
        return path.ingress().producerPosition() + combinerLock.callerCycleCount() + path.localWrites().finishedCount();
    }

    /** Returns true if a caller has applied its own write since the last park began. Any thread may call this. */
    boolean areCallersApplying() {
        return path.localWrites().appliedByCallersCount() != seenWrites;
    }

    /** Returns true if this thread leaves the engine to its callers until its next park ends. */
    boolean isStandingBy() {
        return isStandingBy;
    }

    void standBy(final boolean value) {
        isStandingBy = value;
    }

    /** Returns true if the thread may park for more than a millisecond. Any thread may call this. */
    boolean isLongPark() {
        return isLongPark;
    }
}

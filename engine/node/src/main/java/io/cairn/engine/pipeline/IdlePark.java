package io.cairn.engine.pipeline;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.pipeline.signal.Sleep;
import io.cairn.engine.storage.NodeSettings;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Computes the park timeout of the Sequencer's or the Applier's thread. On an active node it is one millisecond, because some work arrives without a
 * signal. On an idle single node it grows with each park, up to a limit and never past the next timer. During a {@link Sleep}, the
 * limit is the next tick. Owner: the parking thread.
 */
final class IdlePark implements LongSupplier {
    private static final long PARK_MIN_MS = 1;
    private static final long PARK_MAX_MS = 250;
    private static final int GROWTH_FACTOR = 4;

    private final CommandPath path;
    private final PipelineCounts counts;
    private final NanoClock clock;
    private final long tickMs;
    private final long limitMs;
    /** The last timeout; at least {@link #PARK_MIN_MS}. It grows only while the node stays idle. */
    private long parkMs = PARK_MIN_MS;
    /** The request counter when {@link #parkMs} was computed. */
    private long seenRequests;

    IdlePark(final NodeSettings settings, final CommandPath path, final PipelineCounts counts) {
        this.path = path;
        this.counts = counts;
        clock = settings.nanoClock();
        tickMs = TimeUnit.NANOSECONDS.toMillis(settings.configuration().durationNs(ConfigKeys.LOG_TICK_INTERVAL));
        // A cluster member must wake up for heartbeats and election timeouts.
        limitMs = settings.member() ? PARK_MIN_MS : Math.min(PARK_MAX_MS, tickMs / 8);
    }

    /** Returns the timeout of the next park, in nanoseconds. */
    @Override
    public long getAsLong() {
        final PipelinePositions positions = path.positions();
        final long requests = path.ingress().producerPosition() + path.localWrites().finishedCount();
        final boolean isIdle = requests == seenRequests && isDrained(positions);
        seenRequests = requests;
        final long logTimeMs = Math.max(0, TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() + counts.sleptNs.get()) + counts.monotonicOffsetMs.get());
        final long maxMs = positions.sleep.isAsleep() ? sleepMs(positions, logTimeMs) : Math.min(GROWTH_FACTOR * parkMs, limitMs);
        final long untilTimerMs = Math.max(logTimeMs, positions.nextTimerMs.get()) - logTimeMs;
        parkMs = isIdle ? Math.max(PARK_MIN_MS, Math.min(maxMs, untilTimerMs)) : PARK_MIN_MS;
        return TimeUnit.MILLISECONDS.toNanos(parkMs);
    }

    /** While a timer is set, a tick is due one interval after the last entry. A custom machine's unknown timers have a schedule of their own. */
    private long sleepMs(final PipelinePositions positions, final long logTimeMs) {
        final long maxMs = TimeUnit.NANOSECONDS.toMillis(Sleep.PARK_MAX_NS);
        if (positions.nextTimerMs.get() == PipelinePositions.NO_TIMER) {
            return maxMs;
        }
        final long untilTickMs = positions.lastEntryMs.get() + tickMs - logTimeMs;
        final boolean isKnown = untilTickMs >= 0 && positions.customTimerMs.get() != PipelinePositions.UNKNOWN_TIMER;
        return isKnown ? Math.min(maxMs, untilTickMs) : limitMs;
    }

    private boolean isDrained(final PipelinePositions positions) {
        final boolean hasNoRequests =
            path.ingress().producerPosition() == positions.ingressConsumed.get() && path.localWrites().unfinishedCount() == 0;
        return hasNoRequests && positions.servingIndex.get() != 0 && path.isEverythingApplied();
    }
}

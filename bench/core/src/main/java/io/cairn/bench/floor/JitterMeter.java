package io.cairn.bench.floor;

import io.cairn.bench.load.IdleWatch;
import io.cairn.bench.load.LatencyRecorder;
import org.HdrHistogram.Histogram;
import org.agrona.concurrent.NanoClock;

/**
 * How long the machine itself keeps a busy-spinning thread from running, as an operation arriving at a random moment would feel it.
 *
 * <p>The thread reads the clock without pause. Each gap between two readings is charged to every sampling moment that falls into it, one per
 * microsecond, from the moment to the end of the gap: the idea of jHiccup (Gil Tene), with a spinning thread instead of a sleeping one. It does
 * nothing else meanwhile, or makes load and looks between two turns that found nothing to do: what shows here (interrupts, the hypervisor, other
 * processes and threads, safepoints) is the floor of every tail.
 */
public final class JitterMeter implements IdleWatch {
    static final long SAMPLE_INTERVAL_NS = 1_000;
    private static final long HICCUP_NS = 100_000;

    private final NanoClock clock;
    private final Histogram histogram = LatencyRecorder.newHistogram();
    private long hiccups;
    private long measuredNs;
    private long previousNs;
    private long nextSampleNs;

    /**
     * A meter that has seen nothing yet.
     *
     * @param clock nanoseconds, monotonic.
     */
    public JitterMeter(final NanoClock clock) {
        this.clock = clock;
    }

    /** Spins on the calling thread and adds what it sees. */
    public void measure(final long durationNs) {
        skip();
        final long startNs = previousNs;
        while (previousNs - startNs < durationNs) {
            look();
        }
    }

    /** The thread did something else: what comes next is measured from now on. */
    @Override
    public void skip() {
        previousNs = clock.nanoTime();
        nextSampleNs = previousNs + SAMPLE_INTERVAL_NS;
    }

    /** Nothing was done since the last call, or since {@link #skip}: that the clock went on all the same is the machine's doing. */
    @Override
    public void look() {
        final long nowNs = clock.nanoTime();
        if (nowNs - previousNs > HICCUP_NS) {
            hiccups++;
        }
        while (nextSampleNs - nowNs <= 0) {
            histogram.recordValue(Math.min(nowNs - nextSampleNs, LatencyRecorder.HIGHEST_NS));
            nextSampleNs += SAMPLE_INTERVAL_NS;
        }
        measuredNs += nowNs - previousNs;
        previousNs = nowNs;
    }

    /** Forgets what it saw so far. */
    public void reset() {
        histogram.reset();
        hiccups = 0;
        measuredNs = 0;
    }

    /**
     * All samples so far.
     *
     * @return nanoseconds.
     */
    public Histogram histogram() {
        return histogram;
    }

    /** Gaps longer than 100 µs for each second measured. */
    public double hiccupsPerSecond() {
        return measuredNs == 0 ? 0 : hiccups * 1e9 / measuredNs;
    }
}

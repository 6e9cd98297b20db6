package io.cairn.bench.load;

import org.HdrHistogram.Histogram;
import org.agrona.concurrent.NanoClock;

/**
 * Measures how long the machine stalls a busy-spinning thread, as seen by an operation that arrives at a random moment. These stalls (interrupts, the
 * hypervisor, other threads, safepoints) are the baseline for tail latency.
 *
 * <p>The thread reads the clock continuously. For each microsecond between two readings, it records the time from that microsecond to the second
 * reading. This is the method of jHiccup (Gil Tene), with a spinning thread instead of a sleeping one. A load generator can also measure during its
 * idle duty cycles, through {@link #onWork} and {@link #onIdle}.
 */
public final class JitterMeter {
    static final long SAMPLE_INTERVAL_NS = 1_000;
    private static final long HICCUP_NS = 100_000;

    private final NanoClock clock;
    private final Histogram histogram = LatencyRecorder.newHistogram();
    private long hiccups;
    private long measuredNs;
    private long previousNs;
    private long nextSampleNs;

    /** Creates a meter that reads the given monotonic clock. */
    public JitterMeter(final NanoClock clock) {
        this.clock = clock;
    }

    /** Spins on the calling thread for the given time and records the stalls. */
    public void measure(final long durationNs) {
        onWork();
        final long startNs = previousNs;
        while (previousNs - startNs < durationNs) {
            onIdle();
        }
    }

    /** Excludes the time since the last clock reading, because the thread spent it on real work. */
    public void onWork() {
        previousNs = clock.nanoTime();
        nextSampleNs = previousNs + SAMPLE_INTERVAL_NS;
    }

    /** Records the time since the last call or {@link #onWork} as a stall. The thread must have been idle during that time. */
    public void onIdle() {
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

    public void reset() {
        histogram.reset();
        hiccups = 0;
        measuredNs = 0;
    }

    /** Returns the stall samples recorded so far, in nanoseconds. */
    public Histogram histogram() {
        return histogram;
    }

    /** Returns the number of stalls longer than 100 µs per measured second. */
    public double hiccupsPerSecond() {
        return measuredNs == 0 ? 0 : hiccups * 1e9 / measuredNs;
    }
}

package io.cairn.bench.workload;

import io.cairn.bench.load.LatencyRecorder;
import org.HdrHistogram.Histogram;

/** The latencies and counts of one series. One thread. */
final class Tally {
    final Histogram latencies = LatencyRecorder.newHistogram();
    /** Calls that ended within the duration. */
    long completed;
    /** Calls that were due but never made, because the store could not keep up. */
    long unsent;

    /** A call that ends after the duration counts for the latencies, so that starvation shows, but not for the rate. */
    void record(final long latencyNs, final boolean isInTime) {
        latencies.recordValue(Math.min(latencyNs, LatencyRecorder.HIGHEST_NS));
        completed += isInTime ? 1 : 0;
    }

    void recordUnsent(final long waitNs, final long count) {
        latencies.recordValueWithCount(Math.min(waitNs, LatencyRecorder.HIGHEST_NS), count);
        unsent += count;
    }

    void add(final Tally other) {
        latencies.add(other.latencies);
        completed += other.completed;
        unsent += other.unsent;
    }
}

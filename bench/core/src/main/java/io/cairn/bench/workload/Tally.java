package io.cairn.bench.workload;

import io.cairn.bench.load.LatencyRecorder;
import org.HdrHistogram.Histogram;

/** The latencies and call counts of one series. Not thread-safe. */
final class Tally {
    final Histogram latencies = LatencyRecorder.newHistogram();
    /** Number of calls that completed within the measured duration. */
    long completed;
    /** Number of calls that were due but never made, because the store could not keep up. */
    long unsent;
    /** Number of reads that found their key absent. */
    long missed;
    /** Number of rows that the reads asked for, and that they returned. */
    long rowsAsked;
    long rowsFound;

    /**
     * Records one call. A call that completes after the measured duration counts towards latency, so that starvation is visible, but not towards the
     * rate.
     */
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
        missed += other.missed;
        rowsAsked += other.rowsAsked;
        rowsFound += other.rowsFound;
        unsent += other.unsent;
    }
}

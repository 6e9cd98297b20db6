package io.cairn.telemetry;

/**
 * Implemented by page memory that measures the latency of its cache misses. This interface gives the engine access to the histogram without making it
 * part of the cache's API.
 */
public interface MissTimes {
    /** Returns the histogram of miss latencies for the entire cache that this memory belongs to. */
    LatencyHistogram missTimes();
}

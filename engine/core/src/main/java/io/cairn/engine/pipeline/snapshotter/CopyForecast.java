package io.cairn.engine.pipeline.snapshotter;

import java.util.concurrent.TimeUnit;

/**
 * Estimates how much memory copy-on-write would take right after a freeze: the pages that half a second of the present load changes, and at most
 * half of those that are dirty. Owner: the Snapshotter.
 */
final class CopyForecast {
    private static final long SAMPLE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long HORIZON_NS = TimeUnit.MILLISECONDS.toNanos(500);
    /** The writer hardly notices the page faults of less. */
    private static final long BYTES_MIN = 16 << 20;

    private long sampledNs;
    private long sampledIndex;
    private long sampledLogBytes;
    private long pagesPerHorizon;

    /** @return bytes; 0 under a light load. */
    long update(final long nowNs, final long index, final long logBytes, final long dirtyBytes, final int pageSize) {
        final long elapsedNs = Math.abs(nowNs - sampledNs);
        if (elapsedNs >= SAMPLE_NS) {
            final double pages = ReplayEstimate.touchedPages(index - sampledIndex, logBytes - sampledLogBytes);
            pagesPerHorizon = (long)(pages * HORIZON_NS / elapsedNs);
            sampledNs = nowNs;
            sampledIndex = index;
            sampledLogBytes = logBytes;
        }
        final long bytes = Math.min(pagesPerHorizon, dirtyBytes / pageSize / 2) * pageSize;
        return bytes < BYTES_MIN ? 0 : bytes;
    }
}

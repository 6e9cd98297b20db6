package io.cairn.telemetry;

/** Page memory that times its misses. The engine reaches the histogram through this, so that it does not become part of the cache's API. */
public interface MissTimes {
    /** @return the histogram of the whole cache that this memory belongs to. */
    LatencyHistogram missTimes();
}

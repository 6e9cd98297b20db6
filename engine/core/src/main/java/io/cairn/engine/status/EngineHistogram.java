package io.cairn.engine.status;

import java.util.Locale;

/** The latency histograms of a node. The ordinal is the place in the counters file: only append. */
public enum EngineHistogram {
    /** Counts entries, on the leader. Unless commits wait for an fsync, it is estimated from about one entry in 64. */
    COMMIT("Time from appending an entry to committing it, on the leader."),
    /** Counts what {@link EngineCounter#FORCES} counts. */
    FSYNC("Time of an fsync of the log."),
    /** Counts batches. Those of fewer than 64 entries are estimated from one in 64. */
    APPLY("Time to apply a batch of entries, or to flush buffered puts."),
    /** Counts what {@link EngineCounter#CACHE_MISSES} counts. */
    PAGE_MISS("Time to bring a page from a snapshot file into the cache.");

    private final String help;

    EngineHistogram(final String help) {
        this.help = help;
    }

    /**
     * Name for a person: lower case with hyphens.
     *
     * @return the name.
     */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Name of the Prometheus histogram, without {@code _bucket}, {@code _sum} or {@code _count}.
     *
     * @return the name.
     */
    public String metricName() {
        return "cairn_" + name().toLowerCase(Locale.ROOT) + "_duration_seconds";
    }

    String help() {
        return help;
    }
}

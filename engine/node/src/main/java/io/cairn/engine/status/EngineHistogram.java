package io.cairn.engine.status;

import java.util.Locale;

/** The latency histograms of a node. The ordinal is the position in the counters file, so new constants must be added at the end. */
public enum EngineHistogram {
    /** Time from appending an entry to committing it, on the leader. Unless commits wait for an fsync, about one entry in 64 is sampled. */
    COMMIT("Time from appending an entry to committing it, on the leader."),
    /** Duration of each fsync of the log, as counted by {@link EngineCounter#FORCES}. */
    FSYNC("Time of an fsync of the log."),
    /** Time to apply a batch of entries. For batches of fewer than 64 entries, one in 64 is sampled. */
    APPLY("Time to apply a batch of entries, or to flush buffered puts."),
    /** Time to load a page on each cache miss, as counted by {@link EngineCounter#CACHE_MISSES}. */
    PAGE_MISS("Time to bring a page from a snapshot file into the cache.");

    private final String help;

    EngineHistogram(final String help) {
        this.help = help;
    }

    /** Returns the display name, in lower case with hyphens. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the name of the Prometheus histogram, without {@code _bucket}, {@code _sum} or {@code _count}. */
    public String metricName() {
        return "cairn_" + name().toLowerCase(Locale.ROOT) + "_duration_seconds";
    }

    String help() {
        return help;
    }
}

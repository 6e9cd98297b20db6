package io.cairn.bench.report;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A baseline: the latency of a basic operation on this machine without Cairn, measured in the same run.
 *
 * @param more additional JSON fields.
 */
public record Floor(String name, Latency latency, Map<String, Object> more) {
    /** Round trip between two threads over two ring buffers. */
    public static final String RING_ROUND_TRIP = "ringRoundTrip";
    /** Ring buffer round trip at a fixed rate, timed from each message's scheduled time. */
    public static final String RING_AT_RATE = "ringAtRate";
    /** Round trip of a message through Aeron alone. */
    public static final String AERON_ROUND_TRIP = "aeronRoundTrip";
    /** Write and fsync of one record, using the fastest method. */
    public static final String FORCE = "force";
    /** Time until a majority of several concurrent fsyncs has finished. */
    public static final String FORCES_TOGETHER = "forcesTogether";
    /** Latency of a minimal group commit at a fixed rate. */
    public static final String GROUP_COMMIT = "groupCommit";
    /** Stalls of an otherwise idle spinning thread. */
    public static final String JITTER = "jitter";
    /** Stalls of the generator thread while it generates load. */
    public static final String JITTER_UNDER_LOAD = "jitterUnderLoad";

    /** Returns the display name for tables and charts. */
    public String label() {
        return switch (name) {
            case RING_ROUND_TRIP -> "ring round trip";
            case RING_AT_RATE -> "ring at " + (more.get("rate") instanceof final Number rate ? Figures.count(rate.longValue()) + "/s" : "a rate");
            case AERON_ROUND_TRIP -> "Aeron round trip (" + more.get("transport") + ")";
            case FORCE -> more.get("method") instanceof final String method ? "fsync (" + method + ")" : "fsync";
            case FORCES_TOGETHER -> "fsync, " + more.get("threads") + " at once";
            case GROUP_COMMIT -> "plain group commit";
            case JITTER -> "machine's jitter";
            case JITTER_UNDER_LOAD -> "jitter under the load";
            default -> name;
        };
    }

    public Map<String, Object> toJson() {
        final Map<String, Object> json = latency.toJson();
        json.putAll(more);
        json.put("curve", latency.curve());
        return json;
    }

    /** Parses the output of {@link #toJson}. */
    public static Floor fromJson(final String name, final Map<String, Object> json) {
        final Map<String, Object> more = new LinkedHashMap<>(json);
        more.keySet().removeAll(Latency.KEYS);
        more.remove("curve");
        return new Floor(name, Latency.fromJson(json, json.get("curve")), more);
    }
}

package io.cairn.bench.report;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * What the machine itself needs for something, measured in the same run.
 *
 * @param more further fields of the JSON, by name.
 */
public record Floor(String name, Latency latency, Map<String, Object> more) {
    /** Two threads, two rings, there and back. */
    public static final String RING_ROUND_TRIP = "ringRoundTrip";
    /** The same at a fixed rate, timed from the moment at which each was due. */
    public static final String RING_AT_RATE = "ringAtRate";
    /** A message through Aeron alone, there and back. */
    public static final String AERON_ROUND_TRIP = "aeronRoundTrip";
    /** One record made durable by the fastest method. */
    public static final String FORCE = "force";
    /** One record made durable by a majority of several threads that force at the same time. */
    public static final String FORCES_TOGETHER = "forcesTogether";
    /** Records at a fixed rate, made durable by a plain group commit. */
    public static final String GROUP_COMMIT = "groupCommit";
    /** A spinning thread kept from running. */
    public static final String JITTER = "jitter";
    /** The thread that made the load kept from running, while it did. */
    public static final String JITTER_UNDER_LOAD = "jitterUnderLoad";

    /** A name for tables and charts. */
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

    /** As in a document. */
    public Map<String, Object> toJson() {
        final Map<String, Object> json = latency.toJson();
        json.putAll(more);
        json.put("curve", latency.curve());
        return json;
    }

    /** Reads what {@link #toJson} wrote. */
    public static Floor fromJson(final String name, final Map<String, Object> json) {
        final Map<String, Object> more = new LinkedHashMap<>(json);
        more.keySet().removeAll(Latency.KEYS);
        more.remove("curve");
        return new Floor(name, Latency.fromJson(json, json.get("curve")), more);
    }
}

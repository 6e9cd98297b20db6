package io.cairn.bench.report;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The measurements of one series, which is one operation under one load pattern.
 *
 * @param operation the operation's name, such as {@code put}.
 * @param mode {@code open} or {@code closed} for the type of loop, or the JMH mode of a microbenchmark.
 * @param rate the target rate in operations per second, or null in a closed loop.
 * @param achievedRate completed operations per second.
 * @param latency the latency distribution, or null if none was recorded.
 * @param allocatedBytesPerOperation heap allocation summed over all threads, or null if it was not measured.
 * @param more additional JSON fields.
 */
public record Result(
    String operation,
    String mode,
    Long rate,
    double achievedRate,
    long count,
    Latency latency,
    Double allocatedBytesPerOperation,
    Map<String, Object> more) {

    /** Field of {@link #more} that distinguishes series with the same operation and mode, with a value such as "during a snapshot". */
    public static final String VARIANT = "variant";

    /** Returns the display name for tables and charts: operation, mode, rate or in-flight count, and variant. */
    public String label() {
        final StringBuilder label = new StringBuilder(operation);
        if (rate != null) {
            label.append(", ").append(mode).append(' ').append(Figures.count(rate)).append("/s");
        } else if (more.get("inFlight") instanceof final Number inFlight) {
            label.append(", ").append(mode).append(' ').append(Figures.count(inFlight.longValue())).append(" in flight");
        } else if (!mode.isEmpty() && !isScored()) {
            label.append(", ").append(mode);
        }
        if (more.get(VARIANT) instanceof final String variant) {
            label.append(", ").append(variant);
        }
        return label.toString();
    }

    /** Returns true if this is a microbenchmark score (a time or rate with an error margin) rather than a latency distribution. */
    public boolean isScored() {
        return more.get("score") instanceof Number;
    }

    /** Returns the key that identifies this series across runs and documents: operation, mode, variant and in-flight count. */
    public String key() {
        return operation + '/' + mode + '/' + more.getOrDefault(VARIANT, "") + '/' + more.getOrDefault("inFlight", "");
    }

    /** Returns true if the other result has the same {@link #key} and target rate. */
    boolean isSameSeries(final Result other) {
        return key().equals(other.key()) && Objects.equals(rate, other.rate);
    }

    public Result withMore(final Map<String, Object> fields) {
        return new Result(operation, mode, rate, achievedRate, count, latency, allocatedBytesPerOperation, fields);
    }

    /** Returns a warning if an open loop achieved less than 98 % of its target rate, and otherwise an empty list. */
    public List<String> shortfall() {
        return rate == null || achievedRate >= 0.98 * rate ? List.of() :
            List.of(label() + ": only " + Figures.count(achievedRate) + "/s were achieved, so latency is mostly queueing");
    }

    /** Returns the JSON fields of this result, including the chart's curve if {@code isWithCurve} is true. */
    public Map<String, Object> toJson(final boolean isWithCurve) {
        final Map<String, Object> json = new LinkedHashMap<>();
        json.put("operation", operation);
        json.put("mode", mode);
        json.put("rate", rate);
        json.put("achievedRate", achievedRate);
        json.put("count", count);
        json.put("latencyNs", latency == null ? null : latency.toJson());
        json.put("allocatedBytesPerOperation", allocatedBytesPerOperation);
        json.putAll(more);
        if (isWithCurve && latency != null) {
            json.put("curve", latency.curve());
        }
        return json;
    }

    /** Parses the output of {@link #toJson}. */
    public static Result fromJson(final Map<String, Object> json) {
        final Map<String, Object> more = new LinkedHashMap<>(json);
        more.keySet().removeAll(new TreeMap<>(new Result("", "", null, 0, 0, null, null, Map.of()).toJson(false)).keySet());
        more.remove("curve");
        return new Result(
            String.valueOf(json.get("operation")),
            String.valueOf(json.getOrDefault("mode", "")),
            json.get("rate") instanceof final Number rate ? Long.valueOf(rate.longValue()) : null,
            json.get("achievedRate") instanceof final Number achieved ? achieved.doubleValue() : 0,
            json.get("count") instanceof final Number count ? count.longValue() : 0,
            json.get("latencyNs") instanceof final Map<?, ?> latency ? Latency.fromJson(Document.object(latency), json.get("curve")) : null,
            json.get("allocatedBytesPerOperation") instanceof final Number bytes ? Double.valueOf(bytes.doubleValue()) : null,
            more);
    }
}

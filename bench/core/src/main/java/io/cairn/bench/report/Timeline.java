package io.cairn.bench.report;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Latency over the time of one phase, the events beside it, and its worst spikes. Times are nanoseconds since the start of the first interval.
 *
 * @param worstNs for each interval, the longest latency of the operations that ended in it; 0 if none did.
 * @param meanNs  their mean latency.
 * @param spikes  worst first.
 */
public record Timeline(String label, long intervalNs, List<Long> worstNs, List<Long> meanNs, List<Lane> lanes, List<Spike> spikes) {
    /** The field of {@link Document#more} that lists timelines. */
    public static final String FIELD = "timelines";
    /** The cause of a spike that no event accounts for. */
    public static final String UNEXPLAINED = "unexplained";
    /** Faster operations are not spikes: shorter events are not recorded, so nothing could explain them. */
    public static final long SPIKE_NS_MIN = 1_000_000;

    /**
     * The events of one kind.
     *
     * @param count  of all its events in the phase.
     * @param events the longest one that began in each interval.
     */
    public record Lane(String name, long count, List<Event> events) {
        Map<String, Object> toJson() {
            return object("name", name, "count", count, "events", events.stream().map(Event::toJson).toList());
        }

        static Lane fromJson(final Map<?, ?> json) {
            return new Lane(text(json.get("name")), number(json.get("count")), list(json.get("events")).stream().map(Event::fromJson).toList());
        }
    }

    /** One event. It may begin before the phase and end after it. */
    public record Event(long startNs, long durationNs, String detail) {
        List<Object> toJson() {
            return List.of(startNs, durationNs, detail);
        }

        static Event fromJson(final Object json) {
            final List<?> fields = list(json);
            if (fields.size() < 3) {
                throw new IllegalArgumentException(FIELD + ": an event needs a start, a duration and a detail, not " + json);
            }
            return new Event(number(fields.get(0)), number(fields.get(1)), text(fields.get(2)));
        }
    }

    /**
     * One slow operation.
     *
     * @param cause    the name of a lane, or {@link #UNEXPLAINED}.
     * @param overlaps the cause first, background work last.
     */
    public record Spike(long startNs, long latencyNs, String cause, List<Overlap> overlaps) {
        /** Everything that overlapped, on one line. */
        String describeOverlaps() {
            return overlaps.isEmpty() ? "nothing" : overlaps.stream().map(Overlap::describe).collect(Collectors.joining("; "));
        }

        Map<String, Object> toJson() {
            return object("startNs", startNs, "latencyNs", latencyNs, "cause", cause, "overlaps", overlaps.stream().map(Overlap::toJson).toList());
        }

        static Spike fromJson(final Map<?, ?> json) {
            return new Spike(number(json.get("startNs")), number(json.get("latencyNs")), text(json.get("cause")),
                objects(json.get("overlaps")).stream().map(Overlap::fromJson).toList());
        }
    }

    /**
     * The events of one kind during a spike.
     *
     * @param overlapNs    the part of the spike that they cover.
     * @param detail       of the longest.
     * @param isBackground true if the operation did not wait for them.
     */
    public record Overlap(String name, long count, long overlapNs, String detail, boolean isBackground) {
        String describe() {
            return (isBackground ? "background " : "") + name + ' ' + Figures.nanos(overlapNs) + (count > 1 ? " in " + count + " events" : "")
                + (detail.isEmpty() ? "" : " (" + detail + ')');
        }

        Map<String, Object> toJson() {
            return object("name", name, "count", count, "overlapNs", overlapNs, "detail", detail, "background", isBackground);
        }

        static Overlap fromJson(final Map<?, ?> json) {
            return new Overlap(text(json.get("name")), number(json.get("count")), number(json.get("overlapNs")), text(json.get("detail")),
                Boolean.TRUE.equals(json.get("background")));
        }
    }

    /**
     * The timelines of a document; none if it was recorded without them.
     *
     * @throws IllegalArgumentException if one is malformed.
     */
    public static List<Timeline> of(final Document document) {
        return objects(document.more().get(FIELD)).stream().map(Timeline::fromJson).toList();
    }

    /** As in a document. */
    public Map<String, Object> toJson() {
        return object("label", label, "intervalNs", intervalNs, "worstNs", worstNs, "meanNs", meanNs,
            "lanes", lanes.stream().map(Lane::toJson).toList(), "spikes", spikes.stream().map(Spike::toJson).toList());
    }

    long maxNs() {
        return worstNs.stream().mapToLong(Long::longValue).max().orElse(0);
    }

    private static Timeline fromJson(final Map<?, ?> json) {
        final Timeline timeline = new Timeline(text(json.get("label")), number(json.get("intervalNs")),
            list(json.get("worstNs")).stream().map(Timeline::number).toList(), list(json.get("meanNs")).stream().map(Timeline::number).toList(),
            objects(json.get("lanes")).stream().map(Lane::fromJson).toList(), objects(json.get("spikes")).stream().map(Spike::fromJson).toList());
        if (timeline.intervalNs <= 0 || timeline.worstNs.isEmpty() || timeline.worstNs.size() != timeline.meanNs.size()) {
            throw new IllegalArgumentException(FIELD + ": '" + timeline.label + "' needs a positive intervalNs, and as many worstNs as meanNs");
        }
        return timeline;
    }

    private static Map<String, Object> object(final Object... namesAndValues) {
        final Map<String, Object> json = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            json.put((String) namesAndValues[i], namesAndValues[i + 1]);
        }
        return json;
    }

    private static List<?> list(final Object value) {
        return value instanceof final List<?> items ? items : List.of();
    }

    private static List<Map<?, ?>> objects(final Object value) {
        return list(value).stream().filter(Map.class::isInstance).<Map<?, ?>>map(item -> (Map<?, ?>) item).toList();
    }

    private static long number(final Object value) {
        if (value instanceof final Number number) {
            return number.longValue();
        }
        throw new IllegalArgumentException(FIELD + ": expected a number, found " + value);
    }

    private static String text(final Object value) {
        return value == null ? "" : value.toString();
    }
}

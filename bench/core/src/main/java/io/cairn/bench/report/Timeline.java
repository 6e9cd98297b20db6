package io.cairn.bench.report;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The latency of one phase over time, with the concurrent events and the worst latency spikes. Times are nanoseconds since the start of the first
 * interval.
 *
 * @param worstNs for each interval, the highest latency of the operations that completed in it, or 0 if none did.
 * @param meanNs for each interval, the mean latency of those operations.
 * @param spikes the slowest operations, worst first.
 */
public record Timeline(String label, long intervalNs, List<Long> worstNs, List<Long> meanNs, List<Lane> lanes, List<Spike> spikes) {
    /** The field of {@link Document#extraFields} that lists timelines. */
    public static final String FIELD = "timelines";
    /** The cause reported for a spike that no recorded event explains. */
    public static final String UNEXPLAINED = "unexplained";
    /** Minimum latency of a spike. Shorter events are not recorded, so a shorter spike could not be explained. */
    public static final long SPIKE_NS_MIN = 1_000_000;

    /**
     * The events of one kind, shown as one row of the timeline.
     *
     * @param count the total number of these events in the phase.
     * @param events for each interval, the longest event that began in it.
     * @param isMeasured false if such events cannot be recorded for this store, so that a count of 0 means nothing.
     */
    public record Lane(String name, long count, List<Event> events, boolean isMeasured) {
        Map<String, Object> toJson() {
            return Json.object("name", name, "measured", isMeasured, "count", count, "events", events.stream().map(Event::toJson).toList());
        }

        static Lane fromJson(final Map<?, ?> json) {
            return new Lane(text(json.get("name")), number(json.get("count")),
                Json.list(json.get("events")).stream().map(Event::fromJson).toList(), !Boolean.FALSE.equals(json.get("measured")));
        }
    }

    /** One event, such as a GC pause or an fsync. It may begin before the phase and end after it. */
    public record Event(long startNs, long durationNs, String detail) {
        List<Object> toJson() {
            return List.of(startNs, durationNs, detail);
        }

        static Event fromJson(final Object json) {
            final List<?> fields = Json.list(json);
            if (fields.size() < 3) {
                throw new IllegalArgumentException(FIELD + ": an event needs a start, a duration and a detail, not " + json);
            }
            return new Event(number(fields.get(0)), number(fields.get(1)), text(fields.get(2)));
        }
    }

    /**
     * One slow operation and the events that overlapped it.
     *
     * @param operation the name of the slow operation, or an empty string in files that do not record it.
     * @param cause the name of the lane that explains the latency, or {@link #UNEXPLAINED}.
     * @param overlaps the overlapping events by kind, with the cause first and background work last.
     */
    public record Spike(String operation, long startNs, long latencyNs, String cause, List<Overlap> overlaps) {
        String summary() {
            return operation.isEmpty() ? cause : operation + ", " + cause;
        }

        /** Returns a one-line description of the overlapping events. */
        String describeOverlaps() {
            return overlaps.isEmpty() ? "nothing" : overlaps.stream().map(Overlap::describe).collect(Collectors.joining("; "));
        }

        Map<String, Object> toJson() {
            return Json.object("operation", operation, "startNs", startNs, "latencyNs", latencyNs, "cause", cause,
                "overlaps", overlaps.stream().map(Overlap::toJson).toList());
        }

        static Spike fromJson(final Map<?, ?> json) {
            return new Spike(text(json.get("operation")), number(json.get("startNs")), number(json.get("latencyNs")), text(json.get("cause")),
                Json.objects(json.get("overlaps")).map(Overlap::fromJson).toList());
        }
    }

    /**
     * The events of one kind that overlapped a spike.
     *
     * @param overlapNs how much of the spike these events cover.
     * @param detail the description of the longest of these events.
     * @param isBackground true if the operation did not wait for these events.
     */
    public record Overlap(String name, long count, long overlapNs, String detail, boolean isBackground) {
        String describe() {
            return (isBackground ? "background " : "") + name + ' ' + Figures.nanos(overlapNs) + (count > 1 ? " in " + count + " events" : "")
                + (detail.isEmpty() ? "" : " (" + detail + ')');
        }

        Map<String, Object> toJson() {
            return Json.object("name", name, "count", count, "overlapNs", overlapNs, "detail", detail, "background", isBackground);
        }

        static Overlap fromJson(final Map<?, ?> json) {
            return new Overlap(text(json.get("name")), number(json.get("count")), number(json.get("overlapNs")), text(json.get("detail")),
                Boolean.TRUE.equals(json.get("background")));
        }
    }

    /**
     * Returns the document's timelines, or an empty list if none were recorded.
     *
     * @throws IllegalArgumentException if a timeline is malformed.
     */
    public static List<Timeline> readAll(final Document document) {
        return Json.objects(document.extraFields().get(FIELD)).map(Timeline::fromJson).toList();
    }

    public Map<String, Object> toJson() {
        return Json.object("label", label, "intervalNs", intervalNs, "worstNs", worstNs, "meanNs", meanNs,
            "lanes", lanes.stream().map(Lane::toJson).toList(), "spikes", spikes.stream().map(Spike::toJson).toList());
    }

    long maxNs() {
        return worstNs.stream().mapToLong(Long::longValue).max().orElse(0);
    }

    private static Timeline fromJson(final Map<?, ?> json) {
        final Timeline timeline = new Timeline(text(json.get("label")), number(json.get("intervalNs")),
            Json.list(json.get("worstNs")).stream().map(Timeline::number).toList(),
            Json.list(json.get("meanNs")).stream().map(Timeline::number).toList(),
            Json.objects(json.get("lanes")).map(Lane::fromJson).toList(), Json.objects(json.get("spikes")).map(Spike::fromJson).toList());
        if (timeline.intervalNs <= 0 || timeline.worstNs.isEmpty() || timeline.worstNs.size() != timeline.meanNs.size()) {
            throw new IllegalArgumentException(FIELD + ": '" + timeline.label + "' needs a positive intervalNs, and as many worstNs as meanNs");
        }
        return timeline;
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

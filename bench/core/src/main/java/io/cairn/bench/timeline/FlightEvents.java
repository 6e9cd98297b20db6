package io.cairn.bench.timeline;

import jdk.jfr.FlightRecorder;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordedThread;
import jdk.jfr.consumer.RecordingFile;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Enables the JFR events that a timeline needs, and reads them back with timestamps converted to {@link System#nanoTime}. Only pauses are held in
 * memory; other events are streamed, because a long run may have millions of slow fsyncs and page reads.
 */
final class FlightEvents {
    private static final String GC_PAUSE = "jdk.GCPhasePause";
    private static final String COLLECTION = "jdk.GarbageCollection";
    private static final String SAFEPOINT_BEGIN = "jdk.SafepointBegin";
    private static final String VM_OPERATION = "jdk.ExecuteVMOperation";
    private static final Duration COMPILATION_MIN = Duration.ofMillis(10);
    private static final long CLOCK_ERROR_NS_MAX = 100_000;
    private static final Map<String, EventKind> KINDS = Arrays.stream(EventKind.values()).filter(kind -> kind.eventName != null)
        .collect(Collectors.toMap(kind -> kind.eventName, kind -> kind));

    /** Offsets from JFR time to nanoTime, keyed by JFR time. One offset is not enough, because the clocks drift and JFR's may jump between chunks. */
    private final NavigableMap<Long, Long> clockOffsets = new TreeMap<>();
    private final Map<Long, String> collectionDetails = new HashMap<>();
    private final Map<Long, Span> safepoints = new HashMap<>();
    private final List<Span> collections = new ArrayList<>();

    private FlightEvents() {
    }

    static void enable(final Recording recording) {
        // Disable all events first. JDK library events such as file writes are on by default, and would allocate on the measured threads.
        FlightRecorder.getFlightRecorder().getEventTypes().forEach(type -> recording.disable(type.getName()));
        KINDS.keySet().forEach(name -> recording.enable(name).withoutStackTrace());
        recording.enable(EventKind.COMPILATION.eventName).withThreshold(COMPILATION_MIN);
        recording.enable(ClockMarks.EVENT_NAME);
        for (final String name : List.of(GC_PAUSE, COLLECTION, SAFEPOINT_BEGIN, VM_OPERATION)) {
            recording.enable(name).withThreshold(Duration.ZERO);
        }
    }

    /**
     * Reads a recording and passes every event to the consumer, in no particular order.
     *
     * @param delays see {@link Pauses#classify}.
     */
    static void read(final Path file, final List<Span> delays, final Consumer<Span> consumer) throws IOException {
        final FlightEvents events = new FlightEvents();
        forEach(file, events::readContext);
        if (events.clockOffsets.isEmpty()) {
            throw new IOException("the recording has no event " + ClockMarks.EVENT_NAME + " to set its clock by");
        }
        forEach(file, event -> events.readSpan(event, consumer));
        Pauses.classify(List.copyOf(events.safepoints.values()), events.collections, delays).forEach(consumer);
    }

    private static void forEach(final Path file, final Consumer<RecordedEvent> consumer) throws IOException {
        try (RecordingFile recording = new RecordingFile(file)) {
            while (recording.hasMoreEvents()) {
                consumer.accept(recording.readEvent());
            }
        }
    }

    private void readContext(final RecordedEvent event) {
        final String name = event.getEventType().getName();
        if (COLLECTION.equals(name)) {
            collectionDetails.put(event.getLong("gcId"), event.getString("name") + ", " + event.getString("cause"));
        } else if (ClockMarks.EVENT_NAME.equals(name) && event.getDuration().toNanos() <= CLOCK_ERROR_NS_MAX) {
            final long timeNs = epochNs(event.getStartTime());
            clockOffsets.put(timeNs, event.getLong("clockNs") - timeNs);
        }
    }

    private void readSpan(final RecordedEvent event, final Consumer<Span> consumer) {
        final String name = event.getEventType().getName();
        if (GC_PAUSE.equals(name)) {
            collections.add(span(EventKind.GC_PAUSE, event, collectionDetails.getOrDefault(event.getLong("gcId"), "")));
        } else if (SAFEPOINT_BEGIN.equals(name) || VM_OPERATION.equals(name) && event.getBoolean("safepoint")) {
            safepoints.merge(event.getLong("safepointId"), span(EventKind.SAFEPOINT, event, text(event, "operation")), FlightEvents::join);
        } else if (EventKind.COMPILATION.eventName.equals(name)) {
            final RecordedMethod method = event.getValue("method");
            consumer.accept(span(EventKind.COMPILATION, event,
                method == null || method.getType() == null ? "" : method.getType().getName().replaceFirst(".*\\.", "") + '.' + method.getName()));
        } else if (KINDS.containsKey(name)) {
            consumer.accept(span(KINDS.get(name), event, text(event, "detail")));
        }
    }

    private static Span join(final Span one, final Span other) {
        return new Span(one.kind(), Math.min(one.startNs(), other.startNs()), Math.max(one.endNs(), other.endNs()),
            one.detail().isEmpty() ? other.detail() : one.detail());
    }

    private Span span(final EventKind kind, final RecordedEvent event, final String detail) {
        final RecordedThread thread = event.getThread();
        final long startNs = epochNs(event.getStartTime());
        final long endNs = epochNs(event.getEndTime());
        final long offsetNs = Objects.requireNonNullElse(clockOffsets.floorEntry(endNs), clockOffsets.firstEntry()).getValue();
        return new Span(kind, startNs + offsetNs, endNs + offsetNs, detail,
            thread == null ? -1 : thread.getJavaThreadId(), thread == null ? "" : Objects.toString(thread.getJavaName(), ""));
    }

    private static String text(final RecordedEvent event, final String field) {
        return event.hasField(field) ? Objects.toString(event.getString(field), "") : "";
    }

    private static long epochNs(final Instant time) {
        return time.getEpochSecond() * 1_000_000_000L + time.getNano();
    }
}

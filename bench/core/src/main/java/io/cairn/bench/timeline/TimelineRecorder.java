package io.cairn.bench.timeline;

import io.cairn.bench.report.Document;
import io.cairn.bench.report.Timeline;
import jdk.jfr.Recording;
import org.agrona.CloseHelper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * Records this process's events with JFR during a benchmark and adds a timeline of each phase to the report. If JFR fails, the report gets a warning
 * instead and keeps its other results. Owned by one thread.
 */
public final class TimelineRecorder implements AutoCloseable {
    /** Maximum number of timelines, which bounds memory and report size. The phases with the slowest operations are kept. */
    static final int TIMELINES_MAX = 40;

    private final List<TimelineBuilder> builders = new ArrayList<>();
    private final List<Span> delays = new ArrayList<>();
    private Recording recording;
    private ClockMarks marks;
    private String failure;
    private int phaseCount;

    private TimelineRecorder() {
    }

    /** Starts recording. Call this before the warm-up, because starting JFR is slow and deoptimizes compiled code. */
    public static TimelineRecorder start() {
        final TimelineRecorder recorder = new TimelineRecorder();
        try {
            recorder.recording = new Recording();
            FlightEvents.enable(recorder.recording);
            recorder.recording.start();
            recorder.marks = new ClockMarks();
        } catch (final IllegalStateException | InternalError ex) {
            // One of these is thrown if the JVM has no JFR, or if JFR cannot create its repository.
            recorder.failure = "JFR did not start (" + ex.getMessage() + ')';
            recorder.close();
        }
        return recorder;
    }

    /** Returns a recorder that records nothing. */
    public static TimelineRecorder off() {
        return new TimelineRecorder();
    }

    /**
     * Adds a completed phase.
     *
     * @param isSynced true if writes are acknowledged only after an fsync. Otherwise, an fsync on another thread counts as background work.
     * @param hasEngineEvents true if the store is a Cairn engine in this process.
     * @param phase its traces are copied, so the caller may reset them afterwards.
     */
    public void add(final String label, final boolean isSynced, final boolean hasEngineEvents, final PhaseTrace phase) {
        if (recording == null) {
            return;
        }
        final TimelineBuilder builder = new TimelineBuilder(label, isSynced, hasEngineEvents, phase);
        if (!builder.isEmpty()) {
            builders.add(builder);
            delays.addAll(Pauses.delaysOf(phase.pauses()));
            phaseCount++;
        }
        if (builders.size() > TIMELINES_MAX) {
            builders.remove(Collections.min(builders, Comparator.comparingLong(TimelineBuilder::maxNs)));
        }
    }

    /** Stops recording and returns a copy of the document with the timelines added. */
    public Document addTo(final Document document) {
        if (recording == null) {
            return failure == null ? document : document.withFinding("there is no timeline: " + failure);
        }
        try {
            readEvents();
        } catch (final IOException | IllegalStateException ex) {
            return document.withFinding(
                "there is no timeline: the JFR recording in " + System.getProperty("java.io.tmpdir") + " failed (" + ex + ')');
        } finally {
            close();
        }
        final Document timed = document.withField(Timeline.FIELD, builders.stream().map(builder -> builder.build().toJson()).toList());
        return phaseCount == builders.size() ? timed :
            timed.withFinding("timelines cover the " + builders.size() + " of " + phaseCount + " phases with the slowest operations");
    }

    private void readEvents() throws IOException {
        marks.close();
        recording.stop();
        final Path file = Files.createTempFile("cairn-timeline-", ".jfr");
        try {
            recording.dump(file);
            FlightEvents.read(file, delays, span -> builders.forEach(builder -> builder.add(span)));
        } finally {
            Files.deleteIfExists(file);
        }
    }

    @Override
    public void close() {
        CloseHelper.closeAll(marks, recording);
        marks = null;
        recording = null;
    }
}

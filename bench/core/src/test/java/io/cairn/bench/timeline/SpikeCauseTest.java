package io.cairn.bench.timeline;

import io.cairn.bench.pause.MachinePauses;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Timeline;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.stream.IntStream;

import static io.cairn.bench.timeline.EventKind.COMPILATION;
import static io.cairn.bench.timeline.EventKind.FSYNC;
import static io.cairn.bench.timeline.EventKind.GC_PAUSE;
import static io.cairn.bench.timeline.EventKind.HOST_PAUSE;
import static io.cairn.bench.timeline.EventKind.PAGE_READ;
import static io.cairn.bench.timeline.EventKind.SAFEPOINT;
import static io.cairn.bench.timeline.EventKind.SNAPSHOT;
import static io.cairn.bench.timeline.EventKind.WRITE_STALL;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** Times are in milliseconds. Unless a test says otherwise, the spike lasts from 100 to 200. */
final class SpikeCauseTest {
    private static final TracedOperation PUT = new TracedOperation("put", true);
    private static final long MS = 1_000_000;

    private static Span span(final EventKind kind, final long fromMs, final long toMs) {
        return new Span(kind, fromMs * MS, toMs * MS, "");
    }

    private static PhaseTrace closedLoop(final LatencyTrace trace) {
        return new PhaseTrace(List.of(trace), false, MachinePauses.UNKNOWN);
    }

    private static Timeline timeline(final boolean waitsForFsync, final Span... spans) {
        final LatencyTrace trace = new LatencyTrace();
        trace.record(PUT, 0, 1_000);
        trace.record(PUT, 100 * MS, 200 * MS);
        final TimelineBuilder builder = new TimelineBuilder("put", waitsForFsync, true, closedLoop(trace));
        List.of(spans).forEach(builder::add);
        return builder.build();
    }

    private static String cause(final Span... spans) {
        return timeline(true, spans).spikes().get(0).cause();
    }

    /** The spike is due 20 ms after a pause of 80 ms has ended, and overlaps an fsync of the calls ahead of it. */
    @Test
    void shouldChargeASpikeInTheBacklogToItsPause() {
        assertEquals("host pause", pacedCause(span(HOST_PAUSE, 0, 80), span(FSYNC, 130, 200)));
        assertEquals("GC pause", pacedCause(span(GC_PAUSE, 40, 110)));
        assertEquals("fsync", cause(span(HOST_PAUSE, 0, 80), span(FSYNC, 130, 200)), "a closed loop has no backlog");
        assertEquals("fsync", pacedCause(span(HOST_PAUSE, 90, 95), span(FSYNC, 100, 200)), "a short pause does not explain a long spike");
        assertEquals(Timeline.UNEXPLAINED, pacedCause(span(HOST_PAUSE, -300, -220)), "that backlog has drained");
    }

    private static String pacedCause(final Span... spans) {
        final LatencyTrace trace = new LatencyTrace();
        trace.record(PUT, -400 * MS, -400 * MS);
        trace.record(PUT, 100 * MS, 200 * MS);
        final TimelineBuilder builder = new TimelineBuilder("put", true, true, new PhaseTrace(List.of(trace), true, MachinePauses.UNKNOWN));
        List.of(spans).forEach(builder::add);
        return builder.build().spikes().get(0).cause();
    }

    @Test
    void shouldNameThePauseWhenLongerEventsEncloseIt() {
        final Timeline.Spike spike = timeline(true, span(SNAPSHOT, 0, 900), span(WRITE_STALL, 0, 900), span(FSYNC, 100, 200),
            span(GC_PAUSE, 101, 190)).spikes().get(0);

        assertEquals("GC pause", spike.cause());
        assertEquals(List.of("GC pause", "fsync", "write stall", "snapshot"), spike.overlaps().stream().map(Timeline.Overlap::name).toList());
        assertEquals("host pause", cause(span(FSYNC, 100, 200), span(HOST_PAUSE, 101, 199)));
    }

    @Test
    void shouldBeUnexplainedWhenOnlyBackgroundWorkOrShortEventsOverlap() {
        assertEquals(Timeline.UNEXPLAINED, cause());
        assertEquals(Timeline.UNEXPLAINED, cause(span(GC_PAUSE, 10, 100), span(GC_PAUSE, 200, 300)));
        assertEquals(Timeline.UNEXPLAINED, cause(span(SNAPSHOT, 0, 900), span(COMPILATION, 90, 210), span(GC_PAUSE, 110, 115)));
        assertEquals(Timeline.UNEXPLAINED, cause(span(PAGE_READ, 100, 130), span(PAGE_READ, 100, 130)));
    }

    @Test
    void shouldNameTheFsyncWhenShortPausesFallInsideIt() {
        assertEquals("fsync", cause(span(FSYNC, 100, 200), span(HOST_PAUSE, 105, 125), span(HOST_PAUSE, 130, 150), span(HOST_PAUSE, 160, 180)));
    }

    @Test
    void shouldAddUpEventsOfOneKind() {
        assertEquals("page read", cause(IntStream.range(0, 31)
            .mapToObj(i -> i == 30 ? span(GC_PAUSE, 180, 195) : span(PAGE_READ, 100 + 2 * i, 102 + 2 * i)).toArray(Span[]::new)));
    }

    @Test
    void shouldNotBlameIoThatTheOperationDidNotWaitFor() {
        assertEquals(Timeline.UNEXPLAINED, cause(span(FSYNC, 100, 250)));
        assertEquals(Timeline.UNEXPLAINED, cause(new Span(PAGE_READ, 100 * MS, 200 * MS, "", -2, "cairn-snapshotter")));
        assertEquals(Timeline.UNEXPLAINED, timeline(false, span(FSYNC, 100, 200)).spikes().get(0).cause());
        assertEquals("fsync", timeline(false, new Span(FSYNC, 100 * MS, 200 * MS, "", Thread.currentThread().getId(), "")).spikes().get(0).cause());
    }

    @Test
    void shouldCallOnlyWhatTheJvmDoesNotAccountForAHostPause() {
        final List<Span> pauses = Pauses.classify(List.of(span(SAFEPOINT, 99, 200), span(SAFEPOINT, 310, 320)), List.of(span(GC_PAUSE, 160, 199)),
            List.of(span(HOST_PAUSE, 100, 200), span(HOST_PAUSE, 300, 350), span(HOST_PAUSE, 400, 410)));

        assertEquals(List.of(span(GC_PAUSE, 99, 200), span(SAFEPOINT, 310, 320),
            span(HOST_PAUSE, 300, 310), span(HOST_PAUSE, 320, 350), span(HOST_PAUSE, 400, 410)), pauses);
    }

    @ParameterizedTest
    @ValueSource(longs = {1_000, 60_000})
    void shouldListAStallOnceWhenABacklogFollowsIt(final long phaseMs) {
        final LatencyTrace trace = new LatencyTrace();
        for (long due = 0; due < phaseMs; due++) {
            // Stalls from 100 to 200, then answers two operations a millisecond. One later operation takes 3 ms.
            trace.record(PUT, due * MS,
                due >= 100 && due < 300 ? 200 * MS + (due - 100) * MS / 2 : due * MS + (due == 899 ? 3 * MS : 1_000));
        }
        assertEquals(List.of(Latency.rounded(100 * MS), Latency.rounded(3 * MS)),
            new TimelineBuilder("put", true, true, closedLoop(trace)).build().spikes().stream().map(Timeline.Spike::latencyNs).toList());
    }

    @Test
    void shouldCountEveryEventOfThePhaseAndDrawTheLongestOfEachInterval() {
        final Timeline.Lane lane = timeline(true, span(FSYNC, 50, 51), span(FSYNC, 50, 60), span(FSYNC, 500, 600)).lanes().get(FSYNC.ordinal());
        assertEquals(new Timeline.Lane("fsync", 2, List.of(new Timeline.Event(50 * MS, 10 * MS, "")), true), lane);
    }

    @Test
    void shouldJudgeEachSpikeByItsOwnOperation() {
        final LatencyTrace trace = new LatencyTrace();
        trace.record(new TracedOperation("get", false), 100 * MS, 200 * MS);
        trace.record(PUT, 300 * MS, 390 * MS);
        trace.record(PUT, 9_000 * MS, 9_000 * MS);
        final TimelineBuilder builder = new TimelineBuilder("mix", true, true, closedLoop(trace));
        List.of(span(FSYNC, 100, 200), span(WRITE_STALL, 100, 200), span(FSYNC, 300, 390)).forEach(builder::add);

        assertEquals(List.of("get unexplained", "put fsync"),
            builder.build().spikes().stream().map(spike -> spike.operation() + ' ' + spike.cause()).toList());
    }

    @Test
    void shouldNotClaimToHaveCountedEngineEventsForAnotherProduct() {
        final LatencyTrace trace = new LatencyTrace();
        trace.record(PUT, 0, MS);

        assertEquals(List.of("GC pause", "safepoint", "host pause", "compilation", "busy cores"),
            new TimelineBuilder("peer", true, false, closedLoop(trace)).build()
            .lanes().stream().filter(Timeline.Lane::isMeasured).map(Timeline.Lane::name).toList());
    }
}

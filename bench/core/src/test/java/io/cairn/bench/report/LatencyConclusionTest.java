package io.cairn.bench.report;

import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class LatencyConclusionTest {
    @Test
    void shouldEndWithTheMediansBesideTheBaselineOfEachCall() {
        assertEquals("""
            summary, medians of 3 runs p50 p99 against this machine without Cairn
             put, closed 600 ns 600 ns 2.00 × and 2.00 × the fsync (300 ns and 300 ns)
             get, closed 150 ns 150 ns no baseline
            You can rely on these figures: there was no warning, and the runs agree within 1.5 ×.
            """, summary(document("group", 1_000, 500, 600, 750)));
        assertTrue(summary(document("os", 1_000, 600)).contains("6.00 × and 6.00 × the ring round trip"));
    }

    @Test
    void shouldCompareAnOpenLoopWithBaselinesAtItsRate() {
        assertTrue(summaryOf("put", 500L, Map.of()).contains("1.50 × the plain group commit (400 ns and 400 ns)"));
        assertTrue(summaryOf("get", 500L, Map.of()).contains("600 ns no baseline"));
        assertTrue(summaryOf("put", 500L, Map.of("durability", "os")).contains("3.00 × the ring at 500/s (200 ns and 200 ns)"));
    }

    @Test
    void shouldSayThatTheBaselineHasFewerCallsInFlight() {
        assertTrue(summaryOf("put", null, Map.of("inFlight", 2L)).contains("the fsync (300 ns and 300 ns, with only 1 in flight)"));
        assertTrue(summaryOf("put", null, Map.of("inFlight", 1L)).contains("the fsync (300 ns and 300 ns)"));
    }

    @Test
    void shouldSayWhyNotToTrustTheFigures() {
        assertTrue(summary(document("group", 1_000, 500, 600, 751)).endsWith("1.5 ×:\n p50 of put, closed; p99 of put, closed\n"));
        assertTrue(summary(document("group", 1_000, 600, 600)).endsWith("Do not rely on these figures:\n " + Caveats.FEW_RUNS + '\n'));
        assertTrue(summary(document("group", 999, 600, 600, 600)).endsWith("raise --duration\n"));
        assertTrue(summary(document("group", 1_000, 600, 600, 600).withCaveat("it was busy")).endsWith("figures:\n it was busy\n"));
    }

    @Test
    void shouldWarnOnlyOfWhatOtherProcessesDoNow() {
        final List<String> afterABuild = List.of("cpu  90000 0 9000 10 0", "cpu0 0", "cpu1 0", "ctxt 1");
        final List<String> aSecondLater = List.of("cpu  90060 20 9020 60 50", "cpu0 0", "cpu1 0", "ctxt 2");
        assertNull(OtherWork.between(afterABuild, aSecondLater, 900_000_000, 1_000_000_000).warning());
        assertEquals("the machine was busy before this run (other processes used 0.9 of 2 cores): its figures are worth little",
            OtherWork.between(afterABuild, aSecondLater, 100_000_000, 1_000_000_000).warning());
    }

    private static String summaryOf(final String operation, final Long rate, final Map<String, Object> fields) {
        final List<Result> run =
            List.of(new Result(operation, rate == null ? "closed" : "open", rate, 500.0, 1, Latency.fromHistogram(constant(600, 1)), 0.0, fields));
        final List<Baseline> baselines = List.of(
            Baseline.of(Baseline.RING_ROUND_TRIP, constant(100, 1)), Baseline.of(Baseline.RING_AT_RATE, constant(200, 1), "rate", 500L),
            Baseline.of(Baseline.FSYNC, constant(300, 1)), Baseline.of(Baseline.GROUP_COMMIT, constant(400, 1), "rate", 500L));
        return summary(new Document("latency", "balanced", "group", Map.of(), Map.of(), run, baselines, List.of(run), Map.of()));
    }

    private static String summary(final Document document) {
        final String text = TextReport.render(document);
        return text.substring(text.indexOf("\nsummary") + 1).replaceAll(" +", " ");
    }

    private static Document document(final String durability, final int calls, final long... putNsByRun) {
        final List<List<Result>> runs =
            LongStream.of(putNsByRun).mapToObj(ns -> List.of(result("put", ns, calls), result("get", 150, calls))).toList();
        final List<Baseline> baselines =
            List.of(Baseline.of(Baseline.FSYNC, constant(300, calls)), Baseline.of(Baseline.RING_ROUND_TRIP, constant(100, calls)));
        return new Document("latency", "balanced", durability, Map.of(), Map.of(), runs.get(0), baselines, runs, Map.of());
    }

    private static Result result(final String operation, final long latencyNs, final int calls) {
        return new Result(operation, "closed", null, 1e9 / latencyNs, calls, Latency.fromHistogram(constant(latencyNs, calls)), 0.0, Map.of());
    }

    private static Histogram constant(final long latencyNs, final int calls) {
        final Histogram histogram = new Histogram(3);
        histogram.recordValueWithCount(latencyNs, calls);
        return histogram;
    }
}

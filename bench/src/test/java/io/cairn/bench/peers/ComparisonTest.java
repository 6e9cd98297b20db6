package io.cairn.bench.peers;

import io.cairn.bench.load.LatencyRecorder;
import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.ComparisonTable;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.MetricComparison;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.Verdict;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ComparisonTest {
    private static List<String> table(final List<List<Result>> runs, final List<String> cairns) {
        return ComparisonTable.lines(new Comparison(runs, cairns, List.of()).lines());
    }

    private static Latency latency(final long p50Ns, final long tailNs, final long maxNs) {
        final Histogram histogram = LatencyRecorder.newHistogram();
        histogram.recordValueWithCount(p50Ns, 9_500);
        histogram.recordValueWithCount(tailNs, 499);
        histogram.recordValue(maxNs);
        return Latency.fromHistogram(histogram);
    }

    private static Result put(final String peer, final long p50Ns) {
        return new Result("put", "closed", null, 1e9 / p50Ns, 1_000, latency(p50Ns, 2 * p50Ns, 2 * p50Ns), 0.0,
            Map.of("inFlight", 1, Result.VARIANT, peer));
    }

    private static Result append(final String peer, final double perSecond) {
        return new Result("append", "throughput", null, perSecond, 1_000, null, null, Map.of(Result.VARIANT, peer));
    }

    private static List<List<Result>> runs(final Result... ofOneRun) {
        final List<List<Result>> runs = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            runs.add(List.of(ofOneRun));
        }
        return runs;
    }

    @Test
    void shouldSaySlowerAsPlainlyAsFaster() {
        final List<String> table = table(runs(put("cairn", 1_800), put("quick", 1_000), put("slow", 9_000)), List.of("cairn"));
        assertTrue(table.get(0).endsWith("slower in 1 of 2, in the tail alone in 0, undecided in 0"), table.get(0));
        assertEquals("Slower:", table.get(1));
        assertTrue(table.get(2).contains("quick  p50  1.80 × slower  (1.80 µs, 1.00 µs)"), table.get(2));
        assertEquals("As fast or faster:", table.get(4));
        assertTrue(table.get(5).contains("slow   p50  5.00 × faster  (1.80 µs, 9.01 µs)"), table.get(5));
    }

    @Test
    void shouldNotCountAsFasterWhatIsSlowerInTheTail() {
        final Result steady = new Result("put", "closed", null, 1, 1_000,
            Latency.of(new long[] {2_000, 2_000, 2_000, 2_000, 2_000, 2_000}, List.of()), 0.0,
            Map.of("inFlight", 1, Result.VARIANT, "steady"));
        final List<String> table = table(runs(put("cairn", 1_500), steady), List.of("cairn"));
        assertEquals("Slower in the tail only:", table.get(1));
        assertTrue(table.get(3).contains("p99  1.50 × slower"), table.get(3));
    }

    @Test
    void shouldCompareTheLongestWaitWhereSnapshotsWereWrittenMeanwhile() {
        final List<List<Result>> runs = new ArrayList<>();
        for (final long ms : new long[] {10, 30, 20}) {
            runs.add(List.of(pause("cairn", ms), pause("other", 4 * ms)));
        }
        final Comparison comparison = new Comparison(runs, List.of("cairn"), List.of());
        final String line = String.join("", ComparisonTable.lines(comparison.lines()));
        assertTrue(line.matches(".* 4.00 × faster +\\(20.0 ms, 80.0 ms\\).* p99.9 +as fast +\\(5.00 ms, 5.00 ms\\).*"), line);
        assertEquals("other: puts waited for at most 120 ms (99.9 %: 5 ms) while every member wrote a snapshot of 1 KiB, for a median of 800 ms; "
            + "longest jitter meanwhile: 120 µs", SnapshotPause.findings(comparison.merged()).get(1).replaceAll("\\.0+(?= )", ""));
    }

    @Test
    void shouldNotCallAStoreSaturatedThatPausesForItsWholeSnapshot() {
        final Result[] results = Stream.of("cairn", "other").map(store -> new Result("put", "open", 2_000L, 1_845, 1_284,
            latency(589_000_000, 650_000_000, 650_000_000), null, pause(store, 650).extraFields())).toArray(Result[]::new);

        assertEquals(List.of("max p99.9"), metricNames(results));
    }

    private static Result pause(final String peer, final long ms) {
        final Map<String, Object> more = SnapshotPause.fields(1_024, ms * 10_000_000, ms * 1_000);
        more.put(Result.VARIANT, peer);
        return new Result("put", "open", 10_000L, 10_000, 10_000, latency(1, 5_000_000, ms * 1_000_000), null, more);
    }

    @Test
    void shouldCompareRatesWhereNobodyHasLatencies() {
        final List<String> table = table(runs(append("cairn", 1_000_000), append("queue", 3_000_000)), List.of("cairn"));
        assertTrue(table.get(2).contains("3.00 × slower  (1,000,000/s, 3,000,000/s)"), table.get(2));
    }

    @Test
    void shouldSayThatRunsOverlapWhenTheDifferenceMayBeChance() {
        final List<List<Result>> runs = List.of(
            List.of(put("cairn", 1_000), put("other", 1_500)), List.of(put("cairn", 1_100), put("other", 1_050)),
            List.of(put("cairn", 1_200), put("other", 1_600)));
        final List<String> table = table(runs, List.of("cairn"));
        assertEquals("Undecided:", table.get(1));
        assertTrue(table.get(2).endsWith("runs overlap"), table.get(2));
    }

    @Test
    void shouldCallOverlappingRunsUndecidedInBothDirections() {
        final List<List<Result>> runs = List.of(
            List.of(put("a", 112), put("b", 101)), List.of(put("a", 121), put("b", 104)), List.of(put("a", 133), put("b", 129)));
        for (final String cairn : List.of("a", "b")) {
            final List<String> table = table(runs, List.of(cairn));
            assertTrue(table.get(0).endsWith("slower in 0 of 1, in the tail alone in 0, undecided in 1"), table.get(0));
            assertTrue((table.get(2) + table.get(3)).matches("[^×]* undecided [^×]*112 ns – 133 ns.* p99 +undecided [^×]*"), table::toString);
        }
    }

    @ParameterizedTest
    @CsvSource({"put, 1500, BETTER", "put, 9000, UNDECIDED", "get, 9000, BETTER"})
    void shouldLeaveAnFsyncTailUndecidedIfThePlainGroupCommitCoversIt(final String operation, final long diskNs, final Verdict expected) {
        final Result[] results = Stream.of(put("cairn", 1_000), put("other", 4_000)).map(put -> new Result(operation, "closed", null, 1, 1_000,
            put.latency(), null, Map.of(Result.VARIANT, put.extraFields().get(Result.VARIANT), Comparison.DURABILITY, "group"))).toArray(
            Result[]::new);
        final Baseline floor = new Baseline(Baseline.GROUP_COMMIT + "Closed", latency(1, 1, 1),
            Map.of("runs", List.of(latency(100, 500, 500).toJson(), latency(100, diskNs, diskNs).toJson())));

        final List<MetricComparison> metrics = new Comparison(runs(results), List.of("cairn"), List.of(floor)).lines().get(0).metrics();

        assertEquals(List.of(Verdict.BETTER, expected), metrics.stream().map(MetricComparison::verdict).toList());
    }

    @Test
    void shouldGiveAClosedMixOneRateAndJudgeItsCallsByLatency() {
        final Result[] results = Stream.of("cairn", "other").flatMap(store -> Stream.of("all", "get", "put", "put of the writers").map(call ->
            new Result(call, "closed", null, 1_000, 1_000, latency(1, 2, 3), null,
                Map.of(Result.VARIANT, store, Comparison.THREADS, 4, call.matches("get|put") ? Result.SHARE_OF_MIX : "other", 0.5))))
            .toArray(Result[]::new);

        assertEquals(List.of("achievedRate", "p50 p99", "p50 p99", "achievedRate p99"), metricNames(results));
    }

    @ParameterizedTest
    @CsvSource({"1000, p50 p99", "600, achievedRate p50 p99"})
    void shouldJudgeAFixedRateOnlyIfAStoreDidNotKeepIt(final long achieved, final String expected) {
        final Result[] results = Map.of("cairn", 1_000L, "other", achieved).entrySet().stream().map(store ->
            new Result("put", "open", 1_000L, store.getValue(), store.getValue(), latency(200_000_000, 400_000_000, 400_000_000), null,
                Map.of(Result.VARIANT, store.getKey()))).toArray(Result[]::new);

        assertEquals(List.of(expected), metricNames(results));
    }

    private static List<String> metricNames(final Result... results) {
        return new Comparison(runs(results), List.of("cairn"), List.of()).lines().stream()
            .map(line -> String.join(" ", line.metrics().stream().map(MetricComparison::metric).toList())).toList();
    }

    @Test
    void shouldCompareOnlyTheSameShapeAndDurability() {
        final List<String> table = table(runs(
            deployed("cairn", "three processes", "os"), deployed("same", "three processes", "os"), deployed("one-jvm", "one JVM", "os"),
            deployed("synced", "three processes", "group")), List.of("cairn"));
        assertEquals(3, table.size(), table::toString);
        assertTrue(table.get(2).matches(".* same .* durability os .*"), table.get(2));
    }

    private static Result deployed(final String peer, final String shape, final String durability) {
        return new Result("put", "throughput", null, 1, 1, null, null, Map.of(Result.VARIANT, peer, "shape", shape, "durability", durability));
    }

    @Test
    void shouldMergeTheRunsAndPutTheSameSeriesOfAllPeersTogether() {
        final List<List<Result>> runs = List.of(
            List.of(put("cairn", 1_000), append("cairn", 5), put("other", 7_000), append("other", 9)),
            List.of(put("cairn", 4_000), append("cairn", 6), put("other", 8_000), append("other", 9)),
            List.of(put("cairn", 2_000), append("cairn", 7), put("other", 9_000), append("other", 9)));
        final List<Result> merged = new Comparison(runs, List.of("cairn"), List.of()).merged();
        assertEquals(List.of("cairn", "other", "cairn", "other"), merged.stream().map(result -> result.extraFields().get(Result.VARIANT)).toList());
        assertEquals(2_000, merged.get(0).latency().p50());
        assertEquals(Latency.rounded(8_000), merged.get(0).latency().max());
        assertEquals(3 / (1 / 5.0 + 1 / 6.0 + 1 / 7.0), merged.get(2).achievedRate(), 1e-9);
        assertEquals(3_000, merged.get(0).count());
    }
}

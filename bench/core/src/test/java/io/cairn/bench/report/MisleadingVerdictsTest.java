package io.cairn.bench.report;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.Collections;
import java.util.List;
import java.util.Map;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Each safeguard meets its fault, and a sound case that looks like it. A run offers 10,000 calls a second for ten seconds. */
final class MisleadingVerdictsTest {
    private static final long MS = 1_000_000;

    private static Result run(final String store, final long achieved, final long p50Ns, final long tailNs, final Object... fields) {
        final Map<String, Object> more = Json.object(fields);
        more.put(Result.VARIANT, store);
        return new Result("get", "open", 10_000L, achieved, 10 * achieved,
            Latency.of(new long[] {p50Ns, p50Ns, tailNs, tailNs, tailNs, tailNs}, List.of()), null, more);
    }

    private static MetricComparison compare(final String metric, final Result own, final Result other) {
        return MetricComparison.of(metric, Collections.nCopies(3, own), Collections.nCopies(3, other), List.of(), 3);
    }

    /** Returns the report of both stores, read back from its JSON. */
    private static Document document(final Result own, final Result other) {
        final SeriesComparison comparison = new SeriesComparison(own.series(), "cairn", "peer", "os", List.of(compare("p99", own, other)));
        return Document.fromJson(Json.read(Json.write(new Document("run", null, null, Map.of(), Map.of(), List.of(own, other), List.of(),
            Collections.nCopies(3, List.of(own, other)), Map.of(SeriesComparison.FIELD, List.of(comparison.toJson()))).toJson())));
    }

    private static Differences files(final Result before, final Result after) {
        return new Differences(List.of(before, after).stream().map(run -> new Document("run", null, null, Map.of(), Map.of(), List.of(run),
            List.of(), Collections.nCopies(3, List.of(run)), Map.of())).toList(), List.of("before", "after"), 10);
    }

    private static void assertNoFactor(final Document document) {
        for (final String report : List.of(TextReport.render(document), HtmlReport.render(List.of(document), List.of("")))) {
            assertFalse(report.contains(" ×"), report);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "missed, 99000, 0, DIFFERENT_WORK", "missed, 99000, 97000, BETTER", "missed, 2000, 0, BETTER", "refused, 0, 30000, DIFFERENT_WORK",
        "refused, 30000, 31000, BETTER", "failed, 50000, 0, DIFFERENT_WORK", "backPressured, 50000, 0, BETTER"})
    void shouldJudgeOnlyTheSameWork(final String field, final long own, final long other, final Verdict expected) {
        assertEquals(expected, compare("p50", run("cairn", 10_000, MS, MS, field, own), run("peer", 10_000, 7 * MS, MS, field, other)).verdict());
    }

    @ParameterizedTest
    @CsvSource({"5000000, 2000000, DIFFERENT_WORK", "5000000, 4990000, BETTER", "20, 17, BETTER"})
    void shouldJudgeScansByTheirRowsAndNotByTheirFirstKey(final long asked, final long found, final Verdict expected) {
        final Result own = run("cairn", 10_000, MS, MS, Work.MISSED, 60_000L, Work.ROWS_ASKED, asked, Work.ROWS_FOUND, found);
        final Result other = run("peer", 10_000, 7 * MS, MS, Work.MISSED, 0L, Work.ROWS_ASKED, asked, Work.ROWS_FOUND, asked);

        assertEquals(expected, compare("p50", own, other).verdict());
    }

    @Test
    void shouldSayAtTheTopThatTheWorkDiffered() {
        final Result missing = run("cairn", 10_000, MS, MS, Work.MISSED, 99_000L);
        final Document document = document(missing, run("peer", 10_000, 7 * MS, 7 * MS, Work.MISSED, 0L));

        assertEquals(List.of("get, open 10,000/s: cairn and peer did different work, so it gets no factor: 99.0 % against 0.0 % of the calls missed "
            + "their key"), Caveats.collect(document));
        assertTrue(TextReport.render(document).contains("cairn against peer: different work"));
        assertNoFactor(document);
        assertEquals("tie", SeriesComparison.readAll(document).get(0).metrics().get(0).toJson().get("verdict"));
        final String files = TextReport.compare(files(run("cairn", 10_000, 7 * MS, 7 * MS), missing));
        assertTrue(files.contains("warning: get, open 10,000/s, cairn: after and before did different work") && !files.contains(" ×"), files);
    }

    @Test
    void shouldNotJudgeARareCallThatOneRunNeverMade() {
        final Result made = run("peer", 10_000, MS, MS);
        final Result never = new Result("get", "open", 10_000L, 0, 0, Latency.of(new long[6], List.of()), null, Map.of());
        final List<Result> own = Collections.nCopies(3, run("cairn", 10_000, 7 * MS, 7 * MS));

        assertEquals(Verdict.TOO_FEW_CALLS, MetricComparison.of("p50", own, List.of(made, never, made), List.of(), 3).verdict());
    }

    @Test
    void shouldGiveTheQueueOfASaturatedStoreNoFactor() {
        final Result keeping = run("cairn", 10_000, MS, MS);
        final Result saturated = run("peer", 6_000, 1_000 * MS, 1_897 * MS);

        assertEquals("ahead of a saturated store", compare("p99", keeping, saturated).verdictText());
        assertEquals(Verdict.WORSE, compare("p99", saturated, keeping).verdict());
        assertEquals("saturated", compare("p99", saturated, keeping).verdictText());
        assertEquals("at least 1.67 × faster", compare(Summary.RATE, keeping, saturated).verdictText());
        assertNoFactor(document(keeping, saturated));
    }

    @Test
    void shouldJudgeTwoSaturatedStoresByTheirRatesAlone() {
        final Result own = run("cairn", 9_000, 500 * MS, 900 * MS);
        final Result other = run("peer", 3_000, 3_000 * MS, 7_000 * MS);

        assertEquals(Verdict.SATURATED, compare("p99", own, other).verdict());
        assertEquals("3.00 × faster", compare(Summary.RATE, own, other).verdictText());
    }

    @Test
    void shouldKeepTheFactorOfAStoreThatOnlyStalled() {
        final Result own = run("cairn", 10_000, MS, 10 * MS);

        assertEquals("200 × faster", compare("p99", own, run("peer", 10_000, MS, 2_000 * MS)).verdictText());
        assertEquals("30.0 × faster", compare("p99", own, run("peer", 9_700, MS, 300 * MS)).verdictText(), "the run ended during the stall");
        final Result writing = run("peer", 9_000, 400 * MS, 650 * MS, Result.SNAPSHOT_WRITTEN, 650 * MS);
        assertEquals("65.0 × faster", compare("max", own, writing).verdictText(), "the pause of a snapshot filled the series");
    }

    @Test
    void shouldTakeTheSaturationOfARareCallFromItsMix() {
        assertTrue(run("peer", 10_100, 300 * MS, 500 * MS, Result.MIX_ACHIEVED_SHARE, 0.95).isSaturated());
        assertFalse(run("peer", 9_500, 300 * MS, 500 * MS, Result.MIX_ACHIEVED_SHARE, 1.0).isSaturated());
    }

    private static Result paused(final String store, final long tailMs, final long betweenMs, final boolean isDecided) {
        final Map<String, Long> between = betweenMs == 0 ? Map.of() : Map.of("p99", betweenMs * MS);
        return PauseEffect.addTo(run(store, 10_000, MS, tailMs * MS), new PauseEffect(0.1, 0, 1, between, isDecided ? List.of("p99") : List.of()));
    }

    @ParameterizedTest
    @CsvSource({
        "10, 5, true, 2000, 0, false, at least 200 × faster", "10, 5, true, 2000, 0, true, at least 100 × faster",
        "2, 2, false, 40, 20, true, at least 10.0 × faster", "40, 20, true, 2, 2, false, at least 10.0 × slower",
        "1, 1, false, 80, 1, true, undecided", "1, 1, false, 80, 0, true, undecided", "10, 1, true, 30, 8, true, undecided"})
    void shouldDecideWhatThePausesCannotExplain(
        final long ownMs, final long ownBetweenMs, final boolean isOwnDecided, final long otherMs, final long otherBetweenMs,
        final boolean isOtherDecided, final String expected) {
        final Document document =
            document(paused("cairn", ownMs, ownBetweenMs, isOwnDecided), paused("peer", otherMs, otherBetweenMs, isOtherDecided));

        assertEquals(expected, SeriesComparison.readAll(document).get(0).metrics().get(0).verdictText());
    }

    @Test
    void shouldNotPutTheQueueOfASaturatedStoreDownToPauses() {
        final Result saturated = run("peer", 9_000, 500 * MS, 900 * MS);

        assertEquals("ahead of a saturated store", compare("p99", paused("cairn", 10, 1, true), saturated).verdictText());
    }

    @Test
    void shouldNotAssumeThatAnUnwatchedSideWasFreeOfPauses() {
        assertEquals(Verdict.UNDECIDED, compare("p99", paused("cairn", 10, 1, true), run("peer", 10_000, MS, 30 * MS)).verdict());
    }

    @Test
    void shouldCompareTheRateOfAYcsbMixOnce() {
        final List<Result> run = List.of("A read", "A update", "C read").stream().map(name -> new Result(name.substring(2), "closed", null, 1_000,
            1_000, run("", 1, MS, MS).latency(), null, Map.of(Result.VARIANT, "mix " + name.charAt(0)))).toList();
        final Document document = new Document("ycsb", null, null, Map.of(), Map.of(), run, List.of(), List.of(run), Map.of());

        assertEquals(List.of(4, 3, 4),
            new Differences(List.of(document, document), List.of("a", "b"), 10).pairs().stream().map(pair -> pair.metrics().size()).toList());
    }

    @Test
    void shouldCompareTheRateOfFilesOnlyForTheWholeMix() {
        final Result whole = run("cairn", 10_000, MS, MS);
        final Result part = run("cairn", 10_000, MS, MS, Result.SHARE_OF_MIX, 0.5);

        assertTrue(files(whole, whole).pairs().get(0).metrics().stream().anyMatch(metric -> Summary.RATE.equals(metric.metric())));
        assertEquals(List.of("p50", "p99", "p99.9"), files(whole, part).pairs().get(0).metrics().stream().map(MetricComparison::metric).toList());
    }
}

package io.cairn.bench.report;

import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Cairn's p99 is 8 ms and RocksDB's 12 ms, in each of three runs. */
final class PauseReportTest {
    private static final long MS = 1_000_000;
    private static final PauseEffect NONE = new PauseEffect(0, 0, 0.3, Map.of(), List.of());

    private static PauseEffect paused(final double share, final double limitCores, final double cores, final long betweenNs) {
        return new PauseEffect(share, limitCores, cores, Map.of("p50", 100_000L, "p99", betweenNs), List.of("p99"));
    }

    private static List<Result> runs(final String store, final long tailNs, final PauseEffect effect) {
        final Histogram histogram = new Histogram(Latency.DIGITS);
        histogram.recordValueWithCount(100_000, 95_000);
        histogram.recordValueWithCount(tailNs, 5_000);
        final Result result = new Result("put", "open", 10_000L, 10_000, 100_000, Latency.fromHistogram(histogram), null,
            Json.object(Result.VARIANT, store, Result.SHAPE, "one JVM"));
        return IntStream.range(0, 3).mapToObj(run -> PauseEffect.addTo(result, effect)).toList();
    }

    /** The document is read back from its JSON, as {@code report} does. */
    private static Document document(final PauseEffect ofCairn, final PauseEffect ofPeer) {
        final List<Result> cairn = runs("cairn", 8 * MS, ofCairn);
        final List<Result> peer = runs("rocksdb", 12 * MS, ofPeer);
        final SeriesComparison comparison = new SeriesComparison(cairn.get(0).series(), "cairn", "rocksdb", "group",
            List.of(MetricComparison.of("p50", cairn, peer, List.of(), 3), MetricComparison.of("p99", cairn, peer, List.of(), 3)));
        final Document document = new Document("run", null, null, Map.of(), Map.of(), List.of(Result.merge(cairn), Result.merge(peer)), List.of(),
            IntStream.range(0, 3).mapToObj(run -> List.of(cairn.get(run), peer.get(run))).toList(),
            Map.of(SeriesComparison.FIELD, List.of(comparison.toJson())));
        return Document.fromJson(Json.read(Json.write(document.toJson())));
    }

    private static Verdict tailVerdict(final Document document) {
        return SeriesComparison.readAll(document).get(0).metrics().get(1).verdict();
    }

    @Test
    void shouldGiveNoWinnerAndSayWhyBeforeTheFigures() {
        final Document document = document(paused(0.05, 0, 1, 2 * MS), paused(0.06, 0, 1.1, MS));

        final String text = TextReport.render(document);

        assertEquals(Verdict.UNDECIDED, tailVerdict(document));
        assertEquals(List.of("the process was paused for 5.0 % of cairn's time at 1.00 cores, 6.0 % of rocksdb's time at 1.10 cores: the pauses end "
            + "every 100 ms, probably because of a CPU quota on the host; lower the load, or use a machine without a quota"),
            Caveats.collect(document));
        assertTrue(text.indexOf("8.00 ms / 2.00 ms *") > 0 && text.indexOf("8.00 ms / 2.00 ms *") < text.indexOf("99.99%"), text);
        assertTrue(text.contains("the machine's pauses decide it: between them 2.00 ms against 1.00 ms"), text);
        assertTrue(TextReport.renderForTerminal(document).lines().allMatch(line -> line.length() <= NarrowText.WIDTH));
        final String page = HtmlReport.render(List.of(document), List.of(""));
        assertTrue(page.indexOf("12.0 ms / 1.00 ms *") > 0 && page.indexOf("12.0 ms / 1.00 ms *") < page.indexOf("<svg"));
    }

    @Test
    void shouldNotExcuseAStoreThatUsesUpItsLimitSooner() {
        final Document document = document(paused(0.2, 0.5, 0.48, MS), NONE);

        final String text = TextReport.render(document);

        assertTrue(text.contains("20.0 % of cairn's time at 0.48 cores, 0.0 % of rocksdb's time at 0.30 cores: the CPU limit of its control group, "
            + "0.50 cores, throttled it; raise or remove the limit; cairn's greater use of the processors counts against it"), text);
        assertTrue(text.matches("(?s).*rocksdb +0.0 % +0.30 .* 12.0 ms / 12.0 ms.*"), text);
    }

    @Test
    void shouldCompareTheCoresOfStoresOnlyUnderTheSameLoad() {
        final Result light = runs("rocksdb", MS, new PauseEffect(0.001, 0, 0.1, Map.of(), List.of())).get(0);
        final List<Result> results = List.of(new Result("put", "open", 500L, 500, 5_000, light.latency(), null, light.extraFields()),
            runs("cairn", MS, paused(0.05, 0, 1, MS)).get(0), runs("rocksdb", MS, new PauseEffect(0, 0, 1.5, Map.of(), List.of())).get(0));

        final String warning = PauseWarnings.of(results).get(0);

        assertTrue(warning.contains("at 1.00 cores, 0.0 % of rocksdb's time at 1.50 cores (at worst, in put, open 10,000/s): "), warning);
        assertFalse(warning.contains("counts against"), warning);
    }

    @Test
    void shouldSayNothingOfPausesThatCanDecideNoPercentile() {
        final PauseEffect rare = new PauseEffect(0.0004, 0, 1, Map.of("p99", 8 * MS), List.of());

        for (final Document document : List.of(document(rare, NONE), document(null, null))) {
            assertEquals(Verdict.BETTER, tailVerdict(document));
            assertFalse(TextReport.render(document).contains("pause"));
        }
    }

    @Test
    void shouldJudgeAPercentileThatIsTheStoresOwnDespitePauses() {
        final PauseEffect beside = new PauseEffect(0.05, 0, 1, Map.of("p99", 8 * MS), List.of());

        final Document document = document(beside, beside);

        assertEquals(Verdict.BETTER, tailVerdict(document));
        assertEquals(1, Caveats.collect(document).size());
    }

    @Test
    void shouldLetThePausesDecideOnlyIfTheyDidInMostRuns() {
        final Result paused = runs("cairn", 8 * MS, paused(0.05, 0, 1, MS)).get(0);
        final Result free = runs("cairn", 2 * MS, NONE).get(0);

        assertFalse(PauseEffect.ofRuns(List.of(paused, free)).decides("p99"));
        assertTrue(PauseEffect.ofRuns(List.of(paused, paused, free)).decides("p99"));
    }

    @Test
    void shouldNotCallAFileWorseForItsPauses() {
        final Differences differences =
            new Differences(List.of(document(NONE, NONE), document(paused(0.05, 0, 1, MS), NONE)), List.of("before", "after"), 10);

        assertEquals(Verdict.UNDECIDED, differences.pairs().get(0).metrics().get(1).verdict());
        assertTrue(TextReport.compare(differences).contains("warning: after: the process was paused for 5.0 %"));
    }
}

package io.cairn.bench.report;

import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What the first screen of a comparison says. The runs are made up. */
final class VerdictTest {
    /** One run in which 2 % of the calls take the given time, and the others 10 µs. */
    private static Result run(final String product, final long tailUs, final long calls) {
        final Histogram histogram = new Histogram(1, 1_000_000_000, Latency.DIGITS);
        histogram.recordValueWithCount(10_000, calls - calls / 50);
        histogram.recordValueWithCount(tailUs * 1_000, calls / 50);
        return new Result("put", "open", 100L, 100, calls, Latency.fromHistogram(histogram), null, Map.of(Result.VARIANT, product));
    }

    /** Returns the report of a workload, as it is read from its file. */
    private static Document report(final String metric, final long calls, final List<Integer> cairnUs, final List<Integer> peerUs) {
        final List<Result> cairn = cairnUs.stream().map(us -> run("cairn", us, calls)).toList();
        final List<Result> peer = peerUs.stream().map(us -> run("rocksdb", us, calls)).toList();
        final SeriesComparison comparison = new SeriesComparison(cairn.get(0).series(), "cairn", "rocksdb", "os",
            List.of(MetricComparison.of(metric, cairn, peer, List.of(), MetricComparison.TOLERANCE_IN_TURNS_PERCENT)));
        final Document document = new Document("run", null, null, Map.of("workload", "orders.workload", "mix", "put"), Map.of(),
            List.of(Result.merge(cairn), Result.merge(peer)), List.of(),
            IntStream.range(0, cairn.size()).mapToObj(i -> List.of(cairn.get(i), peer.get(i))).toList(),
            Map.of(SeriesComparison.FIELD, List.of(comparison.toJson())));
        return Document.fromJson(Json.read(Json.write(document.toJson())));
    }

    private static String page(final Document document) {
        return HtmlReport.render(List.of(document), List.of(""));
    }

    /** One slow run of Cairn gives both products the same p99 over all runs together, while their medians are far apart. */
    private static Document undecided() {
        return report("p99", 10_000, List.of(100, 100, 9_000), List.of(400, 400, 9_000));
    }

    @Test
    void shouldDrawTheCurvesThroughTheMediansOfTheHeadline() {
        final String page = page(undecided());
        final String data = page.substring(page.indexOf("application/json\">"));
        final List<?> curves = (List<?>) Json.read(data.substring(data.indexOf('>') + 1, data.indexOf("</script>")));

        assertTrue(page.contains("cairn 100 µs, rocksdb 400 µs"), page);
        for (int i = 0; i < 2; i++) {
            final List<?> p99 = ((List<?>) curves.get(i)).stream().map(point -> (List<?>) point).filter(point -> point.get(0).equals(99L))
                .findFirst().orElseThrow();
            assertEquals(Latency.rounded(i == 0 ? 100_000 : 400_000), p99.get(1));
            assertEquals(p99.get(1), ((List<?>) ((List<?>) curves.get(i)).get(((List<?>) curves.get(i)).size() - 1)).get(1));
        }
    }

    @Test
    void shouldSayWhomAnUndecidedDifferenceFavoursWithoutAFactor() {
        final String page = page(undecided());

        assertTrue(page.contains("the largest difference favours cairn, but is not proven") && page.contains(">p99: undecided<"), page);
        assertFalse(page.contains("×"), page);
        assertFalse(TextReport.render(undecided()).contains("×"));
    }

    @Test
    void shouldNameTheWorkloadAndTheWinnerOnTheFirstScreen() {
        final Document document = report("p99", 10_000, List.of(400, 400, 400), List.of(100, 100, 100));
        final String page = page(document);
        final List<String> lines = TextReport.render(document).lines().limit(5).toList();

        assertTrue(page.contains("<h1>Cairn run: orders.workload</h1>") && page.contains("<b>mix</b> put"), page);
        assertTrue(page.contains("rocksdb by up to 4.00 ×") && page.contains("p99: cairn is 4.00 × slower"), page);
        assertEquals("cairn-bench run: orders.workload", lines.get(0));
        assertTrue(lines.contains("rocksdb is ahead of cairn in 1 of 1 figures"), lines::toString);
    }

    @ParameterizedTest
    @CsvSource({"p99.9, 60, TOO_FEW_CALLS", "p99.9, 9999, TOO_FEW_CALLS", "p99.9, 10000, BETTER", "p99, 999, TOO_FEW_CALLS", "p99, 1000, BETTER"})
    void shouldJudgeAPercentileOnlyFromEnoughCalls(final String metric, final long calls, final Verdict expected) {
        final Document document = report(metric, calls, List.of(100, 100, 100), List.of(400, 400, 400));
        final MetricComparison read = SeriesComparison.readAll(document).get(0).metrics().get(0);
        final String released = Json.write(document.toJson()).replace("\"calls\"", "\"unknown\"");

        assertEquals(expected, read.verdict());
        assertEquals(expected, SeriesComparison.readAll(Document.fromJson(Json.read(released))).get(0).metrics().get(0).verdict());
        assertEquals(expected == Verdict.BETTER ? "win" : "tie", read.toJson().get("verdict"));
        assertEquals(expected != Verdict.BETTER, TextReport.render(document).contains("a run had " + Figures.count(calls) + " calls"));
        assertEquals(expected == Verdict.BETTER, page(document).contains("×"));
    }

    private static void assertInOrder(final String page, final String... parts) {
        final List<Integer> positions = Stream.of(parts).map(part -> page.indexOf(part, page.indexOf("<main>"))).toList();
        assertTrue(positions.get(0) >= 0 && positions.equals(positions.stream().sorted().toList()), positions::toString);
    }

    @Test
    void shouldShowTheChartBeforeTheComparedFigures() {
        assertInOrder(page(undecided()), "class=\"headline\"", "<svg class=\"chart\"", "class=\"compared\"");
    }

    @Test
    void shouldGiveOnlyTheDistanceToTheFloorInTheReportOfLatency() {
        final List<Result> puts = Stream.of(400, 400, 400).map(us -> run("cairn", us, 10_000).withExtraFields(Map.of())).toList();
        final List<Latency> disk = Stream.of(100, 100, 9_000).map(us -> run("disk", us, 10_000).latency()).toList();
        final Baseline baseline = Baseline.of(Baseline.GROUP_COMMIT, Latency.merge(disk).histogram(), "rate", 100L);

        assertInOrder(page(latency(puts, baseline.withRuns(disk))), "write and fsync; Cairn is at the floor", "<svg");
        assertFalse(page(latency(puts, baseline.withRuns(disk.subList(0, 2)))).contains("ahead"));
    }

    private static Document latency(final List<Result> runs, final Baseline baseline) {
        return new Document("latency", null, "group", Map.of(), Map.of(), List.of(Result.merge(runs)), List.of(baseline),
            runs.stream().map(List::of).toList(), Map.of());
    }

    @Test
    void shouldBeginTheReportOfTuneWithTheChangeAndItsChart() {
        final List<Result> results = List.of(run("a=1", 100, 1_000), run("a=2", 100, 1_000), run("b=1", 400, 1_000), run("b=2", 100, 1_000));
        final Map<String, Object> tried = Map.of("1", "", "2", "");
        final Map<String, Object> settings = Json.object("a", Map.of("before", "1", "value", "1", "tried", tried),
            "b", Map.of("before", "1", "value", "2", "tried", tried), "c", Map.of("before", "1", "value", "1", "tried", Map.of()));
        final Document document =
            new Document("tune", null, null, Map.of(), Map.of(), results, List.of(), List.of(results), Map.of("settings", settings));

        assertInOrder(page(document), "Faster with b=2<", "b: 2 is ahead of 1", "p99 100 µs, against p50 10.0 µs and p99 400 µs", "a stays 1",
            "<h3>b</h3>", "<h3>a</h3>");
        assertFalse(page(document).contains("c stays") || page(document).contains("class=\"big\""));
        assertTrue(TextReport.render(document).contains("\nFaster with b=2\n"));
    }

    @Test
    void shouldFitTheTextOfRunInItsWidthWithoutLosingAWord() {
        final String finding = "a long finding of 12.5 ms, so use --runs 5 or more ".repeat(9).strip();
        final String text = TextReport.renderForTerminal(undecided().withFinding(finding));

        assertEquals(List.of(), text.lines().filter(line -> line.length() > 120 || line.endsWith("12.5") || line.endsWith("--runs")).toList());
        assertTrue(text.replace("\n  ", " ").contains(finding), text);
        assertTrue(TextReport.render(undecided().withFinding(finding)).lines().anyMatch(finding::equals));
    }
}

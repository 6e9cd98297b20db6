package io.cairn.bench.report;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Checks that the tables and charts of the manual show the results in {@code bench/figures}. With {@code -Dfigures.from=DIR} it first loads new
 * results from that directory and rewrites the pages, which is the last step of {@code bench/figures/measure}.
 */
class PublishedFiguresTest {
    private static final Path ROOT = Path.of(System.getProperty("basedir", "."), "..", "..").toAbsolutePath().normalize();
    private static final Path RUNS = ROOT.resolve("bench/figures/runs.tsv");
    private static final List<Picture> CHARTS = List.of(
        new Picture("latency", FigureCharts::curvesOf, FigureCharts::percentiles), new Picture("rates", FigureCharts::totalsOf, FigureCharts::rates));
    private static final String README = "README.md";
    private static final String BENCHMARKS = "docs/benchmarks.md";
    private static final Pattern TABLE = Pattern.compile("(<!--table:([a-z-]+)-->\n).*?(<!--end-->)", Pattern.DOTALL);

    private static List<FigureTable> tables;
    private static MeasuredRuns runs;

    /** The chart of a benchmark, and the part of its results from which the chart is drawn. */
    private record Picture(String benchmark, UnaryOperator<Document> keptPart, BiFunction<Document, String, String> drawing) {
        Path data() {
            return ROOT.resolve("bench/figures/" + benchmark + ".json");
        }

        Path image() {
            return ROOT.resolve("docs/" + benchmark + ".svg");
        }

        String draw() throws IOException {
            return drawing.apply(document(data()), runs.sources.get(benchmark).commit());
        }
    }

    @BeforeAll
    static void readResults() throws IOException {
        tables = FigureTable.parse(Files.readAllLines(ROOT.resolve("bench/figures/tables.txt")));
        runs = MeasuredRuns.read(RUNS);
        if (System.getProperty("figures.from") != null) {
            update(Path.of(System.getProperty("figures.from")));
        }
    }

    private static void update(final Path directory) throws IOException {
        runs.load(directory);
        runs.write(RUNS, figure -> tables.stream().flatMap(table -> table.rows().stream()).anyMatch(row -> row.figure().match(figure).isPresent()));
        for (final Picture chart : CHARTS) {
            final Path results = directory.resolve(chart.benchmark + ".json");
            if (Files.exists(results)) {
                Files.writeString(chart.data(), Json.writeCompact(chart.keptPart.apply(document(results)).toJson()) + '\n');
            }
            Files.writeString(chart.image(), chart.draw());
        }
        for (final String page : List.of(README, BENCHMARKS)) {
            Files.writeString(ROOT.resolve(page), withTables(page));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {README, BENCHMARKS})
    void shouldShowTheMeasuredRunsInTheTables(final String page) throws IOException {
        final String text = Files.readString(ROOT.resolve(page));
        assertTrue(TABLE.matcher(text).find(), page + " has no generated table");
        assertEquals(withTables(page), text, "the tables are generated: run bench/figures/measure --pages");
    }

    @Test
    void shouldHaveThreeRunsBehindEveryCell() {
        tables.stream().flatMap(table -> table.rows().stream()).flatMap(row -> runs.find(row.figure()).stream())
            .forEach(figure -> runs.of(figure).forEach((product, values) -> assertTrue(values.size() >= 3, figure + " of " + product)));
    }

    @Test
    void shouldTakeAllFiguresFromTheCommitOfTheChart() {
        tables.forEach(table ->
            assertEquals(List.of(runs.sources.get("latency").commit()), table.commits(runs), "measure all benchmarks on one commit"));
    }

    @Test
    void shouldGiveNoVerdictOnAPercentileOfTooFewCalls() {
        final MeasuredRuns sample = new MeasuredRuns();
        for (final int run : List.of(1, 2, 3)) {
            sample.add("kv", "get", "p99", "cairn", run);
            sample.add("kv", "get", "p99", "a", 100 * run);
            sample.add("kv", "get", MeasuredRuns.CALLS, "a", 998 + run);
        }

        final String table = FigureTable.parse(List.of("t | gets | cairn=Cairn | a=A", "  get | kv | get | p99")).get(0).render(sample);

        assertTrue(table.endsWith(" | undecided, too few calls |\n"), table);
    }

    @Test
    void shouldGiveNoVerdictOnAPercentileThatThePausesDecide(@TempDir final Path directory) throws IOException {
        final List<Result> run = List.of(get("cairn", 1_000_000, List.of()), get("a", 9_000_000, List.of("p99")));
        Files.write(directory.resolve("kv.source"), List.of("commit", "run get"));
        Files.writeString(directory.resolve("kv.json"),
            Json.write(new Document("run", null, null, Map.of(), Map.of(), run, List.of(), List.of(run, run, run), Map.of()).toJson()));
        final MeasuredRuns measured = new MeasuredRuns();
        measured.load(directory);
        measured.write(directory.resolve("runs.tsv"), new MeasuredRuns.Figure("kv", "get", "p99")::equals);

        final String table = FigureTable.parse(List.of("t | gets | cairn=Cairn | a=A", "  get | kv | get | p99")).get(0)
            .render(MeasuredRuns.read(directory.resolve("runs.tsv")));

        assertTrue(table.contains("| 1.00 ms (1.00–1.00) | 9.00 ms (9.00–9.00), 500 µs between pauses | "
            + "undecided, the machine's pauses decide it |"), table);
    }

    @Test
    void shouldNameTheBestPeerAmongTheProductsOfEachBriefRow() {
        final MeasuredRuns sample = new MeasuredRuns();
        Map.of("cairn", 400, "aeron-cluster", 100, "jraft", 200, "cairn-processes", 50, "aeron-processes", 150).forEach((product, rate) ->
            List.of(rate - 1, rate, rate + 1).forEach(value -> sample.add("cluster", "put", Summary.RATE, product, value)));
        final String head = "t | | cairn.*=Cairn | aeron-.*=Aeron | jraft=JRaft";

        final String table = FigureTable.parse(List.of(head, "  one JVM | cluster | put | achievedRate | (?!.*-processes).*",
            "  processes | cluster | put | achievedRate | .*-processes")).get(0).renderBrief(sample);

        assertEquals(List.of("| | Cairn | best peer | result |", "|---|---|---|---|", "| one JVM | 400 | JRaft: 200 | win, 2.00 × |",
            "| processes | 50.0 | Aeron: 150 | **loss**, 3.00 × |"), table.lines().toList());
        assertThrows(IllegalArgumentException.class,
            () -> FigureTable.parse(List.of(head, "  ambiguous | cluster | put | achievedRate")).get(0).renderBrief(sample));
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', value = {"calls; 10000; 100; tie", "missed; 9900; 900; different work", "saturated; 1; 50; saturated"})
    void shouldRefuseABriefRowThatIsNeitherAWinNorALoss(final String field, final long count, final long peerNs, final String verdict) {
        final MeasuredRuns sample = new MeasuredRuns();
        for (int run = 0; run < 3; run++) {
            Map.of("cairn", 100L, "a", peerNs).forEach((product, ns) -> {
                sample.add("kv", "get", "p50", product, ns);
                sample.add("kv", "get", MeasuredRuns.CALLS, product, 10_000);
            });
            sample.add("kv", "get", field, "a", count);
        }
        final FigureTable table = FigureTable.parse(List.of("t | | cairn=Cairn | a=A", "  get | kv | get | p50")).get(0);

        final String message = assertThrows(IllegalArgumentException.class, () -> table.renderBrief(sample)).getMessage();

        assertTrue(message.contains("neither a win nor a loss (" + verdict + ')'), message);
    }

    private static Result get(final String product, final long ns, final List<String> decided) {
        final Latency latency = Latency.of(new long[] {ns, ns, ns, ns, ns, ns}, List.of());
        return PauseEffect.addTo(new Result("get", "", null, 1, 10_000, latency, null, Map.of(Result.VARIANT, product)),
            new PauseEffect(0.1, 0, 1, Map.of("p99", 500_000L), decided));
    }

    @Test
    void shouldDrawTheChartsFromTheMeasuredRuns() throws IOException {
        for (final Picture chart : CHARTS) {
            assertEquals(chart.draw(), Files.readString(chart.image()), "the charts are generated: run bench/figures/measure --pages");
        }
    }

    @Test
    void shouldShowThePlainGroupCommitAndTheBackgroundWorkBesideATail() {
        final MeasuredRuns sample = new MeasuredRuns();
        Map.of("cairn", List.of(4e6, 5e6), "a", List.of(1e6, 2e6), MeasuredRuns.GROUP_COMMIT, List.of(1e6, 9e6))
            .forEach((product, values) -> values.forEach(value -> sample.add("tail", "all, open 500/s", "p99", product, value)));
        List.of(2, 3).forEach(times -> sample.add("tail", "all, open 500/s", MeasuredRuns.BACKGROUND, "cairn", times));

        final String table = FigureTable.parse(List.of("t | tail | cairn=Cairn | a=A", "  at * | tail | all, open */s | p99",
            "  snapshots | tail | all, open */s | background")).get(0).render(sample);

        assertTrue(table.endsWith("| at 500 | 4.50 ms (4.00–5.00) | 1.50 ms (1.00–2.00) | undecided, median **behind**; "
            + "plain group commit 5.00 ms (1.00–9.00) |\n| snapshots | 2–3 | | |\n"), table);
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', value = {
        "achievedRate; 200 210 220; 100 105 110; 50 60 70; win, 2.00 ×",
        "p99; 200 210 220; 100 105 110; 500 600 700; **loss**, 2.00 ×",
        "achievedRate; 200 210 220; 100 105 110; 50 60 205; undecided, median ahead",
        "p99; 100 210 220; 100 105 110; 500 600 700; undecided, median **behind**",
        "p99; 102 102 102; 100 100 100; 500 600 700; tie",
        "sizeBytes; 200; 100; 300; **behind** in one run"})
    void shouldJudgeCairnAgainstEveryPeer(final String metric, final String cairn, final String first, final String second, final String verdict) {
        final MeasuredRuns sample = new MeasuredRuns();
        Map.of("cairn", cairn, "a", first, "b", second).forEach((product, values) ->
            Arrays.stream(values.split(" ")).forEach(value -> sample.add("kv", "get", metric, product, Double.valueOf(value))));

        final String table = FigureTable.parse(List.of("t | gets | cairn=Cairn | a=A | b=B", "  get | kv | get | " + metric)).get(0).render(sample);

        assertTrue(table.endsWith(" | " + verdict + " |\n"), table);
    }

    private static String withTables(final String page) throws IOException {
        return TABLE.matcher(Files.readString(ROOT.resolve(page))).replaceAll(match -> {
            final FigureTable table = tables.stream().filter(one -> one.name().equals(match.group(2))).findFirst()
                .orElseThrow(() -> new AssertionError("tables.txt does not define the table " + match.group(2) + " of " + page));
            final String rendered = README.equals(page) ? table.renderBrief(runs) : table.render(runs);
            return Matcher.quoteReplacement(match.group(1) + '\n' + rendered + '\n' + match.group(3));
        });
    }

    private static Document document(final Path file) throws IOException {
        return Document.fromJson(Json.read(Files.readString(file)));
    }
}

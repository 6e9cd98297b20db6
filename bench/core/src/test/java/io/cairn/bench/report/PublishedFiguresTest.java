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
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Checks that the tables and the chart of the manual show the results in {@code bench/figures}. With {@code -Dfigures.from=DIR} it first loads new
 * results from that directory and rewrites the pages, which is the last step of {@code bench/figures/measure}.
 */
class PublishedFiguresTest {
    private static final Path ROOT = Path.of(System.getProperty("basedir", "."), "..", "..").toAbsolutePath().normalize();
    private static final Path RUNS = ROOT.resolve("bench/figures/runs.tsv");
    private static final Path CURVES = ROOT.resolve("bench/figures/latency.json");
    private static final Path CHART = ROOT.resolve("docs/latency.svg");
    private static final String README = "README.md";
    private static final String BENCHMARKS = "docs/benchmarks.md";
    private static final Pattern TABLE = Pattern.compile("(<!--table:([a-z-]+)-->\n).*?(<!--end-->)", Pattern.DOTALL);
    private static final String STYLE = """
        <style>text{font-family:system-ui,Helvetica,Arial,sans-serif}.grid{stroke:#dfe4ea}.grid.minor{stroke:#eef1f4}
        .tick,.axis{fill:#5b6877;font-size:12px}.curve{fill:none;stroke:currentColor;stroke-width:2.4;stroke-linejoin:round}
        .curve.floor{stroke-width:1.6;stroke-dasharray:6 5}.end{fill:currentColor}.name{fill:currentColor;font-size:12.5px}.off{display:none}
        .leader{fill:none;stroke:currentColor;opacity:.55;stroke-dasharray:1 3}
        .c0{color:#1f6feb}.c1{color:#0b8f6a}.c2{color:#d0501b}.c3{color:#8a3ffc}.floor{color:#6b7682}</style>
        <rect width="100%" height="100%" fill="#fff"/>
        """;

    private static List<FigureTable> tables;
    private static MeasuredRuns runs;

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
        if (Files.exists(directory.resolve("latency.json"))) {
            writeCurves(document(directory.resolve("latency.json")));
        }
        Files.writeString(CHART, chart());
        for (final String page : List.of(README, BENCHMARKS)) {
            Files.writeString(ROOT.resolve(page), withTables(page));
        }
    }

    /** The chart has only puts at a fixed rate, and so only the baseline at that rate. */
    private static void writeCurves(final Document all) throws IOException {
        final List<Baseline> baselines = all.baselines().stream().filter(floor -> Baseline.GROUP_COMMIT.equals(floor.name())).toList();
        final Document curves =
            new Document(all.command(), all.profile(), all.durability(), Map.of(), all.machine(), all.results(), baselines, all.runs(), Map.of());
        Files.writeString(CURVES, Json.writeCompact(curves.toJson()) + '\n');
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

        final String table = FigureTable.parse(List.of("t | gets | cairn=Cairn | a=A", "  get | kv | get | p99")).get(0).render(sample, false);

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
            .render(MeasuredRuns.read(directory.resolve("runs.tsv")), false);

        assertTrue(table.contains("| 1.00 ms | 9.00 ms, 500 µs between pauses | undecided, the machine's pauses decide it |"), table);
    }

    private static Result get(final String product, final long ns, final List<String> decided) {
        final Latency latency = Latency.of(new long[] {ns, ns, ns, ns, ns, ns}, List.of());
        return PauseEffect.addTo(new Result("get", "", null, 1, 10_000, latency, null, Map.of(Result.VARIANT, product)),
            new PauseEffect(0.1, 0, 1, Map.of("p99", 500_000L), decided));
    }

    @Test
    void shouldDrawTheChartFromTheMeasuredRun() throws IOException {
        assertEquals(chart(), Files.readString(CHART), "the chart is generated: run bench/figures/measure --pages");
    }

    @Test
    void shouldShowThePlainGroupCommitAndTheBackgroundWorkBesideATail() {
        final MeasuredRuns sample = new MeasuredRuns();
        Map.of("cairn", List.of(4e6, 5e6), "a", List.of(1e6, 2e6), MeasuredRuns.GROUP_COMMIT, List.of(1e6, 9e6))
            .forEach((product, values) -> values.forEach(value -> sample.add("tail", "all, open 500/s", "p99", product, value)));
        List.of(2, 3).forEach(times -> sample.add("tail", "all, open 500/s", MeasuredRuns.BACKGROUND, "cairn", times));

        final String table = FigureTable.parse(List.of("t | tail | cairn=Cairn | a=A", "  at * | tail | all, open */s | p99",
            "  snapshots | tail | all, open */s | background")).get(0).render(sample, false);

        assertTrue(table.endsWith("| at 500 | 4.50 ms | 1.50 ms | undecided, median **behind**; plain group commit 5.00 ms (1.00–9.00) |\n"
            + "| snapshots | 2–3 | | |\n"), table);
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

        final String table = FigureTable.parse(List.of("t | gets | cairn=Cairn | a=A | b=B", "  get | kv | get | " + metric)).get(0)
            .render(sample, false);

        assertTrue(table.endsWith(" | " + verdict + " |\n"), table);
    }

    private static String withTables(final String page) throws IOException {
        return TABLE.matcher(Files.readString(ROOT.resolve(page))).replaceAll(match -> {
            final FigureTable table = tables.stream().filter(one -> one.name().equals(match.group(2))).findFirst()
                .orElseThrow(() -> new AssertionError("tables.txt does not define the table " + match.group(2) + " of " + page));
            return Matcher.quoteReplacement(match.group(1) + '\n' + table.render(runs, BENCHMARKS.equals(page)) + '\n' + match.group(3));
        });
    }

    private static Document document(final Path file) throws IOException {
        return Document.fromJson(Json.read(Files.readString(file)));
    }

    /** Every curve is the median of its runs, as in the reports. */
    private static String chart() throws IOException {
        final Document document = document(CURVES);
        final List<PercentileChart.Series> curves = new ArrayList<>();
        for (final Result result : document.results()) {
            final long calls = MetricComparison.fewestCalls(document.runsOf(result).stream());
            curves.add(new PercentileChart.Series(result.label(), "c" + curves.size(), document.medianLatency(result), calls));
        }
        for (final Baseline floor : document.baselines()) {
            curves.add(new PercentileChart.Series(floor.label(), "floor", floor.medianLatency(), floor.fewestSamples()));
        }
        return new PercentileChart(curves).draw().replaceFirst("<svg ", "<svg xmlns=\"http://www.w3.org/2000/svg\" ")
            .replaceFirst("\\R", '\n' + STYLE).replace("</svg>", "<text class=\"tick\" text-anchor=\"end\" x=\"990\" y=\"494\">measured on "
            + runs.sources.get("latency").commit() + "</text>\n</svg>");
    }
}

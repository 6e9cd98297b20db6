package io.cairn.bench.report;

import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The baselines in the charts of latency by percentile. The runs are made up. */
final class BaselineCurvesTest {
    private static final int CALLS = 1_000;
    /** One slow run dominates the tail of all runs together, and leaves the median alone. */
    private static final List<Latency> RUNS = LongStream.of(100, 900, 110).mapToObj(ns -> {
        final Histogram histogram = new Histogram(Latency.DIGITS);
        histogram.recordValueWithCount(ns, CALLS);
        return Latency.fromHistogram(histogram);
    }).toList();

    private static Baseline baseline(final String name, final Object... fields) {
        return Baseline.of(name, Latency.merge(RUNS).histogram(), fields);
    }

    private static String page(final String operation, final String durability, final List<Baseline> baselines) {
        final List<List<Result>> runs = RUNS.stream().map(run -> List.of(new Result(operation, "open", 500L, 500, CALLS, run, null, Map.of()),
            new Result(operation, "closed", null, 500, CALLS, run, null, Map.of()))).toList();
        return render(runs, durability, baselines);
    }

    private static String render(final List<List<Result>> runs, final String durability, final List<Baseline> baselines) {
        final Document document = new Document("latency", null, durability, Map.of(), Map.of(), runs.get(0), baselines, runs, Map.of());
        return HtmlReport.render(List.of(Document.fromJson(Json.read(Json.write(document.toJson())))), List.of(""));
    }

    private static List<String> matches(final String regex, final String page) {
        return Pattern.compile(regex).matcher(page).results().map(match -> match.group(1)).toList();
    }

    @Test
    void shouldDrawTheSameCurveForABaselineAndASeriesWithTheSameRuns() {
        final String page = page("put", "group", List.of(baseline(Baseline.GROUP_COMMIT, "rate", 500L).withRuns(RUNS)));

        final List<String> paths = matches("<path class=\"curve [^\"]*\" d=\"([^\"]*)\"", page);
        assertEquals(3, paths.size());
        assertEquals(paths.get(0), paths.get(2));
    }

    @Test
    void shouldSaySoIfAnOlderFileHasNoRunsOfABaseline() {
        assertTrue(page("put", "group", List.of(baseline(Baseline.FSYNC))).contains("fsync, all runs together<output>"));
    }

    @ParameterizedTest
    @CsvSource({"put, group, groupCommit groupCommitClosed", "put, os, ringRoundTrip jitterUnderLoad", "get, group, jitterUnderLoad jitter"})
    void shouldDrawTheTwoNearestBaselines(final String operation, final String durability, final String expected) {
        assertEquals(expected, drawnBaselines(page(operation, durability, allBaselines())));
    }

    /** The baselines are those of the chart of puts, followed by those of the chart of gets. */
    @ParameterizedTest
    @CsvSource({
        "through a snapshot, group, groupCommit force jitterUnderLoad jitter",
        "through a snapshot, os, jitterUnderLoad jitter jitterUnderLoad jitter",
        "rocksdb, group, groupCommit"})
    void shouldOmitBaselinesOnlyIfTheChartHasAnotherProduct(final String variant, final String durability, final String expected) {
        final List<List<Result>> runs = RUNS.stream().map(run -> List.of(new Result("put", "open", 500L, 500, CALLS, run, null, Map.of()),
            new Result("get", "open", 500L, 500, CALLS, run, null, Map.of()),
            new Result("put", "open", 500L, 500, CALLS, run, null, Map.of(Result.VARIANT, variant)))).toList();

        assertEquals(expected, drawnBaselines(render(runs, durability, allBaselines())));
    }

    private static List<Baseline> allBaselines() {
        return Stream.of(baseline(Baseline.RING_ROUND_TRIP),
            baseline(Baseline.FSYNC), baseline(Baseline.GROUP_COMMIT, "rate", 500L), baseline(Baseline.GROUP_COMMIT + "Closed"),
            baseline(Baseline.JITTER), baseline(Baseline.JITTER_UNDER_LOAD)).map(one -> one.withRuns(RUNS)).toList();
    }

    private static String drawnBaselines(final String page) {
        return String.join(" ", matches("class=\"curve s\\d floor f-(\\w+)", page));
    }
}

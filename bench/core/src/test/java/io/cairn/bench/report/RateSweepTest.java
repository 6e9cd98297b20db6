package io.cairn.bench.report;

import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Each run lasts one second, and the bound is 1 ms. */
final class RateSweepTest {
    private static final long FAST_NS = 200_000;
    private static final long SLOW_NS = 8_000_000;

    private static Result at(final String store, final long rate, final long achieved, final long ns) {
        final Histogram histogram = new Histogram(Latency.DIGITS);
        histogram.recordValueWithCount(ns, achieved);
        return new Result("put", "open", rate, achieved, achieved, Latency.fromHistogram(histogram), null,
            Json.object(Result.VARIANT, store, Result.SHAPE, "one JVM", Result.OFFERED_RATE, rate, "durability", "group"));
    }

    private static Result at(final long rate, final long ns) {
        return at("cairn", rate, rate, ns);
    }

    private static Result paused(final Result result, final double limitCores, final double cores, final long betweenNs) {
        return PauseEffect.addTo(result, new PauseEffect(0.05, limitCores, cores, Map.of("p99", betweenNs), List.of("p99")));
    }

    /** The document is read back from its JSON, as {@code report} does. */
    private static Document document(final Result... results) {
        final List<Result> run = List.of(results);
        return Document.fromJson(Json.read(Json.write(new Document("run", null, null, Map.of(), Map.of(), run, List.of(), List.of(run, run, run),
            Map.of(RateSweep.BOUND, 1_000_000L)).toJson())));
    }

    private static String headline(final Result... results) {
        return new RateSweep(document(results)).headline("").replaceAll("\\s+", " ").replace("Highest rate with p99 within 1 ms: ", "").strip();
    }

    @Test
    void shouldCountOnlyRatesThatWereReachedWithEnoughCalls() {
        assertEquals("cairn 5,000/s", headline(at(5_000, FAST_NS), at("cairn", 10_000, 9_000, FAST_NS)));
        assertEquals("cairn unknown too few calls for a p99 at 999/s; lengthen --duration", headline(at(999, FAST_NS), at(5_000, SLOW_NS)));
        assertEquals("cairn none", headline(at(1_000, SLOW_NS), at(5_000, SLOW_NS)));
    }

    @Test
    void shouldSayThatTheBoundFailsAtALowerRateAndHoldsAtTheHighest() {
        assertEquals("cairn 5,000/s it holds at the highest rate tried, so its limit may be higher it fails at the lower 1,000/s",
            headline(at(1_000, SLOW_NS), at(5_000, FAST_NS)));
    }

    @Test
    void shouldNamePausesWithoutCountingTheRate() {
        assertEquals("cairn 1,000/s at 5,000/s it fails only because of the machine's pauses",
            headline(at(1_000, FAST_NS), paused(at(5_000, SLOW_NS), 0, 1, FAST_NS)));
        assertEquals("cairn 1,000/s", headline(at(1_000, FAST_NS), paused(at(5_000, SLOW_NS), 0, 1, 2_000_000)));
    }

    @Test
    void shouldNotExcuseAStoreThatUsesUpAQuota() {
        final String blamed = "cairn none at 5,000/s it probably uses up the CPU quota, which counts against it";
        final Result frugal = PauseEffect.addTo(at("rocksdb", 5_000, 5_000, SLOW_NS), new PauseEffect(0, 0, 0.3, Map.of(), List.of()));

        assertEquals(blamed, headline(paused(at(5_000, SLOW_NS), 0.5, 0.5, FAST_NS)));
        assertEquals(blamed + " rocksdb none", headline(paused(at(5_000, SLOW_NS), 0, 1, FAST_NS), frugal));
    }

    @Test
    void shouldPutTheHeadlineFirstAndMarkTheCharts() {
        final Document document = document(at(1_000, FAST_NS), paused(at(5_000, SLOW_NS), 0, 1, FAST_NS), at("cairn", 20_000, 10_000, SLOW_NS));

        final String text = TextReport.renderForTerminal(document);
        final String page = HtmlReport.render(List.of(document), List.of(""));

        assertTrue(text.indexOf("Highest rate") > 0 && text.indexOf("Highest rate") < text.indexOf("warning"), text);
        assertTrue(text.lines().allMatch(line -> line.length() <= NarrowText.WIDTH), text);
        assertTrue(page.indexOf("Highest rate") > 0 && page.indexOf("Highest rate") < page.indexOf("Do not rely"));
        assertEquals(List.of(3, 2, 1),
            Stream.of("missed", "ring", "between").map(mark -> page.split("class=\"" + mark + " c0", -1).length - 1).toList());
        assertEquals(1_000L, Json.objects(document.extraFields().get(RateSweep.FIELD)).findFirst().orElseThrow().get("rate"));
        assertEquals(3, Summary.summarize(document.runs()).size());
        assertTrue(TextReport.compare(new Differences(List.of(document, document), List.of("a", "b"), 10)).contains("b: Highest rate"));
    }

    @Test
    void shouldKeepTheUnpacedWritersOfEachRateApart() {
        final List<Result> writers = Stream.of(1_000L, 2_000L)
            .map(offered -> new Result("put", "open", null, 1, 1, null, null, Map.of(Result.OFFERED_RATE, offered))).toList();

        assertEquals("put, open beside 2,000/s", writers.get(1).series());
        assertFalse(writers.get(0).isSameSeries(writers.get(1)));
    }

    @Test
    void shouldSetAMixBesideTheGroupCommitAtItsRateOfWrites() {
        final List<Baseline> baselines = Stream.of(1_000L, 5_000L)
            .map(rate -> Baseline.of(Baseline.GROUP_COMMIT, new Histogram(Latency.DIGITS), "rate", rate).withRateInName()).toList();
        final Result mix = at(5_000, FAST_NS).withExtraFields(Map.of(Result.WRITE_RATE, 1_000L));

        assertEquals("plain group commit, 1,000/s", Baseline.groupCommit(baselines, mix, "group").orElseThrow().label());
    }
}

package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The end of the report of {@code latency}: how fast puts and gets were, how far that is from the machine's own, and whether to trust it. */
final class LatencyConclusion {
    private static final List<String> PERCENTILES = List.of("p50", "p99");
    private static final List<String> JUDGED_PERCENTILES = List.of("p50", "p99", "p99.9");
    /** A percentile is rough if its slowest run took more than this many times as long as its fastest. */
    private static final double ROUGH_FACTOR = 1.5;
    /** With fewer calls, under ten lie above the 99th percentile. */
    private static final int CALLS_MIN = 1_000;

    private final Document document;
    private final List<Result> series;

    LatencyConclusion(final Document document) {
        this.document = document;
        series = document.results().stream().filter(result -> result.latency() != null).toList();
    }

    /** Returns the cells of a heading, and of one row for each series. */
    List<List<String>> rows() {
        final int runs = document.runs().size();
        final List<List<String>> rows = new ArrayList<>();
        rows.add(List.of(runs < 2 ? "summary" : "summary, medians of " + runs + " runs", "p50", "p99", "against this machine without Cairn"));
        for (final Result one : series) {
            rows.add(List.of("  " + one.label(), Figures.nanos(spread(one, "p50").median()), Figures.nanos(spread(one, "p99").median()),
                one.isRead() ? "no baseline" : baselineOf(one).map(baseline -> compare(one, baseline)).orElse("not measured")));
        }
        return rows;
    }

    /** Judges each series of writes against its baseline, as against a peer. A baseline with fewer calls in flight is no opponent. */
    List<SeriesComparison> comparisons() {
        return series.stream().filter(one -> !one.isRead() && !hasSeveralInFlight(one))
            .flatMap(one -> baselineOf(one).map(baseline -> judge(one, baseline)).stream()).toList();
    }

    private SeriesComparison judge(final Result one, final Baseline baseline) {
        final long calls = Math.min(MetricComparison.fewestCalls(document.runsOf(one).stream()), baseline.fewestSamples());
        final List<Latency> runs = baseline.runs().isEmpty() ? List.of(baseline.latency()) : baseline.runs();
        final List<MetricComparison> metrics = JUDGED_PERCENTILES.stream().map(key -> MetricComparison.ofBaseline(
            key, document.runsOf(one), Spread.summarize(runs.stream().mapToDouble(run -> run.percentile(key))), calls)).toList();
        return new SeriesComparison(one.label(), "cairn", baseline.isGroupCommit() ? "plain group commit" : baseline.label(), null, metrics);
    }

    private static boolean hasSeveralInFlight(final Result one) {
        return one.extraFields().get("inFlight") instanceof final Number inFlight && inFlight.longValue() > 1;
    }

    String trust() {
        final List<String> doubts = new ArrayList<>(Caveats.collect(document));
        if (document.runs().size() < Caveats.RUNS_MIN) {
            doubts.add(Caveats.FEW_RUNS);
        }
        if (series.stream().anyMatch(one -> MetricComparison.fewestCalls(document.runsOf(one).stream()) < CALLS_MIN)) {
            doubts.add("a run had too few calls for a p99; raise --duration");
        }
        if (!doubts.isEmpty()) {
            return "Do not rely on these figures:\n  " + String.join("\n  ", doubts);
        }
        final List<String> rough = series.stream()
            .flatMap(one -> PERCENTILES.stream().filter(key -> isRough(spread(one, key))).map(key -> key + " of " + one.label())).toList();
        return rough.isEmpty() ? "You can rely on these figures: there was no warning, and the runs agree within " + ROUGH_FACTOR + " ×." :
            "There was no warning, but these figures are rough, because their runs differ by over " + ROUGH_FACTOR + " ×:\n  "
                + String.join("; ", rough);
    }

    private static boolean isRough(final Spread spread) {
        return spread.max() > ROUGH_FACTOR * spread.min();
    }

    private Spread spread(final Result one, final String key) {
        return Spread.summarize(document.runsOf(one), key);
    }

    /**
     * A put that waits for the disk is compared with the disk alone, and any other put with a message between two threads and back. A get usually
     * involves neither, because it runs on its caller's thread.
     */
    private Optional<Baseline> baselineOf(final Result one) {
        final String ring = one.rate() == null ? Baseline.RING_ROUND_TRIP : Baseline.RING_AT_RATE;
        final String name = one.waitsForFsync(document.durability()) ? Baseline.FSYNC : ring;
        return Baseline.groupCommit(document.baselines(), one, document.durability())
            .or(() -> document.baselines().stream().filter(baseline -> baseline.name().equals(name)).findFirst())
            .filter(baseline -> median(baseline, "p50") > 0);
    }

    private String compare(final Result one, final Baseline baseline) {
        final List<String> factors = PERCENTILES.stream().map(key -> Figures.ratio(spread(one, key).median() / median(baseline, key))).toList();
        final List<String> times = PERCENTILES.stream().map(key -> Figures.nanos(median(baseline, key))).toList();
        return String.join(" and ", factors) + " the " + baseline.label() + " (" + String.join(" and ", times)
            + (hasSeveralInFlight(one) ? ", with only 1 in flight)" : ")");
    }

    private static double median(final Baseline baseline, final String key) {
        return baseline.medianLatency().percentile(key);
    }
}

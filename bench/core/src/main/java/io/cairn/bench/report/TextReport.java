package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.DoubleFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Renders benchmark results as text: the environment, the measured series, the baselines and the findings. */
public final class TextReport {
    /** The headings of {@link #cells}. */
    static final List<String> HEADINGS = List.of("50%", "90%", "99%", "99.9%", "99.99%", "max", "ops/s", "count", "B/op");

    private static final int SPIKES_MAX = 10;
    private static final int FACTS_WIDTH = 130;

    private final StringBuilder out = new StringBuilder(4096);
    /** True if the report must fit in the width of {@link NarrowText}. */
    private final boolean isNarrow;

    private TextReport(final boolean isNarrow) {
        this.isNarrow = isNarrow;
    }

    /** Renders one document with each row on one line, however long, because scripts match those. Every line ends with a line feed. */
    public static String render(final Document document) {
        if (LatencyConclusion.appliesTo(document)) {
            return LatencyScreen.render(document) + '\n' + new TextReport(false).renderSingle(new LatencyConclusion(document).withPeer());
        }
        return new TextReport(false).renderSingle(document);
    }

    /** Like {@link #render}, but fits the report of {@code run}, whose names are long, into 120 columns. */
    public static String renderForTerminal(final Document document) {
        return "run".equals(document.command()) ? new TextReport(true).renderRun(document) : render(document);
    }

    /**
     * Renders a comparison against the first document: the settings that differ, each series in all documents, and the ratios. Every line ends with a
     * line feed.
     */
    public static String compare(final Differences differences) {
        return new TextReport(false).renderComparison(differences);
    }

    private String renderRun(final Document document) {
        head(document);
        out.append(NarrowText.percentiles(document));
        pauses(document, false);
        allocations(document);
        out.append(document.runs().size() < 2 ? "" : NarrowText.spreads(document));
        spikes(Timeline.readAll(document));
        paragraph(ComparisonTable.narrowLines(SeriesComparison.readAll(document)));
        paragraph(Caveats.otherFindings(document));
        return NarrowText.wrap(out.toString());
    }

    private void head(final Document document) {
        appendTitle(document);
        final RateSweep sweep = new RateSweep(document);
        out.append(sweep.headline(""));
        // The answer of latency stands above, and has each doubt in its row.
        warnings(LatencyConclusion.appliesTo(document) ? List.of() : Caveats.collect(document));
        if (!sweep.lines().isEmpty()) {
            columns(sweep.rows());
            out.append("Medians of the runs. 99% between: the p99 between pauses. –: too few calls.\n\n");
        }
        headlines(SeriesComparison.readAll(document));
        if (TuneConclusion.appliesTo(document)) {
            out.append(new TuneConclusion(document).headline()).append("\n\n");
        }
        document.texts(Document.NOTES).forEach(note -> out.append("note: ").append(note).append("\n\n"));
        pauses(document, true);
    }

    /** The table is on the first screen if it fits there, and otherwise follows the percentiles. */
    private void pauses(final Document document, final boolean isFirstScreen) {
        final PauseReport pauses = new PauseReport(document);
        if (!pauses.isEmpty() && pauses.fitsFirstScreen() == isFirstScreen) {
            out.append(isFirstScreen ? "" : "\n");
            final List<List<String>> rows = new ArrayList<>(pauses.rows());
            for (int i = 1; i < rows.size(); i++) {
                rows.set(i, Columns.row("  " + rows.get(i).get(0), rows.get(i).subList(1, rows.get(i).size())));
            }
            columns(rows);
            out.append(PauseReport.LEGEND).append(isFirstScreen ? "\n\n" : "\n");
        }
    }

    private String renderSingle(final Document document) {
        head(document);
        final List<List<String>> rows = new ArrayList<>();
        if (document.results().stream().allMatch(Result::isMicrobenchmark)) {
            rows.add(List.of("", "each", "±", "99%", "per second", "B/op"));
            document.results().forEach(result -> rows.add(scoreRow(result)));
        } else {
            rows.add(Columns.row(document.aggregation(), HEADINGS));
            document.results().forEach(result -> rows.add(Columns.row(result.label(), cells(result))));
        }
        if (!document.baselines().isEmpty()) {
            rows.add(List.of("baselines of the machine, in this run"));
            rows.addAll(baselineRows("", document));
        }
        lines(Columns.ofFigures(rows));
        pauses(document, false);
        allocations(document);
        spread(document);
        spikes(Timeline.readAll(document));
        paragraph(ComparisonTable.lines(SeriesComparison.readAll(document)));
        paragraph(findings(document));
        return out.toString();
    }

    /** Returns what is listed below the figures. For latency, that includes the caveats, because they do not stand above them. */
    static List<String> findings(final Document document) {
        final List<String> caveats = LatencyConclusion.appliesTo(document) ? Caveats.collect(document) : List.of();
        return Stream.concat(Caveats.otherFindings(document).stream(),
            caveats.stream().filter(caveat -> !caveat.startsWith(MachineFacts.BUSY_WARNING_PREFIX))).toList();
    }

    private static List<List<String>> baselineRows(final String prefix, final Document document) {
        return document.baselines().stream().map(one -> Columns.row("  " + prefix + one.label(), HtmlReport.cells(one.latency()))).toList();
    }

    private void lines(final List<String> lines) {
        lines.forEach(line -> out.append(line).append('\n'));
    }

    private void paragraph(final List<String> lines) {
        if (!lines.isEmpty()) {
            out.append('\n').append(String.join("\n", lines)).append('\n');
        }
    }

    private void warnings(final List<String> caveats) {
        caveats.forEach(caveat -> out.append("warning: ").append(caveat).append('\n'));
        out.append(caveats.isEmpty() ? "" : "\n");
    }

    private void headlines(final List<SeriesComparison> comparisons) {
        Standing.ofPairs(comparisons).forEach(pair -> out.append(pair.headline()).append('\n'));
        out.append(comparisons.isEmpty() ? "" : "\n");
    }

    private static List<String> scoreRow(final Result result) {
        return List.of(result.label(), Figures.nanos(result.achievedRate() <= 0 ? 0 : 1e9 / result.achievedRate()), error(result),
            result.latency() == null ? "–" : Figures.nanos(result.latency().p99()), Figures.count(result.achievedRate()),
            Figures.bytesPerOperation(result.allocatedBytesPerOperation()));
    }

    private static String error(final Result result) {
        if (!(result.extraFields().get("scoreError") instanceof final Number error) || !(
            result.extraFields().get("score") instanceof final Number score)
            || Double.isNaN(error.doubleValue()) || score.doubleValue() <= 0) {
            return "–";
        }
        return String.format(Locale.ROOT, "%.1f %%", 100 * error.doubleValue() / score.doubleValue());
    }

    private void appendTitle(final Document document) {
        out.append("cairn-bench ").append(document.title());
        if (document.profile() != null) {
            out.append(" · profile ").append(document.profile());
        }
        if (document.durability() != null) {
            out.append(" · durability ").append(document.durability());
            if (document.extraFields().get("durabilityMeaning") instanceof final String meaning) {
                out.append(" (").append(meaning).append(')');
            }
        }
        out.append('\n');
        line(document.configuration());
        line(document.machine());
        out.append('\n');
    }

    private void line(final Map<String, Object> facts) {
        String separator = "";
        int width = 0;
        for (final Map.Entry<String, Object> fact : facts.entrySet()) {
            if (fact.getValue() == null || fact.getValue() instanceof Map || fact.getValue() instanceof List) {
                continue;
            }
            final String text = HtmlReport.splitCamelCase(fact.getKey()) + ' ' + fact.getValue();
            if (width > 0 && width + text.length() > (isNarrow ? NarrowText.WIDTH - separator.length() : FACTS_WIDTH)) {
                out.append('\n');
                separator = "";
                width = 0;
            }
            out.append(separator).append(text);
            width += text.length() + separator.length();
            separator = " · ";
        }
        if (width > 0) {
            out.append('\n');
        }
    }

    private String renderComparison(final Differences differences) {
        final List<Document> documents = differences.documents();
        final List<String> names = differences.names();
        for (int i = 0; i < documents.size(); i++) {
            final Document document = documents.get(i);
            out.append(names.get(i)).append(": ").append(document.title());
            if (document.profile() != null) {
                out.append(" · ").append(document.profile()).append(" · ").append(document.durability());
            }
            out.append(document.aggregation().isEmpty() ? "" : " · " + document.aggregation()).append('\n');
        }
        settings(differences);
        out.append('\n');
        for (int i = 0; i < documents.size(); i++) {
            out.append(new RateSweep(documents.get(i)).headline(differences.prefix(i)));
        }
        warnings(Caveats.collect(differences));
        headlines(differences.comparisons());
        final List<List<String>> rows = new ArrayList<>(List.of(Columns.row("", HEADINGS)));
        for (final Result result : documents.get(0).results()) {
            rows.add(Columns.row(result.label(), cells(result)));
            for (int i = 1; i < documents.size(); i++) {
                final String name = "    " + names.get(i);
                documents.get(i).results().stream().filter(result::isSameSeries).findFirst()
                    .ifPresent(other -> rows.add(Columns.row(name, cells(other))));
            }
        }
        lines(Columns.ofFigures(rows));
        ratios(differences);
        final List<List<String>> baselines = new ArrayList<>();
        baselines.add(Columns.row("baselines of the machine, in each run", HEADINGS.subList(0, Latency.KEYS.size())));
        for (int i = 0; i < documents.size(); i++) {
            baselines.addAll(baselineRows(names.get(i) + ": ", documents.get(i)));
        }
        paragraph(Columns.ofFigures(baselines));
        return out.toString();
    }

    private void settings(final Differences differences) {
        final Map<String, List<String>> settings = differences.settings();
        if (settings.isEmpty()) {
            out.append('\n').append(differences.sameSettings()).append('\n');
            return;
        }
        final List<List<String>> rows = new ArrayList<>();
        rows.add(Columns.row("settings that differ", differences.names()));
        settings.forEach((name, values) -> rows.add(Columns.row("  " + name, values)));
        out.append('\n');
        columns(rows);
    }

    private void ratios(final Differences differences) {
        final List<List<String>> rows = new ArrayList<>();
        for (final Differences.Pair pair : differences.pairs()) {
            rows.add(List.of("  " + pair.series() + ": " + pair.name() + (pair.skipReason() == null ? "" : " (" + pair.skipReason() + ')')));
            for (final MetricComparison metric : pair.metrics()) {
                final boolean hasRanges = metric.hasRanges();
                rows.add(List.of("    " + metric.name(), withRange(metric.otherSpread(), metric::format, hasRanges),
                    "to " + withRange(metric.ownSpread(), metric::format, hasRanges),
                    metric.ratio() + (metric.ratioRange().isEmpty() ? "" : " (" + metric.ratioRange() + ')'),
                    metric.verdict() + (metric.baseline() == null ? "" : " (" + metric.baselineRange() + ')')
                        + (metric.obstacle().isEmpty() ? "" : " (" + metric.obstacle() + ')')));
            }
        }
        out.append("\nagainst ").append(differences.names().get(0)).append(". ").append(differences.rule()).append('\n');
        columns(rows);
    }

    private static String withRange(final Spread spread, final DoubleFunction<String> unit, final boolean hasRange) {
        return unit.apply(spread.median()) + (hasRange ? " (" + spread.range(unit) + ')' : "");
    }

    private void spikes(final List<Timeline> timelines) {
        if (timelines.isEmpty()) {
            return;
        }
        final List<List<String>> rows = timelines.stream()
            .flatMap(timeline -> timeline.spikes().stream().map(spike -> Map.entry(timeline.label(), spike)))
            .sorted(Comparator.comparingLong(entry -> -entry.getValue().latencyNs())).limit(SPIKES_MAX)
            .map(entry -> spikeRow(entry.getKey(), entry.getValue())).toList();
        if (rows.isEmpty()) {
            out.append("\nno spikes: every operation took less than ").append(Figures.nanos(Timeline.SPIKE_NS_MIN)).append('\n');
            return;
        }
        out.append('\n');
        final Stream<List<String>> all =
            Stream.concat(Stream.of(List.of("worst spikes", "operation", "at", "latency", "cause", "overlapped by")), rows.stream());
        columns(isNarrow ? all.flatMap(TextReport::withLastCellBelow).toList() : all.toList());
    }

    private static Stream<List<String>> withLastCellBelow(final List<String> row) {
        final String last = row.get(row.size() - 1);
        final List<String> others = row.subList(0, row.size() - 1);
        return last.isEmpty() ? Stream.of(others) : Stream.of(others, List.of("    " + last));
    }

    private static List<String> spikeRow(final String label, final Timeline.Spike spike) {
        return List.of("  " + label, spike.operation(), Figures.seconds(spike.startNs()), Figures.nanos(spike.latencyNs()), spike.cause(),
            spike.describeOverlaps());
    }

    private void columns(final List<List<String>> rows) {
        lines(Columns.ofText(rows));
    }

    static List<String> cells(final Result result) {
        return HtmlReport.cells(result.latency(), result.formatRate(result.achievedRate()), Figures.count(result.count()),
            Figures.bytesPerOperation(result.allocatedBytesPerOperation()));
    }

    private void allocations(final Document document) {
        final List<String> lines = document.results().stream()
            .filter(result -> !Json.fields(result.extraFields().get(Result.BY_THREAD)).isEmpty())
            .map(result -> Json.fields(result.extraFields().get(Result.BY_THREAD)).entrySet().stream()
                .map(thread -> thread.getKey() + ' ' + Figures.bytesPerOperation(((Number) thread.getValue()).doubleValue()) + " B")
                .collect(Collectors.joining("; ", "  " + result.label() + ": ", ""))).toList();
        paragraph(lines.isEmpty() ? lines : Columns.row("bytes allocated on the Java heap per operation, by thread", lines));
    }

    private void spread(final Document document) {
        if (document.runs().size() < 2) {
            return;
        }
        out.append("\nmedian of ").append(document.runs().size()).append(" runs (lowest – highest)\n");
        final List<List<String>> rows = new ArrayList<>();
        for (final Summary summary : Summary.summarize(document.runs())) {
            final List<String> row =
                Columns.row("  " + summary.sample().label(), summary.spread("p50") == null ? List.of() : ranges(summary::spread));
            final Spread rate = summary.spread(Summary.RATE);
            final String median = summary.sample().formatRate(rate.median());
            row.add(median + (median.endsWith("/s") ? " (" : "/s (") + rate.range(summary.sample()::formatRate) + ')');
            if (summary.spread(Summary.CORES) != null) {
                row.add("cores " + withRange(summary.spread(Summary.CORES), Figures::threeDigits, true));
            }
            rows.add(row);
        }
        document.baselines().stream().filter(baseline -> !baseline.runs().isEmpty())
            .forEach(baseline -> rows.add(Columns.row("  " + baseline.label(), ranges(baseline::spread))));
        columns(rows);
    }

    private static List<String> ranges(final Function<String, Spread> spreads) {
        return Stream.of("p50", "p99", "p99.9").map(key -> key.substring(1) + "% " + withRange(spreads.apply(key), Figures::nanos, true)).toList();
    }
}

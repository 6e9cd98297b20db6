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

import static io.cairn.bench.report.Html.escape;

/**
 * Renders one benchmark result, or a comparison of several, as a self-contained HTML page. Charts and tables work without JavaScript. The embedded
 * script only adds a crosshair readout and toggles for the curves.
 */
public final class HtmlReport {
    private final Differences differences;
    private final List<Document> documents;
    private final List<String> names;
    /** Null unless the page shows a single result of {@code latency}. */
    private final LatencyConclusion latency;
    private final StringBuilder out = new StringBuilder(1 << 16);

    private HtmlReport(final Differences differences, final LatencyConclusion latency) {
        this.latency = latency;
        this.differences = differences;
        documents = differences.documents();
        names = differences.names();
    }

    /**
     * Renders one or more documents, comparing them with the default tolerance.
     *
     * @param names a label for each document, such as its file name. Labels are shown only if there are several documents.
     */
    public static String render(final List<Document> documents, final List<String> names) {
        return render(new Differences(documents, names, Differences.TOLERANCE_PERCENT));
    }

    /** Renders the documents of a comparison, using its tolerance. */
    public static String render(final Differences differences) {
        if (differences.documents().size() > 1 || !LatencyConclusion.appliesTo(differences.documents().get(0))) {
            return new HtmlReport(differences, null).page();
        }
        final LatencyConclusion latency = new LatencyConclusion(differences.documents().get(0));
        return new HtmlReport(new Differences(List.of(latency.withPeer()), differences.names(), Differences.TOLERANCE_PERCENT), latency).page();
    }

    private String page() {
        final Document first = documents.get(0);
        out.append("<main>\n<header>\n<h1>").append(escape(title())).append("</h1>\n<p class=\"chips\">");
        chips(first);
        out.append("</p>\n");
        if (latency == null && isShared(Document::durability) && first.extraFields().get("durabilityMeaning") instanceof final String meaning) {
            out.append("<p class=\"note\">Durability ").append(escape(String.valueOf(first.durability()))).append(": ").append(escape(meaning))
                .append(".</p>\n");
        }
        out.append("</header>\n");
        final HtmlRates rates = new HtmlRates(differences);
        out.append(latency != null ? HtmlLatency.answer(latency) :
            rates.headline() + HtmlOverview.renderCaveats(Caveats.collect(differences)) + rates.charts());
        if (documents.size() > 1) {
            out.append(HtmlOverview.renderCards(differences.comparisons()));
            settings();
            renderComparison("Against " + names.get(0), differences.rule(), differences.comparisons());
            out.append(new HtmlCharts(differences).render());
        } else {
            verdictAndCharts(first);
        }
        for (int i = 0; i < documents.size(); i++) {
            final PauseReport pauses = new PauseReport(documents.get(i));
            out.append(documents.size() == 1 && pauses.fitsFirstScreen() ? "" : pauses.html(differences.prefix(i)));
        }
        table();
        timelines();
        renderFindings();
        runs();
        context();
        return Html.page(title(), out.append("</main>\n<script>\n").append(Html.resource("report.js")).append("</script>\n"));
    }

    /** Renders who is ahead, then the charts that show it, and only then each compared figure. */
    private void verdictAndCharts(final Document document) {
        final List<SeriesComparison> peers = latency == null ? SeriesComparison.readAll(document) : latency.comparisons();
        if (latency != null) {
            out.append(HtmlLatency.details(latency));
        } else if (TuneConclusion.appliesTo(document)) {
            out.append(HtmlOverview.renderTuning(new TuneConclusion(document)));
        } else if (peers.isEmpty()) {
            cards(document);
        } else {
            out.append(HtmlOverview.renderCards(peers));
        }
        document.texts(Document.NOTES).forEach(note -> out.append("<p class=\"trust remark\">").append(escape(note)).append(".</p>\n"));
        final PauseReport pauses = new PauseReport(document);
        out.append(pauses.fitsFirstScreen() ? pauses.html("") : "");
        out.append(new HtmlCharts(differences).render());
        if (!peers.isEmpty()) {
            renderComparison(SeriesComparison.title(peers), Differences.rule(MetricComparison.TOLERANCE_IN_TURNS_PERCENT), peers);
        }
    }

    private String title() {
        return "Cairn " + (isShared(Document::title) ? documents.get(0).title() : documents.get(0).command())
            + (documents.size() > 1 ? ", " + documents.size() + " files compared" : "");
    }

    private void chips(final Document document) {
        if (document.profile() != null && isShared(Document::profile)) {
            chip("profile", document.profile());
        }
        // The rows of latency differ in their durability and load, and its answer names the data.
        if (latency == null && document.durability() != null && isShared(Document::durability)) {
            chip("durability", document.durability());
        }
        final List<String> keys =
            latency != null ? List.of("threading") : List.of("mix", "threads", "rate", "threading", "keys", "keyBytes", "valueBytes", "value.size");
        for (final String key : keys) {
            if (document.configuration().get(key) != null && isShared(one -> show(one.configuration().get(key)))) {
                chip(splitCamelCase(key), show(document.configuration().get(key)));
            }
        }
        if (document.machine().get("finishedAt") != null && documents.size() == 1) {
            chip("measured", document.machine().get("finishedAt").toString());
        }
    }

    private boolean isShared(final Function<Document, String> setting) {
        return documents.stream().map(setting).distinct().count() == 1;
    }

    private void chip(final String name, final String value) {
        out.append("<span class=\"chip\"><b>").append(escape(name)).append("</b> ").append(escape(value)).append("</span>");
    }

    /** Renders the headline latencies at the top of the page. */
    private void cards(final Document document) {
        final List<Result> measured = document.results().stream().filter(result -> result.latency() != null).limit(4).toList();
        if (measured.isEmpty()) {
            return;
        }
        out.append("<section class=\"cards\">\n");
        for (final Result result : measured) {
            final Latency median = document.medianLatency(result);
            out.append("<div class=\"card\"><h2>").append(escape(result.label())).append("</h2><p class=\"big\">")
                .append(Figures.nanos(median.p50()).replace(" ", "<small>")).append("</small> <span>median</span></p><p class=\"small\">p99 ")
                .append(Figures.nanos(median.p99()))
                .append("<br>slowest of all runs ").append(Figures.nanos(result.latency().max())).append("</p></div>\n");
        }
        out.append("</section>\n");
    }

    private void settings() {
        final StringBuilder rows = new StringBuilder();
        differences.settings().forEach((name, values) -> rows.append(Html.row(name, values)));
        out.append(Html.panel("Settings that differ", rows.isEmpty() ? "<p class=\"note\">The " + differences.sameSettings() + ".</p>\n" :
            "<div class=\"settings\">" + Html.table(Stream.concat(Stream.of("setting"), names.stream()).toList(), rows) + "</div>\n"));
    }

    private void renderComparison(final String title, final String rule, final List<SeriesComparison> comparisons) {
        final List<String> obstacles = differences.pairs().stream().filter(pair -> pair.skipReason() != null)
            .map(pair -> pair.name() + ", " + pair.series() + ": " + pair.skipReason()).toList();
        out.append(Html.panel(title, "<p class=\"note\">" + escape(rule) + "</p>\n" + HtmlOverview.table(comparisons)
            + (obstacles.isEmpty() ? "" : "<ul>" + Html.tags("li", obstacles) + "</ul>\n")));
    }

    private void table() {
        final boolean isScored = documents.stream().allMatch(document -> document.results().stream().allMatch(Result::isMicrobenchmark));
        final StringBuilder rows = new StringBuilder();
        final StringBuilder floorRows = new StringBuilder();
        for (int i = 0; i < documents.size(); i++) {
            for (final Result result : documents.get(i).results()) {
                final String rate = result.formatRate(result.achievedRate());
                final String bytes = Figures.bytesPerOperation(result.allocatedBytesPerOperation());
                rows.append(Html.row(differences.prefix(i) + result.label(), isScored ?
                    List.of(Figures.nanos(result.achievedRate() <= 0 ? 0 : 1e9 / result.achievedRate()), rate, bytes) :
                    cells(result.latency(), rate, Figures.count(result.count()), bytes)));
            }
            for (final Baseline baseline : documents.get(i).baselines()) {
                floorRows.append(
                    Html.row(differences.prefix(i) + baseline.label(), cells(baseline.latency(), "", "", ""))
                        .replace("<tr>", "<tr class=\"floor-row\">"));
            }
        }
        final String aggregation =
            documents.stream().map(Document::aggregation).filter(text -> !text.isEmpty()).distinct().collect(Collectors.joining("; "));
        out.append(isScored ? Html.panel("Scores", Html.table(List.of("benchmark", "each", "per second", "B/op"), rows)) :
            Html.panel("Percentiles" + (aggregation.isEmpty() ? "" : ", " + aggregation), Html.table(
                List.of("series", "50 %", "90 %", "99 %", "99.9 %", "99.99 %", "max", "ops/s", "count", "B/op"), rows.append(floorRows))));
    }

    static List<String> cells(final Latency latency, final String... more) {
        return Stream.concat(
            Latency.KEYS.stream().map(key -> latency == null ? "–" : Figures.nanos(latency.percentile(key))), Stream.of(more)).toList();
    }

    /** Renders a collapsible timeline per phase. In each document, the phase with the slowest operation starts expanded. */
    private void timelines() {
        final StringBuilder phases = new StringBuilder();
        for (int i = 0; i < documents.size(); i++) {
            final List<Timeline> timelines = Timeline.readAll(documents.get(i));
            final Timeline worst = timelines.stream().max(Comparator.comparingLong(Timeline::maxNs)).orElse(null);
            for (final Timeline timeline : timelines) {
                final TimelineChart chart = new TimelineChart(timeline);
                phases.append(timeline == worst ? "<details open>" : "<details>").append("<summary>")
                    .append(escape(differences.prefix(i) + timeline.label()))
                    .append(" <span>max ").append(Figures.nanos(timeline.maxNs()))
                    .append(timeline.spikes().isEmpty() ? "" : escape(": " + timeline.spikes().get(0).summary())).append(" · intervals of ")
                    .append(Figures.nanos(timeline.intervalNs())).append("</span></summary>\n<div class=\"scroll\">").append(chart.draw())
                    .append("</div>\n").append(chart.spikeTable()).append("</details>\n");
            }
        }
        if (!phases.isEmpty()) {
            out.append(Html.panel("Latency over time", "<p class=\"note\">The slowest operation (bold) and the mean (faint) of each interval, at the "
                + "time of the answer. Point at an event for its duration and detail. n/a: the store runs in another process or is "
                + "another product, so these events are not recorded.</p>\n" + phases));
        }
    }

    private void renderFindings() {
        final List<String> findings = latency != null ? TextReport.findings(documents.get(0)) :
            documents.stream().flatMap(document -> Caveats.otherFindings(document).stream()).toList();
        if (!findings.isEmpty()) {
            out.append(Html.panel("Findings", "<ul>" + Html.tags("li", findings) + "</ul>\n"));
        }
    }

    private void runs() {
        final List<List<Result>> runs = documents.get(0).runs();
        if (documents.size() > 1 || runs.size() < 2) {
            return;
        }
        final StringBuilder rows = new StringBuilder();
        final List<Summary> summaries = Summary.summarize(runs);
        final List<String> columns = new ArrayList<>(List.of("series", "50 %", "99 %", "99.9 %", "max", "ops/s"));
        final boolean hasCores = summaries.stream().anyMatch(summary -> summary.spread(Summary.CORES) != null);
        if (hasCores) {
            columns.add(Summary.CORES);
        }
        for (final Summary summary : summaries) {
            rows.append("<tr><th>").append(escape(summary.sample().label())).append("</th>");
            Stream.of("p50", "p99", "p99.9", "max").forEach(key -> rows.append(cell(summary.spread(key), Figures::nanos)));
            rows.append(cell(summary.spread(Summary.RATE), summary.sample()::formatRate))
                .append(hasCores ? cell(summary.spread(Summary.CORES), Figures::threeDigits) : "").append("</tr>\n");
        }
        for (final Baseline baseline : documents.get(0).baselines()) {
            if (!baseline.runs().isEmpty()) {
                rows.append("<tr class=\"floor-row\"><th>").append(escape(baseline.label())).append("</th>");
                Stream.of("p50", "p99", "p99.9", "max").forEach(key -> rows.append(cell(baseline.spread(key), Figures::nanos)));
                rows.append("</tr>\n");
            }
        }
        out.append(Html.panel("Run by run", "<p class=\"note\">Median of " + runs.size() + " runs, with the lowest and the highest.</p>\n"
            + Html.table(columns, rows)));
    }

    private static String cell(final Spread spread, final DoubleFunction<String> unit) {
        return "<td>" + (spread == null ? "" : unit.apply(spread.median()) + "<span class=\"range\">" + spread.range(unit) + "</span>") + "</td>";
    }

    private void context() {
        out.append("<section class=\"pair\">\n");
        for (int i = 0; i < documents.size(); i++) {
            final String suffix = documents.size() > 1 ? " of " + names.get(i) : "";
            facts("Configuration" + suffix, documents.get(i).configuration());
            facts("Machine" + suffix, documents.get(i).machine());
            final Map<String, Object> engine = Differences.engineSettings(documents.get(i));
            if (!engine.isEmpty()) {
                out.append("<details class=\"panel\">").append(Html.tags("summary", List.of("Engine settings in effect" + suffix)))
                    .append(Html.definitions(engine)).append("</details>\n");
            }
        }
        out.append("</section>\n");
    }

    private void facts(final String title, final Map<String, Object> facts) {
        out.append(facts.isEmpty() ? "" : Html.panel(title, Html.definitions(facts)));
    }

    /** Converts camel case to lower-case words, such as "keyBytes" to "key bytes". */
    static String splitCamelCase(final String camelCase) {
        return camelCase.replaceAll("([a-z0-9])([A-Z])", "$1 $2").toLowerCase(Locale.ROOT);
    }

    static String show(final Object value) {
        if (value instanceof Integer || value instanceof Long) {
            return Figures.count(((Number) value).doubleValue());
        }
        return value == null ? "–" : value.toString();
    }
}

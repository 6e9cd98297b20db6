package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.DoubleFunction;
import java.util.stream.Stream;

import static io.cairn.bench.report.Html.escape;

/**
 * One document, or several side by side, as a page that needs no network: style, script and drawing are inside. The chart and the tables are plain
 * markup, so the page reads without script too; the script adds the reading line under the pointer and the switching of curves.
 */
public final class HtmlReport {
    private final List<Document> documents;
    private final List<String> names;
    private final StringBuilder out = new StringBuilder(1 << 16);

    private HtmlReport(final List<Document> documents, final List<String> names) {
        this.documents = documents;
        this.names = names;
    }

    /**
     * Renders documents.
     *
     * @param documents at least one.
     * @param names     one for each document, such as its file's name; shown only when there are several.
     */
    public static String render(final List<Document> documents, final List<String> names) {
        return new HtmlReport(documents, names).page();
    }

    private String page() {
        final Document first = documents.get(0);
        out.append("<main>\n<header>\n<h1>").append(escape(title())).append("</h1>\n<p class=\"chips\">");
        chips(first);
        out.append("</p>\n");
        if (first.more().get("durabilityMeaning") instanceof final String meaning) {
            out.append("<p class=\"note\">Durability ").append(escape(String.valueOf(first.durability()))).append(": ").append(escape(meaning))
                .append(".</p>\n");
        }
        out.append("</header>\n");
        cards(first);
        chart();
        table();
        claims();
        runs();
        context();
        return Html.page(title(), out.append("</main>\n<script>\n").append(Html.resource("report.js")).append("</script>\n"));
    }

    private String title() {
        return "Cairn " + documents.get(0).command() + (documents.size() > 1 ? ", " + documents.size() + " runs compared" : "");
    }

    private void chips(final Document document) {
        if (document.profile() != null) {
            chip("profile", document.profile());
        }
        if (document.durability() != null) {
            chip("durability", document.durability());
        }
        for (final String key : List.of("threading", "keys", "keyBytes", "valueBytes")) {
            if (document.configuration().get(key) != null) {
                chip(words(key), show(document.configuration().get(key)));
            }
        }
        if (document.machine().get("finishedAt") != null) {
            chip("measured", document.machine().get("finishedAt").toString());
        }
    }

    private void chip(final String name, final String value) {
        out.append("<span class=\"chip\"><b>").append(escape(name)).append("</b> ").append(escape(value)).append("</span>");
    }

    /** The headline figures: what a reader wants before any chart. */
    private void cards(final Document document) {
        final List<Result> measured = document.results().stream().filter(result -> result.latency() != null).limit(4).toList();
        if (documents.size() > 1 || measured.isEmpty()) {
            return;
        }
        out.append("<section class=\"cards\">\n");
        for (final Result result : measured) {
            out.append("<div class=\"card\"><h2>").append(escape(result.label())).append("</h2><p class=\"big\">")
                .append(figure(result.latency().p50())).append(" <span>median</span></p><p class=\"small\">p99 ")
                .append(escape(Figures.nanos(result.latency().p99()))).append(" · max ").append(escape(Figures.nanos(result.latency().max())))
                .append("</p></div>\n");
        }
        out.append("</section>\n");
    }

    private static String figure(final long nanos) {
        final String[] parts = Figures.nanos(nanos).split(" ");
        return parts[0] + "<small>" + escape(parts[1]) + "</small>";
    }

    private void chart() {
        final List<PercentileChart.Series> series = new ArrayList<>();
        int colour = 0;
        for (int i = 0; i < documents.size(); i++) {
            for (final Result result : documents.get(i).results()) {
                if (result.latency() != null && series.size() < Html.PALETTE * 2) {
                    series.add(new PercentileChart.Series(prefix(i) + result.label(),
                        String.format(Locale.ROOT, "s%d c%d%s", series.size(), colour % Html.PALETTE, colour >= Html.PALETTE ? " dotted" : ""),
                        result.latency(), result.count()));
                    colour++;
                }
            }
        }
        if (series.isEmpty()) {
            return;
        }
        for (final Floor floor : documents.get(0).floors()) {
            final long count = floor.more().get("count") instanceof final Number number ? number.longValue() : 10_000;
            series.add(new PercentileChart.Series(floor.label(),
                String.format(Locale.ROOT, "s%d floor f-%s", series.size(), floor.name().replaceAll("[^A-Za-z0-9]", "-")), floor.latency(), count));
        }
        out.append("<section class=\"panel\">\n<h2>Latency by percentile</h2>\n<p class=\"note\">Each step to the right is ten times rarer; the time "
            + "axis is logarithmic. Dashed: baselines of the machine, measured in the same run.</p>\n<div class=\"legend\">");
        for (int i = 0; i < series.size(); i++) {
            out.append("<label><input type=\"checkbox\" checked data-series=\"s").append(i).append("\"><span class=\"key ")
                .append(escape(series.get(i).styleClass())).append("\"></span>").append(escape(series.get(i).label()))
                .append("<output></output></label>");
        }
        out.append("</div>\n<div class=\"scroll\">").append(new PercentileChart(series).draw()).append("</div>\n");
        out.append("<script type=\"application/json\" id=\"curves\">")
            .append(Json.writeCompact(series.stream().map(one -> one.latency().curve()).toList())).append("</script>\n</section>\n");
    }

    private String prefix(final int document) {
        return documents.size() > 1 ? names.get(document) + ": " : "";
    }

    private void table() {
        final boolean isScored = documents.stream().allMatch(document -> document.results().stream().allMatch(Result::isScored));
        final StringBuilder rows = new StringBuilder();
        final StringBuilder floorRows = new StringBuilder();
        for (int i = 0; i < documents.size(); i++) {
            for (final Result result : documents.get(i).results()) {
                final String rate = Figures.count(result.achievedRate());
                final String bytes = Figures.bytesPerOperation(result.allocatedBytesPerOperation());
                rows.append(Html.row(prefix(i) + result.label(), isScored ?
                    List.of(Figures.nanos(result.achievedRate() <= 0 ? 0 : 1e9 / result.achievedRate()), rate, bytes) :
                    cells(result.latency(), rate, Figures.count(result.count()), bytes)));
            }
            for (final Floor floor : documents.get(i).floors()) {
                floorRows.append(Html.row(prefix(i) + floor.label(), cells(floor.latency(), "", "", "")).replace("<tr>", "<tr class=\"floor-row\">"));
            }
        }
        out.append(isScored ? Html.panel("Scores", Html.table(List.of("benchmark", "each", "per second", "B/op"), rows)) :
            Html.panel("Percentiles", Html.table(
                List.of("series", "50 %", "90 %", "99 %", "99.9 %", "99.99 %", "max", "ops/s", "count", "B/op"), rows.append(floorRows))));
    }

    private static List<String> cells(final Latency latency, final String... more) {
        return Stream.concat(Latency.KEYS.stream().map(key -> latency == null ? "–" : Figures.nanos(latency.figure(key))), Stream.of(more)).toList();
    }

    private void claims() {
        final List<String> findings = documents.stream().flatMap(document -> document.findings().stream()).toList();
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
        for (final Summary summary : Summary.of(runs)) {
            rows.append("<tr><th>").append(escape(summary.sample().label())).append("</th>");
            Stream.of("p50", "p99", "p99.9", "max").forEach(key -> rows.append(cell(summary.spread(key), Figures::nanos)));
            rows.append(cell(summary.spread(Summary.RATE), Figures::count)).append("</tr>\n");
        }
        out.append(Html.panel("Run by run", "<p class=\"note\">Median of " + runs.size() + " runs, with the lowest and the highest.</p>\n"
            + Html.table(List.of("series", "50 %", "99 %", "99.9 %", "max", "ops/s"), rows)));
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
        }
        out.append("</section>\n");
    }

    private void facts(final String title, final Map<String, Object> facts) {
        if (facts.isEmpty()) {
            return;
        }
        out.append("<div class=\"panel\"><h2>").append(escape(title)).append("</h2><dl>");
        facts.forEach((key, value) -> out.append("<dt>").append(escape(words(key))).append("</dt><dd>").append(escape(show(value))).append("</dd>"));
        out.append("</dl></div>\n");
    }

    /** keyBytes becomes "key bytes". */
    static String words(final String camelCase) {
        return camelCase.replaceAll("([a-z0-9])([A-Z])", "$1 $2").toLowerCase(Locale.ROOT);
    }

    private static String show(final Object value) {
        if (value instanceof Integer || value instanceof Long) {
            return Figures.count(((Number) value).doubleValue());
        }
        return value == null ? "–" : value.toString();
    }
}

package io.cairn.bench.election;

import io.cairn.bench.report.Axis;
import io.cairn.bench.report.Chart;
import io.cairn.bench.report.Html;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Renders the election experiment as a self-contained HTML page without scripts. It shows the two panels of the Raft paper's figure 16, with each
 * measured curve next to the paper's, followed by tables.
 */
public final class ElectionPage {
    private static final int CHART_HEIGHT = 360;
    private static final Axis SHARES = new Axis(0, 100, CHART_HEIGHT - 46, 14, false,
        IntStream.rangeClosed(0, 5).mapToObj(fifth -> new Axis.Tick(20 * fifth, 20 * fifth + " %", false)).toList());

    private final List<ElectionSeries> series;
    private final Map<String, Object> facts;
    private final StringBuilder out = new StringBuilder(1 << 16);

    private ElectionPage(final List<ElectionSeries> series, final Map<String, Object> facts) {
        this.series = series;
        this.facts = facts;
    }

    public static String render(final List<ElectionSeries> series, final Map<String, Object> facts) {
        return new ElectionPage(series, facts).page();
    }

    private String page() {
        out.append("<main>\n<header>\n<h1>Time without a leader</h1>\n")
            .append("<p class=\"note\">The experiment of the Raft paper's figure 16: five members, the leader dies within its heartbeat interval "
                + "after a heartbeat to everybody, and two of the four that are left cannot win. Timed until all others have heard another leader. "
                + "Dotted: what the paper measured.</p>\n</header>\n");
        for (final boolean isEngine : new boolean[] {false, true}) {
            for (final boolean isPreVote : new boolean[] {true, false}) {
                for (final boolean isUpper : new boolean[] {true, false}) {
                    panel(isEngine, isPreVote, isUpper);
                }
            }
        }
        for (final boolean isEngine : new boolean[] {false, true}) {
            table(series.stream().filter(one -> isEngine == one.isEngine()).toList());
        }
        return Html.page("Cairn election", out.append(Html.panel("How and where", Html.definitions(facts))).append("</main>\n"));
    }

    private void panel(final boolean isEngine, final boolean isPreVote, final boolean isUpper) {
        final List<ElectionSeries> shown = series.stream()
            .filter(one -> isEngine == one.isEngine() && isPreVote == one.isPreVote() && one.range().isInPanel(isUpper))
            .toList();
        if (shown.isEmpty()) {
            return;
        }
        final String title = (isUpper ? "More or less randomness" : "Longer and shorter timeouts")
            + (isPreVote ? ", with PreVote" : ", without PreVote")
            + (isEngine ? ", real engines" : ", virtual time");
        out.append("<section class=\"panel\">\n<h2>").append(title).append("</h2>\n<div class=\"legend\">");
        final List<Map.Entry<String, List<List<Number>>>> curves = new ArrayList<>();
        for (int i = 0; i < shown.size(); i++) {
            final String colour = "c" + i % Html.PALETTE;
            curves.add(Map.entry(colour + " dotted", paper(shown.get(i).range())));
            curves.add(Map.entry(colour, shown.get(i).leaderless().curve()));
            out.append("<label><span class=\"key ").append(colour).append("\"></span>").append(shown.get(i).range().label()).append(" ms</label>");
        }
        out.append("</div>\n<div class=\"scroll\">").append(chart(title, curves)).append("</div>\n</section>\n");
    }

    /** Draws the share of finished trials over logarithmic time. Each curve has its CSS classes, and ascending pairs of percent and nanoseconds. */
    private static String chart(final String title, final List<Map.Entry<String, List<List<Number>>>> curves) {
        final double[] logs = curves.stream().flatMap(curve -> curve.getValue().stream()).mapToDouble(point -> point.get(1).doubleValue())
            .map(nanos -> Math.log10(Math.max(1, nanos))).sorted().toArray();
        final Axis time = Axis.logTime(logs[0] - 0.05, logs[logs.length - 1] + 0.05, 60, Chart.WIDTH - 20);
        final Chart chart = new Chart("chart", title, CHART_HEIGHT, "", time, SHARES);
        chart.axes(SHARES.from(), "time without a leader");
        curves.forEach(curve -> chart.curve(
            curve.getKey(), curve.getValue().stream().map(point -> chart.point(point.get(1).doubleValue(), point.get(0).doubleValue())).toList()));
        return chart.finish();
    }

    private static List<List<Number>> paper(final TimeoutRange range) {
        return IntStream.range(0, TimeoutRange.PERCENTILES.size()).mapToObj(i -> List.<Number>of(TimeoutRange.PERCENTILES.get(i), range.paperNs(i)))
            .toList();
    }

    private void table(final List<ElectionSeries> shown) {
        if (shown.isEmpty()) {
            return;
        }
        final boolean isEngine = shown.get(0).isEngine();
        final List<String> columns = new ArrayList<>(List.of("timeouts"));
        for (final String of : isEngine ? List.of("", "paper: ", "no write: ") : List.of("", "paper: ")) {
            Distribution.NAMES.forEach(name -> columns.add(of + name));
        }
        final StringBuilder rows = new StringBuilder();
        shown.forEach(one -> rows.append(Html.row(one.range().label() + (one.isPreVote() ? "" : ", without PreVote"), ElectionTable.cells(one))));
        out.append(Html.panel((isEngine ? "Real engines" : "Virtual time") + ", milliseconds", Html.table(columns, rows)));
    }
}

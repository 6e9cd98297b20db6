package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Draws the charts of the manual as SVG files that need no page around them. Every figure is the median of its runs, as in the reports. */
final class FigureCharts {
    private static final String SVG = "<svg xmlns=\"http://www.w3.org/2000/svg\" ";
    private static final String STYLE = """
        <style>text{font-family:system-ui,Helvetica,Arial,sans-serif}.grid{stroke:#dfe4ea}.grid.minor{stroke:#eef1f4}
        .tick,.axis{fill:#5b6877;font-size:12px}.curve{fill:none;stroke:currentColor;stroke-width:2.4;stroke-linejoin:round}
        .curve.floor{stroke-width:1.6;stroke-dasharray:6 5}.end{fill:currentColor}.name{fill:currentColor;font-size:12.5px}.off{display:none}
        .leader{fill:none;stroke:currentColor;opacity:.55;stroke-dasharray:1 3}
        .c0{color:#1f6feb}.c1{color:#0b8f6a}.c2{color:#d0501b}.c3{color:#8a3ffc}.floor{color:#6b7682}</style>
        <rect width="100%" height="100%" fill="#fff"/>
        """;
    private static final String RATE_STYLE = """
        <style>.ring,.drop,.missed,.between{fill:none;stroke:currentColor;stroke-width:1.4}.drop{stroke-dasharray:2 3}.missed{stroke-width:2.6}
        .c1{color:#d0501b}.between{fill:#fff}.heading{fill:currentColor;font-size:15px;font-weight:600}</style>
        """;
    private static final Map<String, String> PRODUCTS = Map.of("cairn", "Cairn", "rocksdb", "RocksDB");
    private static final int PANEL_WIDTH = 370;
    private static final int PANEL_HEIGHT = 250;

    private FigureCharts() {
    }

    /** Keeps what {@link #percentiles} draws: puts at a fixed rate, and so only the baseline at that rate. */
    static Document curvesOf(final Document all) {
        final List<Baseline> baselines = all.baselines().stream().filter(floor -> Baseline.GROUP_COMMIT.equals(floor.name())).toList();
        return new Document(all.command(), all.profile(), all.durability(), Map.of(), all.machine(), all.results(), baselines, all.runs(), Map.of());
    }

    /** Keeps what {@link #rates} draws: all calls of the mix together, at each rate. */
    static Document totalsOf(final Document all) {
        return new Document(all.command(), all.profile(), all.durability(), Map.of(), all.machine(), totals(all.results()), List.of(),
            all.runs().stream().map(FigureCharts::totals).toList(), Map.of(RateSweep.BOUND, all.extraFields().get(RateSweep.BOUND)));
    }

    private static List<Result> totals(final List<Result> results) {
        return results.stream().filter(Result::isWholeOfferedRate).toList();
    }

    static String percentiles(final Document document, final String commit) {
        final List<PercentileChart.Series> curves = new ArrayList<>();
        for (final Result result : document.results()) {
            final long calls = MetricComparison.fewestCalls(document.runsOf(result).stream());
            curves.add(new PercentileChart.Series(result.label(), "c" + curves.size(), document.medianLatency(result), calls));
        }
        for (final Baseline floor : document.baselines()) {
            curves.add(new PercentileChart.Series(floor.label(), "floor", floor.medianLatency(), floor.fewestSamples()));
        }
        return new PercentileChart(curves).draw().replaceFirst("<svg ", SVG).replaceFirst("\\R", '\n' + STYLE)
            .replace("</svg>", text("tick", "end", 990, 494, "measured on " + commit) + "</svg>");
    }

    /** Draws a panel for each percentile, side by side. */
    static String rates(final Document document, final String commit) {
        final List<RateSweep.Line> lines = new RateSweep(document).lines();
        final RateChart chart = new RateChart(lines, List.of());
        final int width = PANEL_WIDTH * RatePoint.PERCENTILES.size();
        final int legendY = PANEL_HEIGHT + 54;
        final StringBuilder out = new StringBuilder(SVG + "viewBox=\"0 0 " + width + ' ' + (legendY + 12) + "\">\n" + STYLE + RATE_STYLE);
        int left = 0;
        for (final String percentile : RatePoint.PERCENTILES) {
            out.append(text("heading", "start", left + 58, 22, percentile)).append(chart.draw(percentile)
                .replaceFirst("<svg ", "<svg x=\"" + left + "\" y=\"28\" width=\"" + PANEL_WIDTH + "\" height=\"" + PANEL_HEIGHT + "\" "));
            left += PANEL_WIDTH;
        }
        for (int i = 0; i < lines.size(); i++) {
            out.append(text("heading " + RateChart.colour(i), "start", 58 + 90 * i, legendY, "● " + PRODUCTS.get(lines.get(i).store())));
        }
        out.append(text("tick", "start", PANEL_WIDTH + 58, legendY, "✕ not reached  ·  ◎ the machine paused  ·  ◇ between pauses"));
        return out + text("tick", "end", width - 8, legendY, "measured on " + commit) + "</svg>\n";
    }

    private static String text(final String styleClass, final String anchor, final int x, final int y, final String text) {
        return String.format(Locale.ROOT, "<text class=\"%s\" text-anchor=\"%s\" x=\"%d\" y=\"%d\">%s</text>\n", styleClass, anchor, x, y, text);
    }
}

package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.List;

import static io.cairn.bench.report.Html.escape;

/** Renders which store holds which rate, and the charts of latency against the rate. Both are empty for documents with one rate. */
final class HtmlRates {
    private final List<RateSweep.Line> lines = new ArrayList<>();
    private final List<Long> boundsNs = new ArrayList<>();
    private final StringBuilder headline = new StringBuilder();
    private final StringBuilder legend = new StringBuilder();

    HtmlRates(final Differences differences) {
        for (int i = 0; i < differences.documents().size(); i++) {
            final RateSweep sweep = new RateSweep(differences.documents().get(i));
            if (!sweep.lines().isEmpty()) {
                add(differences.prefix(i), sweep);
            }
        }
    }

    private void add(final String prefix, final RateSweep sweep) {
        boundsNs.add(sweep.boundNs());
        final StringBuilder rows = new StringBuilder();
        for (final RateSweep.Line line : sweep.lines()) {
            final String colour = RateChart.colour(lines.size());
            lines.add(line);
            legend.append("<label><span class=\"key ").append(colour).append("\"></span>").append(escape(prefix + line.name())).append("</label>");
            rows.append("<div class=\"holder ").append(colour).append("\"><p class=\"answer\"><span>").append(escape(line.name())).append("</span> ")
                .append(line.answer()).append("</p><div class=\"steps\">");
            line.points().forEach(point -> rows.append(step(point)));
            rows.append("</div><p class=\"small\">").append(escape(String.join("; ", sweep.remarks(line)))).append("</p></div>\n");
        }
        headline.append("<section class=\"panel rates\"><p class=\"headline\">").append(escape(prefix + sweep.title())).append("</p>\n").append(rows)
            .append("</section>\n");
    }

    private static String step(final RatePoint point) {
        final String tail = point.hasCallsFor(RatePoint.JUDGED) ? "p99 " + Figures.nanos(point.ns(RatePoint.JUDGED)) : "";
        final Long betweenNs = point.betweenNs(RatePoint.JUDGED);
        final String between = betweenNs == null ? "" : Figures.nanos(betweenNs) + " between pauses<br>";
        final String pauses = point.isPaused() ? "<span class=\"range\">" + between + "paused " + point.describePauses() + "</span>" : "";
        return "<p class=\"step " + Figures.name(point.state()) + "\"><b>" + RateSweep.perSecond(point.rate()) + "</b> " + tail
            + "<span class=\"state\">" + point.describeState() + "</span>" + pauses + "</p>";
    }

    String headline() {
        return headline.toString();
    }

    String charts() {
        if (lines.isEmpty()) {
            return "";
        }
        final RateChart chart = new RateChart(lines, boundsNs);
        final StringBuilder out = new StringBuilder("<section class=\"panel rates\"><div class=\"legend\"><h2>Latency against the rate</h2>" + legend
            + "<span>✕ not reached</span><span>◎ the machine paused</span><span>◇ between pauses</span><span>- - the bound</span></div>"
            + "<div class=\"rate-charts\">");
        RatePoint.PERCENTILES.forEach(key -> out.append("<div><h3>").append(key).append("</h3>").append(chart.draw(key)).append("</div>"));
        return out + "</div><p class=\"small\">Medians of the runs, for all calls of the mix. A point is left out if a run had too few calls for it."
            + "</p></section>\n";
    }
}

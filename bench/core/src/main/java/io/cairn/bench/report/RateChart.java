package io.cairn.bench.report;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.stream.DoubleStream;

/** Draws a percentile against the offered rate, with a line for each store. Both axes are logarithmic, and the same for all percentiles. */
final class RateChart {
    private static final int WIDTH = 370;
    private static final int HEIGHT = 250;
    private static final int LEFT = 58;
    private static final int TOP = 10;
    private static final int BOTTOM = HEIGHT - 46;
    private static final int LABEL_PIXELS = 30;
    private static final double MARGIN_SHARE = 0.06;

    private final List<RateSweep.Line> lines;
    private final List<Long> boundsNs;
    private final Axis x;
    private final Axis y;

    RateChart(final List<RateSweep.Line> lines, final List<Long> boundsNs) {
        this.lines = lines;
        this.boundsNs = boundsNs;
        final List<RatePoint> points = lines.stream().flatMap(line -> line.points().stream()).toList();
        x = rateAxis(points.stream().map(RatePoint::rate).distinct().sorted().toList());
        final DoubleSummaryStatistics logs = DoubleStream.concat(boundsNs.stream().mapToDouble(Long::doubleValue),
            points.stream().flatMapToDouble(point -> RatePoint.PERCENTILES.stream().filter(point::hasCallsFor).mapToDouble(point::ns)))
            .map(ns -> Math.log10(Math.max(1, ns))).summaryStatistics();
        y = Axis.logTime(Math.floor(logs.getMin() - 0.1), logs.getMax() + 0.2, BOTTOM, TOP);
    }

    private static Axis rateAxis(final List<Long> rates) {
        final double lowLog = Math.log10(rates.get(0));
        final double highLog = Math.log10(rates.get(rates.size() - 1));
        final double margin = rates.size() == 1 ? 1 : MARGIN_SHARE * (highLog - lowLog);
        final Axis bare = new Axis(lowLog - margin, highLog + margin, LEFT, WIDTH - 8, true, List.of());
        final List<Axis.Tick> ticks = new ArrayList<>();
        double freePixel = 0;
        for (final long rate : rates) {
            final boolean hasRoom = bare.pixel(rate) >= freePixel;
            ticks.add(new Axis.Tick(rate, hasRoom ? label(rate) : "", false));
            freePixel = hasRoom ? bare.pixel(rate) + LABEL_PIXELS : freePixel;
        }
        return new Axis(bare.low(), bare.high(), bare.from(), bare.to(), true, ticks);
    }

    private static String label(final long rate) {
        final int digits = rate >= 1_000_000 ? 6 : 3;
        return rate < 1_000 ? String.valueOf(rate) : BigDecimal.valueOf(rate, digits).stripTrailingZeros().toPlainString() + (digits > 3 ? 'm' : 'k');
    }

    static String colour(final int line) {
        return "c" + line % Html.PALETTE + (line < Html.PALETTE ? "" : " dotted");
    }

    String draw(final String percentile) {
        final Chart chart = new Chart("rate-chart", percentile + " against the offered rate", WIDTH, HEIGHT, "", x, y);
        chart.axes(BOTTOM, "offered calls per second");
        if (RatePoint.JUDGED.equals(percentile)) {
            boundsNs.forEach(ns -> chart.curve("bound", List.of(chart.point(1, ns), chart.point(Double.MAX_VALUE, ns))));
        }
        for (int i = 0; i < lines.size(); i++) {
            final String colour = colour(i);
            final List<RatePoint> known = lines.get(i).points().stream().filter(point -> point.hasCallsFor(percentile)).toList();
            chart.curve(colour, known.stream().map(point -> chart.point(point.rate(), point.ns(percentile))).toList());
            known.forEach(point -> mark(chart, point, percentile, colour));
        }
        return chart.finish();
    }

    private void mark(final Chart chart, final RatePoint point, final String percentile, final String colour) {
        final double atX = x.pixel(point.rate());
        final double atY = y.pixel(point.ns(percentile));
        final Long betweenNs = point.betweenNs(percentile);
        if (betweenNs != null) {
            chart.print("<path class=\"drop %s\" d=\"M%.1f %.1fV%.1f\"/>", colour, atX, atY, y.pixel(betweenNs));
            chart.print("<path class=\"between %s\" d=\"M%.1f %.1fm0 -5l5 5l-5 5l-5 -5z\"><title>between pauses: %s</title></path>",
                colour, atX, y.pixel(betweenNs), Figures.nanos(betweenNs));
        }
        final String title = "<title>" + RateSweep.perSecond(point.rate()) + ": " + Figures.nanos(point.ns(percentile)) + "</title>";
        if (point.isPaused()) {
            chart.print("<circle class=\"ring %s\" cx=\"%.1f\" cy=\"%.1f\" r=\"7.5\"/>", colour, atX, atY);
        }
        if (point.state() == RatePoint.State.UNREACHED) {
            chart.print("<path class=\"missed %s\" d=\"M%.1f %.1fm-5 -5l10 10m0 -10l-10 10\">%s</path>", colour, atX, atY, title);
        } else {
            chart.print("<circle class=\"end %s\" cx=\"%.1f\" cy=\"%.1f\" r=\"4\">%s</circle>", colour, atX, atY, title);
        }
    }
}

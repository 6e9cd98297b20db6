package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;

/**
 * Draws latency by percentile as SVG. Each step on the x axis adds a nine (90 %, 99 %, 99.9 %), the y axis is logarithmic, and baselines are dashed.
 */
final class PercentileChart {
    private static final int HEIGHT = 500;
    private static final int LEFT = 74;
    private static final int RIGHT_MIN = 120;
    private static final int RIGHT_MAX = 330;
    private static final double CHARACTER_WIDTH = 7.4;
    private static final int NAME_LENGTH_MAX = 42;
    private static final int TOP = 18;
    private static final int BOTTOM = HEIGHT - 46;
    private static final int LABEL_HEIGHT = 17;
    private static final double LOW_NS = 10;
    private static final double NINES_MIN = 4;
    private static final double NINES_MAX = 7;

    /** One curve of the chart, with its label, CSS classes, latencies and sample count. */
    record Series(String label, String styleClass, Latency latency, long count) {
    }

    private record Label(String text, String styleClass, double fromX, double wantedY) {
    }

    private final List<Series> series;
    private final Axis x;
    private final Axis y;
    private final Chart chart;

    PercentileChart(final List<Series> series) {
        this.series = series;
        final DoubleSummaryStatistics values =
            series.stream().flatMap(one -> one.latency().points().stream()).mapToDouble(point -> point.get(1).doubleValue()).summaryStatistics();
        final int longest = series.stream().mapToInt(one -> shortened(one.label()).length()).max().orElse(0);
        final int right = Chart.WIDTH - Math.max(RIGHT_MIN, Math.min(RIGHT_MAX, 22 + (int) (longest * CHARACTER_WIDTH)));
        final double nines = Math.min(NINES_MAX, series.stream().mapToDouble(PercentileChart::lastNine).reduce(NINES_MIN, Math::max));
        final double high = Math.max(1, values.getMax());
        final double lowLog = Math.floor(Math.log10(Math.min(Math.max(LOW_NS, values.getMin()), high)) * 2) / 2;
        x = new Axis(0, nines, LEFT, right, false, percentileTicks(nines));
        y = Axis.logTime(lowLog, Math.max(lowLog + 1, Math.ceil(Math.log10(high) * 4) / 4), BOTTOM, TOP);
        chart = new Chart("chart", "Latency by percentile", HEIGHT,
            String.format(Locale.ROOT, " data-left=\"%d\" data-right=\"%d\" data-nines=\"%.4f\"", LEFT, right, nines), x, y);
    }

    /** Returns where a curve ends on the x axis: a million operations reach six nines. */
    private static double lastNine(final Series one) {
        return Math.log10(Math.max(10, one.count()));
    }

    private static List<Axis.Tick> percentileTicks(final double nines) {
        final List<Axis.Tick> ticks = new ArrayList<>(List.of(new Axis.Tick(0, "0", false), new Axis.Tick(Math.log10(2), "50 %", false)));
        for (int nine = 1; nine <= nines + 1e-9; nine++) {
            ticks.add(new Axis.Tick(nine, (nine == 1 ? "90" : nine == 2 ? "99" : "99." + "9".repeat(nine - 2)) + " %", false));
        }
        return ticks;
    }

    String draw() {
        chart.axes(BOTTOM, "percentile of operations");
        drawLabels(series.stream().map(this::drawCurve).toList());
        chart.print("<line class=\"cross off\" y1=\"%d\" y2=\"%d\"/>", TOP, BOTTOM);
        return chart.finish();
    }

    private Label drawCurve(final Series one) {
        chart.curve(one.styleClass(), one.latency().points().stream().map(point -> chart.point(
            Math.min(lastNine(one), -Math.log10(Math.max(0, 1 - point.get(0).doubleValue() / 100))), point.get(1).doubleValue())).toList());
        final Label label = new Label(one.label(), one.styleClass(), x.pixel(lastNine(one)), y.pixel(one.latency().max()));
        chart.print("<circle class=\"end %s\" cx=\"%.1f\" cy=\"%.1f\" r=\"3.5\"/>", one.styleClass(), label.fromX(), label.wantedY());
        return label;
    }

    /** Draws the curves' labels to the right of the plot, spaced so that they do not overlap. */
    private void drawLabels(final List<Label> labels) {
        final List<Label> sorted = new ArrayList<>(labels);
        sorted.sort(Comparator.comparingDouble(Label::wantedY));
        final double[] at = new double[sorted.size()];
        double free = TOP + 4;
        for (int i = 0; i < at.length; i++) {
            at[i] = Math.max(free, sorted.get(i).wantedY());
            free = at[i] + LABEL_HEIGHT;
        }
        double limit = BOTTOM;
        for (int i = at.length - 1; i >= 0; i--) {
            at[i] = Math.min(limit, at[i]);
            limit = at[i] - LABEL_HEIGHT;
        }
        for (int i = 0; i < at.length; i++) {
            final Label label = sorted.get(i);
            chart.print("<path class=\"leader %s\" d=\"M%.1f %.1fH%dL%d %.1f\"/>",
                label.styleClass(), label.fromX() + 4, label.wantedY(), x.to() + 2, x.to() + 14, at[i]);
            chart.text("name " + label.styleClass(), "start", x.to() + 18, at[i] + 4, shortened(label.text()));
        }
    }

    private static String shortened(final String text) {
        return text.length() <= NAME_LENGTH_MAX ? text : text.substring(0, NAME_LENGTH_MAX - 1) + '…';
    }
}

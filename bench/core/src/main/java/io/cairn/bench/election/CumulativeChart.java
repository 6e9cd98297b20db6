package io.cairn.bench.election;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Draws cumulative distributions as SVG in the style of the Raft paper's figure 16: logarithmic time on the x axis, percentage of finished trials on
 * the y axis. Colours come from the page's style sheet.
 */
final class CumulativeChart {
    private static final int WIDTH = 1000;
    private static final int HEIGHT = 360;
    private static final int LEFT = 60;
    private static final int RIGHT = 20;
    private static final int TOP = 14;
    private static final int BOTTOM = 46;
    private static final int SHARE_STEP = 20;
    private static final double NS_PER_MS = 1e6;
    private static final double MS_PER_S = 1e3;

    /** One curve: its CSS classes, and its points as ascending pairs of percent and nanoseconds. */
    record Curve(String styleClass, List<List<Number>> points) {
    }

    private final List<Curve> curves;
    private final double lowLog;
    private final double highLog;
    private final StringBuilder out = new StringBuilder(1 << 14);

    CumulativeChart(final List<Curve> curves) {
        this.curves = curves;
        double low = Double.MAX_VALUE;
        double high = 1;
        for (final Curve curve : curves) {
            for (final List<Number> point : curve.points()) {
                low = Math.min(low, point.get(1).doubleValue());
                high = Math.max(high, point.get(1).doubleValue());
            }
        }
        lowLog = Math.log10(Math.min(low, high)) - 0.05;
        highLog = Math.log10(high) + 0.05;
    }

    String draw(final String title) {
        out.append(String.format(Locale.ROOT, "<svg class=\"chart\" viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"%s\">%n", WIDTH, HEIGHT, title));
        for (int share = 0; share <= 100; share += SHARE_STEP) {
            line("grid", LEFT, WIDTH - RIGHT, y(share), y(share));
            text("end", LEFT - 8, y(share) + 4, share + " %");
        }
        for (int decade = (int) Math.floor(lowLog); decade <= highLog; decade++) {
            for (int step = 1; step < 10; step++) {
                final double nanos = step * Math.pow(10, decade);
                if (Math.log10(nanos) >= lowLog && Math.log10(nanos) <= highLog) {
                    final boolean isNamed = step == 1 || step == 2 || step == 5;
                    line(isNamed ? "grid" : "grid minor", x(nanos), x(nanos), TOP, HEIGHT - BOTTOM);
                    if (isNamed) {
                        text("middle", x(nanos), HEIGHT - BOTTOM + 18, time(nanos));
                    }
                }
            }
        }
        text("middle", (LEFT + WIDTH - RIGHT) / 2.0, HEIGHT - 6, "time without a leader");
        curves.forEach(this::draw);
        return out.append("</svg>\n").toString();
    }

    private void draw(final Curve curve) {
        final List<String> path = new ArrayList<>();
        for (final List<Number> point : curve.points()) {
            path.add(String.format(Locale.ROOT, "%.1f %.1f", x(point.get(1).doubleValue()), y(point.get(0).doubleValue())));
        }
        if (!path.isEmpty()) {
            out.append("<path class=\"curve ").append(curve.styleClass()).append("\" d=\"M").append(String.join("L", path)).append("\"/>\n");
        }
    }

    private void line(final String style, final double fromX, final double toX, final double fromY, final double toY) {
        out.append(String.format(Locale.ROOT, "<line class=\"%s\" x1=\"%.1f\" x2=\"%.1f\" y1=\"%.1f\" y2=\"%.1f\"/>%n",
            style, fromX, toX, fromY, toY));
    }

    private void text(final String anchor, final double atX, final double atY, final String words) {
        out.append(String.format(Locale.ROOT, "<text class=\"tick\" text-anchor=\"%s\" x=\"%.1f\" y=\"%.1f\">%s</text>%n", anchor, atX, atY, words));
    }

    private static String time(final double nanos) {
        final double ms = nanos / NS_PER_MS;
        return ms >= MS_PER_S ? Math.round(ms / MS_PER_S) + " s" : Math.round(ms) + " ms";
    }

    private double x(final double nanos) {
        return LEFT + (WIDTH - RIGHT - LEFT) * (Math.log10(nanos) - lowLog) / (highLog - lowLog);
    }

    private static double y(final double percent) {
        return HEIGHT - BOTTOM - (HEIGHT - BOTTOM - TOP) * percent / 100;
    }
}

package io.cairn.bench.report;

import java.util.List;
import java.util.Locale;

/** Draws the frame, axes and elements of a chart as SVG. Colours come from the page's style sheet, so one drawing serves light and dark themes. */
public final class Chart {
    /** The width of a chart that fills the page. */
    public static final int WIDTH = 1000;

    private final Axis x;
    private final Axis y;
    private final StringBuilder out = new StringBuilder(1 << 15);

    /**
     * Starts a chart.
     *
     * @param attributes further attributes of the {@code svg} element, each after a space.
     */
    public Chart(final String styleClass, final String title, final int height, final String attributes, final Axis x, final Axis y) {
        this(styleClass, title, WIDTH, height, attributes, x, y);
    }

    Chart(final String styleClass, final String title, final int width, final int height, final String attributes, final Axis x, final Axis y) {
        this.x = x;
        this.y = y;
        print("<svg class=\"%s\" viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"%s\"%s>", styleClass, width, height, title, attributes);
    }

    /** Draws the grid and the labels of both axes. The vertical lines end at the pixel {@code bottom}, above their labels and the caption. */
    public void axes(final int bottom, final String caption) {
        for (final Axis.Tick tick : y.ticks()) {
            line(tick, x.from(), x.to(), y.pixel(tick.value()), y.pixel(tick.value()));
            text("tick", "end", x.from() - 10, y.pixel(tick.value()) + 4, tick.label());
        }
        for (final Axis.Tick tick : x.ticks()) {
            line(tick, x.pixel(tick.value()), x.pixel(tick.value()), y.to(), bottom);
            text("tick", "middle", x.pixel(tick.value()), bottom + 18, tick.label());
        }
        text("axis", "middle", (x.from() + x.to()) / 2.0, bottom + 40, caption);
    }

    private void line(final Axis.Tick tick, final double x1, final double x2, final double y1, final double y2) {
        print("<line class=\"%s\" x1=\"%.1f\" x2=\"%.1f\" y1=\"%.1f\" y2=\"%.1f\"/>", tick.isMinor() ? "grid minor" : "grid", x1, x2, y1, y2);
    }

    /** Draws a text at a pixel, unless it is empty. */
    void text(final String styleClass, final String anchor, final double atX, final double atY, final String text) {
        if (!text.isEmpty()) {
            print("<text class=\"%s\" text-anchor=\"%s\" x=\"%.1f\" y=\"%.1f\">%s</text>", styleClass, anchor, atX, atY, Html.escape(text));
        }
    }

    /** Returns the pixel of a pair of values, as a path writes it. */
    public String point(final double valueX, final double valueY) {
        return String.format(Locale.ROOT, "%.1f %.1f", x.pixel(valueX), y.pixel(valueY));
    }

    /** Draws a line through {@link #point}s, if there are any. */
    public void curve(final String styleClass, final List<String> points) {
        if (!points.isEmpty()) {
            print("<path class=\"curve %s\" d=\"M%s\"/>", styleClass, String.join("L", points.stream().distinct().toList()));
        }
    }

    /** Appends a line of markup. */
    void print(final String format, final Object... arguments) {
        out.append(String.format(Locale.ROOT, format, arguments)).append('\n');
    }

    public String finish() {
        return out + "</svg>\n";
    }
}

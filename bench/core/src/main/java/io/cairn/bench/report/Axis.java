package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.List;

/**
 * Maps values to the pixels along one side of a {@link Chart}. Values outside the range land on its edge.
 *
 * @param low the value at the pixel {@code from}; its logarithm if the axis is logarithmic.
 * @param high the same for the pixel {@code to}.
 */
public record Axis(double low, double high, int from, int to, boolean isLogarithmic, List<Tick> ticks) {
    private static final int DECADE_PIXELS_FOR_MINOR_LINES = 40;
    private static final int DECADE_PIXELS_FOR_MINOR_LABELS = 168;
    private static final double EPSILON = 1e-9;

    /** A grid line with its label, which may be empty. */
    public record Tick(double value, String label, boolean isMinor) {
    }

    /** Creates a logarithmic axis of nanoseconds, with as many lines and labels as it has room for. */
    public static Axis logTime(final double lowLog, final double highLog, final int from, final int to) {
        final double decadePixels = Math.abs(to - from) / (highLog - lowLog);
        final List<Tick> ticks = new ArrayList<>();
        for (int decade = (int) Math.floor(lowLog); decade <= highLog; decade++) {
            for (int step = 1; step <= (decadePixels < DECADE_PIXELS_FOR_MINOR_LINES ? 1 : 9); step++) {
                final double nanos = step * Math.pow(10, decade);
                final boolean hasLabel = step == 1 || (step == 2 || step == 5) && decadePixels >= DECADE_PIXELS_FOR_MINOR_LABELS;
                if (Math.log10(nanos) > lowLog - EPSILON && Math.log10(nanos) < highLog + EPSILON) {
                    ticks.add(new Tick(nanos, hasLabel ? Figures.roundNanos(nanos) : "", step > 1));
                }
            }
        }
        return new Axis(lowLog, highLog, from, to, true, ticks);
    }

    double pixel(final double value) {
        final double position = isLogarithmic ? Math.log10(Math.max(1, value)) : value;
        return from + (to - from) * Math.max(0, Math.min(1, (position - low) / (high - low)));
    }
}

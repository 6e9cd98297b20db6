package io.cairn.engine.cli.stat;

import io.cairn.engine.cli.command.Json;
import io.cairn.engine.status.HistogramSample;

import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;

/** Formats the percentiles of a node's latency histograms. */
final class LatencySummary {
    private static final double[] PERCENTS = {50, 90, 99, 99.9, 100};
    private static final String[] HEADINGS = {"p50", "p90", "p99", "p99.9", "max"};
    private static final String[] FIELDS = {"p50Ns", "p90Ns", "p99Ns", "p999Ns", "maxNs"};

    private LatencySummary() {
    }

    /**
     * Appends a table of percentiles.
     *
     * @param earlier previous samples from the same run of the node, which are subtracted; empty to show totals since the start.
     */
    static void appendTo(final StringBuilder text, final List<HistogramSample> samples, final List<HistogramSample> earlier) {
        if (samples.isEmpty()) {
            return;
        }
        final boolean isInterval = earlier.size() == samples.size();
        appendRow(text, isInterval ? "latency in this interval" : "latency since the start", "count", HEADINGS);
        for (int i = 0; i < samples.size(); i++) {
            final HistogramSample sample = isInterval ? samples.get(i).since(earlier.get(i)) : samples.get(i);
            final String[] cells = new String[PERCENTS.length];
            for (int column = 0; column < cells.length; column++) {
                cells[column] = formatDuration(sample.percentileNs(PERCENTS[column]));
            }
            appendRow(text, "  " + sample.histogram().label(), String.format(Locale.ROOT, "%,d", sample.count()), cells);
        }
    }

    /** Adds one nested object per histogram to the current JSON object. */
    static void putInto(final Json json, final List<HistogramSample> samples) {
        for (final HistogramSample sample : samples) {
            json.object(sample.histogram().label()).put("count", sample.count()).put("meanNs", sample.sumNs() / sample.count());
            for (int i = 0; i < PERCENTS.length; i++) {
                final double valueNs = sample.percentileNs(PERCENTS[i]);
                json.put(FIELDS[i], Double.isFinite(valueNs) ? Long.valueOf((long)valueNs) : null);
            }
            json.endObject();
        }
    }

    private static void appendRow(final StringBuilder text, final String label, final String count, final String[] cells) {
        text.append(String.format(Locale.ROOT, "%-28s %20s", label, count));
        for (final String cell : cells) {
            text.append(String.format(Locale.ROOT, " %8s", cell));
        }
        text.append(System.lineSeparator());
    }

    private static String formatDuration(final double valueNs) {
        if (!Double.isFinite(valueNs)) {
            return Double.isNaN(valueNs) ? "-" : "> 10 s";
        }
        final int scale = valueNs < 1e6 ? 3 : valueNs < 1e9 ? 6 : 9;
        return BigDecimal.valueOf((long)valueNs, scale).stripTrailingZeros().toPlainString() + (scale == 3 ? " us" : scale == 6 ? " ms" : " s");
    }
}

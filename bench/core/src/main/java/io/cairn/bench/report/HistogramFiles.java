package io.cairn.bench.report;

import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramLogWriter;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Writes a document's histograms, each of all runs together, in the two formats that HdrHistogram's tools read. */
public final class HistogramFiles {
    private static final int TICKS_PER_HALF_DISTANCE = 10;
    private static final double NANOS_PER_MICRO = 1000.0;

    private HistogramFiles() {
    }

    /** Returns the histograms in nanoseconds by label: the series, then the baselines. A document that was read from JSON has none. */
    public static Map<String, Histogram> byLabel(final Document document) {
        final Map<String, Latency> latencies = new LinkedHashMap<>();
        document.results().forEach(result -> latencies.put(result.label(), result.latency()));
        document.baselines().forEach(baseline -> latencies.put(baseline.label(), baseline.latency()));
        final Map<String, Histogram> histograms = new LinkedHashMap<>();
        latencies.forEach((label, latency) -> {
            if (latency != null && latency.encoded() != null) {
                histograms.put(label, latency.histogram());
            }
        });
        return histograms;
    }

    /** Returns a histogram log with one interval for each histogram, tagged with its name. Values are in nanoseconds. */
    public static String formatLog(final Map<String, Histogram> histograms) {
        final ByteArrayOutputStream text = new ByteArrayOutputStream();
        try (PrintStream print = new PrintStream(text, false, StandardCharsets.UTF_8)) {
            final HistogramLogWriter writer = new HistogramLogWriter(print);
            writer.outputLogFormatVersion();
            writer.outputComment("[One interval for each tag, with all runs together. Values are nanoseconds.]");
            writer.outputLegend();
            histograms.forEach((name, histogram) -> {
                histogram.setTag(slug(name));
                writer.outputIntervalHistogram(0, 1, histogram);
            });
        }
        return text.toString(StandardCharsets.UTF_8);
    }

    /**
     * Writes each percentile distribution, in microseconds, to a file of its own, and returns the paths.
     *
     * @param file the path for the first series. The others insert their name before its extension.
     * @param histograms latencies in nanoseconds by series name, in output order.
     * @throws IOException if a file cannot be written.
     */
    public static List<Path> writePercentiles(final Path file, final Map<String, Histogram> histograms) throws IOException {
        final List<Path> written = new ArrayList<>();
        for (final Map.Entry<String, Histogram> entry : histograms.entrySet()) {
            final Path path = written.isEmpty() ? file : siblingFile(file, entry.getKey());
            try (OutputStream out = Files.newOutputStream(path); PrintStream print = new PrintStream(out, false, StandardCharsets.UTF_8)) {
                entry.getValue().outputPercentileDistribution(print, TICKS_PER_HALF_DISTANCE, NANOS_PER_MICRO);
                if (print.checkError()) {
                    throw new IOException("writing " + path + " failed");
                }
            }
            written.add(path);
        }
        return written;
    }

    private static String slug(final String series) {
        return series.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-").replaceAll("^-|-$", "");
    }

    private static Path siblingFile(final Path file, final String series) {
        final String name = file.getFileName().toString();
        final int dot = name.lastIndexOf('.');
        final String suffix = slug(series);
        return file.resolveSibling(dot <= 0 ? name + '.' + suffix : name.substring(0, dot) + '.' + suffix + name.substring(dot));
    }
}

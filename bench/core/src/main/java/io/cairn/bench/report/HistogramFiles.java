package io.cairn.bench.report;

import io.cairn.bench.report.IntervalHistogram.Interval;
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
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Writes a document's histograms in the two formats that HdrHistogram's tools read. */
public final class HistogramFiles {
    private static final int TICKS_PER_HALF_DISTANCE = 10;
    private static final double NANOS_PER_MICRO = 1000.0;

    private HistogramFiles() {
    }

    /** Returns the latencies that have a histogram, by label: the series, then the baselines. A document that was read from JSON has none. */
    public static Map<String, Latency> byLabel(final Document document) {
        final Map<String, Latency> latencies = new LinkedHashMap<>();
        document.results().forEach(result -> latencies.put(result.label(), result.latency()));
        document.baselines().forEach(baseline -> latencies.put(baseline.label(), baseline.latency()));
        latencies.values().removeIf(latency -> latency == null || latency.encoded() == null);
        return latencies;
    }

    /** Returns a histogram log in the order of time, with one interval for each label and each second in which it has values. */
    public static String formatLog(final Map<String, Latency> latencies) {
        final SortedMap<Long, Map<String, List<Interval>>> bySecond = new TreeMap<>();
        latencies.forEach((label, latency) -> latency.intervals().forEach(interval -> bySecond
            .computeIfAbsent(interval.second(), second -> new LinkedHashMap<>()).computeIfAbsent(label, tag -> new ArrayList<>()).add(interval)));
        final long first = bySecond.isEmpty() ? 0 : bySecond.firstKey();
        final ByteArrayOutputStream text = new ByteArrayOutputStream();
        try (PrintStream print = new PrintStream(text, false, StandardCharsets.UTF_8)) {
            final HistogramLogWriter writer = new HistogramLogWriter(print);
            writer.outputLogFormatVersion();
            writer.outputComment("[One interval for each tag and second. Values are nanoseconds.]");
            writer.outputStartTime(TimeUnit.SECONDS.toMillis(first));
            writer.outputBaseTime(TimeUnit.SECONDS.toMillis(first));
            writer.outputLegend();
            bySecond.forEach((second, tags) -> tags.forEach((label, parts) -> {
                final Histogram histogram = parts.get(0).decode();
                parts.stream().skip(1).forEach(part -> histogram.add(part.decode()));
                histogram.setTag(slug(label));
                writer.outputIntervalHistogram(second - first, second - first + 1, histogram);
            }));
        }
        return text.toString(StandardCharsets.UTF_8);
    }

    /**
     * Writes the percentile distribution of all runs of each series, in microseconds, to a file of its own, and returns the paths.
     *
     * @param file the path for the first series. The others insert their name before its extension.
     * @param latencies the latencies by label, in output order.
     * @throws IOException if a file cannot be written.
     */
    public static List<Path> writePercentiles(final Path file, final Map<String, Latency> latencies) throws IOException {
        final List<Path> written = new ArrayList<>();
        for (final Map.Entry<String, Latency> entry : latencies.entrySet()) {
            final Path path = written.isEmpty() ? file : siblingFile(file, entry.getKey());
            try (OutputStream out = Files.newOutputStream(path); PrintStream print = new PrintStream(out, false, StandardCharsets.UTF_8)) {
                entry.getValue().histogram().outputPercentileDistribution(print, TICKS_PER_HALF_DISTANCE, NANOS_PER_MICRO);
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

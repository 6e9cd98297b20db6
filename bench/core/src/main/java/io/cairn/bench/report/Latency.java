package io.cairn.bench.report;

import io.cairn.bench.report.IntervalHistogram.Interval;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.HistogramIterationValue;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.DoubleStream;
import java.util.zip.DataFormatException;

/**
 * A latency distribution summarized for reports: six percentiles in nanoseconds, and a finer curve for charts.
 *
 * @param curve ascending pairs of percentile and nanoseconds; may be empty.
 * @param encoded the compressed histogram, or null if only the percentiles are known. It is not part of the JSON.
 * @param intervals the same latencies second by second, if they were logged. They are not part of the JSON either.
 */
public record Latency(
    long p50, long p90, long p99, long p999, long p9999, long max, List<List<Number>> curve, byte[] encoded, List<Interval> intervals) {
    /** The JSON names of the percentiles, in ascending order. */
    public static final List<String> KEYS = List.of("p50", "p90", "p99", "p99.9", "p99.99", "max");
    /** The precision of all histograms of latencies, in significant decimal digits. */
    public static final int DIGITS = 3;

    /** The percentile of each of the {@link #KEYS}. */
    public static final List<Double> LEVELS = List.of(50.0, 90.0, 99.0, 99.9, 99.99, 100.0);
    private static final int TICKS_PER_HALF_DISTANCE = 6;
    private static final Histogram RESOLUTION = new Histogram(DIGITS);

    /** Creates a summary from the percentiles in the order of {@link #KEYS}. */
    public static Latency of(final long[] ns, final List<List<Number>> curve) {
        return new Latency(ns[0], ns[1], ns[2], ns[3], ns[4], ns[5], curve, null, List.of());
    }

    /** Summarizes a histogram of nanoseconds. All percentiles are 0 if it is empty. */
    public static Latency fromHistogram(final Histogram histogram) {
        return fromHistogram(histogram, histogram instanceof final IntervalHistogram logged ? logged.intervals() : List.of());
    }

    private static Latency fromHistogram(final Histogram histogram, final List<Interval> intervals) {
        final List<List<Number>> curve = new ArrayList<>();
        for (final HistogramIterationValue value : histogram.percentiles(TICKS_PER_HALF_DISTANCE)) {
            curve.add(List.of(value.getPercentileLevelIteratedTo(), value.getValueIteratedTo()));
        }
        return new Latency(
            histogram.getValueAtPercentile(50),
            histogram.getValueAtPercentile(90),
            histogram.getValueAtPercentile(99),
            histogram.getValueAtPercentile(99.9),
            histogram.getValueAtPercentile(99.99),
            histogram.getMaxValue(),
            curve,
            encode(histogram),
            intervals);
    }

    /** Returns a latency as a histogram reports it, so that one operation has the same value everywhere in a report. */
    public static long rounded(final long latencyNs) {
        return RESOLUTION.highestEquivalentValue(latencyNs);
    }

    private static byte[] encode(final Histogram histogram) {
        final ByteBuffer buffer = ByteBuffer.allocate(histogram.getNeededByteBufferCapacity());
        return Arrays.copyOf(buffer.array(), histogram.encodeIntoCompressedByteBuffer(buffer));
    }

    /** Returns a copy of the histogram, which must be known. */
    public Histogram histogram() {
        try {
            return Histogram.decodeFromCompressedByteBuffer(ByteBuffer.wrap(encoded), 0);
        } catch (final DataFormatException ex) {
            throw new IllegalStateException("a histogram cannot be decoded", ex);
        }
    }

    /** Returns the distribution of all operations of the given runs, whose histograms must be known. */
    public static Latency merge(final List<Latency> runs) {
        final Histogram total = runs.get(0).histogram();
        total.setAutoResize(true);
        runs.stream().skip(1).forEach(run -> total.add(run.histogram()));
        return fromHistogram(total, runs.stream().flatMap(run -> run.intervals.stream()).toList());
    }

    /** Returns the median of the runs at every percentile, which is the statistic that verdicts use. */
    static Latency median(final List<Latency> runs) {
        final List<List<List<Number>>> curves = runs.stream().map(Latency::points).toList();
        final List<List<Number>> curve = curves.stream().flatMap(List::stream).map(point -> point.get(0).doubleValue()).distinct().sorted()
            .map(level -> List.<Number>of(level, medianNs(curves.stream().mapToDouble(points -> valueAt(points, level))))).toList();
        final long[] ns = KEYS.stream().mapToLong(key -> medianNs(runs.stream().mapToDouble(run -> run.percentile(key)))).toArray();
        return of(ns, curve);
    }

    private static long medianNs(final DoubleStream runs) {
        return Math.round(Spread.summarize(runs).median());
    }

    private static double valueAt(final List<List<Number>> points, final double level) {
        return points.stream().filter(point -> point.get(0).doubleValue() >= level).findFirst().orElseThrow().get(1).doubleValue();
    }

    /** Returns the points of the curve and the six percentiles, as ascending pairs of percentile and nanoseconds. */
    List<List<Number>> points() {
        final Map<Double, Number> points = new TreeMap<>(Map.of(0.0, p50));
        curve.forEach(point -> points.put(point.get(0).doubleValue(), point.get(1)));
        KEYS.forEach(key -> points.put(LEVELS.get(KEYS.indexOf(key)), percentile(key)));
        return points.entrySet().stream().map(point -> List.of(point.getKey(), point.getValue())).toList();
    }

    /** Returns the six percentiles in nanoseconds, in the order of {@link #KEYS}. */
    public List<Long> percentiles() {
        return List.of(p50, p90, p99, p999, p9999, max);
    }

    /** Returns the percentile with the given name from {@link #KEYS}. */
    public long percentile(final String key) {
        return percentiles().get(KEYS.indexOf(key));
    }

    /** Returns the six percentiles as a new map, in the order of {@link #KEYS}. */
    public Map<String, Object> toJson() {
        final Map<String, Object> json = new LinkedHashMap<>();
        KEYS.forEach(key -> json.put(key, percentile(key)));
        return json;
    }

    /**
     * Parses the output of {@link #toJson}.
     *
     * @param curve the JSON array of curve points, or null.
     * @throws IllegalArgumentException if a percentile is missing.
     */
    public static Latency fromJson(final Map<String, Object> json, final Object curve) {
        final List<List<Number>> points = new ArrayList<>();
        for (final Object item : Json.list(curve)) {
            if (item instanceof final List<?> pair && pair.size() == 2
                && pair.get(0) instanceof final Number percentile && pair.get(1) instanceof final Number valueNs) {
                points.add(List.of(percentile, valueNs));
            }
        }
        final long[] figures = new long[KEYS.size()];
        for (int i = 0; i < figures.length; i++) {
            if (!(json.get(KEYS.get(i)) instanceof final Number number)) {
                throw new IllegalArgumentException("percentile " + KEYS.get(i) + " is missing");
            }
            figures[i] = number.longValue();
        }
        return of(figures, points);
    }
}

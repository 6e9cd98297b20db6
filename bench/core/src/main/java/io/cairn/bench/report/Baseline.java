package io.cairn.bench.report;

import org.HdrHistogram.Histogram;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A baseline: the latency of a basic operation on this machine without Cairn, measured in the same run.
 *
 * @param extraFields additional JSON fields.
 */
public record Baseline(String name, Latency latency, Map<String, Object> extraFields) {
    /** Round trip between two threads over two ring buffers. */
    public static final String RING_ROUND_TRIP = "ringRoundTrip";
    /** Copy of one value from or to its place in memory. */
    public static final String MEMORY_COPY = "memoryCopy";
    /** Round trip of a message through Aeron alone. */
    public static final String AERON_ROUND_TRIP = "aeronRoundTrip";
    /** Write and fsync of one record, using the fastest method. */
    public static final String FSYNC = "force";
    /** Time until a majority of several concurrent fsyncs has finished. */
    public static final String CONCURRENT_FSYNC = "forcesTogether";
    /** Latency of a minimal group commit at a fixed rate. The names of those at further rates, and of the closed loop, start with this one. */
    public static final String GROUP_COMMIT = "groupCommit";
    /** Stalls of an otherwise idle spinning thread. */
    public static final String JITTER = "jitter";
    /** Stalls of the generator thread while it generates load. */
    public static final String JITTER_UNDER_LOAD = "jitterUnderLoad";

    private static final long SAMPLES_IF_UNKNOWN = 10_000;

    /** Summarizes a histogram. The JSON fields are its count, followed by the given names and values. */
    public static Baseline of(final String name, final Histogram histogram, final Object... namesAndValues) {
        final Map<String, Object> fields = Json.object("count", histogram.getTotalCount());
        fields.putAll(Json.object(namesAndValues));
        return new Baseline(name, Latency.fromHistogram(histogram), fields);
    }

    /** Returns a copy that also lists each run, with its count and curve. The histograms of the runs must be known. */
    public Baseline withRuns(final List<Latency> runs) {
        final Map<String, Object> fields = new LinkedHashMap<>(extraFields);
        fields.put("runs", runs.stream().map(run -> {
            final Map<String, Object> json = run.toJson();
            json.putAll(Json.object("count", run.histogram().getTotalCount(), "curve", run.curve()));
            return json;
        }).toList());
        return new Baseline(name, latency, fields);
    }

    /** Returns the display name for tables and charts. */
    public String label() {
        if (isGroupCommit() && !GROUP_COMMIT.equals(name)) {
            return "plain group commit, " + (rate() == null ? "closed" : Figures.count(rate()) + "/s");
        }
        return switch (name) {
            case RING_ROUND_TRIP -> "ring round trip";
            case MEMORY_COPY -> "copy in memory";
            case AERON_ROUND_TRIP -> "Aeron round trip (" + extraFields.get("transport") + ")";
            case FSYNC -> extraFields.get("method") instanceof final String method ? "fsync (" + method + ")" : "fsync";
            case CONCURRENT_FSYNC -> "fsync, " + extraFields.get("threads") + " at once";
            case GROUP_COMMIT -> "plain group commit";
            case JITTER -> "machine's jitter";
            case JITTER_UNDER_LOAD -> "jitter under the load";
            default -> name;
        };
    }

    /** Returns a finding that compares a series' median with this baseline's, or none if either is empty. */
    public List<String> compareMedian(final Result series) {
        return latency.p50() == 0 || series.count() == 0 ? List.of() : List.of(series.label() + ": its median is "
            + Figures.ratio((double) series.latency().p50() / latency.p50()) + " that of " + label() + " (" + Figures.nanos(latency.p50()) + ")");
    }

    /** Returns a copy that names its rate if it is the first plain group commit, for reports that have one at each of several rates. */
    public Baseline withRateInName() {
        return GROUP_COMMIT.equals(name) ? new Baseline(name + "At" + rate(), latency, extraFields) : this;
    }

    boolean isGroupCommit() {
        return name.startsWith(GROUP_COMMIT);
    }

    private Long rate() {
        return extraFields.get("rate") instanceof final Number rate ? Long.valueOf(rate.longValue()) : null;
    }

    /**
     * Returns the plain group commit that belongs beside a series: the closed loop for a closed loop, and otherwise the one at the nearest rate.
     *
     * @param durability the durability of a series that does not name its own.
     */
    static Optional<Baseline> groupCommit(final List<Baseline> baselines, final Result series, final String durability) {
        final Long rate = series.extraFields().get(Result.WRITE_RATE) instanceof final Number writes ? (Long) writes.longValue() : series.rate();
        return baselines.stream()
            .filter(baseline -> baseline.isGroupCommit() && series.waitsForFsync(durability) && (baseline.rate() == null) == (series.rate() == null))
            .min(Comparator.comparingLong(baseline -> baseline.rate() == null ? 0 : Math.abs(baseline.rate() - rate)));
    }

    /** Returns each run of the series' {@link #groupCommit}, or none if it has no such baseline. */
    public static List<Latency> groupCommitRuns(final List<Baseline> baselines, final Result series, final String durability) {
        return groupCommit(baselines, series, durability).map(Baseline::runs).orElse(List.of());
    }

    /** Returns the spread of a percentile over the {@link #runs}, of which there must be some. */
    Spread spread(final String figure) {
        return Spread.summarize(runs().stream().mapToDouble(run -> run.percentile(figure)));
    }

    List<Latency> runs() {
        return Json.objects(extraFields.get("runs")).map(run -> Latency.fromJson(run, run.get("curve"))).toList();
    }

    /** Returns the median of the {@link #runs} at every percentile, as {@link Document#medianLatency} does for a series. */
    Latency medianLatency() {
        final List<Latency> runs = runs();
        return runs.size() < 2 ? latency : Latency.median(runs);
    }

    /** Returns the fewest samples of any run, which is where the curve of {@link #medianLatency} ends. Older files have only the total. */
    long fewestSamples() {
        final long total = extraFields.get("count") instanceof final Number count ? count.longValue() : SAMPLES_IF_UNKNOWN;
        final List<Map<String, Object>> runs = Json.objects(extraFields.get("runs")).toList();
        return runs.stream().mapToLong(run -> run.get("count") instanceof final Number count ? count.longValue() : total / runs.size())
            .min().orElse(total);
    }

    public Map<String, Object> toJson() {
        final Map<String, Object> json = latency.toJson();
        json.putAll(extraFields);
        json.put("curve", latency.curve());
        return json;
    }

    /** Parses the output of {@link #toJson}. */
    public static Baseline fromJson(final String name, final Map<String, Object> json) {
        final Map<String, Object> more = new LinkedHashMap<>(json);
        more.keySet().removeAll(Latency.KEYS);
        more.remove("curve");
        return new Baseline(name, Latency.fromJson(json, json.get("curve")), more);
    }
}

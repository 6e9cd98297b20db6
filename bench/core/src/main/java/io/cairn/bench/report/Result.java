package io.cairn.bench.report;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;

/**
 * The measurements of one series, which is one operation under one load pattern.
 *
 * @param operation the operation's name, such as {@code put}.
 * @param mode {@code open} or {@code closed} for the type of loop, or the JMH mode of a microbenchmark.
 * @param rate the target rate in operations per second, or null in a closed loop.
 * @param achievedRate completed operations per second.
 * @param latency the latency distribution, or null if none was recorded.
 * @param allocatedBytesPerOperation heap allocation summed over all threads, or null if it was not measured.
 * @param extraFields additional JSON fields.
 */
public record Result(
    String operation,
    String mode,
    Long rate,
    double achievedRate,
    long count,
    Latency latency,
    Double allocatedBytesPerOperation,
    Map<String, Object> extraFields) {

    /** Field of {@link #extraFields} that distinguishes series with the same operation and mode, with a value such as "during a snapshot". */
    public static final String VARIANT = "variant";
    /** Field of {@link #extraFields}: how a store is deployed. If it is present, the variant is the name of that store. */
    public static final String SHAPE = "shape";
    /** The variant of puts beside the engine's own snapshots. Compiling those is part of what it measures. */
    public static final String THROUGH_SNAPSHOT = "through a snapshot";
    /** Field of {@link #extraFields}: the time of JIT compilation during the recorded load, divided by its duration. */
    public static final String COMPILER_CORES = "compilerCores";
    /** Field of {@link #extraFields}: the allocated bytes per operation, by the name of the thread. */
    public static final String BY_THREAD = "allocatedBytesPerOperationByThread";
    /** Field of {@link #extraFields}: {@link #BYTES} if {@link #achievedRate} counts bytes instead of operations. */
    public static final String RATE_UNIT = "rateUnit";
    /** Field of {@link #extraFields} in a run with several rates: the rate of the whole mix, of which {@link #rate} may be a share. */
    public static final String OFFERED_RATE = "offeredRate";
    /** Field of {@link #extraFields} beside {@link #OFFERED_RATE}: how many of those calls write. */
    public static final String WRITE_RATE = "offeredWriteRate";
    /** Field of {@link #extraFields} for one kind of call among several that the same threads make: its share of their calls. */
    public static final String SHARE_OF_MIX = "shareOfMix";
    /** Field of {@link #extraFields} beside {@link #SHARE_OF_MIX} at a fixed rate: the share of that rate which the whole mix achieved. */
    public static final String MIX_ACHIEVED_SHARE = "mixAchievedShare";
    /** Field of {@link #extraFields} in a series that measures the pause of a snapshot: the time that writing it took. */
    public static final String SNAPSHOT_WRITTEN = "snapshotWrittenNs";
    /** The same as {@link #SNAPSHOT_WRITTEN}, under the name that the cluster suite gives it. */
    public static final String SNAPSHOT_DURATION = "snapshotNs";
    public static final String BYTES = "bytes";
    /** Compilation has settled if it takes at most this share of one core. */
    public static final double COMPILER_CORES_SETTLED = 0.05;

    /** The fields of {@link #extraFields} that count something, and so add up over runs. */
    private static final Set<String> COUNTS = Set.of(
        "unsent", "backPressured", Work.MISSED, Work.REFUSED, Work.ROWS_ASKED, Work.ROWS_FOUND, "snapshots", "flushes", "compactions");
    private static final double ACHIEVED_SHARE_MIN = 0.98;
    private static final Pattern READS = Pattern.compile("(get|multiget|query|scan|count|read|restart)\\b.*");

    /**
     * Combines the runs of one series. Latencies come from the merged histograms, and the rate is that of all runs together. Of the numbers in
     * {@link #extraFields}, counts are added, maxima and the use of cores cover all runs, and the others are medians.
     */
    public static Result merge(final List<Result> runs) {
        final Result first = runs.get(0);
        final long count = runs.stream().mapToLong(Result::count).sum();
        final double rate = runs.stream().allMatch(run -> run.count > 0 && run.achievedRate > 0) ?
            count / runs.stream().mapToDouble(run -> run.count / run.achievedRate).sum() :
            runs.stream().mapToDouble(Result::achievedRate).sum() / runs.size();
        final Latency latency = runs.stream().anyMatch(run -> run.latency == null) ? null :
            Latency.merge(runs.stream().map(Result::latency).toList());
        final Double allocated = runs.stream().anyMatch(run -> run.allocatedBytesPerOperation == null) ? null :
            Double.valueOf(runs.stream().mapToDouble(run -> run.allocatedBytesPerOperation * run.count).sum() / Math.max(1, count));
        final Map<String, Object> more = new LinkedHashMap<>(first.extraFields);
        more.replaceAll((name, value) -> {
            if (!(value instanceof Long || value instanceof Double)) {
                return value;
            }
            final double merged = merge(name, runs.stream().mapToDouble(run -> ((Number) run.extraFields.getOrDefault(name, value)).doubleValue()));
            return value instanceof Long ? (Object) Math.round(merged) : (Object) merged;
        });
        return PauseEffect.addTo(
            new Result(first.operation, first.mode, first.rate, rate, count, latency, allocated, more), PauseEffect.ofRuns(runs));
    }

    private static double merge(final String field, final DoubleStream values) {
        if (COUNTS.contains(field)) {
            return values.sum();
        }
        if (field.endsWith("Max")) {
            return values.max().orElseThrow();
        }
        return COMPILER_CORES.equals(field) || Summary.CORES.equals(field) ? values.average().orElseThrow() : Spread.summarize(values).median();
    }

    /** Formats a rate of this series. A rate of bytes names its unit, and any other is a plain number. */
    String formatRate(final double perSecond) {
        return BYTES.equals(extraFields.get(RATE_UNIT)) ? Figures.bytes(perSecond) + "/s" : Figures.count(perSecond);
    }

    /** Returns true if the series writes and waits for an fsync. {@code otherwise} is the durability of a series that does not name its own. */
    public boolean waitsForFsync(final String otherwise) {
        return "group".equals(extraFields.getOrDefault("durability", otherwise)) && !isRead();
    }

    /** Returns true if the series only reads. */
    public boolean isRead() {
        return READS.matcher(operation).matches();
    }

    /** Returns the number of latencies that were recorded, including those of calls that were due but never made. */
    public long recordedCount() {
        return count + (extraFields.get("unsent") instanceof final Number unsent ? unsent.longValue() : 0);
    }

    /** Returns the display name for tables and charts: the {@link #series} and the variant. */
    public String label() {
        return extraFields.get(VARIANT) instanceof final String variant ? series() + ", " + variant : series();
    }

    /** Returns the operation, the mode, and the rate or in-flight count. */
    public String series() {
        final StringBuilder label = new StringBuilder(operation);
        if (rate != null) {
            label.append(", ").append(mode).append(' ').append(Figures.count(rate)).append("/s");
        } else if (extraFields.get("inFlight") instanceof final Number inFlight) {
            label.append(", ").append(mode).append(' ').append(Figures.count(inFlight.longValue())).append(" in flight");
        } else if (!mode.isEmpty() && !isMicrobenchmark()) {
            label.append(", ").append(mode);
        }
        if (offeredRate() != null && !isWholeOfferedRate()) {
            label.append(rate == null ? " beside " : " of ").append(Figures.count(offeredRate())).append("/s");
        }
        return label.toString();
    }

    /** Returns the {@link #OFFERED_RATE}, or null. */
    public Long offeredRate() {
        return extraFields.get(OFFERED_RATE) instanceof final Number offered ? Long.valueOf(offered.longValue()) : null;
    }

    boolean isWholeOfferedRate() {
        return rate != null && rate.equals(offeredRate());
    }

    /** Returns true if this is a microbenchmark score (a time or rate with an error margin) rather than a latency distribution. */
    public boolean isMicrobenchmark() {
        return extraFields.get("score") instanceof Number;
    }

    /** Returns the key that identifies this series across runs and documents: operation, mode, variant and in-flight count. */
    public String key() {
        return operation + '/' + mode + '/' + extraFields.getOrDefault(VARIANT, "") + '/' + extraFields.getOrDefault("inFlight", "");
    }

    /** Returns true if the other result has the same {@link #key} and target rate. */
    boolean isSameSeries(final Result other) {
        // A run with one rate names no offered rate. Its paced series are still comparable, by their own rate.
        final boolean isOfOneRate = offeredRate() == null || other.offeredRate() == null;
        final boolean isSameLoad = rate != null && isOfOneRate || Objects.equals(offeredRate(), other.offeredRate());
        return key().equals(other.key()) && Objects.equals(rate, other.rate) && isSameLoad;
    }

    public Result withExtraFields(final Map<String, Object> fields) {
        return new Result(operation, mode, rate, achievedRate, count, latency, allocatedBytesPerOperation, fields);
    }

    /** Returns a copy without the allocation of each thread, for reports that have too many series to list it. */
    public Result withoutThreads() {
        final Map<String, Object> fields = new LinkedHashMap<>(extraFields);
        fields.remove(BY_THREAD);
        return withExtraFields(fields);
    }

    /** Returns false if the rate only repeats another figure: that of the whole mix, or the time of a single call. */
    public boolean hasOwnRate() {
        return !extraFields.containsKey(SHARE_OF_MIX) && (count != 1 || latency == null);
    }

    /**
     * Returns true if one run of an open loop fell short of its rate, and its calls queued. With a steady shortfall, p90 is most of the time that is
     * missing. It is far less after one short stall at the end of a run, or for a rare kind of call that was drawn too seldom. The pause of a
     * snapshot may fill its whole series, but ends with the snapshot, so it is no saturation either.
     */
    public boolean isSaturated() {
        if (!isShortOfRate() || extraFields.containsKey(SNAPSHOT_WRITTEN) || extraFields.containsKey(SNAPSHOT_DURATION)) {
            return false;
        }
        final double missingNs = (1 - achievedShare()) * 1e9 * count / Math.max(achievedRate, Double.MIN_NORMAL);
        return latency == null || 4.0 * latency.percentile("p90") >= missingNs;
    }

    private boolean isShortOfRate() {
        return rate != null && achievedShare() < ACHIEVED_SHARE_MIN;
    }

    private double achievedShare() {
        return extraFields.get(MIX_ACHIEVED_SHARE) instanceof final Number ofMix ? ofMix.doubleValue() : achievedRate / rate;
    }

    /** Returns true if most runs of a series were saturated. */
    public static boolean areSaturated(final List<Result> runs) {
        return 2 * runs.stream().filter(Result::isSaturated).count() > runs.size();
    }

    /** Returns a warning if an open loop achieved less than 98 % of its rate, and otherwise an empty list. */
    public List<String> rateWarnings() {
        return !isShortOfRate() ? List.of() :
            List.of(label() + ": only " + Figures.count(achievedRate) + "/s were achieved, so latency is mostly queueing");
    }

    /** Returns the JSON fields of this result. */
    public Map<String, Object> toJson() {
        final Map<String, Object> json = new LinkedHashMap<>();
        json.put("operation", operation);
        json.put("mode", mode);
        json.put("rate", rate);
        json.put("achievedRate", achievedRate);
        json.put("count", count);
        json.put("latencyNs", latency == null ? null : latency.toJson());
        json.put("allocatedBytesPerOperation", allocatedBytesPerOperation);
        json.putAll(extraFields);
        if (latency != null) {
            json.put("curve", latency.curve());
        }
        return json;
    }

    /** Parses the output of {@link #toJson}. */
    public static Result fromJson(final Map<String, Object> json) {
        final Map<String, Object> more = new LinkedHashMap<>(json);
        more.keySet().removeAll(new Result("", "", null, 0, 0, null, null, Map.of()).toJson().keySet());
        more.remove("curve");
        return new Result(
            String.valueOf(json.get("operation")),
            String.valueOf(json.getOrDefault("mode", "")),
            json.get("rate") instanceof final Number rate ? Long.valueOf(rate.longValue()) : null,
            json.get("achievedRate") instanceof final Number achieved ? achieved.doubleValue() : 0,
            json.get("count") instanceof final Number count ? count.longValue() : 0,
            json.get("latencyNs") instanceof final Map<?, ?> latency ? Latency.fromJson(Json.fields(latency), json.get("curve")) : null,
            json.get("allocatedBytesPerOperation") instanceof final Number bytes ? Double.valueOf(bytes.doubleValue()) : null,
            more);
    }
}

package io.cairn.bench.peers;

import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.MetricComparison;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.SeriesComparison;
import io.cairn.bench.report.Summary;
import io.cairn.bench.workload.WorkloadOutcome;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares each of Cairn's series with the same series of every peer that has the same deployment shape and durability. */
public final class Comparison {
    /** Result field that holds the number of calling threads. */
    public static final String THREADS = "threads";
    /** Result field that holds the durability; see {@link Turn#durability}. */
    public static final String DURABILITY = "durability";
    /** The operation that is judged by its tail, because only some of its calls meet a batch. */
    public static final String READ_BESIDE_BATCHES = "read beside batches";
    /** The start of the operations that delete a range. They are judged by p50 alone, because a store has too few ranges for a tail. */
    public static final String DELETE_RANGE = "delete a range of ";
    /** Result field that holds the deployment shape; see {@link Peer#deployment}. */
    static final String SHAPE = Result.SHAPE;

    private final List<List<Result>> runs;
    private final List<String> cairnVariants;
    private final List<Baseline> baselines;
    private final String reference;
    private final List<SeriesComparison> lines = new ArrayList<>();

    /**
     * Builds the comparison.
     *
     * @param runs the results of each run. The variant of each result is the name of its product.
     * @param cairnVariants the names of the products that are configurations of Cairn.
     * @param baselines the baselines, of which the plain group commits are used to judge the tails of fsynced writes.
     */
    public Comparison(final List<List<Result>> runs, final List<String> cairnVariants, final List<Baseline> baselines) {
        this(runs, cairnVariants, baselines, null);
    }

    /**
     * Builds a comparison that also judges configurations of Cairn against each other.
     *
     * @param reference the configuration against which the others are judged, as against a peer; or null.
     */
    public Comparison(final List<List<Result>> runs, final List<String> cairnVariants, final List<Baseline> baselines, final String reference) {
        this.reference = reference;
        this.baselines = baselines;
        this.runs = runs;
        this.cairnVariants = cairnVariants;
        for (final Map<String, List<Result>> series : bySeries().values()) {
            for (final List<Result> cairn : series.values()) {
                for (final List<Result> peer : series.values()) {
                    if (isComparable(cairn.get(0), peer.get(0))) {
                        compare(cairn, peer);
                    }
                }
            }
        }
        // The variants come last, so that the comparisons with peers keep their positions in the JSON.
        lines.sort(Comparator.comparing(line -> line.otherName().equals(reference)));
    }

    private boolean isComparable(final Result cairn, final Result peer) {
        final boolean isOpponent = product(peer).equals(reference) ? !product(cairn).equals(reference) : !cairnVariants.contains(product(peer));
        return cairnVariants.contains(product(cairn)) && isOpponent
            && Stream.of(SHAPE, DURABILITY).allMatch(field -> Objects.equals(cairn.extraFields().get(field), peer.extraFields().get(field)));
    }

    private void compare(final List<Result> cairn, final List<Result> peer) {
        final Result sample = cairn.get(0);
        final List<String> metrics = new ArrayList<>(comparedMetrics(sample, peer.get(0)));
        // The latency of a saturated store gets no factor, so its rate tells by how much it is behind.
        if (sample.hasOwnRate() && !metrics.contains(Summary.RATE) && (Result.areSaturated(cairn) || Result.areSaturated(peer))) {
            metrics.add(0, Summary.RATE);
        }
        add(sample.series(), metrics, cairn, peer);
        if (sample.extraFields().containsKey(Footprint.DISK)) {
            add("memory, " + sample.mode(), List.of(Footprint.MEMORY), cairn, peer);
            add("disk, " + sample.mode(), List.of(Footprint.DISK), cairn, peer);
        }
        if (sample.extraFields().containsKey(Footprint.PEAK_DISK)) {
            add("memory, " + sample.mode(), List.of(Footprint.MEMORY), cairn, peer);
            add("peak disk, " + sample.mode(), List.of(Footprint.PEAK_DISK), cairn, peer);
        }
        if (sample.extraFields().containsKey(Footprint.WRITTEN)) {
            add("written, " + sample.mode(), List.of(Footprint.WRITTEN), cairn, peer);
        }
    }

    private void add(final String series, final List<String> figures, final List<Result> cairn, final List<Result> peer) {
        final Result sample = cairn.get(0);
        final List<Latency> groupCommits = Baseline.groupCommitRuns(baselines, sample, null);
        lines.add(new SeriesComparison(series, product(sample), product(peer.get(0)), (String) sample.extraFields().get(DURABILITY), figures.stream()
            .map(figure -> MetricComparison.of(figure, cairn, peer, groupCommits, MetricComparison.TOLERANCE_IN_TURNS_PERCENT)).toList()));
    }

    /** Returns the main metric by which a series is judged, followed by its tail latency metrics, if any. */
    private static List<String> comparedMetrics(final Result cairn, final Result peer) {
        if (cairn.latency() == null || peer.latency() == null) {
            return List.of(Summary.RATE);
        }
        if (READ_BESIDE_BATCHES.equals(cairn.operation())) {
            return List.of("p99", "p50", "max");
        }
        if (SustainedLoad.appliesTo(cairn)) {
            return List.of(Summary.RATE, "max");
        }
        if (SnapshotPause.appliesTo(cairn)) {
            return List.of("max", "p99.9");
        }
        final boolean hasUnpacedThreads = cairn.rate() == null && cairn.extraFields().containsKey(THREADS);
        final boolean isPipelined = cairn.extraFields().get("inFlight") instanceof final Number window && window.intValue() > 1;
        if (hasUnpacedThreads || isPipelined) {
            if (WorkloadOutcome.ALL.equals(cairn.operation())) {
                return List.of(Summary.RATE);
            }
            return List.of(cairn.hasOwnRate() ? Summary.RATE : "p50", "p99");
        }
        if (cairn.extraFields().containsKey(THREADS)) {
            return List.of("p50", "p99", "p99.9");
        }
        return cairn.count() == 1 || cairn.operation().startsWith(DELETE_RANGE) ? List.of("p50") : List.of("p50", "p99");
    }

    /** Groups the results of all runs by series and then by product. */
    private Map<String, Map<String, List<Result>>> bySeries() {
        return runs.stream().flatMap(List::stream).collect(Collectors.groupingBy(
            Result::series, LinkedHashMap::new, Collectors.groupingBy(Comparison::product, LinkedHashMap::new, Collectors.toList())));
    }

    private static String product(final Result result) {
        return String.valueOf(result.extraFields().get(Result.VARIANT));
    }

    /** Returns one result per series and product, of all runs together. Results are grouped by series, in measurement order. */
    public List<Result> merged() {
        return bySeries().values().stream().flatMap(ofPeers -> ofPeers.values().stream()).map(Result::merge).toList();
    }

    /** Returns one comparison per series and peer. */
    public List<SeriesComparison> lines() {
        return lines;
    }

    /** Returns the {@link #lines} as JSON. */
    public List<Map<String, Object>> toJson() {
        return lines.stream().map(SeriesComparison::toJson).toList();
    }
}

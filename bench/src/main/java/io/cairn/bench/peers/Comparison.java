package io.cairn.bench.peers;

import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.Spread;
import io.cairn.bench.report.Summary;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** Compares each of Cairn's series with the same series of every peer that has the same deployment shape and durability. Losses are listed first. */
public final class Comparison {
    /** Result field that holds the number of calling threads. */
    public static final String THREADS = "threads";
    /** Result field that holds the durability; see {@link Turn#durability}. */
    public static final String DURABILITY = "durability";
    /** Result field that holds the deployment shape; see {@link Peer#shape}. */
    static final String SHAPE = "shape";

    private static final int RUNS_MIN = 3;

    private final List<List<Result>> runs;
    private final List<String> cairns;
    private final List<Line> lines = new ArrayList<>();

    /**
     * Builds the comparison.
     *
     * @param runs the results of each run. The variant of each result is the name of its product.
     * @param cairns the names of the products that are configurations of Cairn.
     */
    public Comparison(final List<List<Result>> runs, final List<String> cairns) {
        this.runs = runs;
        this.cairns = cairns;
        for (final Map<String, List<Result>> series : bySeries().values()) {
            for (final List<Result> cairn : series.values()) {
                for (final List<Result> peer : series.values()) {
                    if (isComparable(cairn.get(0), peer.get(0))) {
                        compare(cairn, peer);
                    }
                }
            }
        }
    }

    /** Compares one of Cairn's series with a peer's. {@code tail} is null if the series has no tail latency metric. */
    private record Line(String series, Result cairn, Result peer, int runs, Verdict main, Verdict tail) {
        boolean isSlowerInTail() {
            return tail != null && tail.isLoss();
        }

        String figures() {
            final StringBuilder text = new StringBuilder(main.column());
            if (tail != null) {
                text.append("max".equals(tail.figure()) ? "  longest: " : "  " + tail.figure().substring(1) + " %: ").append(tail.column());
            }
            if (cairn.more().containsKey(DURABILITY)) {
                text.append("  durability ").append(cairn.more().get(DURABILITY));
            }
            return text.append(runs < RUNS_MIN ? "  too few runs to be sure" : "  ranges " + main.ranges()).toString();
        }

        Map<String, Object> toJson() {
            final Map<String, Object> figures = new LinkedHashMap<>();
            Stream.of(main, tail).filter(Objects::nonNull).forEach(verdict -> figures.put(verdict.figure(), verdict.toJson()));
            final Map<String, Object> json = new LinkedHashMap<>();
            json.put("series", series);
            json.put("cairn", product(cairn));
            json.put("peer", product(peer));
            json.put(DURABILITY, cairn.more().get(DURABILITY));
            json.put("runs", runs);
            json.put("figures", figures);
            return json;
        }
    }

    private boolean isComparable(final Result cairn, final Result peer) {
        return cairns.contains(product(cairn)) && !cairns.contains(product(peer))
            && Stream.of(SHAPE, DURABILITY).allMatch(field -> Objects.equals(cairn.more().get(field), peer.more().get(field)));
    }

    private void compare(final List<Result> cairn, final List<Result> peer) {
        final Result sample = cairn.get(0);
        final int count = Math.min(cairn.size(), peer.size());
        final List<Verdict> verdicts = figures(sample, peer.get(0)).stream().map(figure -> Verdict.of(figure, cairn, peer)).toList();
        lines.add(new Line(series(sample), sample, peer.get(0), count, verdicts.get(0), verdicts.size() > 1 ? verdicts.get(1) : null));
        if (sample.more().containsKey(Footprint.DISK)) {
            lines.add(new Line("memory, " + sample.mode(), sample, peer.get(0), count, Verdict.of(Footprint.MEMORY, cairn, peer), null));
            lines.add(new Line("disk, " + sample.mode(), sample, peer.get(0), count, Verdict.of(Footprint.DISK, cairn, peer), null));
        }
    }

    /** Returns the main metric by which a series is judged, followed by its tail latency metric, if any. */
    private static List<String> figures(final Result cairn, final Result peer) {
        if (cairn.latency() == null || peer.latency() == null) {
            return List.of(Summary.RATE);
        }
        if (SustainedLoad.isIn(cairn)) {
            return List.of(Summary.RATE, "max");
        }
        if (SnapshotPause.isIn(cairn)) {
            return List.of("max", "p99.9");
        }
        if (cairn.rate() == null && cairn.more().containsKey(THREADS)
            || cairn.more().get("inFlight") instanceof final Number window && window.intValue() > 1) {
            return List.of(Summary.RATE, "p99");
        }
        return cairn.count() == 1 ? List.of("p50") : List.of("p50", "p99");
    }

    /** Groups the results of all runs by series and then by product. */
    private Map<String, Map<String, List<Result>>> bySeries() {
        final Map<String, Map<String, List<Result>>> bySeries = new LinkedHashMap<>();
        for (final List<Result> run : runs) {
            for (final Result result : run) {
                bySeries.computeIfAbsent(series(result), key -> new LinkedHashMap<>())
                    .computeIfAbsent(product(result), key -> new ArrayList<>()).add(result);
            }
        }
        return bySeries;
    }

    private static String product(final Result result) {
        return String.valueOf(result.more().get(Result.VARIANT));
    }

    /** Returns the result's label without the product name. */
    private static String series(final Result result) {
        final String label = result.label();
        final String variant = ", " + result.more().get(Result.VARIANT);
        return label.endsWith(variant) ? label.substring(0, label.length() - variant.length()) : label;
    }

    /**
     * Returns one result per series and product, with the median of each metric over the runs. Results are grouped by series, in measurement order.
     */
    public List<Result> medians() {
        final List<Result> medians = new ArrayList<>();
        bySeries().values().forEach(ofPeers -> ofPeers.values().forEach(results -> medians.add(median(results))));
        return medians;
    }

    private static Result median(final List<Result> results) {
        final Result sample = results.get(0);
        final double rate = Spread.of(results, Summary.RATE).median();
        final long count = results.stream().mapToLong(Result::count).sum();
        final Double allocated = sample.allocatedBytesPerOperation() == null ? null :
            Double.valueOf(Spread.of(results.stream().mapToDouble(Result::allocatedBytesPerOperation)).median());
        return new Result(sample.operation(), sample.mode(), sample.rate(), rate, count, latency(results), allocated, more(results));
    }

    /** Returns the additional fields, with each numeric one replaced by its median over the runs. */
    private static Map<String, Object> more(final List<Result> results) {
        final Map<String, Object> more = new LinkedHashMap<>(results.get(0).more());
        more.replaceAll((name, value) -> {
            if (!(value instanceof Long || value instanceof Double)) {
                return value;
            }
            final double median = Spread.of(
                results.stream().mapToDouble(result -> ((Number) result.more().getOrDefault(name, value)).doubleValue())).median();
            return value instanceof Long ? (Object) Math.round(median) : (Object) median;
        });
        return more;
    }

    private static Latency latency(final List<Result> results) {
        if (results.stream().anyMatch(result -> result.latency() == null)) {
            return null;
        }
        final long[] figures = Latency.KEYS.stream().mapToLong(key -> Math.round(Spread.of(results, key).median())).toArray();
        final List<Latency> sorted = results.stream().map(Result::latency).sorted(Comparator.comparingLong(Latency::p50)).toList();
        return new Latency(figures[0], figures[1], figures[2], figures[3], figures[4], figures[5], sorted.get((sorted.size() - 1) / 2).curve());
    }

    /**
     * Returns the comparison as text, with one line per series and peer: first Cairn's losses, then losses in tail latency only, then the rest. The
     * list is empty if there is nothing to compare.
     */
    public List<String> table() {
        if (lines.isEmpty()) {
            return List.of();
        }
        final List<Line> slower = lines.stream().filter(line -> line.main.isLoss()).toList();
        final List<Line> slowerTail = lines.stream().filter(line -> !line.main.isLoss() && line.isSlowerInTail()).toList();
        final List<Line> others = lines.stream().filter(line -> !line.main.isLoss() && !line.isSlowerInTail()).toList();
        final List<String> table = new ArrayList<>();
        table.add("Cairn against its peers by the medians of the runs, its own figure first: slower in " + slower.size() + " of " + lines.size()
            + ", in the tail alone in " + slowerTail.size());
        addSection(table, "Slower:", slower);
        addSection(table, "Slower in the tail only:", slowerTail);
        addSection(table, "As fast or faster:", others);
        return table;
    }

    private void addSection(final List<String> table, final String title, final List<Line> section) {
        if (section.isEmpty()) {
            return;
        }
        final int seriesWidth = lines.stream().mapToInt(line -> line.series.length()).max().getAsInt();
        final int peerWidth = lines.stream().mapToInt(line -> versus(line).length()).max().getAsInt();
        table.add(title);
        for (final Line line : section) {
            final String names = "  %-" + seriesWidth + "s  %-" + peerWidth + "s  ";
            table.add(String.format(Locale.ROOT, names, line.series, versus(line)) + line.figures());
        }
    }

    private String versus(final Line line) {
        return cairns.size() > 1 ? product(line.cairn) + " / " + product(line.peer) : product(line.peer);
    }

    /** Returns the comparison as JSON, with one object per series and peer. */
    public List<Map<String, Object>> toJson() {
        return lines.stream().map(Line::toJson).toList();
    }
}

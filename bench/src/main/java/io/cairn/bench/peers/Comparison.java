package io.cairn.bench.peers;

import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.Summary;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * What the runs of several peers say about each other: every series of Cairn against the same series of each other peer, in words, slower as
 * plainly as faster.
 */
public final class Comparison {
    private static final double AS_FAST = 1.03;

    private final List<List<Result>> runs;
    private final List<String> cairns;
    private final List<Line> lines = new ArrayList<>();

    /**
     * Compares.
     *
     * @param runs   results of each run; the name of the peer is the variant of each.
     * @param cairns names of the peers that are Cairn.
     */
    public Comparison(final List<List<Result>> runs, final List<String> cairns) {
        this.runs = runs;
        this.cairns = cairns;
        for (final List<Summary> series : bySeries().values()) {
            for (final Summary cairn : series) {
                for (final Summary peer : series) {
                    if (cairns.contains(peer(cairn)) && !cairns.contains(peer(peer))) {
                        lines.add(new Line(cairn, peer));
                    }
                }
            }
        }
    }

    /** One series of Cairn against that of a peer. */
    private static final class Line {
        final Summary cairn;
        final Summary peer;
        final boolean isRate;
        /** What it is compared by, and the figure beside it. */
        final String figure;
        final String tail;

        Line(final Summary cairn, final Summary peer) {
            this.cairn = cairn;
            this.peer = peer;
            isRate = !cairn.median().containsKey("p50") || !peer.median().containsKey("p50");
            final boolean isPause = SnapshotPause.isIn(cairn.sample());
            final boolean isSustained = SustainedLoad.isIn(cairn.sample());
            figure = isRate || isSustained ? Summary.RATE : isPause ? "max" : "p50";
            tail = isSustained ? "max" : isPause ? "p99.9" : "p99";
        }

        /** How much slower Cairn is; below 1 where it is faster. */
        double slower(final String name) {
            final double own = cairn.median().get(name);
            final double other = peer.median().get(name);
            return Summary.RATE.equals(name) ? other / Math.max(1, own) : own / Math.max(1, other);
        }

        double slower() {
            return slower(figure);
        }

        String tailName() {
            return "max".equals(tail) ? "longest" : tail.substring(1) + " %";
        }

        boolean isSlowerInTail() {
            return !isRate && slower(tail) > AS_FAST;
        }

        boolean isOverlapping() {
            return cairn.min().get(figure) <= peer.max().get(figure) && peer.min().get(figure) <= cairn.max().get(figure);
        }
    }

    private Map<String, List<Summary>> bySeries() {
        final Map<String, List<Summary>> bySeries = new LinkedHashMap<>();
        for (final Summary summary : Summary.of(runs)) {
            bySeries.computeIfAbsent(series(summary.sample()), key -> new ArrayList<>()).add(summary);
        }
        return bySeries;
    }

    private static String peer(final Summary summary) {
        return String.valueOf(summary.sample().more().get(Result.VARIANT));
    }

    /** The label without the name of the peer. */
    private static String series(final Result result) {
        final String label = result.label();
        final String variant = ", " + result.more().get(Result.VARIANT);
        return label.endsWith(variant) ? label.substring(0, label.length() - variant.length()) : label;
    }

    /**
     * One series for each peer, with the median of every figure over the runs, the same series of all peers together.
     *
     * @return in the order in which they were measured.
     */
    public List<Result> medians() {
        final Map<String, Map<String, List<Result>>> bySeries = new LinkedHashMap<>();
        for (final List<Result> run : runs) {
            for (final Result result : run) {
                bySeries.computeIfAbsent(series(result), key -> new LinkedHashMap<>())
                    .computeIfAbsent(result.key(), key -> new ArrayList<>()).add(result);
            }
        }
        final List<Result> medians = new ArrayList<>();
        bySeries.values().forEach(ofPeers -> ofPeers.values().forEach(results -> medians.add(median(results))));
        return medians;
    }

    private static Result median(final List<Result> results) {
        final Result sample = results.get(0);
        final double rate = Summary.medianOf(results.stream().mapToDouble(Result::achievedRate).sorted().toArray());
        final long count = results.stream().mapToLong(Result::count).sum();
        final Double allocated = sample.allocatedBytesPerOperation() == null ? null :
            Double.valueOf(Summary.medianOf(results.stream().mapToDouble(Result::allocatedBytesPerOperation).sorted().toArray()));
        return new Result(sample.operation(), sample.mode(), sample.rate(), rate, count, latency(results), allocated, more(results));
    }

    /** Fields that count something are figures as well. */
    private static Map<String, Object> more(final List<Result> results) {
        final Map<String, Object> more = new LinkedHashMap<>(results.get(0).more());
        more.replaceAll((name, value) -> value instanceof Long ? (Object) Math.round(Summary.medianOf(
            results.stream().mapToDouble(result -> ((Number) result.more().getOrDefault(name, value)).doubleValue()).sorted().toArray())) : value);
        return more;
    }

    private static Latency latency(final List<Result> results) {
        if (results.stream().anyMatch(result -> result.latency() == null)) {
            return null;
        }
        final long[] figures = new long[Latency.KEYS.size()];
        for (int i = 0; i < figures.length; i++) {
            final int figure = i;
            final double[] values = results.stream().mapToDouble(result -> result.latency().figures().get(figure)).toArray();
            Arrays.sort(values);
            figures[i] = Math.round(Summary.medianOf(values));
        }
        final List<Latency> sorted = results.stream().map(Result::latency).sorted(Comparator.comparingLong(Latency::p50)).toList();
        return new Latency(figures[0], figures[1], figures[2], figures[3], figures[4], figures[5], sorted.get((sorted.size() - 1) / 2).curve());
    }

    /**
     * The table, one line for each series and peer: first everything in which Cairn is slower, then where only its tail is, then the rest.
     *
     * @return lines; empty where there is nothing to compare.
     */
    public List<String> table() {
        if (lines.isEmpty()) {
            return List.of();
        }
        final List<Line> slower = lines.stream().filter(line -> line.slower() > AS_FAST).toList();
        final List<Line> slowerTail = lines.stream().filter(line -> line.slower() <= AS_FAST && line.isSlowerInTail()).toList();
        final List<Line> others = lines.stream().filter(line -> line.slower() <= AS_FAST && !line.isSlowerInTail()).toList();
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
        final int seriesWidth = lines.stream().mapToInt(line -> series(line.cairn.sample()).length()).max().getAsInt();
        final int peerWidth = lines.stream().mapToInt(line -> versus(line).length()).max().getAsInt();
        table.add(title);
        for (final Line line : section) {
            final String names = "  %-" + seriesWidth + "s  %-" + peerWidth + "s  ";
            final String text = String.format(Locale.ROOT, names, series(line.cairn.sample()), versus(line))
                + column(line, line.figure) + (line.isRate ? "" : "  " + line.tailName() + ": " + column(line, line.tail))
                + (line.isOverlapping() ? "  runs overlap" : "");
            table.add(text.stripTrailing());
        }
    }

    private String versus(final Line line) {
        return cairns.size() > 1 ? peer(line.cairn) + " / " + peer(line.peer) : peer(line.peer);
    }

    private static String column(final Line line, final String figure) {
        final double own = line.cairn.median().get(figure);
        final double other = line.peer.median().get(figure);
        final boolean isRate = Summary.RATE.equals(figure);
        final String figures = isRate ? Figures.count(own) + "/s, " + Figures.count(other) + "/s" : Figures.nanos(own) + ", " + Figures.nanos(other);
        return String.format(Locale.ROOT, "%-14s %-20s", words(line.slower(figure)), '(' + figures + ')');
    }

    /**
     * A ratio in words.
     *
     * @param slower Cairn's time by the peer's.
     * @return such as {@code 1.80 × slower}.
     */
    static String words(final double slower) {
        if (slower <= AS_FAST && slower >= 1 / AS_FAST) {
            return "as fast";
        }
        return slower > 1 ? Figures.ratio(slower) + " slower" : Figures.ratio(1 / Math.max(slower, 1e-9)) + " faster";
    }
}

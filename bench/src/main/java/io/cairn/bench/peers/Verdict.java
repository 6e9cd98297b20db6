package io.cairn.bench.peers;

import io.cairn.bench.report.Figures;
import io.cairn.bench.report.Result;
import io.cairn.bench.report.Spread;
import io.cairn.bench.report.Summary;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Compares one metric between Cairn and a peer. The result is a tie if the runs' ranges overlap or the medians are within 3 %.
 *
 * @param figure the metric's name, as accepted by {@link Spread#of}.
 */
record Verdict(String figure, Spread cairn, Spread peer) {
    private static final double TOLERANCE = 1.03;

    static Verdict of(final String figure, final List<Result> cairn, final List<Result> peer) {
        return new Verdict(figure, Spread.of(cairn, figure), Spread.of(peer, figure));
    }

    /** Returns the factor by which Cairn's median is better; below 1 if it is worse. */
    private double advantage() {
        final double ratio = Math.max(1, cairn.median()) / Math.max(1, peer.median());
        return Summary.RATE.equals(figure) ? ratio : 1 / ratio;
    }

    private boolean isClose() {
        return advantage() <= TOLERANCE && advantage() >= 1 / TOLERANCE;
    }

    private boolean isTie() {
        return isClose() || cairn.overlaps(peer);
    }

    boolean isLoss() {
        return !isTie() && advantage() < 1;
    }

    private boolean isSize() {
        return Footprint.DISK.equals(figure) || Footprint.MEMORY.equals(figure);
    }

    /** Formats the verdict and both medians, such as {@code 1.80 × slower (1.80 µs, 1.00 µs)}. */
    String column() {
        return String.format(Locale.ROOT, "%-14s %-20s", words(), '(' + format(cairn.median()) + ", " + format(peer.median()) + ')');
    }

    String ranges() {
        return cairn.rangesAgainst(peer, this::format);
    }

    private String words() {
        if (isTie()) {
            return isClose() && !isSize() ? "as fast" : "tie";
        }
        if (isLoss()) {
            return Figures.ratio(1 / advantage()) + (isSize() ? " larger" : " slower");
        }
        return Figures.ratio(advantage()) + (isSize() ? " smaller" : " faster");
    }

    private String format(final double value) {
        return Summary.RATE.equals(figure) ? Figures.count(value) + "/s" : isSize() ? Figures.bytes(value) : Figures.nanos(value);
    }

    Map<String, Object> toJson() {
        final Map<String, Object> json = new LinkedHashMap<>();
        json.put("verdict", isTie() ? "tie" : isLoss() ? "loss" : "win");
        json.put("cairn", cairn.toJson());
        json.put("peer", peer.toJson());
        return json;
    }
}

package io.cairn.bench.election;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/** Renders election results as a text table in milliseconds, next to the Raft paper's results. */
public final class ElectionTable {
    private static final int WIDTH = 9;
    private static final double NS_PER_MS = 1e6;

    private ElectionTable() {
    }

    /**
     * Returns the table, with each line terminated by a line feed.
     *
     * @param series one or more series, either all on virtual time or all on real engines.
     */
    public static String render(final List<ElectionSeries> series) {
        final boolean isEngine = series.get(0).isEngine();
        final StringBuilder out = new StringBuilder(4096);
        final String titles = String.format(Locale.ROOT, "%-22s%-39s%-39s%s", isEngine ? "real engines" : "virtual time",
            centred("without a leader"), centred("the paper"), isEngine ? centred("no acknowledged write") : "");
        out.append(titles.stripTrailing()).append('\n');
        row(out, "timeouts, ms", Collections.nCopies(isEngine ? 3 : 2, Distribution.NAMES).stream().flatMap(List::stream).toList());
        series.forEach(one -> row(out, String.format("%-9s%s", one.range().label(), one.isPreVote() ? "PreVote" : "no PreVote"), cells(one)));
        return out.toString();
    }

    private static String centred(final String title) {
        return " ".repeat((4 * WIDTH - title.length() + 1) / 2) + title;
    }

    private static void row(final StringBuilder out, final String label, final List<String> cells) {
        out.append(String.format("%-22s", label));
        for (int i = 0; i < cells.size(); i++) {
            out.append(i > 0 && i % Distribution.NAMES.size() == 0 ? "   " : "").append(String.format("%" + WIDTH + "s", cells.get(i)));
        }
        out.append('\n');
    }

    /** Returns a row's cells: the measured time without a leader, the paper's time, and the time without writes if it was measured. */
    static List<String> cells(final ElectionSeries one) {
        final List<String> cells = new ArrayList<>(cells(one.leaderless().statistics(), one.leaderless()));
        cells.addAll(cells(one.range().paperFigures(), null));
        if (one.writeOutage() != null) {
            cells.addAll(cells(one.writeOutage().statistics(), one.writeOutage()));
        }
        return cells;
    }

    private static List<String> cells(final List<Double> figures, final Distribution distribution) {
        return IntStream.range(0, figures.size()).mapToObj(i -> formatMs(figures.get(i), distribution, i == 1)).toList();
    }

    /**
     * Formats a duration in milliseconds, prefixed with {@code >} if it is a lower bound.
     *
     * @param distribution the distribution that the value comes from, or null for a value from the paper.
     * @param isMean true for a mean, which is a lower bound if any trial timed out.
     */
    static String formatMs(final double nanos, final Distribution distribution, final boolean isMean) {
        final double ms = nanos / NS_PER_MS;
        final boolean isAtLimit = distribution != null && distribution.isAtLimit(nanos);
        final boolean includesTimeouts = distribution != null && isMean && distribution.timedOutCount() > 0;
        final boolean isBound = isAtLimit || includesTimeouts;
        return (isBound ? ">" : "") + String.format(Locale.ROOT, ms >= 999.5 ? "%,.0f" : "%.1f", ms);
    }
}

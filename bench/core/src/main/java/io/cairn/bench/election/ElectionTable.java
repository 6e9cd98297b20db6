package io.cairn.bench.election;

import io.cairn.bench.report.Columns;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/** Renders election results as a text table in milliseconds, next to the Raft paper's results. */
public final class ElectionTable {
    private static final List<String> GROUPS = List.of("without a leader", "the paper", "no acknowledged write");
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
        final List<List<String>> rows = new ArrayList<>();
        rows.add(Columns.row(isEngine ? "real engines" : "virtual time", List.of("")));
        rows.add(Columns.row("timeouts, ms", List.of("")));
        series.forEach(one -> rows.add(Columns.row(one.range().label(), List.of(one.isPreVote() ? "PreVote" : "no PreVote"))));
        for (int group = 0; group < (isEngine ? 3 : 2); group++) {
            final List<String> lines = groupLines(series, group);
            for (int i = 0; i < rows.size(); i++) {
                rows.get(i).add(lines.get(i));
            }
        }
        return String.join("\n", Columns.ofText(rows)) + '\n';
    }

    /** Returns the title, the headings and the figures of one group of columns. */
    private static List<String> groupLines(final List<ElectionSeries> series, final int group) {
        final int size = Distribution.NAMES.size();
        final List<List<String>> rows = new ArrayList<>(List.of(List.of("  " + GROUPS.get(group)), Columns.row("", Distribution.NAMES)));
        series.forEach(one -> rows.add(Columns.row("", cells(one).subList(group * size, (group + 1) * size))));
        return Columns.ofFigures(rows);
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

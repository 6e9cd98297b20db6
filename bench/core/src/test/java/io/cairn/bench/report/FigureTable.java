package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** A Markdown table of measured figures, as {@code bench/figures/tables.txt} defines it. */
record FigureTable(String name, String heading, List<Column> columns, List<Row> rows) {
    /** An undecided row whose medians are further apart than this says whom they favour. */
    private static final double NOTABLE = 1.5;

    /** The first column is judged against the others, except those whose title starts with "Cairn" or "floor". */
    record Column(String productPattern, String title) {
    }

    /** A row shows only the products that match its pattern. */
    record Row(String label, MeasuredRuns.Figure figure, String productPattern) {
    }

    private record Cell(Column column, String product, Side side) {
    }

    /** The result of a row, and the peer that it is against. */
    private record Outcome(Cell peer, String text, boolean isDecided) {
    }

    static List<FigureTable> parse(final List<String> lines) {
        final List<FigureTable> tables = new ArrayList<>();
        for (final String line : lines.stream().filter(line -> !line.isBlank() && !line.startsWith("#")).toList()) {
            final String[] cells = line.strip().split("\\s*\\|\\s*");
            if (line.startsWith(" ")) {
                tables.get(tables.size() - 1).rows.add(
                    new Row(cells[0], new MeasuredRuns.Figure(cells[1], cells[2], cells[3]), cells.length > 4 ? cells[4] : ".*"));
            } else {
                final List<Column> columns = Arrays.stream(cells, 2, cells.length).map(cell -> cell.split("=", 2))
                    .map(pair -> new Column(pair[0], pair[1])).toList();
                tables.add(new FigureTable(cells[0], cells[1], columns, new ArrayList<>()));
            }
        }
        return tables;
    }

    /** Renders the commands and commits, and then the median and range of every product. */
    String render(final MeasuredRuns runs) {
        final StringBuilder out = new StringBuilder(rows.stream().map(row -> runs.sources.get(row.figure.benchmark())).filter(Objects::nonNull)
            .distinct().map(source -> '`' + source.command() + "` on " + source.commit()).collect(Collectors.joining(",\n", "", ":\n\n")));
        final boolean hasPeers = columns.stream().skip(1).anyMatch(FigureTable::isPeer);
        out.append("| ").append(heading);
        columns.forEach(column -> out.append(" | ").append(column.title));
        out.append(hasPeers ? " | result |\n" : " |\n").append("|---".repeat(columns.size() + (hasPeers ? 2 : 1))).append("|\n");
        for (final Row row : measuredRows(runs)) {
            final String metric = row.figure.metric();
            out.append("| ").append(row.label);
            columns.forEach(column -> out.append(cell(runs, row, column).map(cell -> " | " + detailed(cell.side, metric)).orElse(" |")));
            if (hasPeers) {
                final Spread baseline = baseline(runs, row);
                out.append(judge(runs, row).map(outcome -> " | " + outcome.text).orElse(" |"))
                    .append(baseline == null ? "" : "; plain group commit " + text(baseline, metric, true));
            }
            out.append(" |\n");
        }
        return out.toString();
    }

    /** Renders the medians of Cairn and of the best peer, which each row names. Throws unless every row is a win or a loss. */
    String renderBrief(final MeasuredRuns runs) {
        final StringBuilder out = new StringBuilder(("| " + heading).strip() + " | " + columns.get(0).title + " | best peer | result |\n");
        out.append("|---|---|---|---|\n");
        for (final Row row : measuredRows(runs)) {
            final Optional<Outcome> judged = judge(runs, row);
            final Outcome outcome = judged.filter(Outcome::isDecided).orElseThrow(() -> new IllegalArgumentException("the row '" + row.label
                + "' of the table " + name + " is neither a win nor a loss (" + judged.map(Outcome::text).orElse("no peer")
                + "): measure it with more runs, or publish it only in docs/benchmarks.md"));
            final String own = text(cell(runs, row, columns.get(0)).orElseThrow().side.spread(), row.figure.metric(), false);
            final String peer = outcome.peer.column.title + ": " + text(outcome.peer.side.spread(), row.figure.metric(), false);
            out.append("| ").append(String.join(" | ", row.label, own, peer, outcome.text)).append(" |\n");
        }
        return out.toString();
    }

    /** Returns the rows with their {@code *} filled in, and without those of background work that was not counted. */
    private List<Row> measuredRows(final MeasuredRuns runs) {
        final List<Row> measured = new ArrayList<>();
        for (final Row row : rows) {
            final Optional<MeasuredRuns.Figure> found = runs.find(row.figure);
            if (found.isPresent() || !MeasuredRuns.BACKGROUND.equals(row.figure.metric())) {
                final MeasuredRuns.Figure figure = found.orElseThrow(
                    () -> new IllegalArgumentException(row.figure + " was not measured: run bench/figures/measure " + row.figure.benchmark()));
                measured.add(new Row(row.label.replace("*", row.figure.match(figure).orElseThrow()), figure, row.productPattern));
            }
        }
        return measured;
    }

    List<String> commits(final MeasuredRuns runs) {
        return rows.stream().map(row -> runs.sources.get(row.figure.benchmark())).filter(Objects::nonNull).map(MeasuredRuns.Source::commit)
            .distinct().toList();
    }

    private static boolean isPeer(final Column column) {
        return !column.title.startsWith("Cairn") && !column.title.startsWith("floor");
    }

    private static Optional<Cell> cell(final MeasuredRuns runs, final Row row, final Column column) {
        final List<String> products = runs.of(row.figure).keySet().stream()
            .filter(product -> product.matches(column.productPattern) && product.matches(row.productPattern)).toList();
        if (products.size() > 1) {
            throw new IllegalArgumentException("the row '" + row.label + "' has " + products + " in one column: end it with a pattern of products");
        }
        return products.stream().findFirst().map(product -> new Cell(column, product, runs.side(row.figure, product)));
    }

    /** Returns the plain group commit beside a tail, or null if there is none or it has a column. */
    private Spread baseline(final MeasuredRuns runs, final Row row) {
        final boolean isShown = MetricComparison.isTail(row.figure.metric()) && runs.of(row.figure).containsKey(MeasuredRuns.GROUP_COMMIT)
            && columns.stream().noneMatch(column -> MeasuredRuns.GROUP_COMMIT.equals(column.productPattern));
        return isShown ? runs.side(row.figure, MeasuredRuns.GROUP_COMMIT).spread() : null;
    }

    /** A loss against any peer is a loss, and a win must hold against all. The result is against the peer with the best median among those. */
    private Optional<Outcome> judge(final MeasuredRuns runs, final Row row) {
        final Cell cairn = cell(runs, row, columns.get(0)).orElse(null);
        if (cairn == null || MeasuredRuns.BACKGROUND.equals(row.figure.metric())) {
            return Optional.empty();
        }
        final Function<Cell, MetricComparison> against = peer -> new MetricComparison(row.figure.metric(), cairn.side, peer.side,
            baseline(runs, row), MetricComparison.TOLERANCE_IN_TURNS_PERCENT, runs.fewestCalls(row.figure, cairn.product, peer.product));
        final Comparator<MetricComparison> worstFirst = Comparator.comparing((MetricComparison one) -> one.verdict() != Verdict.WORSE)
            .thenComparing(one -> one.verdict() == Verdict.BETTER).thenComparingDouble(MetricComparison::advantage);
        return columns.stream().skip(1).filter(FigureTable::isPeer).flatMap(column -> cell(runs, row, column).stream())
            .min(Comparator.comparing(against, worstFirst)).map(peer -> outcome(peer, against.apply(peer)));
    }

    private static Outcome outcome(final Cell peer, final MetricComparison best) {
        final String direction = best.advantage() > 1 ? "ahead" : "**behind**";
        final String text = switch (best.verdict()) {
            case BETTER -> "win, " + (best.hasFactor() ? best.factorText() : peer.column.title + " is saturated");
            case WORSE -> "**loss**, " + (best.hasFactor() ? best.factorText() : "saturated");
            case TOO_FEW_CALLS -> "undecided, too few calls";
            case SINGLE_RUN -> best.isWithinTolerance() ? "tie" : direction + " in one run";
            case UNDECIDED -> best.isExplainedByPauses() ? "undecided, the machine's pauses decide it" :
                "undecided" + (best.factor() <= NOTABLE ? "" : ", median " + direction);
            default -> best.verdict().toString();
        };
        return new Outcome(peer, text, best.verdict() == Verdict.BETTER || best.verdict() == Verdict.WORSE);
    }

    private static String detailed(final Side side, final String metric) {
        final Spread between = new Spread(side.betweenNs(), side.betweenNs(), side.betweenNs(), 1);
        return text(side.spread(), metric, true) + (side.betweenNs() == 0 ? "" : ", " + text(between, metric, false) + " between pauses");
    }

    /** Formats a cell with the unit that suits its median, such as {@code 1.70 ms (1.30–39.0)}. */
    private static String text(final Spread cell, final String metric, final boolean hasRange) {
        if (MeasuredRuns.BACKGROUND.equals(metric)) {
            return Figures.count(cell.min()) + (cell.max() > cell.min() ? '–' + Figures.count(cell.max()) : "");
        }
        final double median = cell.median();
        final double scale;
        final String unit;
        if (Summary.RATE.equals(metric)) {
            scale = median < 1e3 ? 1 : 1e3;
            unit = median < 1e3 ? "" : "k";
        } else if (metric.endsWith("Bytes")) {
            scale = median < 1 << 30 ? 1 << 20 : 1 << 30;
            unit = median < 1 << 30 ? " MiB" : " GiB";
        } else if (metric.endsWith("Ns") || Latency.KEYS.contains(metric)) {
            scale = median < 1e6 ? 1e3 : median < 1e9 ? 1e6 : 1e9;
            unit = median < 1e6 ? " µs" : median < 1e9 ? " ms" : " s";
        } else {
            scale = 1;
            unit = "";
        }
        final String range = " (" + Figures.threeDigits(cell.min() / scale) + '–' + Figures.threeDigits(cell.max() / scale) + ')';
        return Figures.threeDigits(median / scale) + unit + (hasRange && cell.runs() > 1 ? range : "");
    }
}

package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** A Markdown table of measured figures, as {@code bench/figures/tables.txt} defines it. */
record FigureTable(String name, String heading, List<Column> columns, List<Row> rows) {
    private static final double TOLERANCE = 1.03;
    /** A tie whose medians are further apart than this says so. */
    private static final double NOTABLE = 1.5;

    /** The first column is judged against the others, except those whose title starts with "Cairn". */
    record Column(String productPattern, String title) {
    }

    record Row(String label, MeasuredRuns.Figure figure) {
    }

    private record Cell(Spread spread, boolean isSingleRun) {
    }

    static List<FigureTable> parse(final List<String> lines) {
        final List<FigureTable> tables = new ArrayList<>();
        for (final String line : lines.stream().filter(line -> !line.isBlank() && !line.startsWith("#")).toList()) {
            final String[] cells = line.strip().split("\\s*\\|\\s*");
            if (line.startsWith(" ")) {
                tables.get(tables.size() - 1).rows.add(new Row(cells[0], new MeasuredRuns.Figure(cells[1], cells[2], cells[3])));
            } else {
                final List<Column> columns = Arrays.stream(cells, 2, cells.length).map(cell -> cell.split("=", 2))
                    .map(pair -> new Column(pair[0], pair[1])).toList();
                tables.add(new FigureTable(cells[0], cells[1], columns, new ArrayList<>()));
            }
        }
        return tables;
    }

    /** Renders the medians. A detailed table also has the ranges, and starts with the commands that measured it. */
    String render(final MeasuredRuns runs, final boolean isDetailed) {
        final StringBuilder out = new StringBuilder();
        if (isDetailed) {
            out.append(rows.stream().map(row -> '`' + runs.sources.get(row.figure.benchmark()).command() + '`').distinct()
                .collect(Collectors.joining(",\n", "", ":\n\n")));
        }
        final boolean hasPeers = columns.stream().skip(1).anyMatch(FigureTable::isPeer);
        out.append("| ").append(heading);
        columns.forEach(column -> out.append(" | ").append(column.title));
        out.append(hasPeers ? " | result |\n" : " |\n").append("|---".repeat(columns.size() + (hasPeers ? 2 : 1))).append("|\n");
        for (final Row row : rows) {
            final Map<String, List<Double>> products = runs.of(row.figure);
            out.append("| ").append(row.label);
            for (final Column column : columns) {
                final Cell cell = cell(products, column);
                out.append(cell == null ? " |" : " | " + text(cell, row.figure.metric(), isDetailed));
            }
            if (hasPeers) {
                final List<Cell> peers = columns.stream().skip(1).filter(FigureTable::isPeer).map(column -> cell(products, column))
                    .filter(Objects::nonNull).toList();
                out.append(peers.isEmpty() ? " |" : " | " + verdict(cell(products, columns.get(0)), peers, Summary.RATE.equals(row.figure.metric())));
            }
            out.append(" |\n");
        }
        return out.toString();
    }

    private static boolean isPeer(final Column column) {
        return !column.title.startsWith("Cairn");
    }

    private static Cell cell(final Map<String, List<Double>> products, final Column column) {
        return products.keySet().stream().filter(product -> product.matches(column.productPattern)).findFirst().map(products::get)
            .map(values -> new Cell(Spread.of(values.stream().mapToDouble(Double::doubleValue)), values.size() == 1)).orElse(null);
    }

    /** A loss against any peer is a loss, and a win must hold against all. The factor is that of the peer with the best median. */
    private static String verdict(final Cell cairn, final List<Cell> peers, final boolean isMoreBetter) {
        final Cell best = peers.stream().min(Comparator.comparingDouble(peer -> advantage(cairn, peer, isMoreBetter))).orElseThrow();
        final double advantage = advantage(cairn, best, isMoreBetter);
        final String factor = Figures.ratio(Math.max(advantage, 1 / advantage));
        final List<Cell> apart = peers.stream().filter(peer -> !cairn.spread.overlaps(peer.spread)).toList();
        if (advantage > TOLERANCE && apart.size() == peers.size()) {
            return cairn.isSingleRun ? "ahead in one run, " + factor : "win, " + factor;
        }
        if (apart.stream().anyMatch(peer -> advantage(cairn, peer, isMoreBetter) < 1 / TOLERANCE)) {
            return cairn.isSingleRun ? "**behind** in one run, " + factor : "**loss**, " + factor;
        }
        return advantage < 1 / NOTABLE ? "tie, but **behind** by " + factor : advantage > NOTABLE ? "tie, though ahead by " + factor : "tie";
    }

    private static double advantage(final Cell cairn, final Cell peer, final boolean isMoreBetter) {
        return isMoreBetter ? cairn.spread.median() / peer.spread.median() : peer.spread.median() / cairn.spread.median();
    }

    /** Formats a cell with the unit that suits its median, such as {@code 1.70 ms (1.30–39.0)}. */
    private static String text(final Cell cell, final String metric, final boolean hasRange) {
        final double median = cell.spread.median();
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
        final String range = " (" + Figures.threeDigits(cell.spread.min() / scale) + '–' + Figures.threeDigits(cell.spread.max() / scale) + ')';
        return Figures.threeDigits(median / scale) + unit + (hasRange && !cell.isSingleRun ? range : "");
    }
}

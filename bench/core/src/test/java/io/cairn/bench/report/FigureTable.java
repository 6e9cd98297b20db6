package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/** A Markdown table of measured figures, as {@code bench/figures/tables.txt} defines it. */
record FigureTable(String name, String heading, List<Column> columns, List<Row> rows) {
    /** An undecided row whose medians are further apart than this says whom they favour. */
    private static final double NOTABLE = 1.5;

    /** The first column is judged against the others, except those whose title starts with "Cairn". */
    record Column(String productPattern, String title) {
    }

    record Row(String label, MeasuredRuns.Figure figure) {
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

    /** Renders the medians and names their commits. A detailed table also has the ranges, and starts with the commands that measured it. */
    String render(final MeasuredRuns runs, final boolean isDetailed) {
        final StringBuilder out = new StringBuilder();
        if (isDetailed) {
            out.append(rows.stream().map(row -> runs.sources.get(row.figure.benchmark())).distinct()
                .map(source -> '`' + source.command() + "` on " + source.commit()).collect(Collectors.joining(",\n", "", ":\n\n")));
        }
        final boolean hasPeers = columns.stream().skip(1).anyMatch(FigureTable::isPeer);
        out.append("| ").append(heading);
        columns.forEach(column -> out.append(" | ").append(column.title));
        out.append(hasPeers ? " | result |\n" : " |\n").append("|---".repeat(columns.size() + (hasPeers ? 2 : 1))).append("|\n");
        for (final Row row : rows) {
            final Optional<MeasuredRuns.Figure> found = runs.find(row.figure);
            if (found.isEmpty() && MeasuredRuns.BACKGROUND.equals(row.figure.metric())) {
                continue;
            }
            final MeasuredRuns.Figure figure = found.orElseThrow(
                () -> new IllegalArgumentException(row.figure + " was not measured: run bench/figures/measure " + row.figure.benchmark()));
            final Map<String, List<Double>> products = runs.of(figure);
            final Map<String, List<Double>> paused = runs.betweenPauses(figure);
            out.append("| ").append(row.label.replace("*", row.figure.match(figure).orElseThrow()));
            for (final Column column : columns) {
                final Spread cell = cell(products, column);
                out.append(cell == null ? " |" : " | " + text(cell, row.figure.metric(), isDetailed));
                final Spread between = cell(paused, column);
                out.append(between == null || between.median() == 0 ? "" : ", " + text(between, row.figure.metric(), false) + " between pauses");
            }
            if (hasPeers) {
                final Spread baseline = baseline(products, figure.metric());
                final String verdict = isDecidedByPauses(paused) ? "undecided, the machine's pauses decide it" :
                    verdict(products, figure.metric(), baseline, runs.fewestCalls(figure));
                out.append(verdict.isEmpty() ? " |" : " | " + verdict)
                    .append(baseline == null ? "" : "; plain group commit " + text(baseline, figure.metric(), true));
            }
            out.append(" |\n");
        }
        if (!isDetailed) {
            commits(runs).forEach(commit -> out.append("\nMeasured on ").append(commit).append(".\n"));
        }
        return out.toString();
    }

    List<String> commits(final MeasuredRuns runs) {
        return rows.stream().map(row -> runs.sources.get(row.figure.benchmark())).filter(Objects::nonNull).map(MeasuredRuns.Source::commit)
            .distinct().toList();
    }

    private boolean isDecidedByPauses(final Map<String, List<Double>> paused) {
        return cell(paused, columns.get(0)) != null || columns.stream().filter(FigureTable::isPeer).anyMatch(peer -> cell(paused, peer) != null);
    }

    private static boolean isPeer(final Column column) {
        return !column.title.startsWith("Cairn");
    }

    private static Spread cell(final Map<String, List<Double>> products, final Column column) {
        return products.keySet().stream().filter(product -> product.matches(column.productPattern)).findFirst().map(products::get)
            .map(values -> Spread.summarize(values.stream().mapToDouble(Double::doubleValue))).orElse(null);
    }

    /** Returns the plain group commit beside a tail, or null if there is none or it has a column. */
    private Spread baseline(final Map<String, List<Double>> products, final String metric) {
        return MetricComparison.isTail(metric) && columns.stream().noneMatch(column -> MeasuredRuns.GROUP_COMMIT.equals(column.productPattern)) ?
            cell(products, new Column(MeasuredRuns.GROUP_COMMIT, "")) : null;
    }

    /** A loss against any peer is a loss, and a win must hold against all. Only those have a factor: that of the peer with the best median. */
    private String verdict(final Map<String, List<Double>> products, final String metric, final Spread baseline, final long calls) {
        final Spread cairn = cell(products, columns.get(0));
        final List<MetricComparison> peers = columns.stream().skip(1).filter(FigureTable::isPeer).map(column -> cell(products, column))
            .filter(Objects::nonNull)
            .map(peer -> new MetricComparison(metric, cairn, peer, baseline, MetricComparison.TOLERANCE_IN_TURNS_PERCENT, calls)).toList();
        if (peers.isEmpty() || MeasuredRuns.BACKGROUND.equals(metric)) {
            return "";
        }
        final MetricComparison best = peers.stream().min(Comparator.comparingDouble(MetricComparison::advantage)).orElseThrow();
        final String factor = Figures.ratio(best.factor());
        if (peers.stream().allMatch(peer -> peer.verdict() == Verdict.BETTER)) {
            return "win, " + factor;
        }
        if (peers.stream().anyMatch(peer -> peer.verdict() == Verdict.WORSE)) {
            return "**loss**, " + factor;
        }
        if (best.verdict() == Verdict.TOO_FEW_CALLS) {
            return "undecided, too few calls";
        }
        if (best.isWithinTolerance()) {
            return "tie";
        }
        final String direction = best.advantage() > 1 ? "ahead" : "**behind**";
        if (best.verdict() == Verdict.SINGLE_RUN) {
            return direction + " in one run";
        }
        return "undecided" + (best.factor() <= NOTABLE ? "" : ", median " + direction);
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

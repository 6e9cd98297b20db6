package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.DoubleFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lays out the report of {@code run} in {@value #WIDTH} columns. Its tables name each series once, above a row for each store. */
final class NarrowText {
    static final int WIDTH = 120;

    private static final int GAP = 2;
    private static final List<String> RANGED_PERCENTILES = List.of("p50", "p99", "p99.9");

    private record Row(String group, String name, List<String> cells) {
        static Row of(final Result result, final List<String> cells) {
            return new Row(result.series(), "  " + result.extraFields().getOrDefault(Result.VARIANT, "cairn"), cells);
        }

        static Row of(final Baseline baseline, final List<String> cells) {
            return new Row("baselines of the machine, in this run", "  " + baseline.label(), cells);
        }
    }

    private NarrowText() {
    }

    /** Returns the table of all runs together. */
    static String percentiles(final Document document) {
        final Stream<Row> series = document.results().stream().map(result -> Row.of(result, TextReport.cells(result)));
        final Stream<Row> baselines = document.baselines().stream().map(baseline -> Row.of(baseline, HtmlReport.cells(baseline.latency())));
        return table(document.aggregation(), TextReport.HEADINGS, Stream.concat(series, baselines).toList());
    }

    /** Returns the tables of the medians and ranges of the runs, of which there must be several. */
    static String spreads(final Document document) {
        final List<Summary> summaries = Summary.summarize(document.runs());
        final Stream<Row> series = summaries.stream().map(summary -> Row.of(summary.sample(), ranges(summary::spread)));
        final Stream<Row> baselines =
            document.baselines().stream().filter(baseline -> !baseline.runs().isEmpty()).map(baseline -> Row.of(baseline, ranges(baseline::spread)));
        final List<Row> rates = summaries.stream().map(summary -> Row.of(summary.sample(), List.of(
            range(summary.spread(Summary.RATE), summary.sample()::formatRate), range(summary.spread(Summary.CORES), Figures::threeDigits)))).toList();
        final String title = "median of " + document.runs().size() + " runs (lowest – highest)";
        return '\n' + table(title, List.of("50%", "99%", "99.9%"), Stream.concat(series, baselines).toList())
            + '\n' + table(title, List.of("ops/s", Summary.CORES), rates);
    }

    private static List<String> ranges(final Function<String, Spread> spreads) {
        return RANGED_PERCENTILES.stream().map(key -> range(spreads.apply(key), Figures::nanos)).toList();
    }

    private static String range(final Spread spread, final DoubleFunction<String> unit) {
        return spread == null ? "–" : unit.apply(spread.median()) + " (" + spread.range(unit) + ')';
    }

    /** Aligns the cells to the right. A name that leaves them too little room gets a line of its own. */
    private static String table(final String title, final List<String> headings, final List<Row> rows) {
        final List<List<String>> all = new ArrayList<>(List.of(Columns.row(title, headings)));
        rows.stream().collect(Collectors.groupingBy(Row::group, LinkedHashMap::new, Collectors.toList())).forEach((group, members) -> {
            all.add(List.of(group));
            members.forEach(row -> all.add(Columns.row(row.name(), row.cells())));
        });
        final int room = WIDTH - Columns.ofFigures(all.stream().map(NarrowText::withoutName).toList()).get(0).length();
        final List<List<String>> fitted = all.stream()
            .flatMap(row -> row.size() > 1 && row.get(0).length() > room ? Stream.of(row.subList(0, 1), withoutName(row)) : Stream.of(row)).toList();
        return String.join("\n", Columns.ofFigures(fitted)) + '\n';
    }

    private static List<String> withoutName(final List<String> row) {
        return Columns.row("", row.subList(1, row.size()));
    }

    /** Breaks the lines that are too long, and indents their continuations. A single word that is too long stays whole. */
    static String wrap(final String text) {
        return wrap(text, WIDTH);
    }

    static String wrap(final String text, final int width) {
        final List<String> lines = new ArrayList<>();
        text.lines().forEach(line -> {
            final String indent = " ".repeat(Math.min(width / 2, line.length() - line.stripLeading().length()) + GAP);
            String rest = line;
            for (int end = breakOf(rest, indent.length(), width); end > 0; end = breakOf(rest, indent.length(), width)) {
                lines.add(rest.substring(0, end).stripTrailing());
                rest = indent + rest.substring(end).stripLeading();
            }
            lines.add(rest);
        });
        return String.join("\n", lines) + '\n';
    }

    /** Returns the space at which to break a line, or -1. A clause's end is preferred, and a number keeps its unit and an option its value. */
    private static int breakOf(final String line, final int indent, final int width) {
        if (line.length() <= width) {
            return -1;
        }
        final int clauseEnd = line.lastIndexOf("; ", width - 1) + 1;
        if (clauseEnd > width / 2) {
            return clauseEnd;
        }
        for (int at = line.lastIndexOf(' ', width); at > indent; at = line.lastIndexOf(' ', at - 1)) {
            if (!line.substring(line.lastIndexOf(' ', at - 1) + 1, at).matches("\\(?[\\d.,]*\\d|--\\S+")) {
                return at;
            }
        }
        return line.indexOf(' ', width);
    }
}

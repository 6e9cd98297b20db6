package io.cairn.bench.report;

import io.cairn.bench.report.LatencyConclusion.Line;
import io.cairn.bench.report.LatencyConclusion.Row;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Renders the answer of {@code latency} for a terminal. With the five default rows and the path of the page, it has at most 30 lines. */
public final class LatencyScreen {
    private static final int WIDTH = 100;
    /** An empty line and the path of the page follow. */
    private static final int LINES_MAX = 28;

    private final List<String> lines = new ArrayList<>();
    private final int titleWidth;

    private LatencyScreen(final List<Row> rows) {
        titleWidth = rows.stream().flatMap(row -> row.title().stream()).mapToInt(String::length).max().orElse(0);
    }

    /** Every line ends with a line feed. */
    public static String render(final Document document) {
        final LatencyConclusion conclusion = new LatencyConclusion(document);
        final List<Row> rows = conclusion.rows(true);
        return new LatencyScreen(rows).render(conclusion, rows);
    }

    private String render(final LatencyConclusion conclusion, final List<Row> rows) {
        conclusion.warnings().forEach(warning -> addWrapped("warning: " + warning));
        conclusion.setting().forEach(this::add);
        add(LatencyConclusion.LEGEND);
        add("");
        add("", new Line("", LatencyConclusion.PERCENTILES, conclusion.comparisons().isEmpty() ? "" : "Cairn against RocksDB and the floor"));
        for (final Row row : rows) {
            final List<Line> ofRow = new ArrayList<>(row.lines());
            if (!row.doubts().isEmpty()) {
                ofRow.add(new Line("note", List.of(), note(row.doubts())));
            }
            for (int i = 0; i < Math.max(row.title().size(), ofRow.size()); i++) {
                add(i < row.title().size() ? row.title().get(i) : "", i < ofRow.size() ? ofRow.get(i) : new Line("", List.of(), ""));
            }
            add("");
        }
        addWrapped(conclusion.verdict());
        // The empty lines make room for warnings and notes, from the top.
        while (lines.size() > LINES_MAX && lines.contains("")) {
            lines.remove("");
        }
        return String.join("\n", lines) + '\n';
    }

    /** Several doubts share one line, so each keeps only its first clause. The page has the rest. */
    private static String note(final List<String> doubts) {
        return doubts.size() == 1 ? doubts.get(0) : doubts.stream().map(doubt -> doubt.split("[:,] ")[0]).collect(Collectors.joining("; "));
    }

    private void add(final String title, final Line line) {
        final String figures = line.figures().stream()
            .map(figure -> String.format(Locale.ROOT, "%8s  ", figure.endsWith(LatencyConclusion.ROUGH) ? figure : figure + ' '))
            .collect(Collectors.joining());
        add(title + " ".repeat(titleWidth - title.length()) + String.format(Locale.ROOT, "  %-7s  ", line.subject()) + figures + line.remark());
    }

    private void addWrapped(final String text) {
        NarrowText.wrap(text, WIDTH).lines().forEach(lines::add);
    }

    /** The page has the whole of a line that is too long. */
    private void add(final String text) {
        final String line = text.stripTrailing();
        lines.add(line.length() <= WIDTH ? line : line.substring(0, WIDTH - 1) + '…');
    }
}

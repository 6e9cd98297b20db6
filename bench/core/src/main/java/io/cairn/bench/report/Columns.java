package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.List;

/** Aligns rows of cells as lines of text, with two spaces between columns. Rows may differ in length, and a row of one cell is a heading. */
public final class Columns {
    private static final String GAP = "  ";

    private Columns() {
    }

    /** Aligns all cells to the left. The last cell of a row does not widen its column. */
    public static List<String> ofText(final List<List<String>> rows) {
        return align(rows, Integer.MAX_VALUE);
    }

    /** Aligns the first cell of each row to the left, and the others to the right. */
    public static List<String> ofFigures(final List<List<String>> rows) {
        return align(rows, 1);
    }

    /** Returns a mutable row of a name and its cells. */
    public static List<String> row(final String name, final List<String> cells) {
        final List<String> row = new ArrayList<>(List.of(name));
        row.addAll(cells);
        return row;
    }

    private static List<String> align(final List<List<String>> rows, final int leftCount) {
        final int[] widths = new int[rows.stream().mapToInt(List::size).max().orElse(0)];
        for (final List<String> row : rows) {
            final int count = row.size() > leftCount ? row.size() : row.size() - 1;
            for (int i = 0; i < count; i++) {
                widths[i] = Math.max(widths[i], row.get(i).length());
            }
        }
        return rows.stream().map(row -> line(row, widths, leftCount)).toList();
    }

    private static String line(final List<String> row, final int[] widths, final int leftCount) {
        final StringBuilder line = new StringBuilder();
        for (int i = 0; i < row.size(); i++) {
            final String padding = " ".repeat(Math.max(0, widths[i] - row.get(i).length()));
            line.append(i < leftCount ? row.get(i) + padding : padding + row.get(i)).append(GAP);
        }
        return line.toString().stripTrailing();
    }
}

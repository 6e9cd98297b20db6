package io.cairn.bench.report;

import io.cairn.bench.report.LatencyConclusion.Line;
import io.cairn.bench.report.LatencyConclusion.Row;

import java.util.List;
import java.util.Locale;

import static io.cairn.bench.report.Html.escape;

/** Renders the answer of {@code latency} as the top of its page, with the same words and figures as {@link LatencyScreen}. */
final class HtmlLatency {
    private HtmlLatency() {
    }

    static String answer(final LatencyConclusion conclusion) {
        return (conclusion.warnings().isEmpty() ? "" : HtmlOverview.renderCaveats(conclusion.warnings()))
            + "<section class=\"panel\">\n<p class=\"headline\">" + escape(conclusion.verdict()) + "</p>\n<p class=\"note\">"
            + escape(String.join(" ", conclusion.setting())) + "</p>\n" + table(conclusion.rows(true)) + "<p class=\"small\">"
            + escape(LatencyConclusion.LEGEND) + "</p>\n</section>\n";
    }

    /** Renders the rows that the answer leaves out, if there are any. */
    static String details(final LatencyConclusion conclusion) {
        final List<Row> rows = conclusion.rows(false);
        return rows.isEmpty() ? "" : Html.panel("At a fixed rate", "<p class=\"note\">Each call is timed from when it was due, so a stall counts "
            + "against every call that it delays.</p>\n" + table(rows));
    }

    private static String table(final List<Row> rows) {
        final StringBuilder body = new StringBuilder();
        for (final Row row : rows) {
            String title = "<th rowspan=\"" + (row.lines().size() + row.doubts().size()) + "\">" + escape(row.title().get(0))
                + "<span class=\"range\">" + escape(String.join(", ", row.title().subList(1, row.title().size()))) + "</span></th>";
            for (final Line line : row.lines()) {
                body.append("<tr class=\"of-").append(line.subject().toLowerCase(Locale.ROOT)).append(title.isEmpty() ? "" : " first").append("\">")
                    .append(title).append(words(1, line.subject()));
                line.figures().forEach(figure -> body.append(figure.endsWith(LatencyConclusion.ROUGH) ? "<td class=\"rough\">" : "<td>")
                    .append(escape(figure)).append("</td>"));
                body.append(words(line.figures().isEmpty() ? 4 : 1, line.remark())).append("</tr>\n");
                title = "";
            }
            row.doubts().forEach(doubt -> body.append("<tr class=\"worse\">").append(words(1, "note")).append(words(4, doubt)).append("</tr>\n"));
        }
        return "<div class=\"calls\">" + Html.table(List.of("call", "", "p50", "p99", "p99.9", ""), body) + "</div>\n";
    }

    private static String words(final int columns, final String text) {
        return "<td class=\"words\" colspan=\"" + columns + "\">" + escape(text) + "</td>";
    }
}

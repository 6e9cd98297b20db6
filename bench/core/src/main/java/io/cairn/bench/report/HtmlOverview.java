package io.cairn.bench.report;

import java.util.List;
import java.util.stream.Collectors;

/** Renders what a reader needs first: whether the figures can be trusted, who is ahead, and by how much. */
final class HtmlOverview {
    private HtmlOverview() {
    }

    static String renderCaveats(final List<String> caveats) {
        return caveats.isEmpty() ? "<section class=\"trust\"><h2>No warnings about this run</h2></section>\n" :
            "<section class=\"trust doubtful\"><h2>Do not rely on these figures</h2><ul>" + Html.tags("li", caveats) + "</ul></section>\n";
    }

    /** Renders one card for each pair of products or files. */
    static String renderCards(final List<SeriesComparison> comparisons) {
        return Standing.ofPairs(comparisons).stream().map(HtmlOverview::card)
            .collect(Collectors.joining("", "<section class=\"cards leaders\">\n", "</section>\n"));
    }

    /** Renders the outcome of {@code tune}, with the medians of each setting that was tried. */
    static String renderTuning(final TuneConclusion conclusion) {
        final String settings = conclusion.settings().stream().map(setting -> "<p class=\"lead\"><b class=\""
            + (setting.isChanged() ? "better" : "undecided") + "\">" + Html.escape(setting.describe()) + "</b>"
            + range(conclusion.evidence(setting)) + "</p>").collect(Collectors.joining());
        return "<section class=\"panel\"><p class=\"headline\">" + Html.escape(conclusion.headline()) + "</p><div class=\"leads\">" + settings
            + "</div><p class=\"small\">By the medians of the turns.</p></section>\n";
    }

    private static String card(final Standing pair) {
        final StringBuilder out = new StringBuilder("<div class=\"card\"><p class=\"headline\">" + Html.escape(pair.headline()) + "</p>");
        pair.largest(Verdict.BETTER).ifPresent(item -> out.append(lead("better", pair.own() + byUpTo(item), item)));
        pair.largest(Verdict.WORSE).ifPresent(item -> out.append(lead("worse", pair.other() + byUpTo(item), item)));
        if (pair.count(Verdict.BETTER) + pair.count(Verdict.WORSE) == 0) {
            pair.largest(Verdict.UNDECIDED).or(() -> pair.largest(Verdict.SINGLE_RUN)).ifPresent(item -> out.append(lead("undecided",
                "the largest difference favours " + (item.metric().advantage() > 1 ? pair.own() : pair.other()) + ", but is not proven", item)));
        }
        return out.append("<p class=\"small\">").append(pair.inconclusiveCount()).append(" undecided, ").append(pair.count(Verdict.TIE))
            .append(" tied. By the medians of the runs.</p></div>\n").toString();
    }

    private static String byUpTo(final Standing.Item item) {
        return " by up to " + Figures.ratio(item.metric().factor());
    }

    private static String lead(final String styleClass, final String words, final Standing.Item item) {
        return "<p class=\"lead\"><b class=\"" + styleClass + "\">" + Html.escape(words) + "</b>"
            + range(item.metric().name() + " of " + item.comparison().series() + ": " + medians(item.comparison(), item.metric())) + "</p>";
    }

    /** Returns both medians with their owners, such as {@code cairn 1.80 µs, rocksdb 1.00 µs}. */
    private static String medians(final SeriesComparison comparison, final MetricComparison metric) {
        return comparison.ownName() + ' ' + metric.format(metric.ownSpread().median()) + ", "
            + comparison.otherName() + ' ' + metric.format(metric.otherSpread().median());
    }

    /** Renders every comparison as a row, which wraps on a narrow screen. */
    static String table(final List<SeriesComparison> comparisons) {
        final StringBuilder out = new StringBuilder();
        for (final SeriesComparison comparison : comparisons) {
            out.append("<div class=\"compared\"><p><b>").append(Html.escape(comparison.series())).append("</b>")
                .append(range(comparison.ownName() + " against " + comparison.otherName())).append("</p>");
            for (final MetricComparison metric : comparison.metrics()) {
                final Verdict verdict = metric.verdict();
                final String subject = verdict.isInconclusive() || verdict == Verdict.TIE ? "" : comparison.ownName() + " is ";
                out.append("<p><b class=\"").append(verdict.isInconclusive() ? "undecided" : verdict).append("\">")
                    .append(Html.escape(metric.name() + ": " + subject + metric.verdictText())).append("</b>")
                    .append(range(medians(comparison, metric))).append(metric.hasRanges() ? range(metric.ranges()) : "")
                    .append(range(metric.baselineRange())).append(range(metric.obstacle())).append("</p>");
            }
            out.append("</div>\n");
        }
        return out.toString();
    }

    private static String range(final String text) {
        return "<span class=\"range\">" + Html.escape(text) + "</span>";
    }
}

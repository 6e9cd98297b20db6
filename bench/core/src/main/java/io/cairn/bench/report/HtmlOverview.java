package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** Renders what a reader needs first: whether the figures can be trusted, who is ahead, and by how much. */
final class HtmlOverview {
    /** One metric of one series. */
    private record Item(SeriesComparison comparison, MetricComparison metric) {
    }

    private HtmlOverview() {
    }

    static String renderCaveats(final List<String> caveats) {
        return caveats.isEmpty() ? "<section class=\"trust\"><h2>No warnings about this run</h2></section>\n" :
            "<section class=\"trust doubtful\"><h2>Do not rely on these figures</h2><ul>" + Html.tags("li", caveats) + "</ul></section>\n";
    }

    /** Renders one card for each pair of products or files. */
    static String renderCards(final List<SeriesComparison> comparisons) {
        final Map<List<String>, List<Item>> byPair = new LinkedHashMap<>();
        comparisons.forEach(one -> one.metrics().forEach(metric ->
            byPair.computeIfAbsent(List.of(one.ownName(), one.otherName()), pair -> new ArrayList<>()).add(new Item(one, metric))));
        final StringBuilder out = new StringBuilder("<section class=\"cards leaders\">\n");
        byPair.forEach((pair, items) -> out.append(card(pair.get(0), pair.get(1), items)));
        return out.append("</section>\n").toString();
    }

    private static String card(final String own, final String other, final List<Item> items) {
        final List<Item> ahead = select(items, verdict -> verdict == Verdict.BETTER);
        final List<Item> behind = select(items, verdict -> verdict == Verdict.WORSE);
        final List<Item> open = select(items, Verdict::isInconclusive);
        final String headline;
        if (ahead.isEmpty() && behind.isEmpty()) {
            headline = own + " against " + other + (open.isEmpty() ? ": a tie" : ": undecided");
        } else if (ahead.isEmpty() || behind.isEmpty()) {
            headline = (behind.isEmpty() ? own + " is ahead of " + other : other + " is ahead of " + own) + " in "
                + (ahead.size() + behind.size()) + " of " + items.size() + " figures";
        } else {
            headline = own + " is ahead in " + ahead.size() + " of " + items.size() + " figures, " + other + " in " + behind.size();
        }
        final StringBuilder out = new StringBuilder("<div class=\"card\"><p class=\"headline\">").append(Html.escape(headline)).append("</p>");
        largestDifference(ahead).ifPresent(item -> out.append(renderHeadline("better", own + " by up to ", item, own, other)));
        largestDifference(behind).ifPresent(item -> out.append(renderHeadline("worse", other + " by up to ", item, own, other)));
        if (ahead.isEmpty() && behind.isEmpty()) {
            largestDifference(open).ifPresent(item -> out.append(renderHeadline("undecided", "largest difference, not proven: ", item, own, other)));
        }
        return out.append("<p class=\"small\">").append(open.size()).append(" undecided, ")
            .append(items.size() - ahead.size() - behind.size() - open.size()).append(" tied. By the medians of the runs.</p></div>\n").toString();
    }

    private static List<Item> select(final List<Item> items, final Predicate<Verdict> verdict) {
        return items.stream().filter(item -> verdict.test(item.metric.verdict())).toList();
    }

    private static Optional<Item> largestDifference(final List<Item> items) {
        return items.stream().max(Comparator.comparingDouble(item -> item.metric.factor()));
    }

    private static String renderHeadline(final String styleClass, final String words, final Item item, final String own, final String other) {
        final MetricComparison metric = item.metric;
        return "<p class=\"lead\"><b class=\"" + styleClass + "\">" + Html.escape(words + Figures.ratio(metric.factor())) + "</b>"
            + range(metric.name() + " of " + item.comparison.series() + ": " + own + ' ' + metric.format(
            metric.ownSpread().median()) + ", " + other + ' '
                + metric.format(metric.otherSpread().median())) + "</p>";
    }

    /** Renders every comparison as a row, which wraps on a narrow screen. */
    static String table(final List<SeriesComparison> comparisons) {
        final StringBuilder out = new StringBuilder();
        for (final SeriesComparison comparison : comparisons) {
            out.append("<div class=\"compared\"><p><b>").append(Html.escape(comparison.series())).append("</b>")
                .append(range(comparison.ownName() + " against " + comparison.otherName())).append("</p>");
            for (final MetricComparison metric : comparison.metrics()) {
                out.append("<p><b class=\"").append(metric.verdict().name().toLowerCase(Locale.ROOT)).append("\">")
                    .append(Html.escape(metric.name() + ": " + metric.verdictText())).append("</b>").append(range(metric.medians()))
                    .append(metric.verdict() == Verdict.SINGLE_RUN ? "" : range(metric.ranges())).append(range(metric.baselineRange()))
                    .append("</p>");
            }
            out.append("</div>\n");
        }
        return out.toString();
    }

    private static String range(final String text) {
        return "<span class=\"range\">" + Html.escape(text) + "</span>";
    }
}

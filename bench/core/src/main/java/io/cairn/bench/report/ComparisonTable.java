package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Renders the comparisons of Cairn with its peers as text, one line per series and peer, and one more for each tail. Losses come first. */
public final class ComparisonTable {
    private enum Section {
        SLOWER("Slower:"), SLOWER_TAIL("Slower in the tail only:"), UNDECIDED("Undecided:"), FASTER("As fast or faster:");

        private final String title;

        Section(final String title) {
            this.title = title;
        }

        static Section classify(final SeriesComparison comparison) {
            final List<Verdict> verdicts = comparison.metrics().stream().map(MetricComparison::verdict).toList();
            if (verdicts.contains(Verdict.WORSE)) {
                return verdicts.get(0) == Verdict.WORSE ? SLOWER : SLOWER_TAIL;
            }
            return verdicts.stream().anyMatch(Verdict::isInconclusive) ? UNDECIDED : FASTER;
        }
    }

    private ComparisonTable() {
    }

    /** Returns the lines of the table, or none if there is nothing to compare. */
    public static List<String> lines(final List<SeriesComparison> comparisons) {
        final boolean hasVariants = comparisons.stream().map(SeriesComparison::ownName).distinct().count() > 1;
        final Function<SeriesComparison, String> versus = one -> hasVariants ? one.ownName() + " / " + one.otherName() : one.otherName();
        final String names = "  %-" + width(comparisons, SeriesComparison::series) + "s  %-" + width(comparisons, versus) + "s  ";
        return tables(comparisons, row -> {
            final String start = String.format(Locale.ROOT, names, row.series(), versus.apply(row));
            return Stream.concat(
                Stream.of(start + figures(row.metrics().get(0), row.durability() == null ? "" : "  durability " + row.durability())),
                row.metrics().stream().skip(1).map(tail -> " ".repeat(start.length()) + figures(tail, "")));
        });
    }

    /** Returns the same table with the names above the figures, for {@link NarrowText}. */
    static List<String> narrowLines(final List<SeriesComparison> comparisons) {
        return tables(comparisons, row -> Stream.concat(
            Stream.of("  " + row.series() + ": " + row.ownName() + " against " + row.otherName()
                + (row.durability() == null ? "" : ", durability " + row.durability())),
            row.metrics().stream().map(metric -> "    " + figures(metric, ""))));
    }

    /** The variants have a table of their own, so that the first one counts only the comparisons with peers. */
    private static List<String> tables(final List<SeriesComparison> comparisons, final Function<SeriesComparison, Stream<String>> layout) {
        final Map<Boolean, List<SeriesComparison>> ofVariant = comparisons.stream().collect(Collectors.partitioningBy(SeriesComparison::isOfVariant));
        final List<String> lines = new ArrayList<>(sections(ofVariant.get(false), layout));
        if (!lines.isEmpty() && !ofVariant.get(true).isEmpty()) {
            lines.add("");
        }
        lines.addAll(sections(ofVariant.get(true), layout));
        return lines;
    }

    private static List<String> sections(final List<SeriesComparison> comparisons, final Function<SeriesComparison, Stream<String>> layout) {
        if (comparisons.isEmpty()) {
            return List.of();
        }
        final Map<Section, List<SeriesComparison>> sections =
            comparisons.stream().collect(Collectors.groupingBy(Section::classify, () -> new EnumMap<>(Section.class), Collectors.toList()));
        final List<String> lines = new ArrayList<>();
        lines.add(SeriesComparison.title(comparisons) + " by the medians of the runs, its own figure first: slower in "
            + sections.getOrDefault(Section.SLOWER, List.of()).size() + " of " + comparisons.size() + ", in the tail alone in "
            + sections.getOrDefault(Section.SLOWER_TAIL, List.of()).size() + ", undecided in "
            + sections.getOrDefault(Section.UNDECIDED, List.of()).size());
        sections.forEach((section, rows) -> {
            lines.add(section.title);
            rows.stream().flatMap(layout).forEach(lines::add);
        });
        return lines;
    }

    private static int width(final List<SeriesComparison> comparisons, final Function<SeriesComparison, String> text) {
        return comparisons.stream().map(text).mapToInt(String::length).reduce(1, Math::max);
    }

    private static String figures(final MetricComparison metric, final String durability) {
        return String.format(Locale.ROOT, "%-5s  %-14s %-20s", metric.name(), metric.verdictText(),
            '(' + metric.format(metric.ownSpread().median()) + ", " + metric.format(metric.otherSpread().median()) + ')')
            + durability + (metric.hasRanges() ? "  ranges " + metric.ranges() : "  no range")
            + (metric.baseline() == null ? "" : "; " + metric.baselineRange()) + (metric.obstacle().isEmpty() ? "" : "; " + metric.obstacle());
    }
}

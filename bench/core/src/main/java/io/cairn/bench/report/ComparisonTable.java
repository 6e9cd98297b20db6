package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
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

    /** Gives the rows of one comparison. */
    private interface Layout extends Function<SeriesComparison, Stream<List<String>>> {
    }

    private ComparisonTable() {
    }

    /** Returns the lines of the table, or none if there is nothing to compare. */
    public static List<String> lines(final List<SeriesComparison> comparisons) {
        final boolean hasVariants = comparisons.stream().map(SeriesComparison::ownName).distinct().count() > 1;
        return tables(comparisons, row -> {
            final String versus = hasVariants ? row.ownName() + " / " + row.otherName() : row.otherName();
            final List<String> first = figures("", row.metrics().get(0), row.durability() == null ? "" : "durability " + row.durability() + "  ");
            return Stream.concat(
                Stream.of(Columns.row("  " + row.series(), Columns.row(versus, first))),
                row.metrics().stream().skip(1).map(tail -> Columns.row("", Columns.row("", figures("", tail, "")))));
        });
    }

    /** Returns the same table with the names above the figures, for {@link NarrowText}. */
    static List<String> narrowLines(final List<SeriesComparison> comparisons) {
        return tables(comparisons, row -> Stream.concat(
            Stream.of(List.of("  " + row.series() + ": " + row.ownName() + " against " + row.otherName()
                + (row.durability() == null ? "" : ", durability " + row.durability()))),
            row.metrics().stream().map(metric -> figures("    ", metric, ""))));
    }

    /** The variants have a table of their own, so that the first one counts only the comparisons with peers. */
    private static List<String> tables(final List<SeriesComparison> comparisons, final Layout layout) {
        final Map<Boolean, List<SeriesComparison>> ofVariant = comparisons.stream().collect(Collectors.partitioningBy(SeriesComparison::isOfVariant));
        final List<String> lines = new ArrayList<>(sections(ofVariant.get(false), layout));
        if (!lines.isEmpty() && !ofVariant.get(true).isEmpty()) {
            lines.add("");
        }
        lines.addAll(sections(ofVariant.get(true), layout));
        return lines;
    }

    private static List<String> sections(final List<SeriesComparison> comparisons, final Layout layout) {
        if (comparisons.isEmpty()) {
            return List.of();
        }
        final Map<Section, List<SeriesComparison>> sections =
            comparisons.stream().collect(Collectors.groupingBy(Section::classify, () -> new EnumMap<>(Section.class), Collectors.toList()));
        final List<List<String>> lines = new ArrayList<>();
        lines.add(List.of(SeriesComparison.title(comparisons) + " by the medians of the runs, its own figure first: slower in "
            + sections.getOrDefault(Section.SLOWER, List.of()).size() + " of " + comparisons.size() + ", in the tail alone in "
            + sections.getOrDefault(Section.SLOWER_TAIL, List.of()).size() + ", undecided in "
            + sections.getOrDefault(Section.UNDECIDED, List.of()).size()));
        sections.forEach((section, rows) -> {
            lines.add(List.of(section.title));
            rows.stream().flatMap(layout).forEach(lines::add);
        });
        return Columns.ofText(lines);
    }

    private static List<String> figures(final String indent, final MetricComparison metric, final String durability) {
        return List.of(indent + metric.name(), metric.verdictText(),
            '(' + metric.format(metric.ownSpread().median()) + ", " + metric.format(metric.otherSpread().median()) + ')',
            durability + (metric.hasRanges() ? "ranges " + metric.ranges() : "no range")
                + (metric.baseline() == null ? "" : "; " + metric.baselineRange()) + (metric.obstacle().isEmpty() ? "" : "; " + metric.obstacle()));
    }
}

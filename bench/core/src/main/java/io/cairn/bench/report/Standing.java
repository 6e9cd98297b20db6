package io.cairn.bench.report;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** All compared figures of one pair of products or files. */
record Standing(String own, String other, List<Item> items) {
    /** One metric of one series. */
    record Item(SeriesComparison comparison, MetricComparison metric) {
    }

    static Collection<Standing> ofPairs(final List<SeriesComparison> comparisons) {
        final Map<List<String>, Standing> byPair = new LinkedHashMap<>();
        comparisons.forEach(one -> one.metrics().forEach(metric -> byPair.computeIfAbsent(List.of(one.ownName(), one.otherName()),
            pair -> new Standing(one.ownName(), one.otherName(), new ArrayList<>())).items.add(new Item(one, metric))));
        return byPair.values();
    }

    /** Says who is ahead, and in how many figures. */
    String headline() {
        final long ahead = count(Verdict.BETTER);
        final long behind = count(Verdict.WORSE);
        if (ahead + behind == 0) {
            final String open = count(Verdict.DIFFERENT_WORK) > 0 ? "different work" : count(Verdict.SATURATED) > 0 ? "saturated" : "undecided";
            return own + " against " + other + ": " + (inconclusiveCount() == 0 ? "a tie" : open);
        }
        if (ahead == 0 || behind == 0) {
            return (behind == 0 ? own + " is ahead of " + other : other + " is ahead of " + own) + " in " + (ahead + behind) + " of "
                + items.size() + " figures";
        }
        return own + " is ahead in " + ahead + " of " + items.size() + " figures, " + other + " in " + behind;
    }

    long count(final Verdict verdict) {
        return items.stream().filter(item -> item.metric.verdict() == verdict).count();
    }

    long inconclusiveCount() {
        return items.stream().filter(item -> item.metric.verdict().isInconclusive()).count();
    }

    /** Returns the figure with this verdict whose medians are furthest apart, among those beyond the tolerance that have a factor. */
    Optional<Item> largest(final Verdict verdict) {
        return items.stream().filter(item -> item.metric.verdict() == verdict && item.metric.hasFactor() && !item.metric.isWithinTolerance())
            .max(Comparator.comparingDouble(item -> item.metric.factor()));
    }
}

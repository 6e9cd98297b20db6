package io.cairn.bench.report;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * One side of a {@link MetricComparison}: its figure, and what else the verdict depends on.
 *
 * @param isSaturated true if it did not keep the offered rate in most runs.
 * @param betweenNs the figure between the machine's pauses, or 0 if that is unknown.
 */
record Side(Spread spread, Work work, boolean isSaturated, Pauses pauses, long betweenNs) {
    /** The longest period that a CPU quota can have, and so the most that is put down to its pauses. */
    private static final long EXPLAINED_NS_MAX = TimeUnit.SECONDS.toNanos(1);

    /** What the machine's pauses did to the figure. */
    enum Pauses {
        HARMLESS, DECISIVE, UNWATCHED
    }

    /** Returns a side of which only the figure is known. */
    static Side of(final Spread spread) {
        return new Side(spread, Work.UNKNOWN, false, Pauses.UNWATCHED, 0);
    }

    static Side of(final String metric, final List<Result> runs) {
        return of(metric, Spread.summarize(runs, metric), runs);
    }

    static Side of(final String metric, final Spread spread, final List<Result> runs) {
        final boolean isSaturated = Result.areSaturated(runs);
        final PauseEffect effect = PauseEffect.ofRuns(runs);
        if (effect == null) {
            return new Side(spread, Work.of(runs), isSaturated, Pauses.UNWATCHED, 0);
        }
        return new Side(spread, Work.of(runs), isSaturated, effect.decides(metric) ? Pauses.DECISIVE : Pauses.HARMLESS,
            effect.betweenNs().getOrDefault(metric, effect.share() > 0 ? 0 : Math.round(spread.median())));
    }

    /** Returns the part of a value of this side that no pauses explain. The queue of a saturated store is its own. */
    double withoutPauses(final double valueNs) {
        return isSaturated || pauses == Pauses.HARMLESS ? valueNs : Math.min(valueNs, Math.max(betweenNs, valueNs - EXPLAINED_NS_MAX));
    }
}

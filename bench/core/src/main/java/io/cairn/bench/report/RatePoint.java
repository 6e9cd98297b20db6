package io.cairn.bench.report;

import java.util.List;
import java.util.Map;

/**
 * What one store did at one offered rate. Percentiles are the medians of the runs.
 *
 * @param total all calls of the mix, of all runs together.
 * @param pauses the effect of the machine's pauses, or null if nobody watched.
 */
record RatePoint(Result total, List<Result> runs, PauseEffect pauses, long boundNs) {
    static final String JUDGED = "p99";
    static final List<String> PERCENTILES = List.of("p50", JUDGED, "p99.9");

    /** Only {@link #HELD} counts for the headline. */
    enum State {
        HELD("held"), ABOVE("above the bound"), PAUSED("above only with pauses"), UNREACHED("not reached"), FEW_CALLS("too few calls");

        final String words;

        State(final String words) {
            this.words = words;
        }
    }

    long rate() {
        return total.offeredRate();
    }

    State state() {
        if (!total.rateWarnings().isEmpty()) {
            return State.UNREACHED;
        }
        if (!hasCallsFor(JUDGED)) {
            return State.FEW_CALLS;
        }
        if (ns(JUDGED) <= boundNs) {
            return State.HELD;
        }
        final Long betweenNs = betweenNs(JUDGED);
        final boolean holdsBetweenPauses = betweenNs != null && betweenNs <= boundNs;
        return holdsBetweenPauses && pauses.decides(JUDGED) ? State.PAUSED : State.ABOVE;
    }

    boolean hasCallsFor(final String percentile) {
        return MetricComparison.fewestCalls(runs.stream()) >= MetricComparison.callsNeeded(percentile);
    }

    double ns(final String percentile) {
        return Spread.summarize(runs, percentile).median();
    }

    long runsWithinBound() {
        return runs.stream().filter(run -> run.latency().percentile(JUDGED) <= boundNs).count();
    }

    boolean isPaused() {
        return pauses != null && pauses.matters();
    }

    /** Returns a percentile between the pauses, or null if there were none or they left too few calls. */
    Long betweenNs(final String percentile) {
        return isPaused() ? pauses.betweenNs().get(percentile) : null;
    }

    String describeState() {
        final String shortfall = Result.areSaturated(runs) ? "saturated at " : "not reached: ";
        return state() == State.UNREACHED ? shortfall + Figures.count(total.achievedRate()) + "/s" : state().words;
    }

    /** Returns the share of pauses beside the cores that were used, or nothing if they do not matter. */
    String describePauses() {
        if (pauses == null) {
            return "not watched";
        }
        return isPaused() ? PauseReport.percent(pauses.share()) + " at " + Figures.threeDigits(pauses.cores()) + " cores" : "";
    }

    Map<String, Object> toJson() {
        return Json.object("rate", rate(), "state", Figures.name(state()), "p99Ns", Math.round(ns(JUDGED)), "p99BetweenPausesNs", betweenNs(JUDGED));
    }
}

package io.cairn.bench.cli;

import io.cairn.bench.report.Baseline;
import io.cairn.bench.report.Latency;
import org.HdrHistogram.Histogram;

import java.util.ArrayList;
import java.util.List;

/** Divides a baseline's histogram, which grows over all runs, into its runs, so that the baseline has a median like any series. Not thread-safe. */
final class BaselineRuns {
    private final List<Latency> runs = new ArrayList<>();
    private Histogram before;

    /** Keeps what the histogram has gained since the last call as one run, unless it has gained nothing. */
    void endRun(final Histogram total) {
        final Histogram now = new Histogram(total);
        now.add(total);
        final Histogram run = now.copy();
        if (before != null) {
            run.subtract(before);
        }
        before = now;
        if (run.getTotalCount() > 0) {
            runs.add(Latency.fromHistogram(run));
        }
    }

    Baseline addTo(final Baseline baseline) {
        return baseline.withRuns(runs);
    }
}

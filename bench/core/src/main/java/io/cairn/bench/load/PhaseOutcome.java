package io.cairn.bench.load;

import io.cairn.bench.report.PauseEffect;
import org.HdrHistogram.Histogram;

import java.util.List;
import java.util.Map;

/**
 * The measurements of one load phase.
 *
 * @param histograms copies of the latency histograms in nanoseconds, indexed by {@link LoadOperation}.
 * @param failed the number of operations that returned an error.
 * @param allocatedBytes heap bytes allocated during the phase, by thread name.
 * @param compilerNs the time of JIT compilation during the phase; see {@link CompilerTime}.
 * @param pauses the effect of the machine's pauses, by {@link LoadOperation}. It has none if nobody watched.
 */
public record PhaseOutcome(
    List<Histogram> histograms, long failed, PhaseTally tally, Map<String, Long> allocatedBytes, long compilerNs, Map<Integer, PauseEffect> pauses) {
    /** Returns the latencies of one {@link LoadOperation}. */
    public Histogram histogram(final int operation) {
        return histograms.get(operation);
    }

    /** Returns this outcome if every operation succeeded, and otherwise throws with a message that starts with {@code phase}. */
    public PhaseOutcome requireSuccess(final String phase) {
        if (failed > 0 || tally.unanswered > 0) {
            throw new IllegalStateException(phase + ": " + failed + " operations failed, " + tally.unanswered + " were never answered");
        }
        return this;
    }
}

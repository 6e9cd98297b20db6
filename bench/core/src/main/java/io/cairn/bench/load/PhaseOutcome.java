package io.cairn.bench.load;

import org.HdrHistogram.Histogram;

import java.util.List;
import java.util.Map;

/**
 * What one phase has shown.
 *
 * @param histograms       latencies in nanoseconds by {@link LoadOperation}; copies.
 * @param failed           answers that were errors.
 * @param allocatedBytes   bytes allocated on the Java heap during the phase, by name of the thread.
 */
public record PhaseOutcome(List<Histogram> histograms, long failed, PhaseTally tally, Map<String, Long> allocatedBytes) {
    /**
     * Latencies of one operation.
     *
     * @param operation one of {@link LoadOperation}.
     */
    public Histogram histogram(final int operation) {
        return histograms.get(operation);
    }

    /** @return this, if every operation was answered without an error; otherwise throws with a message that begins with {@code phase}. */
    public PhaseOutcome requireSuccess(final String phase) {
        if (failed > 0 || tally.unanswered() > 0) {
            throw new IllegalStateException(phase + ": " + failed + " operations failed, " + tally.unanswered() + " were never answered");
        }
        return this;
    }
}
